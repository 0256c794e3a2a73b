"""The networks that the datacenter's options prescribe for migration and replication.

Proxmox VE needs exactly one address of the target node in such a network (`pvecm mtunnel`, pve-cluster 9.1).
"""

from collections.abc import Iterable
from ipaddress import IPv4Network, IPv6Network

from attrs import frozen

from provd.domain.hosts import IPAddress
from provd.domain.text.wording import listed

_LOSSES = {"migration": "migrate", "replication": "be replicated"}


@frozen
class TrafficNetwork:
    purpose: str
    """`migration` or `replication`."""
    network: IPv4Network | IPv6Network

    def __str__(self) -> str:
        return f"the cluster's {self.purpose} network {self.network}"

    def own(self, addresses: Iterable[IPAddress]) -> set[IPAddress]:
        """Return those of a node's addresses that are in this network."""
        return {address for address in addresses if address in self.network}

    def problem(self, addresses: Iterable[IPAddress]) -> str:
        """Return what is wrong with a node's addresses, like `no address in …`. Empty if they fit."""
        if len(own := self.own(addresses)) == 1:
            return ""
        has = f"several addresses ({listed(sorted(map(str, own)))})" if own else "no address"
        return f"{has} in {self}, so no guest can {_LOSSES[self.purpose]} to it"
