"""Votes that go away with a node: from the answer of votes.sh to the check."""

import pytest
from attrs import evolve

from package.cluster.ok_to_stop.qdevice_facts import ROUTER, SHUTS_DOWN, TWO, with_qdevice
from package.cluster.ok_to_stop.stop_facts import REBUILD, blocked, found
from package.cluster.ok_to_stop.stop_facts import read as read
from package.provisioning.preflight.rebuild_facts import cluster
from provd.cluster.ok_to_stop import voters
from provd.cluster.ok_to_stop.replies import parse_votes, votes_command
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.cluster.quorum import RequiredVotes
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.cluster.fencing import Fencing


@pytest.mark.parametrize("stop_request", [SHUTS_DOWN, evolve(SHUTS_DOWN, is_due=True), REBUILD])
@pytest.mark.parametrize(
    ("host", "router", "needs"),
    [
        ("10.0.0.60", "", "VM 100 (router)"),
        ("qnetd.lan", "", "VM 100 (router)"),
        ("10.7.0.1", "10.0.0.60", "VM 100 (router)"),
        ("10.9.0.3", "", "pve3"),
        ("10.0.0.50", "", ""),
        ("10.7.0.1", "10.0.0.50", ""),
    ],
)
async def test_a_qdevice_that_goes_away_with_the_node_has_no_vote(read, stop_request, host, router, needs):
    check = found(stop_request, await with_qdevice(read, stop_request, host, router, fixed=[100]), "quorum")
    assert check.final == bool(needs)
    assert (f"on or behind {needs}" in check.message) == bool(needs)
    assert check.evidence.startswith("1 of 3" if needs else "2 of 3")


async def test_a_qdevice_in_a_guest_that_migrates_keeps_its_vote(read):
    assert not found(SHUTS_DOWN, await with_qdevice(read, SHUTS_DOWN, "10.0.0.60"), "quorum").blocks


async def test_two_nodes_can_restart_once_such_a_qdevice_is_removed(read):
    facts = evolve(await read(SHUTS_DOWN, ROUTER, cluster=TWO, fixed=[100]), fencing=Fencing.ARMED)
    assert blocked(SHUTS_DOWN, facts) == {}
    assert voters.required(SHUTS_DOWN, facts) == RequiredVotes(count=1, absent={3})


async def test_four_nodes_can_do_without_it(read):
    facts = await with_qdevice(read, SHUTS_DOWN, "10.0.0.60", nodes=cluster(4), fixed=[100])
    assert "no votes to spare" in found(SHUTS_DOWN, facts, "quorum").message
    assert voters.required(SHUTS_DOWN, facts) == RequiredVotes(count=3, absent={3}, qdevice=0)
    assert found(SHUTS_DOWN, evolve(facts, away=Away(changing=frozenset({"pve4"}))), "quorum").waits


async def test_a_node_in_a_guest_goes_away_with_it(read):
    one, two, three = cluster(3).nodes
    nested = evolve(cluster(3), nodes=(one, evolve(two, links={0: "10.0.0.60"}), three))
    check = found(SHUTS_DOWN, await read(SHUTS_DOWN, ROUTER, cluster=nested, fixed=[100]), "quorum")
    assert check.final is True
    assert "pve2 is VM 100" in check.message


async def test_a_route_that_cannot_be_read_is_not_a_direct_one(read):
    await with_qdevice(read, SHUTS_DOWN, "10.7.0.1")
    other = read.roots["pve1"]
    other.program("ip", "echo RTNETLINK answers: Network is unreachable >&2; exit 2")
    assert parse_votes(await other.run(votes_command())).qdevice_route == ("10.7.0.1",)
    other.program("ip", "exit 1")
    with pytest.raises(ClusterFailed):
        parse_votes(await other.run(votes_command()))
