"""Finds out whether another machine already has an IP address that is new to a host.

The plan compares static addresses with those of nodes and registered hosts in `checks/joining/identity.py`.
"""

from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from importlib.resources import files
from ipaddress import IPv4Address
from urllib.parse import urlsplit

from attrs import evolve, frozen

from provd.config.provisioning import Config
from provd.domain.errors import ClusterFailed, Invalid
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import Host, IPAddress, Mac
from provd.domain.lifecycle import State
from provd.domain.provisioning.found_guests import FoundGuests
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read_limit import CLUSTER, reading
from provd.proxmox.ssh.shell import shell
from provd.store import hosts
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.guests import found_guests, infrastructure_guests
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
    """Whether provd itself or a node has the address, or a guest or host has it in its configuration."""
    host: str = ""
    """The name of the registered host that has it, if that is no node."""

    @classmethod
    def of_nic(cls, address: IPAddress, mac: Mac) -> AddressConflict:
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
    yield from _guest_conflicts(address, own, servers)
    for service in servers.services:
        if service.role is not None and text in service.addresses:
            yield AddressConflict(address, f"the {service.role.noun}")


def _guest_conflicts(
    address: IPAddress, own: Collection[Mac], servers: InfrastructureGuests
) -> Iterator[AddressConflict]:
    text = str(address)
    for guest in servers.candidates.values():
        if text in guest.configured | guest.reported and guest.configured.isdisjoint(map(str, own)):
            yield AddressConflict(address, guest.label, is_certain=text in guest.configured)


def with_guests(record: InfrastructureGuests, found: FoundGuests | None) -> InfrastructureGuests:
    """Return the record with the guests that a plan has just `found`, if it has looked."""
    if found is None:
        return record
    return evolve(record, candidates={guest.vmid: guest for guest in found.everyone})


def known_conflict(
    db: Db, host: Host, address: IPAddress, own: Collection[Mac], found: FoundGuests | None = None
) -> AddressConflict | None:
    """Return the node, guest or other host that has `address`, a certain one first. It asks nobody.

    `own` are the MAC addresses of the host's machine. Its own node does not count. `found` replaces the
    guests that are stored for the host's operation.
    """
    conflicts = [
        AddressConflict(address, f"node {node.name}", is_certain=True)
        for node in node_machines.current(db)
        if str(address) in node.addresses and not node.is_called(host.hostname)
    ]
    for other in hosts.everyone(db):
        static = other.options.address
        is_configured = address in (static and static.cidr.ip, *(other.options.links or ()))
        if other.id != host.id and other.mac not in own and (is_configured or address == other.ip):
            # The installer has made a ready host's lease permanent.
            is_certain = is_configured or other.state is State.READY
            conflicts.append(AddressConflict(address, f"host {other.hostname}", is_certain, other.hostname))
    record = with_guests(infrastructure_guests.get(db), found or found_guests.of(db, host.id))
    conflicts += _guest_conflicts(address, own, record)
    return max(conflicts, key=lambda conflict: conflict.is_certain, default=None)


@frozen(eq=False)
class AddressConflicts:
    """Finds other users of an IP address, in provd's records and by ARP."""

    config: Config
    admin: ClusterAdmin
    by_arp: Callable[[IPv4Address], Mac | None]

    async def find(
        self, address: IPAddress, own: Collection[Mac], *, ask_node: bool, found: FoundGuests | None = None
    ) -> AddressConflict | None:
        """Return the first conflict over `address` from provd's records or an ARP probe, or None.

        `own` are the MAC addresses of the machine that is to get it, which may have it as a lease. With
        `ask_node`, a node sends the probe. If no probe is possible, the conflict has an empty `who`.
        """
        record = with_guests(self.admin.infrastructure_guests, found)
        for conflict in recorded_conflicts(address, own, record, self.config.server.public_url):
            return conflict
        if (macs := await self._probe(address, ask_node=ask_node)) is None:
            return AddressConflict(address, "")
        return next((AddressConflict.of_nic(address, mac) for mac in macs if mac not in own), None)

    async def _probe(self, address: IPAddress, *, ask_node: bool) -> list[Mac] | None:
        """Return the MAC addresses that answer ARP for `address`, probed from a node or else from provd.

        Returns None if neither a node nor provd is in that network.
        """
        if ask_node:
            with (
                suppress(ClusterFailed, Invalid),
                reading(CLUSTER, f"who has {address}", silence=NODE_SECONDS),
            ):
                return parse_answer((await self.admin.run(probe_command(address))).stdout)
        pxe = self.config.pxe
        if address.is_loopback:
            return []
        if not (pxe.enabled and isinstance(address, IPv4Address) and address in pxe.lan[1]):
            return None
        await listening([str(address)], [self.config.proxmox.api_port], ARP_SECONDS)
        return [mac] if (mac := self.by_arp(address)) else []
