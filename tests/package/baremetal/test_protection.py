"""Protected hosts are neither rebuilt nor removed from the cluster."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from attrs import evolve

from provd.baremetal import protection
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import Conflict
from provd.domain.hosts import Host, HostOptions, Mac, Membership
from provd.domain.operations import Kind
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.preflight.run import BlockedByChecks
from provd.provisioning.rebuild.start import RebuildRequest
from provd.wiring import open_parts
from support.example_config import example_config

SERVER_TYPES = "server_types: {nuc: {display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc}}"
MAC = Mac("02:00:00:00:00:01")


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    async with open_parts(example_config(tmp_path, server_types=SERVER_TYPES), {}) as parts:
        yield parts


async def register(parts: Parts) -> Host:
    """A host without a cluster, so that its checks need nobody else."""
    options = HostOptions(cluster=Membership.NONE)
    return await parts.provisioning.registry.register(
        HostDefinition(mac=MAC, server_type="nuc", hostname="nuc1", options=options), "a test"
    )


async def refused(parts: Parts, host: Host) -> str:
    """Why a rebuild is refused, although the operator forces it."""
    with pytest.raises(BlockedByChecks) as caught:
        await parts.provisioning.rebuild_starter.start(host.id, RebuildRequest(force="nuc1"), "a test")
    with pytest.raises(Conflict):
        await parts.operations.start(host.id, Kind.DECOMMISSION, "a test")
    [check] = caught.value.checks
    return check.message


async def test_a_protected_host_cannot_be_rebuilt(parts: Parts) -> None:
    """Until the protection ends. It cannot start during a rebuild."""
    host = await register(parts)
    await parts.provisioning.registry.protect(host.id, "it has the photos", "a test")
    assert await refused(parts, host) == "nuc1 is protected: it has the photos."
    with pytest.raises(Conflict, match="it has the photos"):
        await parts.operations.start(host.id, Kind.REBUILD, "a test")
    await parts.provisioning.registry.protect(host.id, "", "a test")
    await parts.provisioning.rebuild_starter.start(host.id, RebuildRequest(force="nuc1"), "a test")
    with pytest.raises(Conflict, match="busy"):
        await parts.provisioning.registry.protect(host.id, "too late", "a test")


async def test_the_machine_of_provd_is_protected(parts: Parts, monkeypatch: pytest.MonkeyPatch) -> None:
    host = await register(parts)
    monkeypatch.setattr(protection, "own_macs", lambda: {str(MAC)})
    assert await refused(parts, host) == "provd runs on nuc1."


async def test_the_node_with_the_guest_of_provd_is_protected(parts: Parts) -> None:
    """Until the guest is on another node."""
    host = await register(parts)
    guest = Guest(vmid=104, kind="qemu", node="NUC1", name="provd", status="running")
    parts.proxmox.connection.own_guest.last = guest
    assert await refused(parts, host) == "provd runs in VM 104 (provd) on nuc1."
    parts.proxmox.connection.own_guest.last = evolve(guest, node="nuc2")
    assert parts.baremetal.protection.reason(host) == ""
