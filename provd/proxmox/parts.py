"""Builds the daemon's client of the Proxmox VE cluster."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from attrs import frozen

from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.files import ClusterCredentials
from provd.proxmox.credentials.own_token import OwnToken
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.proxmox.read_limit import READ_LIMIT
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.proxmox.ssh.temporary_key import TemporaryKeys
from provd.store.parts import CoreParts


@frozen(kw_only=True, eq=False)
class ProxmoxParts:
    access: ClusterAccess
    connection: ClusterConnection
    admin: ClusterAdmin
    passwords: ClusterPasswords
    own_token: OwnToken
    node_keys: NodeKeys
    node_machines: NodeMachines
    temporary_keys: TemporaryKeys


@asynccontextmanager
async def open_proxmox(core: CoreParts, credentials: ClusterCredentials) -> AsyncIterator[ProxmoxParts]:
    """Build the client, and keep its API and SSH logins until the block ends."""
    config = core.config
    store = core.store
    app_state = core.app_state
    access = ClusterAccess(config, core.server_types, credentials, store, core.seal)
    logins = ApiLogins()
    connection = ClusterConnection(access, store, app_state, logins)
    connection.own_guest.named = config.proxmox.own_guest
    temporary_keys = TemporaryKeys(config.ssh, core.seal)
    temporary_keys.check_all(store)
    node_keys = NodeKeys(app_state, config.ssh)
    admin = ClusterAdmin(connection, node_keys, config.ssh, access)
    READ_LIMIT.set(config.deadlines.read)  # All tasks of the daemon start inside of this block.
    async with logins, connection.ssh_logins.keep():
        yield ProxmoxParts(
            access=access,
            connection=connection,
            admin=admin,
            passwords=ClusterPasswords(access),
            own_token=OwnToken(access, connection, admin, app_state, logins),
            node_keys=node_keys,
            node_machines=NodeMachines(store, connection, admin),
            temporary_keys=temporary_keys,
        )
