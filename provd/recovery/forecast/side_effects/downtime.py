"""Which machines would be off until the owner acts, if a node died."""

from collections.abc import Iterable
from ipaddress import ip_address

from attrs import frozen

from provd.domain.cluster.cluster import Node
from provd.domain.guests.infrastructure_guests import Servers, Service
from provd.domain.text.wording import listed


@frozen(kw_only=True)
class Downtime:
    node: str
    addresses: frozenset[str]
    others: tuple[Node, ...] = ()
    servers: Servers
    off: frozenset[int] = frozenset()
    """The guests that run now and would stay off, also those on other nodes that lose their disks."""
    restarted: frozenset[int] = frozenset()
    """The guests that HA would start on another node."""
    saved: frozenset[int] = frozenset()
    """The stopped guests of which the disks or a copy would be left."""
    runs_provd: bool = False
    """provd runs directly on the node."""

    def names(self, vmids: Iterable[int]) -> str:
        return listed([f"guest {self.servers.candidates[one].label}" for one in sorted(set(vmids))])

    def stopped(self, service: Service) -> str:
        """The machine with which it stops, like `guest 100 router`. Empty: none is known to."""
        if service.is_machine(self.node, self.addresses):
            return self.node
        serving = self.servers.guests_at(service)
        return self.names(serving) if serving and self.off.issuperset(serving) else ""

    def may_hide(self, service: Service) -> bool:
        """Whether a guest that stops could have its address unnoticed, as behind a router with DHCP."""
        service = self.servers.completed(service)
        if not service.addresses:
            return not self.servers.guests_at(service)
        is_known = (
            service.macs
            or self.servers.guests_at(service)
            or is_on_internet(service)
            or any(_is_node(service, one) for one in self.others)
        )
        return bool(self.off) and not is_known


def is_on_internet(service: Service) -> bool:
    addresses = [ip_address(one) for one in service.addresses]
    return bool(addresses) and not service.macs and all(one.is_global for one in addresses)


def _is_node(service: Service, node: Node) -> bool:
    return service.is_machine(node.name, {str(node.address), *node.links.values()})
