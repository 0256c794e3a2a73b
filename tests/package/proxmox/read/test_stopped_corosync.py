"""A node whose corosync has stopped answers with an old list of the online nodes."""

from contextlib import suppress

import pytest
from attrs import evolve

from package.cluster.monitor_lab import of, open_lab
from package.proxmox.served_cluster import NET
from provd.cluster.monitor import cluster_report_view
from provd.domain.checks import Result
from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.errors import ClusterFailed
from provd.monitoring.health.poll import poll
from provd.proxmox.api.client import check_certificate
from provd.store.cluster import departures

NODES = ("pve1", "pve2", "pve3")


async def lose(lab, stopped, dead):
    await lab.observe()
    with lab.cluster.edit() as state:
        for name in stopped.split():
            state.stop_corosync(name)
        for name in dead.split():
            state.nodes[name].online = False
        state.faults.peer_down = dead.split()
    for name in dead.split():
        place = f"{NET}.{name[-1]}", state.api_port, lab.cluster.fingerprint(name)
        with suppress(ClusterFailed):
            while True:  # The simulated API stops a moment later.
                await check_certificate(*place)


@pytest.mark.parametrize(
    ("stopped", "dead", "contacts"),
    [
        ("pve1", "", "cut_off online online"),
        ("pve1", "pve3", "cut_off online offline"),
        ("pve1 pve3", "", "cut_off online cut_off"),
        ("pve2", "pve1 pve3", "unknown cut_off unknown"),
    ],
)
async def test_no_node_is_online_by_an_old_list(tmp_path, stopped, dead, contacts):
    async with open_lab(tmp_path) as lab:
        await lose(lab, stopped, dead)
        found = await poll(lab.connection)
    assert [found.contact(name) for name in NODES] == contacts.split()


async def test_an_old_list_does_not_hide_why_a_node_refuses(tmp_path):
    async with open_lab(tmp_path) as lab:
        await lose(lab, "pve2", "pve1 pve3")
        found = evolve(await poll(lab.connection), refusals={"pve1": "it has another certificate"})
    assert ["certificate" in found.refusal(name) for name in ("pve1", "pve3")] == [True, False]


async def test_a_node_with_quorum_is_believed(tmp_path):
    async with open_lab(tmp_path) as lab:
        await lose(lab, "", "pve3")
        with lab.cluster.edit() as state:
            state.nodes["pve3"].online = True
        assert (await poll(lab.connection)).contact("pve3") == "online"


def test_the_side_without_the_vote_of_the_qdevice_has_no_old_list():
    nodes = tuple(Node(name=f"pve{number}", nodeid=number, online=number == 1) for number in (1, 2))
    assert not Cluster(name="lab", version=1, quorate=False, nodes=nodes, qdevice_votes=1).is_frozen


@pytest.mark.parametrize("changing", [(), ("pve3",)])
async def test_the_check_does_not_repeat_an_old_list(tmp_path, monkeypatch, changing):
    """An operation on one of three nodes does not explain the loss of the quorum."""
    monkeypatch.setattr(departures, "changing", lambda _: frozenset(changing))
    async with open_lab(tmp_path) as lab:
        await lose(lab, "pve1", "pve3")
        look = await lab.observe()
    [quorum] = of(look, "quorum")
    [nodes] = of(look, "members")
    assert quorum.result == Result.BLOCKED
    assert nodes.result == Result.UNKNOWN
    assert cluster_report_view(look, ())["frozen"]
    assert "corosync" in quorum.advice
    assert "3 of 3" not in quorum.evidence
