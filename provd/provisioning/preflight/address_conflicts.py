"""Finds out whether another machine already has an IP address that is new to a host.

The addresses of nodes and registered hosts are compared in `checks/identity.py`.
"""

from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from importlib.resources import files
from ipaddress import IPv4Address
from urllib.parse import urlsplit

import trio
from attrs import frozen

from provd.config.provisioning import Config
from provd.domain.errors import ClusterFailed, Invalid
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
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
    """An IP address that a host is to get, but that another machine has or may have."""

    address: IPAddress
    who: str
    """What has the address, in words. Empty if provd could not probe the address."""
    is_certain: bool = False
    """Whether provd itself has the address, or a guest has it in its configuration."""

    @classmethod
    def of_nic(cls, address: IPAddress, mac: Mac) -> "AddressConflict":
        """Return the conflict with the machine whose NIC `mac` answers at `address`."""
        return cls(address, f"the machine {mac}")


def probe_command(address: IPAddress) -> str:
    """Return the shell command with which a node finds the MAC address that answers ARP for `address`."""
    return shell(_SCRIPT, str(address))


def parse_answer(output: str) -> list[Mac]:
    """Return the MAC address in the output of `probe_command` as a list, which is empty if nobody answered.

    Raises `Invalid` if the node is in another network.
    """
    return [] if output.strip() == "nobody" else [Mac.parse(output.strip())]


def recorded_conflicts(
    address: IPAddress, own: Collection[Mac], servers: InfrastructureGuests, public_url: str
) -> Iterator[AddressConflict]:
    """Yield the known users of `address`: provd itself, guests, and services such as a DNS server.

    It sends no probe, so they can be off now. An address that a guest has reported can be a lease that has
    ended. A guest that is configured with one of the MAC addresses `own` is left out.
    """
    text = str(address)
    if is_own(address) or urlsplit(public_url).hostname == text:
        yield AddressConflict(address, "provd", is_certain=True)
    for guest in servers.candidates.values():
        if text in guest.configured | guest.reported and guest.configured.isdisjoint(map(str, own)):
            yield AddressConflict(address, guest.label, is_certain=text in guest.configured)
    for service in servers.services:
        if service.role is not None and text in service.addresses:
            yield AddressConflict(address, f"the {service.role.noun}")


@frozen(eq=False)
class AddressConflicts:
    """Finds other users of an IP address, in provd's records and by ARP."""

    config: Config
    admin: ClusterAdmin
    by_arp: Callable[[IPv4Address], Mac | None]

    async def find(
        self, address: IPAddress, own: Collection[Mac], *, ask_node: bool
    ) -> AddressConflict | None:
        """Return the first conflict over `address` from provd's records or an ARP probe, or None.

        `own` are the MAC addresses of the machine that is to get it, which may have it as a lease. With
        `ask_node`, a node sends the probe. If no probe is possible, the conflict has an empty `who`.
        """
        for conflict in recorded_conflicts(
            address, own, self.admin.infrastructure_guests, self.config.server.public_url
        ):
            return conflict
        if (macs := await self._probe(address, ask_node=ask_node)) is None:
            return AddressConflict(address, "")
        return next((AddressConflict.of_nic(address, mac) for mac in macs if mac not in own), None)

    async def _probe(self, address: IPAddress, *, ask_node: bool) -> list[Mac] | None:
        """Return the MAC addresses that answer ARP for `address`, probed from a node or else from provd.

        Returns None if neither a node nor provd is in that network.
        """
        if ask_node:
            with trio.move_on_after(NODE_SECONDS), suppress(ClusterFailed, Invalid):
                return parse_answer((await self.admin.run(probe_command(address))).stdout)
        pxe = self.config.pxe
        if address.is_loopback:
            return []
        if not (pxe.enabled and isinstance(address, IPv4Address) and address in pxe.lan[1]):
            return None
        await listening([str(address)], [self.config.proxmox.api_port], ARP_SECONDS)
        return [mac] if (mac := self.by_arp(address)) else []
