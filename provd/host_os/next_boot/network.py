"""Compares /etc/network/interfaces with what runs for the management address."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from ipaddress import ip_interface

from attrs import define, field

_LOWER = ("bridge-ports", "bond-slaves", "vlan-raw-device")
_PATTERNS = {"all", "regex", "glob"}
"""With these words, ifupdown2 finds the ports itself."""


@define
class _Interfaces:
    """The parsed content of /etc/network/interfaces."""

    settings: defaultdict[str, defaultdict[str, list[str]]] = field(
        factory=lambda: defaultdict(lambda: defaultdict(list))
    )
    """The words of each key of each interface. The key `iface` has its families and methods."""
    started: set[str] = field(factory=set)
    """The interfaces that are brought up at boot."""

    def below(self, *names: str) -> set[str]:
        """Return these interfaces, and all ports, bond slaves and VLAN parents that they are built on."""
        reached = set()
        pending = list(names)
        while pending:
            if (name := pending.pop()) not in reached:
                reached.add(name)
                pending += [word for key in _LOWER for word in self.settings[name][key]]
                pending.append(name.partition(".")[0])
        return reached

    def holders(self, address: str) -> list[str]:
        """Return the names of the interfaces to which the file gives this IP address."""
        return [name for name, keys in self.settings.items() if address in map(_plain, keys["address"])]


def differences(found: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield each way in which /etc/network/interfaces differs from the running management network.

    Each text completes the sentence `The file ...`. `found` has the facts of facts.sh.
    """
    file = _parse(found["interfaces"])
    for address, device in _management(found, file).items():
        holders = file.holders(address)
        if not holders and "dhcp" not in file.settings[device]["iface"]:
            yield f"does not have the address {address} of {device}"
        elif holders and not file.below(*file.started) & {*holders}:
            yield f"has no line `auto {holders[0]}`"
        elif holders:
            yield from _other_ports(file, holders, device, found["port"])
            yield from _other_slaves(file, holders, found["slave"])
            yield from _other_gateway(file, holders, device, found["gateway"])


def _management(facts: Mapping[str, Sequence[str]], file: _Interfaces) -> dict[str, str]:
    """Return the node's running management addresses, each with its interface.

    They are those of its host name, or else the one at which provd has reached it.
    """
    rows = (line.partition(" ") for line in facts["address"])
    # A VPN or a loopback address does not come from the file.
    running = {
        _plain(address): device
        for address, _, device in rows
        if device != "lo" and (device in file.settings or device.startswith(("vmbr", "bond", "e")))
    }
    own = {address: running[address] for address in map(_plain, facts["own"]) if address in running}
    reached = (ip for ip in map(_plain, facts["reached"]) if not ip.startswith("127."))
    return own or {ip: running[ip] for ip in reached if ip in running}


def _other_ports(
    file: _Interfaces, holders: Sequence[str], device: str, ports: Sequence[str]
) -> Iterator[str]:
    """Yield a difference if the file connects the `holders` of an address to no running bridge port."""
    bridges = file.below(device) | {device}
    running = [words[1:] for words in map(str.split, ports) if words[0] in bridges]
    wanted = file.below(*holders)
    if running and not wanted & _PATTERNS and not any(wanted & {*names} for names in running):
        yield f"does not connect {holders[0]} to {running[0][0]}"


def _other_slaves(file: _Interfaces, holders: Sequence[str], slaves: Sequence[str]) -> Iterator[str]:
    """Yield a difference for each bond under `holders` to which the file gives none of its running slaves."""
    for bond in sorted(file.below(*holders)):
        wanted = set(file.settings[bond]["bond-slaves"]) - {"none"}
        running = [name for words in map(str.split, slaves) if words[0] == bond for name in words[1:]]
        if running and wanted and not wanted & {*running, *_PATTERNS}:
            yield f"does not connect {bond} to {running[0]}"


def _other_gateway(
    file: _Interfaces, holders: Sequence[str], device: str, routes: Sequence[str]
) -> Iterator[str]:
    """Yield a difference if the file gives `holders` another IPv4 gateway than `device` has now."""
    running = [
        gateway for gateway, _, through in (line.partition(" ") for line in routes) if through == device
    ]
    wanted = [word for name in holders for word in file.settings[name]["gateway"] if "." in word]
    if running and wanted and wanted[0] not in running:
        yield f"has the gateway {wanted[0]} in place of {running[0]}"


def _parse(lines: Sequence[str]) -> _Interfaces:
    """Parse the lines of /etc/network/interfaces into the options of each interface, and those that start."""
    file = _Interfaces()
    name = ""
    for key, *words in filter(None, (line.partition("#")[0].split() for line in lines)):
        if key == "auto" or key.startswith("allow-"):
            file.started.update(words)
            continue
        if key == "iface" and words:
            name, *words = words
        file.settings[name][key.replace("_", "-")] += words
    return file


def _plain(address: str) -> str:
    """Return an IP address without its prefix length, and in the short form of IPv6. Other text stays as it
    is.
    """
    try:
        return str(ip_interface(address).ip)
    except ValueError:
        return address
