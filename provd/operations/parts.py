"""Builds the engine that runs operations."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from attrs import frozen

from provd.operations.context import Services
from provd.operations.registry import Registry
from provd.operations.runner import Operations, open_operations
from provd.operations.sequence import Sequencer
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


@frozen(eq=False)
class Engine:
    services: Services
    """Each package adds what its steps need."""
    sequencer: Sequencer
    operations: Operations


@asynccontextmanager
async def open_engine(core: CoreParts, proxmox: ProxmoxParts, registry: Registry) -> AsyncIterator[Engine]:
    """Build the engine, whose operations run until the block ends. It resumes none yet."""
    services = Services(
        config=core.config,
        app_state=core.app_state,
        access=proxmox.access,
        admin=proxmox.admin,
        keys=proxmox.temporary_keys,
        ssh_logins=proxmox.connection.ssh_logins,
        passwords=proxmox.passwords,
        own_token=proxmox.own_token,
    )
    services.add(registry)
    sequencer = Sequencer(services)
    async with open_operations(core.app_state, sequencer) as operations:
        yield Engine(services, sequencer, operations)
