"""Decides on the network files, NIC names and /etc/hosts of the new system."""

import re
from collections.abc import Mapping, Sequence
from importlib.resources import files
from ipaddress import ip_address

from attrs import evolve

from provd.domain.hosts import IPAddress, StaticAddress
from provd.domain.provisioning.network import TAILSCALE_DNS, IPInterface, is_on_the_node
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry, Files, encode
from provd.host_os.restore import interfaces
from provd.host_os.restore.uplinks import Uplink, uplinks

HOSTS = "etc/hosts"
RESOLV = "etc/resolv.conf"
BEFORE_TAILSCALE = "etc/resolv.pre-tailscale-backup.conf"

FUNCTIONS = f"tunnelled() {{\n{files(__package__).joinpath('tunnelled.sh').read_text()}}}\n"

_OTHER_NICS = "provd/other-nics"
_NIC = re.compile(r"^(\w[\w.-]{0,14}) ((?:[0-9a-f]{2}:){5}[0-9a-f]{2})$", re.MULTILINE | re.ASCII)
_MAC = re.compile(r"(?<![\w:])(?:[0-9a-f]{2}:){5}[0-9a-f]{2}(?![\w:])", re.IGNORECASE)
_NAMES_NICS = re.compile(r"(etc|usr/local/lib)/systemd/network/.*|etc/(network|udev/rules\.d)/.*")


def stanzas(system: SystemFiles) -> Sequence[interfaces.Stanza]:
    """Return the `iface` blocks of a system's /etc/network/interfaces and of the files that it includes."""
    return interfaces.stanzas(interfaces.flattened(system))


def uses_open_vswitch(system: SystemFiles) -> bool:
    """Whether a system's network needs Open vSwitch, which the installer does not have."""
    return any(stanza.values("ovs-type") for stanza in stanzas(system))


def sdn_names(system: SystemFiles) -> set[str]:
    """Return the names of the interfaces that SDN has configured on a system."""
    return {stanza.name for stanza in interfaces.stanzas(system.read(interfaces.SDN))}


def addresses(system: SystemFiles) -> Sequence[IPInterface]:
    """Return all addresses that a system's network files configure."""
    return [address for stanza in stanzas(system) for address in stanza.addresses]


def nic_names(system: SystemFiles) -> Mapping[str, str]:
    """Return the names of a system's NICs by MAC address.

    An address that several NICs share is left out, because it cannot pin a name.
    """
    nics = _NIC.findall(system.read("provd/cards"))
    macs = [mac for _, mac in nics]
    return {mac: name for name, mac in nics if macs.count(mac) == 1}


def with_nics(old: SystemFiles, macs: Mapping[str, str]) -> SystemFiles:
    """Return the old settings adapted to other NICs. `macs` has the MAC address of the NIC for each name.

    The addresses in network, udev and link files are replaced. A link file that names a NIC without matching
    one of the replaced addresses is dropped.
    """
    before = nic_names(old)
    replaced = {mac: macs[name] for mac, name in before.items() if name in macs}
    entries = dict(old.entries)
    for path, entry in old.files.items():
        if not _NAMES_NICS.fullmatch(path) or entry.link:
            continue
        named = {mac for mac, name in before.items() if f"Name={name}" in entry.text.split()}
        if named and not named & replaced.keys() & {mac.lower() for mac in _MAC.findall(entry.text)}:
            del entries[path]  # It finds its NIC by the slot, which means nothing on other hardware.
        else:
            text = _MAC.sub(lambda mac: replaced.get(mac[0].lower()) or mac[0], entry.text)
            entries[path] = evolve(entry, content=encode(text))
    entries["provd/cards"] = Entry.of("".join(f"{name} {mac}\n" for name, mac in macs.items()))
    entries[_OTHER_NICS] = Entry.of("")
    return SystemFiles(entries)


