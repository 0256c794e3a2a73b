"""Recognizes the machine of a cluster node, whatever its host is called in provd."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from attrs import Factory, evolve, frozen

from provd.domain.baremetal.identity import Identity, Match, compare
from provd.domain.cluster.cluster import Node, Survey
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Mac


@frozen(kw_only=True)
class NodeMachine:
    """What provd has seen of a node's machine. It stays known while the node is offline."""

    name: str
    cluster: str = ""
    """Empty for a standalone node, and until the cluster has listed it."""
    addresses: tuple[str, ...] = ()
    machine: Identity = Factory(Identity)
    """It has no NICs until provd has read them."""
    read_at: datetime | None = None
    former: bool = False
    """provd no longer manages its cluster, which may still run."""

    def is_called(self, name: str) -> bool:
        """Whether the node has this name, ignoring case."""
        return self.name.lower() == name.lower()

    def __str__(self) -> str:
        return f"the node {self.name}" + (f" of the cluster {self.cluster}" if self.cluster else "")


@frozen
class Recognized:
    cluster_node: NodeMachine
    evidence: str
    """What both have: `the network card 02:00:00:00:00:05`."""
    certain: bool = False
    """The node has the NIC from which the host boots. Other machines may share everything else."""


@frozen(kw_only=True)
class Lookup:
    """The result of the search for a host's machine among all nodes."""

    survey: Survey | NoAnswer | None = None
    """The cluster's data, or the reason why there is none. None: provd has no cluster."""
    found: Recognized | None = None
    namesake: Identity = Factory(Identity)
    """The machine of the node that has the name of the host, as far as it is known."""
    unread: Mapping[str, str] = frozendict()
    """Nodes with other names whose NICs are unknown, each with the reason."""

    def node(self, name: str) -> Node | None:
        """Return the node that the cluster lists with this name, or None."""
        cluster = self.survey.cluster if isinstance(self.survey, Survey) else None
        return cluster.node(name) if cluster is not None else None

    def is_only_node(self, name: str) -> bool:
        """Whether the cluster consists of only the node with this name."""
        cluster = self.survey.cluster if isinstance(self.survey, Survey) else None
        return cluster is not None and list(cluster.nodes) == [cluster.node(name)]


def recognize(
    nodes: Sequence[NodeMachine],
    name: str,
    mac: Mac,
    machine: Identity | None,
    addresses: Collection[str],
) -> Recognized | None:
    """Return the node that runs on the machine of the host `name`, with the evidence, or None.

    It compares the boot MAC, then other NICs, the serial number or UUID, and IP addresses. Apart from the
    boot MAC, what several nodes share identifies none of them.
    """
    if owners := [node for node in nodes if node.machine.has(mac)]:
        owner = min(owners, key=lambda node: (node.former, not node.is_called(name)))
        return Recognized(owner, f"the network card {mac}", certain=True)
    # Disks move between machines.
    machine = evolve(machine or Identity(), disks=())
    matches = {node: compare(machine, node.machine) for node in nodes}
    possible = [node for node in nodes if matches[node] is not Match.OTHER]
    candidates = {
        f"the network card {link.mac}": [node for node in possible if node.machine.has(link.mac)]
        for link in machine.links
    }
    label = (
        f"the serial number {' / '.join(machine.serials)}" if machine.serials else f"the UUID {machine.uuid}"
    )
    candidates[label] = [node for node in possible if matches[node] is Match.SAME]
    # A DHCP server can give an address to another machine, so known NICs take precedence.
    unread = [node for node in possible if not node.machine.links]
    for address in addresses:
        candidates[f"the address {address}"] = [node for node in unread if address in node.addresses]
    return next(
        (Recognized(found[0], shared) for shared, found in candidates.items() if len(found) == 1), None
    )
