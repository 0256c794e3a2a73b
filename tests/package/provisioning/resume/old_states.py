"""Databases with a rebuild in each state, as an old backup has them."""

import json
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest
import trio

from provd.domain.cluster.cluster import Cluster
from provd.domain.errors import MachineRefused
from provd.domain.hosts import Mac
from provd.domain.lifecycle import REBUILD_STATES, Boots, Fact, State
from provd.domain.operations import Kind, Operation, Outcome
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.proxmox.admin import ClusterAdmin
from provd.store import hosts, operations
from provd.store.host_changes import Change
from support.timeouts import TIMEOUT

MAC = Mac("02:00:00:00:00:01")
SERVER_TYPES = "server_types: {nuc: {display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc}}"
REQUEST = json.dumps(
    {
        "product": {"fullname": "Proxmox VE", "product": "pve", "enable_btrfs": True},
        "iso": {"release": "9.2", "isorelease": "1"},
        "dmi": {"system": {"serial": "G6"}, "baseboard": {}, "chassis": {}},
        "network_interfaces": [{"link": "enp2s0", "mac": str(MAC)}],
    }
).encode()

FACTS = {
    State.PXE_BOOTED: Fact.SCRIPT_FETCHED,
    State.INSTALLING: Fact.ANSWER_SENT,
    State.INSTALLED: Fact.INSTALL_REPORTED,
    State.FIRST_BOOT: Fact.PHONED_HOME,
    State.JOINING: Fact.JOIN_STARTED,
    State.READY: Fact.COMPLETED,
}
"""What leads a host to each state."""


async def start_rebuild(parts: Parts) -> Operation:
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type="nuc", hostname="nuc1"), "a test"
    )
    return await parts.operations.start(host.id, Kind.REBUILD, "a test")


async def record_rebuild(parts: Parts) -> None:
    """As the database knows a rebuild. No workflow runs."""
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type="nuc", hostname="nuc1"), "a test"
    )

    def write(change: Change) -> None:
        operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
        change.offer_installer(host.id, change.at + timedelta(hours=1), "a test")

    await parts.app_state.change(write)


async def lead_to(parts: Parts, goal: State) -> None:
    """The machine's reports and the operation's steps, as far as the database sees them."""
    [host] = parts.store.read(hosts.everyone)

    def write(change: Change) -> None:
        for state in REBUILD_STATES[REBUILD_STATES.index(host.state) + 1 : REBUILD_STATES.index(goal) + 1]:
            change.fact(host.id, FACTS[state], "a test")
        if goal is State.READY:
            [operation] = operations.active(change.db)
            operations.close(change.db, operation.id, Outcome.DONE, operation.reason, change.at)

    await parts.app_state.change(write)


async def until_paused(parts: Parts) -> Operation:
    with trio.fail_after(TIMEOUT):
        while True:
            changed = parts.app_state.change_signal.next()
            [operation] = parts.store.read(operations.active)
            if operation.paused:
                return operation
            await changed.wait()


async def is_offered_the_installer(parts: Parts) -> bool:
    """By DHCP, by the boot script, or by an answer file."""
    offered = parts.baremetal.boot_policy.policy(MAC).boots is Boots.INSTALLER
    offered |= "auto-installer" in await parts.provisioning.callbacks.boot_scripts.script(
        str(MAC), "192.0.2.9", None
    )
    try:
        await parts.provisioning.callbacks.installer_requests.answer(REQUEST, "192.0.2.9")
    except MachineRefused:
        return offered
    return True


@pytest.fixture(autouse=True)
def cluster_without_the_host(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = Cluster(name="lab", version=1, quorate=True, nodes=())
    monkeypatch.setattr(ClusterAdmin, "cluster", AsyncMock(return_value=cluster))
