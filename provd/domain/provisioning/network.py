"""The network interfaces of a host, with the settings and names of /etc/network/interfaces."""

import re
from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum
from ipaddress import IPv4Address, IPv4Interface, IPv6Address, IPv6Interface, ip_interface
from typing import Annotated

from attrs import frozen

from provd.domain.errors import Invalid, Problem

TAILSCALE_DNS = re.compile(r"100\.100\.100\.100|fd7a:115c:a1e0::53")
IPInterface = IPv4Interface | IPv6Interface


class Special(StrEnum):
    MANAGEMENT = "management"
    """The address that the installer has set up, with its gateway."""


Address = IPInterface | Special


class BondMode(StrEnum):
    ACTIVE_BACKUP = "active-backup"
    LACP = "802.3ad"
    BALANCE_XOR = "balance-xor"
    BALANCE_RR = "balance-rr"
    BALANCE_TLB = "balance-tlb"
    BALANCE_ALB = "balance-alb"
    BROADCAST = "broadcast"


class HashPolicy(StrEnum):
    LAYER2 = "layer2"
    LAYER23 = "layer2+3"
    LAYER34 = "layer3+4"


def parse_name(text: str) -> str:
    """Validate an interface name like `eno1`, `bond0` or, for a VLAN, `vmbr0.40`. Raises `Invalid`."""
    match = re.fullmatch(r"[a-zA-Z][a-zA-Z0-9_-]{1,14}(?:\.([1-9][0-9]{0,3}))?", text)
    if match is None or len(text) > 15 or int(match[1] or 0) > 4094:
        raise Invalid(f"{text[:40]!r} is not the name of an interface, like eno1, bond0, vmbr0 or vmbr0.40")
    return text


def parse_address(text: str) -> Address:
    """Parse `management`, or an address or network with its prefix length."""
    if text == Special.MANAGEMENT:
        return Special.MANAGEMENT
    if "/" in text:
        return ip_interface(text)
    raise Invalid(f"{text[:60]!r} is not an address like 10.0.40.21/24, a network, or {Special.MANAGEMENT}")


def parse_mtu(value: int) -> int:
    if not 1280 <= value <= 65520:
        raise Invalid(f"{value} is not an MTU from 1280 to 65520")
    return value


def parse_vids(text: str) -> str:
    """Validate a list of VLAN IDs and ranges, like `10 20-30`. Raises `Invalid`."""
    ranges = re.findall(r"(\d+)(?:-(\d+))?", text)
    fit = all(0 < int(first) <= int(last or first) <= 4094 for first, last in ranges)
    if not fit or not re.fullmatch(r"\d+(-\d+)?( \d+(-\d+)?)*", text):
        raise Invalid(f"{text[:40]!r} is not a list of VLANs from 1 to 4094, like 10 20-30")
    return text


Name = Annotated[str, parse_name]


