"""Which address of a host belongs on which corosync link.

`pvecm addnode` accepts any address, but corosync only connects those with the same link number.
"""

from collections.abc import Mapping, Sequence
from enum import IntEnum, auto
from ipaddress import ip_address, ip_interface

from attrs import frozen

from provd.domain.cluster.cluster import Cluster
from provd.domain.hosts import IPAddress
from provd.domain.provisioning.network import IPInterface


@frozen(kw_only=True)
class CorosyncLink:
    number: int
    peers: tuple[IPAddress, ...]
    """The addresses of the nodes."""
    is_management: bool
    """Whether nodes use the address of their API on this link."""

    def __str__(self) -> str:
        return f"link {self.number}" + (f" ({', '.join(map(str, self.peers[:3]))})" if self.peers else "")


@frozen
class HostAddress:
    interface: IPInterface | None
    """None: the management address, before DHCP has assigned it."""
    is_management: bool = False
    is_declared: bool = False
    """The operator has chosen it for corosync."""


class Fit(IntEnum):
    """Why an address suits a link, the best reason first."""

    SAME_NETWORK_AND_ROLE = auto()
    SAME_NETWORK = auto()
    MANAGEMENT = auto()
    """Management networks reach each other through their gateways."""
    DECLARED = auto()
    """It needs a route that provd does not know."""


def ip_or_none(text: str) -> IPAddress | None:
    """Parse the text as an IP address. Returns None if it is a host name."""
    try:
        return ip_address(text)
    except ValueError:
        return None


def link_names(cluster: Cluster) -> Sequence[str]:
    """Return the host names that corosync.conf has in place of addresses."""
    return sorted(
        {text for node in cluster.nodes for text in node.links.values() if ip_or_none(text) is None}
    )


def corosync_links(cluster: Cluster, names: Mapping[str, IPAddress]) -> Sequence[CorosyncLink]:
    """Return the cluster's corosync links with the addresses of its nodes, or an empty link 0 if it has none.

    `names` has the addresses of all `link_names`.
    """
    links = []
    for number in sorted({number for node in cluster.nodes for number in node.links}):
        nodes = [node for node in cluster.nodes if number in node.links]
        peers = tuple(ip_or_none(node.links[number]) or names[node.links[number]] for node in nodes)
        # The address of an offline node may only be a copy of its first link.
        is_management = any(node.online and node.address in peers for node in nodes)
        links.append(CorosyncLink(number=number, peers=peers, is_management=is_management))
    return links or [CorosyncLink(number=0, peers=(), is_management=True)]


def fit(link: CorosyncLink, address: HostAddress) -> Fit | None:
    """Return why the host's address suits the corosync link, or None if it does not."""
    own = address.interface
    if own is not None and any(peer.version != own.version for peer in link.peers):
        return None
    if own is not None and any(peer in own.network for peer in link.peers):
        return Fit.SAME_NETWORK_AND_ROLE if link.is_management == address.is_management else Fit.SAME_NETWORK
    if link.is_management and address.is_management:
        return Fit.MANAGEMENT
    return Fit.DECLARED if address.is_declared else None


def assign(links: Sequence[CorosyncLink], addresses: Sequence[HostAddress]) -> Mapping[int, HostAddress]:
    """Return the best address for each link number, using each address once.

    Links without a suitable address are left out. Among equals, the earlier address wins.
    """
    chosen: dict[int, HostAddress] = {}
    for wanted in Fit:
        for link in links:
            for address in addresses:
                is_free = link.number not in chosen and address not in chosen.values()
                if is_free and fit(link, address) is wanted:
                    chosen[link.number] = address
    return dict(sorted(chosen.items()))


def host_addresses(
    present: Sequence[IPInterface], management: IPAddress | None, declared: Sequence[IPAddress]
) -> Sequence[HostAddress]:
    """Return the addresses that a host could use for corosync: management, declared, then all others.

    Addresses that are not `present` are alone in their network.
    """
    known = {interface.ip: interface for interface in present}
    return [
        HostAddress(
            None if ip is None else known.get(ip) or ip_interface(ip),
            is_management=ip == management,
            is_declared=ip in declared,
        )
        for ip in dict.fromkeys([management, *declared, *known])
    ]
