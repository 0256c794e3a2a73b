"""Whether a cluster keeps its quorum while a member leaves or joins. `cluster.py` counts the votes."""

from collections.abc import Callable, Collection
from enum import Enum, auto
from functools import partial

from attrs import frozen

from provd.domain.cluster.cluster import Cluster

WITHOUT_QDEVICE = "If a QDevice is lost too, that command gives no quorum: see `provd manual replace`"
"""Follows the advice `pvecm expected`, because corosync always expects the votes of a QDevice."""

RESET_VOTES = "corosync-cfgtool -R"
"""On any node, it gives all nodes their configured votes again."""


def regain_command(cluster: Cluster) -> str:
    """What gives the running nodes quorum. corosync always expects the votes of a QDevice."""
    if cluster.qdevice_votes:
        return f"corosync-quorumtool -v {cluster.expected_votes}"
    return f"pvecm expected {cluster.votes_without()}"


def after_restart(cluster: Cluster) -> str:
    """corosync keeps lowered votes only in memory, and `pve-guests` waits for quorum without a limit."""
    survivors = " or ".join(one.name for one in cluster.nodes if one.online)
    return (
        f"If {survivors} restarts, it has no quorum and starts no guest, not even a router or provd itself. "
        f"Then make sure that the offline nodes are still off, and run `{regain_command(cluster)}` at its "
        "console."
    )


class Quorum(Enum):
    """What the other members face while one leaves or joins."""

    KEPT = auto()
    BRIEFLY_LOST = auto()
    """For seconds: until the expected votes are lowered, or the new member votes."""
    BUSY = auto()
    """Kept as soon as provd has finished its changes to other members."""
    NONE = auto()
    """The cluster has no quorum now."""
    LAST_MEMBER = auto()
    """There are no other members."""
    MEMBERS_OFFLINE = auto()
    IN_MAINTENANCE = auto()
    """It needs the vote of a member that an operator can switch off at any time."""
    QDEVICE_OFFLINE = auto()
    VOTE_EXPECTED = auto()
    """The vote of the leaving member is needed, and provd cannot lower the expected votes."""

    @property
    def allows_change(self) -> bool:
        return self in (Quorum.KEPT, Quorum.BRIEFLY_LOST)


@frozen(kw_only=True)
class RequiredVotes:
    """What the others must still have when a node restarts."""

    count: int = 0
    absent: frozenset[int] = frozenset()
    """The IDs of the nodes whose votes do not count, including its own."""
    qdevice: int = 0
    """The votes of the QDevice, if they count."""


NO_VOTES = RequiredVotes()


def quorum_without(
    cluster: Cluster,
    name: str,
    changing: Collection[str] = (),
    off: Collection[str] = (),
    *,
    can_lower_expected: bool,
) -> Quorum:
    """While the member `name` is away, before it is removed.

    `changing` are members that other operations change: they may be offline now, and will be back or removed.
    `off` are members in maintenance.
    """
    return _counting(
        partial(_without, name=name, can_lower_expected=can_lower_expected), cluster, changing, off
    )


def quorum_with_newcomer(
    cluster: Cluster,
    name: str,
    changing: Collection[str] = (),
    off: Collection[str] = (),
    *,
    votes: int,
    keep_entry: bool,
) -> Quorum:
    """From the moment the cluster lists `name` until it votes. Its former entry is removed before.

    `keep_entry`: the former entry stays, so its votes are expected already.
    """
    return _counting(
        partial(_with_newcomer, name=name, votes=votes, keep_entry=keep_entry), cluster, changing, off
    )


def _counting(
    rule: Callable[[Cluster, Collection[str]], Quorum],
    cluster: Cluster,
    changing: Collection[str],
    off: Collection[str],
) -> Quorum:
    """Apply the rule to the cluster as it is, and then without the members in maintenance."""
    passing, gone = (Quorum.KEPT, Quorum.BRIEFLY_LOST, Quorum.BUSY), {name.lower() for name in off}
    found = rule(cluster, changing)
    if found not in passing or not any(node.name.lower() in gone for node in cluster.nodes):
        return found
    found = rule(cluster.with_off(off), [name for name in changing if name.lower() not in gone])
    return found if found in passing else Quorum.IN_MAINTENANCE


def _without(cluster: Cluster, changing: Collection[str], *, name: str, can_lower_expected: bool) -> Quorum:
    changing = {each.lower() for each in changing} - {name.lower()}
    settled = cluster.with_back(changing)
    others = settled.without_node(name)
    if not others.nodes:
        return Quorum.LAST_MEMBER
    if not settled.quorate:
        return Quorum.NONE
    if cluster.quorate and cluster.spare_votes({name, *changing}) >= 0:
        return Quorum.KEPT
    if settled.spare_votes({name}) >= 0:
        return Quorum.BUSY
    if others.offline:
        return Quorum.MEMBERS_OFFLINE
    if others.spare_votes() < 0:
        return Quorum.QDEVICE_OFFLINE
    if not can_lower_expected:
        return Quorum.VOTE_EXPECTED
    return Quorum.BUSY if changing else Quorum.BRIEFLY_LOST


def _with_newcomer(
    cluster: Cluster, changing: Collection[str], *, name: str, votes: int, keep_entry: bool
) -> Quorum:
    if keep_entry and cluster.node(name) is not None:
        return Quorum.KEPT
    settled = cluster.with_back(changing)
    if not settled.quorate:
        return Quorum.NONE
    if not cluster.quorate:
        return Quorum.BUSY
    others = settled.without_node(name)
    if others.survives_newcomer(votes, changing):
        return Quorum.KEPT
    if len(others.nodes) == 1 and others.spare_votes() >= 0:
        return Quorum.BRIEFLY_LOST
    return Quorum.BUSY if others.survives_newcomer(votes) else Quorum.MEMBERS_OFFLINE
