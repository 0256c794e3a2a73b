"""The guest in which provd runs, found through a simulated cluster."""

from pathlib import Path

import pytest

from deploy.lab.cluster import Cluster
from deploy.lab.cluster import state as simulated
from package.proxmox.served_cluster import NET, PASSWORD, served_cluster
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.read.cluster.survey import read_guests
from provd.proxmox.read.own_guest import OwnGuest
from provd.system import own_machine

OURS = "02:00:00:00:00:99"


async def update(own: OwnGuest, cluster: Cluster) -> str | None:
    """The node that hosts provd."""
    port = cluster.read().api_port
    async with ApiLogins() as logins:
        node = await logins.log_in(f"{NET}.1", port, cluster.fingerprint("pve1"), PASSWORD)
        await own.update(node, await read_guests(node))
    return own.last.node if own.last is not None else None


@pytest.mark.parametrize("kind", ["qemu", "lxc"])
async def test_finds_the_own_guest_and_follows_it(tmp_path: Path, kind: str) -> None:
    """By its MAC address, whatever its case. A stopped guest cannot be it."""
    async with served_cluster(tmp_path) as cluster:
        with cluster.edit() as state:
            state.guests = [
                simulated.Guest(vmid=100, node="pve1"),
                simulated.Guest(vmid=101, node="pve2", type=kind, mac=OURS.upper()),
                simulated.Guest(vmid=102, node="pve3", mac=OURS, status="stopped"),
            ]
        own = OwnGuest(lambda: {OURS})
        assert await update(own, cluster) == "pve2"
        with cluster.edit() as state:
            state.guests[1].node = "pve3"
        assert await update(own, cluster) == "pve3"


async def test_a_container_with_its_own_network_needs_the_owners_word(tmp_path, monkeypatch):
    monkeypatch.setenv("PROVD_CONTAINER", "1")
    monkeypatch.setattr(own_machine, "SYS_NET", tmp_path / "net")
    async with served_cluster(tmp_path) as cluster:
        with cluster.edit() as state:
            state.guests = [simulated.Guest(vmid=100, node="pve2")]
        own = OwnGuest(lambda: {OURS})
        found = []
        for own.named in (None, 0, 101, 100):
            found.append((await update(own, cluster), bool(own.doubt)))
    assert found == [(None, True), (None, False), (None, True), ("pve2", False)]
    (tmp_path / "net/eth0/device").mkdir(parents=True)
    assert OwnGuest().doubt == ""


async def test_provd_is_in_no_guest(tmp_path: Path) -> None:
    async with served_cluster(tmp_path) as cluster:
        with cluster.edit() as state:
            state.guests = [simulated.Guest(vmid=100, node="pve1")]
        assert await update(OwnGuest(lambda: {OURS}), cluster) is None
