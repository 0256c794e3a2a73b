"""Proposes the network of another node for a new one that lacks its bridges or corosync links."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Interface, IPv6Interface, ip_interface

from attrs import evolve, frozen

from provd.domain.errors import Invalid, OutsideFailed
from provd.domain.hosts import HostOptions, StaticAddress
from provd.domain.provisioning.network import Interface, Management, address_in, is_virtual
from provd.domain.provisioning.profile import NO_PROFILE
from provd.domain.text.wording import listed
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.profile.current_settings import read_current_settings
from provd.host_os.scripts import Run
from provd.provisioning.preflight.address_conflicts import parse_answer, probe_command
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read_limit import reading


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


async def propose_network(reader: SystemReader, facts: RebuildFacts, node: str = "") -> NetworkProposal:
    """Return the network of `node`, or else of the first online one, for the host of `facts`.

    Raises `Invalid` with the reason why the host cannot get it.
    """
    static = facts.host.options.address
    nodes = facts.rest.nodes if facts.rest is not None else ()
    peer = next((peer for peer in nodes if peer.online and node.lower() in ("", peer.name.lower())), None)
    if peer is None:
        raise Invalid("that is no online node of the cluster")
    if static is None:
        raise Invalid("the host needs a static address for that")
    taken = {address for other in nodes for address in other.links.values()}
    try:
        with reading(peer.name, "its network settings"):
            async with reader.admin.open_node(peer.name) as session:
                interfaces, addresses = await _read_network(session.run, static, taken)
    except OutsideFailed as exc:
        raise Invalid(str(exc)) from exc
    return NetworkProposal(peer.name, interfaces, _message(facts.name, peer.name, interfaces, addresses))


async def _read_network(
    run: Run, static: StaticAddress, taken: set[str]
) -> tuple[tuple[Interface, ...], Mapping[str, IPv4Interface | IPv6Interface]]:
    """Return a node's interfaces with subnets, and the addresses that a host with `static` gets in them.

    Raises `Invalid` if a profile cannot express them, or an address does not fit or is not free.
    """
    present = await read_current_settings(run, HostOptions())
    if not (theirs := (present.options.profile or NO_PROFILE).network):
        raise Invalid(f"a profile cannot express it ({listed(present.problems)})")
    interfaces = tuple(map(_with_subnet, theirs))
    addresses = {
        interface.name: address_in(interface.address, Management(static.cidr, static.gateway))
        for interface in interfaces
        if isinstance(interface.address, IPv4Interface | IPv6Interface)
    }
    taken = taken | {str(interface.address).partition("/")[0] for interface in theirs}
    for name, address in addresses.items():
        answering = []
        with suppress(Invalid):  # The message says that the addresses have to be free.
            answering = parse_answer((await run(probe_command(address.ip))).stdout)
        if answering or str(address.ip) in taken:
            raise Invalid(f"{address.ip}, its address on {name}, is in use")
    return interfaces, addresses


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
    same_cards = f"Its network cards must have the same names and cables: {listed(cards)}."
    if not addresses:
        return f"{name} can get the network of {peer}. {same_cards}"
    gets = listed([f"{address} on {interface}" for interface, address in addresses.items()])
    return (
        f"The cluster has more than one network. {name} can get the network of {peer}, "
        f"with {gets}. Make sure that no other device has such an address. {same_cards}"
    )
