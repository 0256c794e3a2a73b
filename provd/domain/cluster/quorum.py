"""Whether a cluster keeps its quorum while a node leaves or joins. `cluster.py` counts the votes."""

from collections.abc import Callable, Collection
from enum import Enum, auto
from functools import partial

from attrs import frozen

from provd.domain.cluster.cluster import Cluster

WITHOUT_QDEVICE = "If a QDevice is lost too, that command gives no quorum: see `provd manual lost-qdevice`"
"""Follows the advice `pvecm expected`, because corosync always expects the votes of a QDevice."""

RESET_VOTES = "corosync-cfgtool -R"
"""The command that, on any node, gives all nodes their configured votes again."""


def regain_quorum_command(cluster: Cluster) -> str:
    """Return the shell command that gives the running nodes quorum again.

    With a QDevice it raises a node's votes, because corosync always expects the votes of a QDevice.
    """
    if cluster.qdevice_votes:
        return f"corosync-quorumtool -v {cluster.expected_votes}"
    return f"pvecm expected {cluster.votes_without()}"


def reboot_warning(cluster: Cluster) -> str:
    """Return the warning that a surviving node loses quorum at its next reboot, and how to regain it.

    corosync keeps lowered votes only in memory, and `pve-guests` waits for quorum without a limit.
    """
    survivors = " or ".join(node.name for node in cluster.nodes if node.online)
    return (
        f"If {survivors} reboots, it has no quorum and starts no guest, not even a router or provd itself. "
        f"Then make sure that the offline nodes are still off, "
        f"and run `{regain_quorum_command(cluster)}` at its "
        "console."
    )


class Quorum(Enum):
    """What happens to the quorum of the other nodes while one leaves or joins."""

    KEPT = auto()
    BRIEFLY_LOST = auto()
    """Lost for seconds: until the expected votes are lowered, or the new node votes."""
    BUSY = auto()
    """Kept as soon as provd has finished its changes to other nodes."""
    NONE = auto()
    """The cluster has no quorum now."""
    LAST_NODE = auto()
    """There are no other nodes."""
    NODES_OFFLINE = auto()
    IN_MAINTENANCE = auto()
    """It needs the vote of a node that an operator can switch off at any time."""
    QDEVICE_OFFLINE = auto()
    VOTE_EXPECTED = auto()
    """The vote of the leaving node is needed, and provd cannot lower the expected votes."""

    @property
    def allows_change(self) -> bool:
        """Whether the node may leave or join now: quorum is kept, or only lost for seconds."""
        return self in (Quorum.KEPT, Quorum.BRIEFLY_LOST)


@frozen(kw_only=True)
class RequiredVotes:
    """The votes that the other nodes must still have when a node reboots."""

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
    """Return what happens to the quorum while the node `name` is away, before it is removed.

    `changing` are nodes that other operations change: they may be offline now, and will be back or removed.
    `off` are nodes in maintenance.
    """
    return _apply_rule(
        partial(_without, name=name, can_lower_expected=can_lower_expected), cluster, changing, off
    )


def quorum_during_join(
    cluster: Cluster,
    name: str,
    changing: Collection[str] = (),
    off: Collection[str] = (),
    *,
    votes: int,
    keep_entry: bool,
) -> Quorum:
    """Return what happens to the quorum from the moment the cluster lists the node `name` until it votes.

    Its former entry is removed before. With `keep_entry` it stays, so its votes are expected already.
    """
    return _apply_rule(
        partial(_with_newcomer, name=name, votes=votes, keep_entry=keep_entry), cluster, changing, off
    )


def _apply_rule(
    rule: Callable[[Cluster, Collection[str]], Quorum],
    cluster: Cluster,
    changing: Collection[str],
    off: Collection[str],
) -> Quorum:
    """Apply a quorum rule to the cluster as it is, and then without the nodes in maintenance (`off`).

    Returns `IN_MAINTENANCE` if the rule only passes with their votes.
    """
    passing = (Quorum.KEPT, Quorum.BRIEFLY_LOST, Quorum.BUSY)
    gone = {name.lower() for name in off}
    quorum = rule(cluster, changing)
    if quorum not in passing or not any(node.name.lower() in gone for node in cluster.nodes):
        return quorum
    quorum = rule(cluster.with_off(off), [name for name in changing if name.lower() not in gone])
    return quorum if quorum in passing else Quorum.IN_MAINTENANCE


def _without(cluster: Cluster, changing: Collection[str], *, name: str, can_lower_expected: bool) -> Quorum:
    """Return what happens to the quorum while the node `name` is away, ignoring maintenance."""
    changing = {node.lower() for node in changing} - {name.lower()}
    settled = cluster.with_back(changing)
    others = settled.without_node(name)
    if not others.nodes:
        return Quorum.LAST_NODE
    if not settled.quorate:
        return Quorum.NONE
    if cluster.quorate and cluster.spare_votes({name, *changing}) >= 0:
        return Quorum.KEPT
    if settled.spare_votes({name}) >= 0:
        return Quorum.BUSY
    if others.offline:
        return Quorum.NODES_OFFLINE
    if others.spare_votes() < 0:
        return Quorum.QDEVICE_OFFLINE
    if not can_lower_expected:
        return Quorum.VOTE_EXPECTED
    return Quorum.BUSY if changing else Quorum.BRIEFLY_LOST


def _with_newcomer(
    cluster: Cluster, changing: Collection[str], *, name: str, votes: int, keep_entry: bool
) -> Quorum:
    """Return what happens to the quorum while the node `name` joins, ignoring maintenance."""
    if keep_entry and cluster.node(name) is not None:
        return Quorum.KEPT
    settled = cluster.with_back(changing)
    if not settled.quorate:
        return Quorum.NONE
    if not cluster.quorate:
        return Quorum.BUSY
    others = settled.without_node(name)
    if others.keeps_quorum_during_join(votes, changing):
        return Quorum.KEPT
    if len(others.nodes) == 1 and others.spare_votes() >= 0:
        return Quorum.BRIEFLY_LOST
    return Quorum.BUSY if others.keeps_quorum_during_join(votes) else Quorum.NODES_OFFLINE
