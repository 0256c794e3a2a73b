"""The network of a simulated machine. Its interfaces exist only as directories in /sys/class/net."""

import os
import re
import signal
import sys
from collections.abc import Mapping
from contextlib import suppress
from ipaddress import ip_address, ip_interface
from pathlib import Path

from deploy.lab.cluster.machine import Machine
from deploy.lab.cluster.state import ClusterNode, ClusterState

Interfaces = Mapping[str, Mapping[str, str]]


def ifreload(machine: Machine, words: list[str]) -> int:
    """Like ifupdown2, it skips interfaces that do not exist. SSH hangs while the machine is cut off."""
    interfaces = _read(machine.path("/etc/network/interfaces"))
    for name in interfaces:
        if re.match(r"bond|vmbr|.*\.", name):
            _directory(machine, name).mkdir(parents=True, exist_ok=True)
    addresses = {
        str(ip_interface(settings["address"]).ip): name
        for name, settings in interfaces.items()
        if "address" in settings and _directory(machine, name).exists()
    }
    with machine.edit() as state:
        state.addresses = [address for address in addresses if address != state.ip]
        own = addresses.get(state.ip)
    with suppress(FileNotFoundError, ProcessLookupError):
        sshd = int((machine.root / ".sshd.pid").read_text())
        os.kill(sshd, signal.SIGCONT if own and _has_cable(machine, interfaces, own) else signal.SIGSTOP)
    return 0


def ip(machine: Machine, words: list[str]) -> int:
    """`ip link show dev NAME` and `ip -o address`."""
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


def reaches_members(machine: Machine, state: ClusterState) -> bool:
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


def _read(file: Path) -> Interfaces:
    """The settings of each `iface`."""
    found: dict[str, dict[str, str]] = {}
    settings: dict[str, str] = {}
    for line in file.read_text().splitlines():
        key, _, value = line.strip().partition(" ")
        if key == "iface":
            settings = found.setdefault(value.split()[0], {})
        elif line[:1].isspace():
            settings[key] = value
    return found


def _has_cable(machine: Machine, interfaces: Interfaces, name: str) -> bool:
    """Whether it, or an interface below it, is a card with a link."""
    if (carrier := _directory(machine, name) / "carrier").exists():
        return carrier.read_text() == "1\n"
    settings = interfaces.get(name, {})
    below = f"{settings.get('bridge-ports', '')} {settings.get('bond-slaves', '')} {name.partition('.')[0]}"
    return any(_has_cable(machine, interfaces, lower) for lower in below.split() if lower != name)


def _directory(machine: Machine, name: str) -> Path:
    return machine.path(f"/sys/class/net/{name}")
