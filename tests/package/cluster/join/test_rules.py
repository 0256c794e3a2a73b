"""The rules for a host that joins: when it has to wait, and when it counts as a node."""

import re
from ipaddress import ip_address, ip_interface

import pytest
from attrs import evolve

from provd.cluster.join.rules import (
    failed_join_advice,
    fit_links,
    has_address,
    joining_votes,
    membership_problem,
    obstacle,
)
from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.cluster.config_backup import ClusterEntry
from provd.domain.cluster.links import host_addresses
from provd.domain.errors import JoinFailed


def cluster(
    online: str, offline: str = "", *, quorate: bool | None = None, qdevice: int = 0, version: int = 7
) -> Cluster:
    """One vote each; `online` and `offline` are names."""
    there = online.split()
    nodes = tuple(
        Node(name=name, nodeid=n, online=name in there, links={0: f"192.0.2.{n}"})
        for n, name in enumerate([*there, *offline.split()], start=1)
    )
    lab = Cluster(name="lab", version=version, quorate=True, nodes=nodes, qdevice_votes=qdevice)
    return evolve(lab, quorate=lab.spare_votes() >= 0 if quorate is None else quorate)


# --- whether it may join now ----------------------------------------------------------------------


@pytest.mark.parametrize(
    ("lab", "away"),
    [
        (cluster("a"), ""),  # it has no quorum until the host is online, which cannot be avoided
        (cluster("a b"), ""),
        (cluster("a b c"), ""),
        (cluster("a b c d", "e"), ""),
        (cluster("a b c d e"), "e"),
        (cluster("a b", qdevice=1), ""),
        (cluster("a", qdevice=1), ""),
        # the former entry of the host is removed first, so it does not count
        (cluster("a b", "new"), ""),
        (cluster("a b", "NEW"), ""),
        (cluster("a", "new"), ""),  # no quorum: removing the former entry reports that
        (cluster("a b", "c new"), ""),
        (cluster("a b c", "new"), "new"),
    ],
)
def test_joins_if_the_others_keep_their_quorum(lab: Cluster, away: str) -> None:
    """From the moment when the host is listed until it is online."""
    assert obstacle(lab, "new", away.split(), votes=1) is None


@pytest.mark.parametrize(
    ("lab", "away"),
    [
        (cluster("a b c"), "c"),
        (cluster("a b"), "b"),
        (cluster("a b c d e"), "e d"),
        (cluster("a b c d", "e"), "d"),
        (cluster("a b", "new"), "b"),
        (cluster("a b", qdevice=1), "B"),
    ],
)
def test_waits_for_nodes_that_other_operations_take_away(lab: Cluster, away: str) -> None:
    """The reason has their names."""
    sentence = obstacle(lab, "new", away.split(), votes=1)
    assert sentence is not None
    assert "would lose its quorum" in sentence
    assert all(name in sentence for name in away.split())


@pytest.mark.parametrize(
    ("lab", "away"),
    [
        (cluster("a", "b"), "b"),
        (cluster("a b", "c d"), "D"),
        (cluster("a", "b new"), "b"),
        (cluster("a b", quorate=False), "b"),
    ],
)
def test_waits_for_quorum_that_another_operation_took_away(lab: Cluster, away: str) -> None:
    """The quorum returns when that operation is over, so the join does not fail."""
    sentence = obstacle(lab, "new", away.split(), votes=1)
    assert sentence == f"the cluster has no quorum until {away} is back or removed"


@pytest.mark.parametrize(
    ("lab", "away", "votes", "expected"),
    [
        (cluster("a new"), "", 1, "which is online: .* switch the other one off, or cancel and register"),
        (cluster("a", "b"), "", 1, r"no quorum .*\(offline: b\); bring it back"),
        (cluster("a", "c d e"), "e", 1, r"offline: c, d, e"),
        (cluster("a b", quorate=False), "", 1, r"no quorum .*\(offline: none\)"),
        (
            cluster("a b", "c"),
            "",
            1,
            "only 2 of the cluster's 3 votes are present.*while new joins",
        ),
        (cluster("a b c", "d e"), "", 1, "only 3 of the cluster's 5 votes"),
        (cluster("a b c"), "", 4, "would lose its quorum while new joins"),
    ],
)
def test_waits_for_the_operator(lab: Cluster, away: str, votes: int, expected: str) -> None:
    """Each sentence says what to do."""
    assert re.search(expected, obstacle(lab, "new", away.split(), votes=votes) or "")


def test_an_entry_that_stays_counts_with_the_votes_that_it_has():
    lab = cluster("a b", "new")
    votes = joining_votes(lab, "new", ClusterEntry(votes=3, keep_entry=True))
    assert votes == 1
    assert obstacle(lab, "new", (), votes=votes) is None


# --- whether it is a node -----------------------------------------------------------------------

ADDRESS = ip_address("192.0.2.3")
GOOD = cluster("a b new")


