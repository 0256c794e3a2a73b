"""Whether a cluster of one to seven nodes keeps its quorum while one leaves or joins."""

import pytest
from attrs import evolve
from hypothesis import given
from hypothesis import strategies as st

from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.cluster.quorum import Quorum, quorum_during_join, quorum_without


def cluster(
    online: str, offline: str = "", *, qdevice: int = 0, qdevice_online: bool = True, heavy: int = 1
) -> Cluster:
    """One vote each, but for `a`, which has `heavy`."""
    names = online.split()
    nodes = tuple(
        Node(name=name, nodeid=n, online=name in names, votes=heavy if name == "a" else 1)
        for n, name in enumerate([*names, *offline.split()], start=1)
    )
    lab = Cluster(
        name="lab",
        version=7,
        quorate=True,
        nodes=nodes,
        qdevice_votes=qdevice,
        qdevice_online=qdevice_online,
    )
    return evolve(lab, quorate=lab.spare_votes() >= 0)


QDEVICE_OFFLINE = cluster("a b", qdevice=1, qdevice_online=False)


@pytest.mark.parametrize("can_lower_expected", [True, False])
@pytest.mark.parametrize(
    ("lab", "changing", "expected"),
    [
        (cluster("a b c"), "", Quorum.KEPT),
        (cluster("b c", "a"), "", Quorum.KEPT),
        (cluster("a b c d"), "", Quorum.KEPT),
        (cluster("a b c d e"), "b", Quorum.KEPT),
        (cluster("a b c d", "e"), "", Quorum.KEPT),
        (cluster("a b c"), "A", Quorum.KEPT),
        (cluster("a b", qdevice=1), "", Quorum.KEPT),
        (cluster("b", "a", qdevice=1), "", Quorum.KEPT),
        (cluster("a"), "", Quorum.LAST_NODE),
        (cluster("a", "b"), "", Quorum.NONE),
        (cluster("a", "b c"), "b", Quorum.NODES_OFFLINE),
        (cluster("a b", "c"), "", Quorum.NODES_OFFLINE),
        (cluster("a b c", "d e"), "", Quorum.NODES_OFFLINE),
        (cluster("a b c"), "b", Quorum.BUSY),
        (cluster("a b c"), "B a", Quorum.BUSY),
        (cluster("a b c d e"), "b c", Quorum.BUSY),
        (cluster("a b c d", "e"), "b", Quorum.BUSY),
        (cluster("a b", "c"), "c", Quorum.BUSY),
        (cluster("a", "b c"), "b c", Quorum.BUSY),
        (QDEVICE_OFFLINE, "", Quorum.QDEVICE_OFFLINE),
    ],
)
def test_while_a_node_is_away(
    lab: Cluster, changing: str, expected: Quorum, can_lower_expected: bool
) -> None:
    """The others need a majority of all votes, including those of the node that leaves."""
    assert quorum_without(lab, "a", changing.split(), can_lower_expected=can_lower_expected) is expected


@pytest.mark.parametrize("lab", [cluster("a b"), cluster("a b c", heavy=3), cluster("a b c", heavy=2)])
def test_lowers_the_expected_votes_when_only_the_leaving_vote_is_missing(lab: Cluster) -> None:
    """That needs provd's SSH key, and no other change at the same time."""
    assert quorum_without(lab, "a", can_lower_expected=True) is Quorum.BRIEFLY_LOST
    assert quorum_without(lab, "a", ["b"], can_lower_expected=True) is Quorum.BUSY
    assert quorum_without(lab, "a", can_lower_expected=False) is Quorum.VOTE_EXPECTED


@pytest.mark.parametrize(
    ("lab", "changing", "expected"),
    [
        (cluster("a"), "", Quorum.BRIEFLY_LOST),
        (cluster("a b"), "", Quorum.KEPT),
        (cluster("a b c d", "e"), "", Quorum.KEPT),
        (cluster("a b c d e"), "e", Quorum.KEPT),
        (cluster("a b", "NEW"), "", Quorum.KEPT),
        (cluster("a", qdevice=1), "", Quorum.KEPT),
        (cluster("a b c"), "c", Quorum.BUSY),
        (cluster("a", "b"), "b", Quorum.BUSY),
        (cluster("a b", qdevice=1), "B", Quorum.BUSY),
        (cluster("a", "b"), "", Quorum.NONE),
        (cluster("a", "c d e"), "e", Quorum.NONE),
        (cluster("a b", "c"), "", Quorum.NODES_OFFLINE),
        (cluster("a b c", "d e"), "", Quorum.NODES_OFFLINE),
    ],
)
def test_while_a_host_joins(lab: Cluster, changing: str, expected: Quorum) -> None:
    """Its vote is expected from the moment it is listed. A former entry of the same name does not count."""
    assert quorum_during_join(lab, "new", changing.split(), votes=1, keep_entry=False) is expected


def test_a_kept_entry_changes_no_votes() -> None:
    """Its votes are expected already."""
    lab = cluster("a b", "c new")
    assert quorum_during_join(lab, "new", ["b"], votes=1, keep_entry=True) is Quorum.KEPT
    assert quorum_during_join(cluster("a b", "c"), "new", votes=1, keep_entry=True) is not Quorum.KEPT


@given(
    st.lists(st.tuples(st.integers(1, 3), st.booleans()), min_size=1, max_size=7),
    st.frozensets(st.sampled_from("abcdefg")),
    st.booleans(),
    st.tuples(st.integers(0, 3), st.booleans()),
)
def test_no_node_leaves_when_the_others_lose_their_quorum(
    voters: list[tuple[int, bool]], changing: frozenset[str], key: bool, qdevice: tuple[int, bool]
) -> None:
    """Except when every other vote is present, so that the expected votes can be lowered."""
    nodes = tuple(
        Node(name="abcdefg"[n], nodeid=n + 1, votes=votes, online=online)
        for n, (votes, online) in enumerate(voters)
    )
    votes, online = qdevice
    lab = Cluster(
        name="lab", version=1, quorate=True, nodes=nodes, qdevice_votes=votes, qdevice_online=online
    )
    lab = evolve(lab, quorate=lab.spare_votes() >= 0)
    if not quorum_without(lab, "a", changing, can_lower_expected=key).allows_change:
        return
    others = lab.without_node("a")
    assert lab.quorate
    lowered = key and not changing - {"a"} and not others.offline and others.spare_votes() >= 0
    assert lab.spare_votes({"a", *changing}) >= 0 or lowered
    assert others.nodes
    assert quorum_without(lab, "a", can_lower_expected=key).allows_change
