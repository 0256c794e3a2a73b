"""Votes and quorum: examples from the Proxmox VE manual, and properties of any cluster."""

from collections.abc import Collection

import pytest
from attrs import evolve
from hypothesis import given
from hypothesis import strategies as st

from provd.domain.cluster.cluster import Cluster, HaRule, Node

NAMES = ("pve1", "pve2", "pve3", "pve4", "pve5", "pve6", "pve7")


def cluster(*online: bool, qdevice: int = 0, qdevice_online: bool = True) -> Cluster:
    """One vote each: pve1, pve2 and so on."""
    nodes = tuple(Node(name=NAMES[n], nodeid=n + 1, online=there) for n, there in enumerate(online))
    lab = Cluster(
        name="lab",
        version=1,
        quorate=True,
        nodes=nodes,
        qdevice_votes=qdevice,
        qdevice_online=qdevice_online,
    )
    return evolve(lab, quorate=lab.spare_votes() >= 0)


@st.composite
def clusters(draw: st.DrawFn) -> Cluster:
    """One to seven nodes with any votes, some of them offline, sometimes with a QDevice."""
    size = draw(st.integers(1, len(NAMES)))
    nodes = tuple(
        Node(
            name=draw(st.sampled_from([name, name.upper()])),
            nodeid=n + 1,
            votes=draw(st.integers(0, 3)),
            online=draw(st.booleans()),
        )
        for n, name in enumerate(NAMES[:size])
    )
    return Cluster(
        name="lab",
        version=draw(st.integers(1, 99)),
        quorate=draw(st.booleans()),
        nodes=nodes,
        qdevice_votes=draw(st.integers(0, size)),
        qdevice_online=draw(st.booleans()),
    )


away = st.frozensets(st.sampled_from([*NAMES, "PVE2", "stranger"]))


# --- figures --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("lab", "expected", "quorum", "spare"),
    [
        (cluster(True), 1, 1, 0),
        (cluster(True, True), 2, 2, 0),
        (cluster(True, False), 2, 2, -1),
        (cluster(True, True, True), 3, 2, 1),
        (cluster(True, True, False), 3, 2, 0),
        (cluster(True, True, True, True), 4, 3, 1),
        (cluster(*[True] * 5), 5, 3, 2),
        (cluster(*[True] * 7), 7, 4, 3),
        (cluster(True, True, qdevice=1), 3, 2, 1),
        (cluster(True, False, qdevice=1), 3, 2, 0),
        (cluster(True, True, qdevice=1, qdevice_online=False), 3, 2, 0),
        (cluster(True, False, qdevice=1, qdevice_online=False), 3, 2, -1),
        # Last man standing: a QDevice of an odd cluster has one vote less than it has nodes.
        (cluster(True, False, False, qdevice=2), 5, 3, 0),
    ],
)
def test_quorum_examples(lab: Cluster, expected: int, quorum: int, spare: int) -> None:
    """A quorum is more than half of all votes, including those of offline nodes."""
    assert lab.expected_votes == expected
    assert lab.quorum == quorum
    assert lab.spare_votes() == spare


@pytest.mark.parametrize(
    ("size", "gone", "survives"),
    [
        (1, 0, False),  # the only node waits for the newcomer
        (2, 0, True),
        (2, 1, False),
        (3, 0, True),
        (3, 1, False),  # two of four are no majority
        (4, 1, True),
        (5, 1, True),
        (5, 2, False),
    ],
)
def test_the_vote_of_a_joining_node_is_expected_at_once(size: int, gone: int, survives: bool) -> None:
    """This can cost a cluster with offline nodes its quorum."""
    assert cluster(*[True] * (size - gone), *[False] * gone).keeps_quorum_during_join() is survives
    assert cluster(*[True] * size).keeps_quorum_during_join(1, NAMES[:gone]) is survives


