"""UDP sockets that report the local address of each datagram, and reply from that address.

A boot server with several networks or addresses must use the address that the client can reach.
The kernel provides it (ip(7), IP_PKTINFO).
"""

import socket as stdlib
import struct
from collections.abc import Sequence
from functools import lru_cache
from ipaddress import IPv4Address
from typing import cast

import trio
from attrs import field, frozen

IP_MTU_DISCOVER = 10
IP_PMTUDISC_DONT = 0

PACKET_INFO = struct.Struct("=I4s4s")
"""struct in_pktinfo: interface, the local address for it, the address in the datagram's header."""
ANCILLARY_SPACE = stdlib.CMSG_SPACE(PACKET_INFO.size)
UNSPECIFIED = IPv4Address(0)

LARGEST_QUEUE = 1 << 20
"""Receive buffer in bytes: over a thousand small datagrams (the kernel counts 768 bytes for each)."""


@frozen(kw_only=True)
class Datagram:
    data: bytes
    whole: bool
    """Whether `data` is complete. False if it was truncated at the limit given to `receive`."""
    peer: tuple[str, int]
    local: IPv4Address
    """Our address for this client. For a broadcast: that of the receiving interface."""
    ifindex: int
    target: IPv4Address = field(default=UNSPECIFIED)
    """The destination address: ours, or a broadcast address."""


async def open_udp(
    address: str,
    port: int,
    *,
    interface: str | None = None,
    broadcast: bool = False,
    share: bool = False,
) -> trio.socket.SocketType:
    """Open a bound UDP socket for IPv4 that reports where its datagrams arrive. The caller closes it.

    `interface` restricts the socket to one interface (SO_BINDTODEVICE; it needs no capability since Linux
    5.7). `share` lets others bind the same port, if they ask for it too (SO_REUSEADDR).

    Replies have no DF bit, because some boot ROMs drop such packets, and are marked as network control
    traffic, as in dnsmasq. Raises OSError, with EADDRINUSE or EACCES among others.
    """
    sock = trio.socket.socket(stdlib.AF_INET, stdlib.SOCK_DGRAM)
    try:
        if share:
            sock.setsockopt(stdlib.SOL_SOCKET, stdlib.SO_REUSEADDR, 1)
        if interface is not None:
            sock.setsockopt(stdlib.SOL_SOCKET, stdlib.SO_BINDTODEVICE, interface.encode() + b"\0")
        prepare(sock, broadcast=broadcast)
        await sock.bind((address, port))
    except BaseException:
        sock.close()
        raise
    return sock


def prepare(sock: trio.socket.SocketType, *, broadcast: bool) -> None:
    """Set the options of a boot server's socket: packet info, receive buffer, no DF bit, priority, broadcast.

    `open_udp` gives the reasons. Raises OSError.
    """
    if broadcast:
        sock.setsockopt(stdlib.SOL_SOCKET, stdlib.SO_BROADCAST, 1)
    sock.setsockopt(stdlib.SOL_SOCKET, stdlib.SO_RCVBUF, LARGEST_QUEUE)
    sock.setsockopt(stdlib.IPPROTO_IP, stdlib.IP_PKTINFO, 1)
    sock.setsockopt(stdlib.IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT)
    sock.setsockopt(stdlib.IPPROTO_IP, stdlib.IP_TOS, 0xC0)


async def receive(sock: trio.socket.SocketType, limit: int) -> Datagram:
    """Wait for the next datagram, and return it truncated to `limit` bytes.

    Raises OSError, but not for ICMP errors about earlier replies: the socket is not connected.
    """
    return parse_datagram(*await sock.recvmsg(limit, ANCILLARY_SPACE))


def parse_datagram(
    data: bytes, ancillary: Sequence[tuple[int, int, bytes]], flags: int, peer: object
) -> Datagram:
    """Build a `Datagram` from the result of recvmsg."""
    host, port = cast(tuple[str, int], peer)
    for level, kind, content in ancillary:
        if level == stdlib.IPPROTO_IP and kind == stdlib.IP_PKTINFO and len(content) == PACKET_INFO.size:
            ifindex, local, target = PACKET_INFO.unpack(content)
            return Datagram(
                data=data,
                whole=not flags & stdlib.MSG_TRUNC,
                peer=(host, port),
                local=address(local),
                ifindex=ifindex,
                target=address(target),
            )
    raise OSError("the kernel did not say where the datagram arrived")


@lru_cache
def address(packed: bytes) -> IPv4Address:
    """Convert four bytes to an IPv4 address.

    Cached: a PXE boot sends thousands of datagrams from few addresses.
    """
    return IPv4Address(packed)


async def send(
    sock: trio.socket.SocketType,
    data: bytes,
    peer: tuple[str, int],
    *,
    source: IPv4Address = UNSPECIFIED,
    ifindex: int = 0,
) -> None:
    """Send one datagram from the given address and interface. Raises OSError.

    0 lets the kernel choose. Always set both for a broadcast: the kernel would send it to the default
    route, or fail without one.
    """
    await sock.sendmsg([data], source_ancillary(source, ifindex), 0, peer)


def checksum(content: bytes) -> int:
    """Return the Internet checksum (RFC 1071)."""
    padded = content + b"\0" * (len(content) % 2)
    total: int = sum(struct.unpack(f"!{len(padded) // 2}H", padded))
    while total > 0xFFFF:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF


def source_ancillary(source: IPv4Address, ifindex: int) -> list[tuple[int, int, bytes]]:
    """Return the ancillary data for sendmsg that selects the source address and interface."""
    info = PACKET_INFO.pack(ifindex, source.packed, UNSPECIFIED.packed)
    return [(stdlib.IPPROTO_IP, stdlib.IP_PKTINFO, info)]