@frozen(kw_only=True)
class Interface:
    name: Name
    """A name like `eno1`, `bond0`, `vmbr0` or, for a VLAN, `vmbr0.40`."""
    address: Annotated[Address, parse_address] | None = None
    """`management`, an address with its prefix length, or a network like `10.0.40.0/24`, in which the host
    gets the host number of its management address.
    """
    mtu: Annotated[int, parse_mtu] | None = None
    """The MTU, also for the interfaces below it that have no address."""
    corosync_link: bool = False
    """Whether its address is the one for the next corosync link."""
    bridge_ports: tuple[Name, ...] | None = None
    """The interfaces in the bridge. Required for a bridge."""
    bridge_vlan_aware: bool = False
    """Whether the bridge handles VLAN tags."""
    bridge_vids: Annotated[str, parse_vids] | None = None
    """The VLANs that such a bridge carries. None: `2-4094`."""
    bond_slaves: tuple[Name, ...] | None = None
    """The interfaces in the bond. Required for a bond."""
    bond_mode: BondMode | None = None
    """How the bond uses them. Required for a bond."""
    bond_primary: Name | None = None
    """The interface that the bond prefers."""
    bond_xmit_hash_policy: HashPolicy | None = None
    """The headers by which the bond distributes traffic."""

    @property
    def members(self) -> tuple[str, ...]:
        """The names of its bridge ports and bond slaves."""
        return (*(self.bridge_ports or ()), *(self.bond_slaves or ()))

    @property
    def lower(self) -> tuple[str, ...]:
        """The interfaces directly below it: its bridge ports, its bond slaves, and the parent of a VLAN."""
        parent, dot, _ = self.name.rpartition(".")
        return (*self.members, parent) if dot else self.members

    def validation_errors(self) -> Iterator[Problem]:
        """Yield a problem for each bridge, bond or corosync setting that does not fit the interface."""
        if (self.bridge_ports is not None) != bool(re.fullmatch(r"vmbr\w+", self.name)):
            yield ("bridge_ports",), "are for bridges, which Proxmox VE calls vmbr0, vmbr1 and so on"
        if bool(self.bond_slaves) != bool(re.fullmatch(r"bond\d+", self.name)):
            yield ("bond_slaves",), "are for bonds, which Proxmox VE calls bond0, bond1 and so on"
        elif bool(self.bond_slaves) != (self.bond_mode is not None):
            yield ("bond_mode",), "is for bonds, which need one: active-backup works with every switch"
        if self.bond_primary is not None and self.bond_primary not in (self.bond_slaves or ()):
            yield ("bond_primary",), "must be one of bond_slaves"
        if self.bridge_vids is not None and not self.bridge_vlan_aware:
            yield ("bridge_vids",), "needs bridge_vlan_aware: true"
        if self.corosync_link and self.address in (None, Special.MANAGEMENT):
            yield ("corosync_link",), "needs an address of its own. The first link has the management address"


def network_problems(interfaces: Sequence[Interface]) -> Iterator[Problem]:
    """Yield the conflicts between interfaces: duplicates, missing or shared ports, and MTUs.

    Exactly one interface must have the management address.
    """
    known = {interface.name: interface for interface in interfaces}
    masters: dict[str, str] = {}
    for number, interface in enumerate(interfaces):
        if known[interface.name] is not interface:
            yield (number, "name"), f"{interface.name} is in the list twice"
        for name in interface.lower:
            below = known.get(name)
            if below is None and is_virtual(name) and "." not in name:
                yield (number,), f"needs {name}, which is not in the list"
            fixed = below is not None and (below.mtu or (1500 if below.address is not None else None))
            if fixed and fixed < (interface.mtu or 0):
                yield (number, "mtu"), f"is larger than the MTU of {name}"
        for name in interface.members:
            if name in masters:
                yield (number,), f"needs {name}, which belongs to {masters[name]}"
            if name in known and known[name].address is not None:
                yield (number,), f"needs {name}, which has an address: move the address to {interface.name}"
            masters[name] = interface.name
    if [interface.address for interface in interfaces].count(Special.MANAGEMENT) != 1:
        yield (
            (),
            f"needs one interface with the address {Special.MANAGEMENT}, so that the host stays reachable",
        )


def is_virtual(name: str) -> bool:
    """Whether the name is that of a bond, bridge or VLAN."""
    return re.fullmatch(r"(bond|vmbr)\w+|.*\..*", name) is not None


def is_network(address: Address | None) -> bool:
    """Whether the value is a network like 10.0.40.0/24, to which the host's number has to be added."""
    return (
        isinstance(address, IPInterface)
        and address.network.num_addresses > 2
        and address.ip == address.network.network_address
    )


@frozen
class Management:
    """The address that the installer has set up."""

    address: IPInterface
    gateway: IPv4Address | IPv6Address


def is_on_the_node(dns_server: str) -> bool:
    """Whether a program on the node itself answers at this address of a DNS server."""
    return bool(re.fullmatch(r"127\.0\.[01]\.\d+|::1", dns_server) or TAILSCALE_DNS.fullmatch(dns_server))


def address_in(wanted: IPInterface, management: Management) -> IPInterface:
    """Return the host's address in a network, with the same number as in the management network.

    With 192.168.1.21/24, it is 10.0.40.21 in 10.0.40.0/24. A host address stays as it is. Raises `Invalid`.
    """
    if not is_network(wanted):
        return wanted
    own = management.address
    number = int(own.ip) - int(own.network.network_address)
    if not 0 < number < wanted.network.num_addresses - 1:
        raise Invalid(
            f"{wanted} has no address with the number {number}, which the host has in {own.network}"
        )
    return ip_interface(f"{wanted.network[number]}/{wanted.network.prefixlen}")