def test_node_names_are_case_insensitive() -> None:
    """Like DNS names."""
    lab = cluster(True, True, True)
    assert lab.node("PVE2") == lab.nodes[1]
    assert lab.node("pve9") is None
    assert lab.spare_votes({"Pve1", "PVE1"}) == 0
    assert [node.name for node in lab.without_node("PVE1").nodes] == ["pve2", "pve3"]


# --- what holds for any cluster -------------------------------------------------------------------


@given(clusters(), away)
def test_votes_are_never_negative(lab: Cluster, gone: Collection[str]) -> None:
    """And at most the total."""
    assert 0 <= lab.votes_without(gone) <= lab.votes_without() <= lab.expected_votes
    assert lab.expected_votes // 2 < lab.quorum <= lab.expected_votes + 1


@given(clusters(), away, away)
def test_offline_nodes_never_increase_the_spare_votes(
    lab: Cluster, one: frozenset[str], other: frozenset[str]
) -> None:
    """For any cluster."""
    assert lab.spare_votes(one | other) <= min(lab.spare_votes(one), lab.spare_votes(other))


@given(clusters(), st.sampled_from([*NAMES, "stranger"]), away)
def test_removing_an_offline_node_never_costs_quorum(lab: Cluster, name: str, gone: frozenset[str]) -> None:
    """Nor does removing a node that is not listed."""
    entry = lab.node(name)
    if entry is not None:
        lab = evolve(lab, nodes=tuple(evolve(n, online=n.online and n != entry) for n in lab.nodes))
    assert lab.without_node(name).spare_votes(gone) >= lab.spare_votes(gone)
    assert lab.without_node(name).votes_without(gone) == lab.votes_without(gone)


@given(clusters(), st.sampled_from(NAMES))
def test_removing_a_node_changes_no_other_node(lab: Cluster, name: str) -> None:
    """Votes and order stay the same. Removing it again is a no-op."""
    rest = lab.without_node(name)
    assert rest.node(name) is None
    assert rest.nodes == tuple(node for node in lab.nodes if node.name.lower() != name)
    assert rest.without_node(name.upper()) == rest
    assert rest.votes_without() == lab.votes_without({name})


@given(clusters(), st.integers(0, 3), away)
def test_a_joining_node_counts_as_an_offline_node(lab: Cluster, votes: int, gone: frozenset[str]) -> None:
    """Until it is online."""
    newcomer = Node(name="newcomer", nodeid=99, votes=votes, online=False)
    listed = evolve(lab, nodes=(*lab.nodes, newcomer))
    assert lab.keeps_quorum_during_join(votes, gone) == (listed.spare_votes(gone) >= 0)


@given(clusters(), away)
def test_only_one_partition_is_quorate(lab: Cluster, gone: frozenset[str]) -> None:
    """However the nodes are split, and wherever the QDevice is."""
    everyone = {node.name.lower() for node in lab.nodes}
    here = evolve(lab, qdevice_online=True)
    there = evolve(lab, qdevice_online=False)
    others = everyone - {name.lower() for name in gone}
    assert not (here.spare_votes(gone) >= 0 and there.spare_votes(others) >= 0)


# --- HA rules -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("written", "left"),
    [
        ("pve1", ""),
        ("pve1:2", ""),
        ("pve1,pve2", "pve2"),
        ("pve2:1,PVE1:2,pve3", "pve2:1,pve3"),
        ("pve10,pve1,pve11:3", "pve10,pve11:3"),
        (" pve2 , pve1 ,", "pve2"),
        ("pve2", "pve2"),
        ("", ""),
    ],
)
def test_removes_a_node_from_an_ha_rule(written: str, left: str) -> None:
    """With its priority. Nodes with similar names are kept."""
    nodes = tuple(part.partition(":")[0].strip() for part in written.split(",") if part.strip())
    rule = HaRule(id="r", kind="rule", nodes=nodes, written=written)
    assert rule.written_without("pve1") == left
