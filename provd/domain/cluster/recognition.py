"""Recognizes the machine of a cluster member, whatever its host is called in provd."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from types import MappingProxyType

from attrs import Factory, evolve, frozen

from provd.domain.baremetal.identity import Identity, Match, compare
from provd.domain.cluster.cluster import Node, Survey
from provd.domain.hosts import Mac


@frozen(kw_only=True)
class NodeMachine:
    """What provd has seen of a member. It stays known while the member is offline."""

    name: str
    cluster: str = ""
    """Empty until the cluster has listed it."""
    addresses: tuple[str, ...] = ()
    machine: Identity = Factory(Identity)
    """It has no network cards until provd has read them."""
    read_at: datetime | None = None
    former: bool = False
    """provd no longer manages its cluster, which may still run."""

    def is_called(self, name: str) -> bool:
        return self.name.lower() == name.lower()

    def __str__(self) -> str:
        return f"the node {self.name} of the cluster {self.cluster}".rstrip()


@frozen
class Recognized:
    member: NodeMachine
    evidence: str
    """What both have: `the network card 02:00:00:00:00:05`."""
    certain: bool = False
    """The member has the card from which the host boots. Other machines may share everything else."""


@frozen(kw_only=True)
class Lookup:
    """The search for a host's machine among all members."""

    survey: Survey | str | None = None
    """Or the reason why there is none. None: provd has no cluster."""
    found: Recognized | None = None
    namesake: Identity = Factory(Identity)
    """The machine of the member that has the name of the host, as far as it is known."""
    unread: Mapping[str, str] = MappingProxyType({})
    """Members with other names whose cards are unknown, each with the reason."""

    def node(self, name: str) -> Node | None:
        """The member that the cluster lists with this name."""
        cluster = self.survey.cluster if isinstance(self.survey, Survey) else None
        return cluster.node(name) if cluster is not None else None

    def is_only_node(self, name: str) -> bool:
        cluster = self.survey.cluster if isinstance(self.survey, Survey) else None
        return cluster is not None and list(cluster.nodes) == [cluster.node(name)]


def recognize(
    members: Sequence[NodeMachine],
    name: str,
    mac: Mac,
    machine: Identity | None,
    addresses: Collection[str],
) -> Recognized | None:
    """The member whose machine the host `name` is. What several members share identifies none of them."""
    if owners := [one for one in members if one.machine.has(mac)]:
        owner = min(owners, key=lambda one: (one.former, not one.is_called(name)))
        return Recognized(owner, f"the network card {mac}", certain=True)
    # Disks move between machines.
    machine = evolve(machine or Identity(), disks=())
    matches = {one: compare(machine, one.machine) for one in members}
    possible = [one for one in members if matches[one] is not Match.OTHER]
    candidates = {
        f"the network card {link.mac}": [one for one in possible if one.machine.has(link.mac)]
        for link in machine.links
    }
    label = (
        f"the serial number {' / '.join(machine.serials)}" if machine.serials else f"the UUID {machine.uuid}"
    )
    candidates[label] = [one for one in possible if matches[one] is Match.SAME]
    # A DHCP server can give an address to another machine, so known cards take precedence.
    unread = [one for one in possible if not one.machine.links]
    for address in addresses:
        candidates[f"the address {address}"] = [one for one in unread if address in one.addresses]
    return next(
        (Recognized(found[0], shared) for shared, found in candidates.items() if len(found) == 1), None
    )