def link_addresses(
    interfaces: Sequence[Interface], management: Management
) -> tuple[IPv4Address | IPv6Address, ...]:
    """Return the host's addresses for the second and further corosync links. Raises `Invalid`."""
    return tuple(
        address_in(interface.address, management).ip
        for interface in interfaces
        if interface.corosync_link and isinstance(interface.address, IPInterface)
    )


def interfaces_file(interfaces: Sequence[Interface], management: Management) -> str:
    """Render /etc/network/interfaces in the form in which Proxmox VE writes it. Raises `Invalid`."""
    known = {interface.name: interface for interface in interfaces}
    mtus = _mtus(interfaces)
    nics = dict.fromkeys(name for interface in interfaces for name in interface.lower if name not in known)
    blocks = ["auto lo\niface lo inet loopback\n"]
    for name in nics:
        blocks.append(_block(name, "inet manual", {"mtu": mtus.get(name)}))
    for interface in interfaces:
        address = interface.address
        if address is Special.MANAGEMENT:
            address = management.address
        elif address is not None:
            address = address_in(address, management)
        bridge = interface.bridge_ports is not None
        bond = interface.bond_slaves is not None
        settings = {
            "address": address,
            "gateway": management.gateway if interface.address is Special.MANAGEMENT else None,
            "bridge-ports": " ".join(interface.bridge_ports or ["none"]) if bridge else None,
            "bridge-stp": "off" if bridge else None,
            "bridge-fd": 0 if bridge else None,
            "bridge-vlan-aware": "yes" if interface.bridge_vlan_aware else None,
            "bridge-vids": interface.bridge_vids or ("2-4094" if interface.bridge_vlan_aware else None),
            "bond-slaves": " ".join(interface.bond_slaves or ()) if bond else None,
            "bond-miimon": 100 if bond else None,
            "bond-mode": interface.bond_mode,
            "bond-primary": interface.bond_primary,
            "bond-xmit-hash-policy": interface.bond_xmit_hash_policy,
            "mtu": mtus.get(interface.name),
        }
        family = "inet6" if address is not None and address.version == 6 else "inet"
        method = "static" if address is not None else "manual"
        starts = is_virtual(interface.name) or address is not None  # others start with the one above
        auto = f"auto {interface.name}\n" if starts else ""
        blocks.append(auto + _block(interface.name, f"{family} {method}", settings))
    return "\n".join([*blocks, "source /etc/network/interfaces.d/*\n"])


def _mtus(interfaces: Sequence[Interface]) -> Mapping[str, int]:
    """Return the MTUs by interface name.

    One without its own inherits the largest of the interfaces above it.
    """
    mtus = {interface.name: interface.mtu for interface in interfaces if interface.mtu}
    given = set(mtus)
    for _ in interfaces:  # once for each layer
        for interface in interfaces:
            for name in interface.lower:
                if interface.name in mtus and name not in given:
                    mtus[name] = max(mtus[interface.name], mtus.get(name, 0))
    return mtus


def _block(name: str, method: str, settings: Mapping[str, object]) -> str:
    """Render one `iface` stanza, without the settings that are None."""
    lines = [f"\t{key} {value}\n" for key, value in settings.items() if value is not None]
    return f"iface {name} {method}\n{''.join(lines)}"


def find_management(text: str) -> Management:
    """Return the address and gateway of the first interface that has both in an interfaces file.

    Raises `Invalid` if there is none.
    """
    for block in re.split(r"^(?=iface\s)", text, flags=re.MULTILINE):
        found = dict(re.findall(r"^\s+(address|gateway)\s+(\S+)", block, re.MULTILINE))
        if "gateway" in found and "/" in found.get("address", ""):
            try:
                gateway = ip_interface(found["gateway"]).ip
                return Management(ip_interface(found["address"]), gateway)
            except ValueError as exc:
                raise Invalid(f"/etc/network/interfaces has an invalid address: {exc}") from exc
    raise Invalid("no interface in /etc/network/interfaces has an address and a gateway")
