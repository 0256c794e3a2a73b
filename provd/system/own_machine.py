"""The network identity of the machine that provd runs on."""

import socket
import sys
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path
from urllib.parse import urlsplit

from provd.domain.hosts import IPAddress
from provd.system.installation import in_docker

SYS_NET = Path("/sys/class/net")
PROC_NET = Path("/proc/net")
RESOLVER_FILES = (Path("/run/systemd/resolve/resolv.conf"), Path("/etc/resolv.conf"))


def own_macs() -> frozenset[str]:
    """Return the MAC addresses of this machine's network interfaces, also of NICs in a bond."""
    macs = set()
    for file in (*SYS_NET.glob("*/address"), *SYS_NET.glob("*/bonding_slave/perm_hwaddr")):
        with suppress(OSError):  # the interface has just been removed
            macs.add(file.read_text().strip().lower())
    return frozenset(macs - {"", "00:00:00:00:00:00"})


def hides_nics() -> bool:
    """Whether provd runs in its container, and sees no physical NIC of the machine around it."""
    return in_docker() and not any(SYS_NET.glob("*/device"))


def gateway_macs() -> dict[str, str]:
    """Return the MAC addresses of this machine's IPv4 gateways by IP address, if the ARP table has them."""
    try:
        routes, neighbours = (
            [row.split() for row in (PROC_NET / name).read_text().splitlines()[1:]]
            for name in ("route", "arp")
        )
    except OSError:
        return {}
    gateways = {str(IPv4Address(int(row[2], 16).to_bytes(4, sys.byteorder))) for row in routes}
    return {row[0]: row[3].lower() for row in neighbours if row[0] in gateways and row[3].strip("0:")}


def resolver_settings() -> str:
    """Return the text of resolv.conf, or an empty text if there is none.

    systemd-resolved names its DNS servers in a file of its own, which is preferred.
    """
    for file in RESOLVER_FILES:
        with suppress(OSError):
            return file.read_text(errors="replace")
    return ""


def is_own(address: IPAddress) -> bool:
    """Whether this machine has the address. Loopback belongs to every machine, so it does not count."""
    if address.is_loopback or address.is_unspecified:
        return False
    family = socket.AF_INET6 if isinstance(address, IPv6Address) else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as sock:
        try:
            sock.bind((str(address), 0))
        except OSError:
            return False
    return True


def is_own_url(url: str) -> bool:
    """Whether the URL's host is an IPv4 address of this machine, so no other machine is a proxy for it."""
    try:
        address = IPv4Address(urlsplit(url).hostname or "")
    except ValueError:
        return False
    return address.is_loopback or is_own(address)
