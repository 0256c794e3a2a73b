"""The network of a simulated machine. Its interfaces exist only as directories in /sys/class/net."""

import os
import re
import signal
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from ipaddress import ip_address, ip_interface
from pathlib import Path

from deploy.lab.cluster.guests import infrastructure_guests
from deploy.lab.cluster.locked_file import read_document
from deploy.lab.cluster.node import switch
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.state import ClusterNode, ClusterState
from deploy.lab.runtime import SIMULATOR

Interfaces = Mapping[str, Mapping[str, str]]

ROUTED_SUBNET = "127.77.113."
"""A machine reaches these addresses through its gateway."""


def ifreload(machine: Machine, words: list[str]) -> int:
    """Like ifupdown2, it skips interfaces that do not exist. SSH hangs while the machine is cut off."""
    interfaces = _read(machine)
    for name, settings in interfaces.items():
        if "ovs_type" in settings and not machine.path("/var/lib/dpkg/info/openvswitch-switch.list").exists():
            sys.stderr.write(f"error: {name}: /usr/bin/ovs-vsctl not found\n")
            return 1
    create_interfaces(machine)
    addresses = {
        str(ip_interface(address).ip): name
        for name, settings in interfaces.items()
        for address in settings.get("address", "").split()
        if _directory(machine, name).exists()
    }
    with machine.edit() as state:
        if state.by_hand and not state.joined and state.ip not in addresses:
            state.ip = next((address for address in addresses if ip_address(address).is_loopback), state.ip)
        state.addresses = [address for address in addresses if address != state.ip]
        own = addresses.get(state.ip)
    port = switch.port_of(machine.root.parent)
    ways = set(_ways(machine, interfaces, own)) if own else set()
    is_reached = bool(ways) if port is None else (port.tag, port.lacp) in ways
    if is_reached:
        machine.path(switch.CUT_OFF).unlink(missing_ok=True)
    elif port is not None:
        machine.path(switch.CUT_OFF).touch()
    if (simulator := SIMULATOR.get()) and machine.root in simulator.ssh_servers:
        simulator.ssh_servers[machine.root].pause(not is_reached)
    with suppress(FileNotFoundError, ProcessLookupError):
        sshd = int((machine.root / ".sshd.pid").read_text())
        os.kill(sshd, signal.SIGCONT if is_reached else signal.SIGSTOP)
    return 0


def create_interfaces(machine: Machine) -> None:
    """Create the bridges, bonds and VLANs in the machine's files."""
    for name, settings in _read(machine).items():
        if re.match(r"bond|vmbr|.*\.", name) or settings.keys() & {"vlan-raw-device", "bridge-ports"}:
            _directory(machine, name).mkdir(parents=True, exist_ok=True)


def ip(machine: Machine, words: list[str]) -> int:
    """`ip link show dev NAME`, `ip link set`, `ip route get`, `ip neighbour` and `ip -o address`."""
    match words:
        case ["link", "set", "dev", name, "name", new]:
            _directory(machine, name).rename(_directory(machine, new))
            return 0
        case ["link", "set" | "property", *_]:
            return 0
        case ["route", "get", address] if address.startswith(ROUTED_SUBNET):
            gateways = re.findall(r"gateway (\S+)", machine.path("/etc/network/interfaces").read_text())
            sys.stdout.writelines(f"{address} via {gateway} dev vmbr0\n" for gateway in gateways[:1])
            return 0 if gateways else 2
        case ["neighbour"]:
            with suppress(FileNotFoundError):  # A machine need not have a cluster.
                state = ClusterState.load(read_document(Path(machine.read().cluster_dir, "cluster.json")))
                sys.stdout.writelines(f"{line}\n" for line in infrastructure_guests.neighbours(state))
            return 0
    if words[0] == "link":
        if _directory(machine, words[-1]).exists():
            return 0
        sys.stderr.write(f'Device "{words[-1]}" does not exist.\n')
        return 1
    own = machine.read()
    for address in (own.ip, *own.addresses):
        print(f"2: vmbr0    inet {address}/24 scope global vmbr0\\       valid_lft forever")
    return 0


def getent(machine: Machine, words: list[str]) -> int:
    """`getent ahosts NAME`, without DNS."""
    address = resolve(machine, words[-1])
    if address is None:
        return 2
    print(f"{address:15} STREAM {words[-1]}")
    return 0


def resolve(machine: Machine, name: str) -> str | None:
    with suppress(ValueError):
        return str(ip_address(name))
    hosts = machine.path("/etc/hosts")
    lines = map(str.split, hosts.read_text().splitlines() if hosts.exists() else ())
    return next((words[0] for words in lines if name in words[1:]), None)


def management_address(node: ClusterNode) -> str:
    """The address of its host name, which need not be on a corosync link."""
    with suppress(FileNotFoundError):  # Its disk may be erased.
        if node.root is not None:
            return Machine(Path(node.root)).read().ip
    return node.ring0_addr


def reaches_nodes(machine: Machine, state: ClusterState) -> bool:
    """Whether one of its corosync links works. All networks are /24, and only management is routed."""
    own = machine.read()
    for number, text in state.nodes[own.hostname].links.items():
        address = resolve(machine, text)
        for name, node in state.nodes.items():
            peer = resolve(machine, node.links.get(number, ""))
            if name == own.hostname or peer is None or address not in (own.ip, *own.addresses):
                continue
            is_routed = address == own.ip and peer == management_address(node)
            if is_routed or ip_address(peer) in ip_interface(f"{address}/24").network:
                return True
    return False


def _read(machine: Machine) -> Interfaces:
    """The settings of each `iface`. The values of a repeated key are joined."""
    found: dict[str, dict[str, str]] = {}
    settings: dict[str, str] = {}
    files = list(machine.root.glob("etc/network/interfaces"))
    while files:
        for line in files.pop().read_text().splitlines():
            match line.split():
                case ["iface", name, *_]:
                    settings = found.setdefault(name, {})
                case ["source", pattern]:
                    files += machine.root.glob(str(Path("/etc/network", pattern)).lstrip("/"))
                case [key, *values]:
                    settings[key] = " ".join([*settings.get(key, "").split(), *values])
    return found


def _ways(machine: Machine, interfaces: Interfaces, name: str) -> Iterator[tuple[str, bool]]:
    """For each card with a link at or below it: the VLAN tag, and whether it speaks LACP."""
    if (carrier := _directory(machine, name) / "carrier").exists():
        if carrier.read_text() == "1\n":
            yield "", False
        return
    settings = interfaces.get(name, {})
    named = re.search(r"(?:\.|^vlan)(\d+)$", name)
    own = settings.get("vlan-id", named[1] if named else "")
    keys = ("bridge-ports", "bond-slaves", "ovs_ports", "ovs_bonds", "vlan-raw-device")
    below = " ".join([*(settings.get(key, "") for key in keys), name.partition(".")[0]])
    for lower in set(below.split()) - {name}:
        for tag, lacp in _ways(machine, interfaces, lower):
            yield own or tag, lacp or settings.get("bond-mode") == "802.3ad"


def _directory(machine: Machine, name: str) -> Path:
    return machine.path(f"/sys/class/net/{name}")