def has_other_nics(system: SystemFiles) -> bool:
    """Whether `with_nics` has adapted these settings to another machine than they come from."""
    return _OTHER_NICS in system.entries


def used_nics(system: SystemFiles) -> frozenset[str]:
    """Return the names of the NICs that have an address, or are part of a bridge, bond or VLAN."""
    used: set[str] = set()
    for stanza in stanzas(system):
        is_used = stanza.addresses or stanza.method == "dhcp"
        used.update(stanza.ports, stanza.values("vlan-raw-device"), [stanza.name] if is_used else [])
    return frozenset(nic_names(system).values()) & {name.partition(".")[0] for name in used}


def link_files(names: Mapping[str, str], own: Files) -> Files:
    """Return the systemd link files that pin these NIC names, given by MAC address, with the `own` files.

    udev uses only one file per NIC, so an `own` one that matches a NIC gets its name.
    """
    files = dict(own)
    for mac, name in names.items():
        matching = {path: entry for path, entry in own.items() if mac in entry.text.lower()}
        # One with the address of another NIC pins nothing, as after that NIC was replaced.
        by_slot = (entry for entry in own.values() if not _MAC.search(entry.text))
        if any(f"Name={name}" in entry.text.split() for entry in matching.values() or by_slot):
            continue
        for path, entry in matching.items():
            if sum(other in entry.text.lower() for other in names) == 1:
                text = re.sub(r"(?m)^Name(Policy)?=.*\n?", "", entry.text)
                files[path] = Entry.of(text.replace("[Link]", f"[Link]\nName={name}"))
        if not matching:
            # Proxmox VE's own tools look for pinned names here.
            files[f"usr/local/lib/systemd/network/50-pmx-{name}.link"] = Entry.of(
                f"[Match]\nMACAddress={mac}\nType=ether\n\n[Link]\nName={name}\n"
            )
    return files


def renames(names: Mapping[str, str], new: SystemFiles) -> Mapping[str, str]:
    """Map the current name of each NIC to rename to its wanted one. `names` has those by MAC address."""
    return {name: names[mac] for mac, name in nic_names(new).items() if names.get(mac, name) != name}


def renamed(text: str, names: Mapping[str, str]) -> str:
    """Return the text of a network file with each interface name in `names` replaced by its new one."""
    return re.sub(r"[\w-]+", lambda word: names.get(word[0]) or word[0], text)


def management(system: SystemFiles) -> tuple[IPInterface, str] | None:
    """Return the address that has the default route, and its gateway, or None. IPv4 is preferred."""
    routes = [
        (address, gateway)
        for stanza in stanzas(system)
        for gateway in stanza.values("gateway")
        for address in stanza.addresses
        if (":" in gateway) == (address.version == 6)
    ]
    return min(routes, key=lambda route: route[0].version, default=None)


def static_address(system: SystemFiles) -> StaticAddress | None:
    """Return a system's management address, gateway and DNS server as an option for the installer.

    The gateway stands in for a missing DNS server. Returns None if there is no valid address with a gateway.
    """
    if (found := management(system)) is None:
        return None
    address, gateway = found
    try:
        return StaticAddress(
            cidr=address,
            gateway=ip_address(gateway),
            dns=ip_address([*early_dns_servers(system), gateway][0]),
        )
    except ValueError:
        return None


def dns_servers(system: SystemFiles, path: str = RESOLV) -> Sequence[str]:
    """Return the DNS servers in a system's /etc/resolv.conf, or in another such file."""
    return [server for key, server in system.rows(path, 2) if key == "nameserver"]


def needs_service(system: SystemFiles, server: str) -> bool:
    """Whether a DNS server is reached only through a program on the node, or through a tunnel."""
    return is_on_the_node(server) or server in system.names("tunnelled")


def uses_tailscale(system: SystemFiles) -> bool:
    """Whether a system uses Tailscale's DNS server.

    Tailscale's login is in /var/lib, and so is not restored.
    """
    return any(map(TAILSCALE_DNS.fullmatch, dns_servers(system)))