@pytest.mark.parametrize(
    ("lab", "words"),
    [
        (cluster("a b"), "does not list new"),
        (cluster("a b", "new"), "lists new as offline"),
        (cluster("a b new", quorate=False), "has no quorum"),
        (cluster("a new b"), "lists new under 192.0.2.2, expected was 192.0.2.3"),
    ],
)
def test_reports_why_a_host_is_not_a_node(lab: Cluster, words: str) -> None:
    """It is missing, offline, or has another address."""
    assert words in (membership_problem(lab, "new", ADDRESS) or "")


@pytest.mark.parametrize("hostname", ["new", "NEW"])
def test_accepts_a_node(hostname: str) -> None:
    """It is online, in a quorate cluster, and has its own address."""
    assert membership_problem(GOOD, hostname, ADDRESS) is None


@pytest.mark.parametrize(
    ("links", "expected"),
    [
        ({}, True),
        ({0: "192.0.2.3", 1: "10.0.0.9"}, True),
        ({3: "192.0.2.3"}, True),
        ({0: "new.example.org"}, True),
        ({0: "192.0.2.4", 1: "192.0.2.3"}, True),
        ({0: "192.0.2.4"}, False),
    ],
)
def test_the_address_of_any_link_counts(links: dict[int, str], expected: bool) -> None:
    """provd cannot resolve a name in the configuration, so it accepts any."""
    assert has_address(evolve(GOOD.nodes[2], address=None, links=links), ADDRESS) is expected


# --- links ----------------------------------------------------------------------------------------

A, B, C = (ip_address(f"10.0.{n}.5") for n in range(3))


def linked(*numbers: int) -> Cluster:
    lab = cluster("a b")
    links = {number: f"10.0.{number}.1" for number in numbers}
    return evolve(lab, nodes=tuple(evolve(node, links=links) for node in lab.nodes))


def fitted(lab, *present, declared=(), hostname="new"):
    """The first address is the management address."""
    addresses = host_addresses([ip_interface(f"{name}/24") for name in present], present[0], declared)
    return fit_links(lab, hostname, addresses, {})


def test_each_link_gets_the_address_in_its_network():
    assert fitted(linked(0), A, B) == {0: A}
    assert fitted(linked(0), B, A) == {0: A}
    assert fitted(linked(0, 1), B, A, declared=[A]) == {0: A, 1: B}
    assert fitted(linked(1, 2), A, B, C, declared=[C, B]) == {1: B, 2: C}
    assert fitted(linked(), A) == {0: A}


def test_a_routed_link_gets_the_management_address_or_a_declared_one():
    lab = linked(7)
    managed = evolve(lab, nodes=(evolve(lab.nodes[0], address=ip_address("10.0.7.1")),))
    assert fitted(managed, A, B, declared=[B]) == {7: A}
    assert fitted(lab, A, B, C, declared=[C]) == {7: C}
    with pytest.raises(JoinFailed, match="no address"):
        fitted(lab, A, declared=[ip_address("fd00::5")])


def test_a_former_entry_of_the_host_does_not_count() -> None:
    """provd removes it before the join."""
    lab = linked(0)
    former = evolve(lab.nodes[0], name="new", links={0: "x", 1: "y"})
    assert fitted(evolve(lab, nodes=(*lab.nodes, former)), A, hostname="NEW") == {0: A}


def test_an_address_of_another_node_is_refused() -> None:
    """Corosync on all members would fail. The node may be gone for good."""
    lab = evolve(linked(0), nodes=(evolve(linked(0).nodes[0], links={0: str(A)}),))
    with pytest.raises(JoinFailed, match=r"lists 10.0.0.5 as the address of a: .*`pvecm delnode a`"):
        fitted(lab, A)


def test_each_link_needs_an_address() -> None:
    """The error names the links and the option."""
    with pytest.raises(JoinFailed, match=r"corosync link 1 \(10.0.1.1.* and link 4.*option `links`"):
        fitted(linked(0, 1, 4), A, C)


# --- what is left of a failed join ----------------------------------------------------------------


@pytest.mark.parametrize(
    ("lab", "address", "words"),
    [
        (cluster("a b"), "192.0.2.3", ""),
        (cluster("a b", "new"), "192.0.2.9", ""),  # another machine of that name
        (cluster("a b", "new"), "192.0.2.3", "lists new: run `pvecm delnode new` on another node"),
        (cluster("a b c new"), "192.0.2.4", "lists new: switch new off, then run `pvecm delnode new`"),
        (
            cluster("a new"),
            "192.0.2.2",
            "switch new off, then run `pvecm expected 1` and then",
        ),
        (cluster("a", "new"), "192.0.2.2", "no quorum: run `pvecm expected 1` and then `pvecm delnode new`"),
        (cluster("a", "b c new"), "192.0.2.4", "no quorum: bring b, c back, then run `pvecm delnode new`"),
    ],
)
def test_names_the_commands_that_remove_the_rest(lab: Cluster, address: str, words: str) -> None:
    """`pvecm expected` only if no other node is offline, because the cluster could split."""
    sentence = failed_join_advice(lab, "new", ip_address(address))
    assert words in sentence
    assert bool(sentence) is bool(words)
