"""What the state of a cluster means for a host that joins it."""

from collections.abc import Collection, Mapping, Sequence

from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.cluster.config_backup import ClusterEntry
from provd.domain.cluster.links import HostAddress, assign, corosync_links, ip_or_none
from provd.domain.cluster.quorum import Quorum, quorum_during_join
from provd.domain.errors import JoinFailed
from provd.domain.hosts import IPAddress


def joining_votes(cluster: Cluster, hostname: str, membership: ClusterEntry) -> int:
    """Return the votes with which a host joins. An entry that it has already keeps its votes."""
    entry = cluster.node(hostname)
    return entry.votes if entry is not None else membership.votes_to_join


def obstacle(
    cluster: Cluster, hostname: str, away: Collection[str], off: Collection[str] = (), *, votes: int
) -> str | None:
    """Return why `hostname` has to wait before it joins, or None if it can join now.

    `away` are nodes that other operations are changing: they may be offline, and will be back or gone. `off`
    are nodes in maintenance.
    """
    if cluster.is_standalone:
        return "a standalone node accepts no other: run `pvecm create NAME` there, or cancel"
    entry = cluster.node(hostname)
    if entry is not None and entry.online:
        return (
            f"the cluster has a node {hostname} already, which is online: two machines cannot have one name; "
            "switch the other one off, or cancel and register this host under another name"
        )
    changing = ", ".join(sorted(away))
    rest = cluster.with_back(away).without_node(hostname)
    match quorum_during_join(cluster, hostname, away, off, votes=votes, keep_entry=False):
        case Quorum.KEPT | Quorum.BRIEFLY_LOST:
            return None
        case Quorum.NONE if entry is not None:
            return None  # perhaps only its vote is missing: removing its entry restores the quorum
        case Quorum.NONE:
            offline = ", ".join(cluster.offline) or "none"
            return f"the cluster has no quorum and accepts no new nodes (offline: {offline}); bring it back"
        case Quorum.IN_MAINTENANCE:
            return (
                f"the cluster needs all its votes meanwhile: end the maintenance of {', '.join(sorted(off))}"
            )
        case Quorum.BUSY if cluster.quorate:
            return f"the cluster would lose its quorum while {changing} may be away"
        case Quorum.BUSY:
            return f"the cluster has no quorum until {changing} is back or removed"
    return (
        f"only {rest.votes_without()} of the cluster's {rest.expected_votes} votes are present, and it would"
        f" lose its quorum while {hostname} joins; bring more of its nodes back"
    )


def membership_problem(cluster: Cluster, hostname: str, address: IPAddress) -> str | None:
    """Return why the host is not an online node with this address in a cluster with quorum, else None."""
    node = cluster.node(hostname)
    if node is None:
        return f"the cluster does not list {hostname}"
    if not node.online:
        return f"the cluster lists {hostname} as offline"
    if not cluster.quorate:
        return "the cluster has no quorum"
    if not has_address(node, address):
        return f"the cluster lists {hostname} under {node.links[min(node.links)]}, expected was {address}"
    return None


def has_address(node: Node, address: IPAddress) -> bool:
    """Whether the node's API or one of its corosync links can have this address.

    Also True if it has no links, or a link is a name, which only nodes resolve.
    """
    links = [ip_or_none(text) for text in node.links.values()]
    return not links or None in links or address in (node.address, *links)


def fit_links(
    cluster: Cluster, hostname: str, addresses: Sequence[HostAddress], names: Mapping[str, IPAddress]
) -> dict[int, IPAddress]:
    """Choose one of the host's addresses for each corosync link, by link number.

    Raises `JoinFailed` if one is missing or another node has it.
    """
    rest = cluster.without_node(hostname)
    wanted = corosync_links(rest, names)
    links = {
        number: choice.interface.ip
        for number, choice in assign(wanted, addresses).items()
        if choice.interface
    }
    if missing := [str(link) for link in wanted if link.number not in links]:
        raise JoinFailed(
            f"{hostname} has no address in the network of corosync {' and '.join(missing)}",
            evidence=[f"its addresses: {', '.join(str(own.interface) for own in addresses)}"],
            advice=["Add one to `network` in its profile. Name a routed address in its option `links`."],
        )
    for node in rest.nodes:
        for number, address in links.items():
            text = node.links.get(number, "")
            if address in (ip_or_none(text), names.get(text)):
                raise JoinFailed(
                    f"the cluster lists {address} as the address of {node.name}: give {hostname} another "
                    f"address, or run `pvecm delnode {node.name}` on a node if {node.name} is gone for good"
                )
    return links


def failed_join_advice(
    cluster: Cluster, hostname: str, address: IPAddress | None, *, added: bool = False
) -> str:
    """Return what a failed join has left in the cluster and how to remove it, or "" if nothing is left.

    `added` says that provd has written the entry, whose links need not have the host's management `address`.
    """
    entry = cluster.node(hostname)
    if entry is None or address is None or not (added or has_address(entry, address)):
        return ""
    rest = cluster.without_node(hostname)
    command = f"`pvecm delnode {entry.name}` on another node"
    if not cluster.quorate or cluster.spare_votes({hostname}) < 0:
        # To lower the expected votes while nodes are missing would split the cluster.
        command = (
            f"bring {', '.join(rest.offline)} back, then run {command}"
            if rest.offline
            else f"run `pvecm expected {rest.votes_without()}` and then {command}"
        )
    else:
        command = f"run {command}"
    online = f"switch {entry.name} off, then " if entry.online else ""
    lost = "" if cluster.quorate else " and has no quorum"
    return f"the cluster lists {entry.name}{lost}: {online}{command}"
