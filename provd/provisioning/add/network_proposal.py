"""Proposes the network of another node for a new one that lacks an address for a corosync link."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Interface, IPv6Interface, ip_interface

import trio
from attrs import evolve, frozen

from provd.domain.errors import Invalid, OutsideFailed
from provd.domain.hosts import HostOptions
from provd.domain.provisioning.network import Interface, Management, address_in, is_virtual
from provd.domain.provisioning.profile import NO_PROFILE
from provd.domain.text.wording import listed
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.profile.current_settings import read_current_settings
from provd.provisioning.preflight.address_conflicts import parse_answer, probe_command
from provd.provisioning.preflight.facts import RebuildFacts

READ_SECONDS = 20.0


@frozen
class NetworkProposal:
    node: str
    """The node that has this network."""
    interfaces: tuple[Interface, ...]
    """They have subnets in place of that node's addresses."""
    message: str

    def given_to(self, options: HostOptions) -> HostOptions:
        """Return the options of a host with this network in its profile."""
        return evolve(options, profile=evolve(options.profile or NO_PROFILE, network=self.interfaces))


async def propose_network(
    reader: SystemReader, facts: RebuildFacts, node: str = ""
) -> NetworkProposal | None:
    """Return the network of `node`, or else of the first online one, for the host of `facts`.

    None if the host has no static address, a profile cannot express that network, or an address is taken.
    """
    static = facts.host.options.address
    nodes = facts.rest.nodes if facts.rest is not None else ()
    peer = next((peer for peer in nodes if peer.online and node.lower() in ("", peer.name.lower())), None)
    if static is None or peer is None:
        return None
    with trio.move_on_after(READ_SECONDS), suppress(OutsideFailed, Invalid):
        async with reader.admin.open_node(peer.name) as session:
            profile = (await read_current_settings(session.run, HostOptions())).options.profile
            theirs = (profile and profile.network) or ()
            interfaces = tuple(map(_with_subnet, theirs))
            addresses = {
                interface.name: address_in(interface.address, Management(static.cidr, static.gateway))
                for interface in interfaces
                if isinstance(interface.address, IPv4Interface | IPv6Interface)
            }
            taken = {address for other in nodes for address in other.links.values()}
            taken |= {str(interface.address).partition("/")[0] for interface in theirs}
            if not addresses or not taken.isdisjoint(str(address.ip) for address in addresses.values()):
                return None
            for address in addresses.values():
                with suppress(Invalid):  # The message says that the addresses have to be free.
                    if parse_answer((await session.run(probe_command(address.ip))).stdout):
                        return None
        return NetworkProposal(peer.name, interfaces, _message(facts.name, peer.name, interfaces, addresses))
    return None


def _with_subnet(interface: Interface) -> Interface:
    """Return the interface with the subnet of its address, in which each host gets its own number."""
    if isinstance(interface.address, IPv4Interface | IPv6Interface):
        return evolve(interface, address=ip_interface(interface.address.network.with_prefixlen))
    return interface


def _message(
    name: str,
    peer: str,
    interfaces: Sequence[Interface],
    addresses: Mapping[str, IPv4Interface | IPv6Interface],
) -> str:
    """Say which addresses the host gets, and which network cards it needs for that."""
    used = {part.partition(".")[0] for interface in interfaces for part in (interface.name, *interface.lower)}
    cards = sorted(card for card in used if not is_virtual(card))
    gets = listed([f"{address} on {interface}" for interface, address in addresses.items()])
    return (
        f"The cluster has corosync links in more than one network. {name} can get the network of {peer}, "
        f"with {gets}. Make sure that no other device has such an address. "
        f"Its network cards must have the same names and cables: {listed(cards)}."
    )
