"""Which machines would be off until the owner acts, if a node died."""

from collections.abc import Iterable
from ipaddress import ip_address

from attrs import frozen

from provd.domain.cluster.cluster import Node
from provd.domain.guests.infrastructure_guests import InfrastructureGuests, Service
from provd.domain.text.wording import listed


@frozen(kw_only=True)
class Downtime:
    """The node and the guests that would be off after that node's death, until the owner acts."""

    node: str
    addresses: frozenset[str]
    others: tuple[Node, ...] = ()
    infrastructure_guests: InfrastructureGuests
    off: frozenset[int] = frozenset()
    """The guests that run now and would stay off, also those on other nodes that lose their disks."""
    restarted: frozenset[int] = frozenset()
    """The guests that HA would start on another node."""
    saved: frozenset[int] = frozenset()
    """The stopped guests of which the disks or a copy would be left."""
    runs_provd: bool = False
    """Whether provd runs directly on the node."""

    def names(self, vmids: Iterable[int]) -> str:
        """Return these guests as a list in prose, each as "guest" with its label."""
        return listed([self.infrastructure_guests.candidates[vmid].label for vmid in sorted(set(vmids))])

    def stopped(self, service: Service) -> str:
        """Return the node or guests with which a service stops, like `guest 100 router`.

        The result is empty if it is not known to stop.
        """
        if service.is_machine(self.node, self.addresses):
            return self.node
        serving = self.infrastructure_guests.guests_at(service)
        return self.names(serving) if serving and self.off.issuperset(serving) else ""

    def may_hide(self, service: Service) -> bool:
        """Whether the service might run unnoticed in a guest that stops, as behind a router with DHCP."""
        service = self.infrastructure_guests.completed(service)
        if not service.addresses:
            return not self.infrastructure_guests.guests_at(service)
        is_known = (
            service.macs
            or self.infrastructure_guests.guests_at(service)
            or is_on_internet(service)
            or any(_is_node(service, node) for node in self.others)
        )
        return bool(self.off) and not is_known


def is_on_internet(service: Service) -> bool:
    """Whether the service has only public IP addresses, and no MAC address on the local network."""
    addresses = [ip_address(address) for address in service.addresses]
    return bool(addresses) and not service.macs and all(address.is_global for address in addresses)


def _is_node(service: Service, node: Node) -> bool:
    """Whether the service runs directly on this node, going by its name and addresses."""
    return service.is_machine(node.name, {str(node.address), *node.links.values()})
