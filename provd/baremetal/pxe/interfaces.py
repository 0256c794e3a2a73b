"""The network interfaces of this machine, as the kernel reports them now."""

import socket
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

import psutil
import trio
from attrs import frozen

from provd.domain.errors import ConfigError

# Groups of notifications (rtnetlink(7)).
RTMGRP_LINK = 0x1
RTMGRP_IPV4_IFADDR = 0x10


@frozen(kw_only=True)
class LocalInterface:
    name: str
    index: int
    """The interface index, as in IP_PKTINFO."""
    up: bool
    """Whether it is up and has a carrier (IFF_UP and IFF_RUNNING)."""
    loopback: bool = False
    mac: str = ""
    """Empty if the interface has no 6-byte address."""
    addresses: Sequence[IPv4Interface] = ()
    """In kernel order: the primary address first."""


def interfaces() -> Sequence[LocalInterface]:
    """Return all network interfaces of this machine. Raises `OSError` if the kernel cannot list them."""
    addresses = psutil.net_if_addrs()
    states = psutil.net_if_stats()
    found = []
    for index, name in socket.if_nameindex():
        known = addresses.get(name, [])
        flags = states[name].flags.split(",") if name in states else []  # It may have disappeared.
        links = [entry.address for entry in known if entry.family == socket.AF_PACKET]
        found.append(
            LocalInterface(
                name=name,
                index=index,
                up="up" in flags and "running" in flags,
                loopback="loopback" in flags,
                mac=links[0].lower() if links and len(links[0]) == 17 else "",
                addresses=tuple(
                    IPv4Interface(f"{entry.address}/{entry.netmask or 32}")
                    for entry in known
                    if entry.family == socket.AF_INET
                ),
            )
        )
    return tuple(found)


def find(name: str) -> LocalInterface:
    """Return the interface with this name. Raises `ConfigError` with the available names if there is none."""
    everything = interfaces()
    for interface in everything:
        if interface.name == name:
            return interface
    others = (
        ", ".join(interface.name for interface in everything if not interface.loopback) or "only loopback"
    )
    raise ConfigError(f"network interface {name!r} not found. Set pxe.interface to one of: {others}")


def address_in(interface: LocalInterface, subnet: IPv4Network) -> IPv4Interface:
    """Return the first address of the interface in `subnet`, with its own prefix.

    Raises `ConfigError` if there is none.
    """
    for address in interface.addresses:
        if address.ip in subnet:
            return address
    known = ", ".join(map(str, interface.addresses)) or "none"
    raise ConfigError(
        f"interface {interface.name} has no IPv4 address in pxe.subnet {subnet}. Its addresses: {known}"
    )


@contextmanager
def changes() -> Iterator[Callable[[], Awaitable[None]]]:
    """Yield a function that waits until interfaces or addresses have changed since its last call."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as notifications:
        notifications.setblocking(False)
        notifications.bind((0, RTMGRP_LINK | RTMGRP_IPV4_IFADDR))

        async def changed() -> None:
            await trio.lowlevel.wait_readable(notifications)
            # Until the queue is empty, or the kernel reports that it lost some. The content does not matter.
            with suppress(OSError):
                while notifications.recv(1 << 16):
                    pass

        yield changed


def broadcast_of(address: IPv4Interface) -> IPv4Address:
    """Return the broadcast address of the LAN, or 255.255.255.255 for /31 and /32, which have none."""
    if address.network.prefixlen > 30:
        return IPv4Address("255.255.255.255")
    return address.network.broadcast_address