def early_dns_servers(system: SystemFiles) -> Sequence[str]:
    """Return the DNS servers that a new system can reach before anything is restored.

    With Tailscale, these include the servers that it has replaced.
    """
    every = [
        *dns_servers(system),
        *(dns_servers(system, BEFORE_TAILSCALE) if uses_tailscale(system) else ()),
    ]
    return [server for server in every if not needs_service(system, server)]


def management_ports(system: SystemFiles) -> frozenset[str]:
    """Return the NICs that carry the management address without a VLAN tag."""
    address = management(system)
    return frozenset(
        uplink.card for uplink in (uplinks_to(system, address[0].ip) if address else ()) if not uplink.tag
    )


def management_nics(system: SystemFiles) -> frozenset[str]:
    """Return the NICs that carry the management address: those without a VLAN tag, or else those with one."""
    return management_ports(system) or frozenset(uplink.card for uplink in management_uplinks(system, None))


def uplinks_to(system: SystemFiles, address: IPAddress) -> frozenset[Uplink]:
    """Return the uplinks of the interface with this address, or else of the interfaces in its network."""
    every = stanzas(system)
    near = [stanza for stanza in every if any(address in own.network for own in stanza.addresses)]
    exact = [stanza for stanza in near if any(address == own.ip for own in stanza.addresses)]
    found = frozenset(uplink for stanza in exact or near for uplink in uplinks(every, stanza.name))
    # Other ports of a bridge, such as a tunnel, do not lead to the switch.
    return frozenset(uplink for uplink in found if uplink.card in nic_names(system).values()) or found


def management_uplinks(system: SystemFiles, known: IPAddress | None) -> frozenset[Uplink]:
    """Return the uplinks that carry the management address, or else those of the interfaces with DHCP.

    `known` is the node's address in the cluster. It counts if no interface has a gateway.
    """
    route = management(system)
    address = route[0].ip if route else known
    every = stanzas(system)
    leased = (link for stanza in every if stanza.method == "dhcp" for link in uplinks(every, stanza.name))
    return (address and uplinks_to(system, address)) or frozenset(leased)


def with_new_address(old: SystemFiles, new: SystemFiles) -> SystemFiles:
    """Return the old settings with the new system's management address and gateway in place of the old ones.

    This changes the network files and /etc/hosts. Nothing changes if the old system had the new IP address
    too.
    """
    before = management(old)
    after = management(new)
    if before is None or after is None or before == after:
        return old
    if after[0].ip != before[0].ip and after[0].ip in {address.ip for address in addresses(old)}:
        return old
    ip = re.escape(str(before[0].ip))
    entries = dict(old.entries)
    for path in {HOSTS, *interfaces.files(old)} & entries.keys():
        text = re.sub(rf"(address\s+){ip}(/\d+)?(?!\S)", rf"\g<1>{after[0]}", old.read(path))
        text = re.sub(rf"(?<![\w.:]){ip}(?![\w.])", str(after[0].ip), text)
        text = re.sub(rf"(gateway\s+){re.escape(before[1])}(?!\S)", lambda line: line[1] + after[1], text)
        entries[path] = evolve(entries[path], content=encode(text))
    return SystemFiles(entries)


def hosts(old: SystemFiles, new: SystemFiles) -> str:
    """Return the merged /etc/hosts: the new system's lines with new names, followed by the old file.

    So new names, such as another domain, take precedence. A new file that has all old lines stays as it is.
    """
    if set(old.lines(HOSTS)) <= set(new.lines(HOSTS)):
        return new.read(HOSTS)
    known = {name for line in old.lines(HOSTS) for name in line.split()[1:]}
    added = [line for line in new.lines(HOSTS) if not known.issuperset(line.split()[1:])]
    return "".join(f"{line}\n" for line in added) + old.read(HOSTS)
