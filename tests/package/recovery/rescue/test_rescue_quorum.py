"""Whether the survivors of a dead node have the votes for a rescue."""

import pytest

from provd.cluster.health import check_quorum
from provd.domain.checks import Result
from provd.domain.cluster.cluster import Cluster, Node
from provd.recovery.rescue.quorum import quorum_for_rescue


def cluster(*votes, online=1, quorate=False, **more):
    """The first nodes are online."""
    nodes = (
        Node(name=f"pve{n}", nodeid=n, votes=count, online=n <= online) for n, count in enumerate(votes, 1)
    )
    return Cluster(name="lab", version=1, quorate=quorate, nodes=tuple(nodes), **more)


@pytest.mark.parametrize(
    "found", [cluster(1, 1, 1, online=2, quorate=True), cluster(1, 1, quorate=True, qdevice_votes=1)]
)
def test_a_majority_needs_no_consent(found):
    assert quorum_for_rescue(found.offline[0], found, may_lower=False).result is Result.OK


@pytest.mark.parametrize("may_lower", [False, True])
def test_one_of_two_needs_consent_and_learns_the_remedy_for_a_restart(may_lower):
    check = quorum_for_rescue("pve2", cluster(1, 1), may_lower=may_lower)
    assert check.blocks is not may_lower
    assert "If pve1 reboots" in check.message
    assert "a second time" not in check.message


@pytest.mark.parametrize(
    ("votes", "more", "command"),
    [
        ((1, 1, 1), {}, "pvecm expected 1"),
        ((1, 1), {"qdevice_votes": 1, "qdevice_online": False}, "corosync-quorumtool -v 3"),
    ],
)
def test_only_the_owner_gives_quorum_if_other_votes_are_missing(votes, more, command):
    refused = quorum_for_rescue("pve2", cluster(*votes, **more), may_lower=True)
    assert refused.final
    assert f"`{command}`" in refused.advice
    afterwards = cluster(*votes, quorate=True, **more)
    assert quorum_for_rescue("pve2", afterwards, may_lower=False).result is Result.WARNING
    [health] = check_quorum(afterwards)
    assert "read-only" not in health.message
    assert f"`{command}`" in health.advice


@pytest.mark.parametrize("votes", [(1, 2), (1, 1, 1)])
def test_dead_nodes_with_a_quorum_of_their_own_are_named(votes):
    assert "a second time" in quorum_for_rescue("pve2", cluster(*votes, quorate=True), may_lower=True).message


def test_an_old_list_of_nodes_is_no_reason_to_lower_votes():
    assert quorum_for_rescue("pve3", cluster(1, 1, 1, online=2), may_lower=True).final


@pytest.mark.parametrize(("line", "starts_alone"), [("wait_for_all: 0", True), ("# wait_for_all: 0", False)])
def test_a_node_that_does_not_wait_for_the_other_must_stay_off(line, starts_alone):
    conf = f"quorum {{\n  two_node: 1\n  {line}\n}}\n"
    said = quorum_for_rescue("pve2", cluster(1, 1, quorate=True), may_lower=False, conf=conf).message
    assert ("a second time" in said) == starts_alone
    assert ("If pve1 reboots" in said) == (not starts_alone)
