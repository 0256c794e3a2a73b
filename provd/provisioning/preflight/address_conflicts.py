"""Finds out who else has an address that is new to a host. Nodes and hosts are compared elsewhere."""

from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from importlib.resources import files
from ipaddress import IPv4Address
from urllib.parse import urlsplit

import trio
from attrs import frozen

from provd.config.provisioning import Config
from provd.domain.errors import ClusterFailed, Invalid
from provd.domain.guests.infrastructure_guests import Servers
from provd.domain.hosts import IPAddress, Mac
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.ssh.shell import shell
from provd.system.own_machine import is_own
from provd.system.ports import listening

NODE_SECONDS = 10.0
ARP_SECONDS = 1.5
_SCRIPT = files(__package__).joinpath("address_conflicts.sh").read_text()


@frozen
class AddressConflict:
    address: IPAddress
    who: str
    """Empty: provd could not look."""
    is_certain: bool = False

    @classmethod
    def of_card(cls, address: IPAddress, mac: Mac) -> "AddressConflict":
        return cls(address, f"the machine {mac}")


def ask_command(address: IPAddress) -> str:
    return shell(_SCRIPT, str(address))


def parse_answer(output: str) -> list[Mac]:
    """Raises `Invalid` if the node is in another network."""
    return [] if output.strip() == "nobody" else [Mac.parse(output.strip())]


def recorded(
    address: IPAddress, own: Collection[Mac], servers: Servers, public_url: str
) -> Iterator[AddressConflict]:
    """These can be off now. What a guest has reported can be a lease that has ended."""
    text = str(address)
    if is_own(address) or urlsplit(public_url).hostname == text:
        yield AddressConflict(address, "provd", is_certain=True)
    for guest in servers.candidates.values():
        if text in guest.configured | guest.reported and guest.configured.isdisjoint(map(str, own)):
            yield AddressConflict(address, f"guest {guest.label}", is_certain=text in guest.configured)
    for service in servers.services:
        if service.role is not None and text in service.addresses:
            yield AddressConflict(address, f"the {service.role.noun}")


@frozen(eq=False)
class AddressConflicts:
    config: Config
    admin: ClusterAdmin
    by_arp: Callable[[IPv4Address], Mac | None]

    async def find(
        self, address: IPAddress, own: Collection[Mac], *, ask_node: bool
    ) -> AddressConflict | None:
        """`own` are the cards of the machine that is to get it, which may have it as a lease."""
        for one in recorded(address, own, self.admin.servers, self.config.server.public_url):
            return one
        if (found := await self._answers(address, ask_node=ask_node)) is None:
            return AddressConflict(address, "")
        return next((AddressConflict.of_card(address, one) for one in found if one not in own), None)

    async def _answers(self, address: IPAddress, *, ask_node: bool) -> list[Mac] | None:
        """None: neither a node nor provd is in that network."""
        if ask_node:
            with trio.move_on_after(NODE_SECONDS), suppress(ClusterFailed, Invalid):
                return parse_answer((await self.admin.run(ask_command(address))).stdout)
        pxe = self.config.pxe
        if address.is_loopback:
            return []
        if not (pxe.enabled and isinstance(address, IPv4Address) and address in pxe.lan[1]):
            return None
        await listening([str(address)], [self.config.proxmox.api_port], ARP_SECONDS)
        return [mac] if (mac := self.by_arp(address)) else []
