"""Opens UDP port 67, which another DHCP server on this machine may use too.

Measured with Linux 6.18: every socket on a port gets broadcasts, but only one gets unicasts: the one bound to
the exact address, else to the interface, else the one bound last. Therefore:

- Port free: one socket receives everything. SO_REUSEADDR is set after the bind, which must fail if the port
  is in use. A DHCP server that starts later can share the port, and the kernel prefers it for unicasts.
- Port shared by another server (dnsmasq with `bind-interfaces`): provd receives broadcasts only. That is
  sufficient on a LAN without relays.
- Port used exclusively by another server: a raw socket receives copies of the packets. Needs CAP_NET_RAW.
- Port free, but reserved for a server that has used it exclusively: only the raw socket. Even a short bind
  could keep that server from starting, so provd reads the kernel's table to see when it is back.
"""

import ctypes
import socket as stdlib
import struct
from enum import Enum
from errno import EACCES, EADDRINUSE, EPERM
from ipaddress import IPv4Address
from pathlib import Path
from typing import Protocol

import psutil
import trio
from attrs import evolve, frozen

from provd.baremetal.pxe import udp
from provd.baremetal.pxe.dhcp.reservation import WAITING, PortReservation
from provd.baremetal.pxe.udp import Datagram
from provd.domain.errors import ConfigError

SO_ATTACH_FILTER = 26
IP_HEADER = 20
"""Bytes, without options."""
UDP_HEADER = struct.Struct("!HHHH")
PSEUDO_HEADER = struct.Struct("!4s4sxBH")
LONGEST_HEADERS = 60 + UDP_HEADER.size
SOCKET_TABLES = Path("/proc/thread-self/net")
SETTLE_SECONDS = 0.1
"""Time for another provd to allow sharing, which it does right after its bind."""


class Sharing(Enum):
    """How provd uses port 67. The values follow "UDP port 67" in a log line."""

    ALONE = "(exclusive)"
    BROADCASTS = "(shared with another DHCP server, which alone receives relayed requests)"
    RAW = "(raw socket, because another DHCP server needs the port exclusively)"


class DhcpSocket(Protocol):
    """A non-blocking socket for DHCP."""

    def fileno(self) -> int: ...

    def receive_nowait(self, limit: int) -> Datagram:
        """Return the next datagram, truncated to `limit` bytes. Raises `BlockingIOError` if there is none."""

    def send_nowait(self, data: bytes, peer: tuple[str, int], *, source: IPv4Address, ifindex: int) -> None:
        """Send a datagram from this port, address and interface.

        Raises OSError, `BlockingIOError` if the queue is full.
        """

    def close(self) -> None: ...


@frozen
class UdpSocket:
    """A `DhcpSocket` on an ordinary UDP socket."""

    sock: stdlib.socket

    def fileno(self) -> int:
        return self.sock.fileno()

    def receive_nowait(self, limit: int) -> Datagram:
        """Return the next datagram, truncated to `limit` bytes. Raises `BlockingIOError` if there is none."""
        return udp.parse_datagram(*self.sock.recvmsg(limit, udp.ANCILLARY_SPACE))

    def send_nowait(self, data: bytes, peer: tuple[str, int], *, source: IPv4Address, ifindex: int) -> None:
        """Send a datagram to `peer` from the given address and interface, without blocking."""
        self.sock.sendmsg([data], udp.source_ancillary(source, ifindex), 0, peer)

    def close(self) -> None:
        self.sock.close()


@frozen
class RawSocket:
    """Receives a copy of each UDP datagram for `port`, including the IP header (raw(7))."""

    sock: stdlib.socket
    port: int

    def fileno(self) -> int:
        return self.sock.fileno()

    def receive_nowait(self, limit: int) -> Datagram:
        """Return the next UDP datagram without its IP and UDP headers, truncated to `limit` bytes.

        Skips malformed ones. Raises `BlockingIOError` if there is none.
        """
        while True:
            packet = udp.parse_datagram(*self.sock.recvmsg(limit + LONGEST_HEADERS, udp.ANCILLARY_SPACE))
            start = (packet.data[0] & 15) * 4
            if len(packet.data) < start + UDP_HEADER.size:
                continue
            source, _, length, _ = UDP_HEADER.unpack_from(packet.data, start)
            if length >= UDP_HEADER.size:
                whole = packet.data[start + UDP_HEADER.size : start + length]
                cut = not packet.whole or len(whole) > limit
                peer = packet.peer[0], source
                return evolve(packet, data=whole[:limit], whole=not cut, peer=peer)

    def send_nowait(self, data: bytes, peer: tuple[str, int], *, source: IPv4Address, ifindex: int) -> None:
        """Send `data` to `peer` as a UDP datagram from `port`, with a UDP header and checksum built here."""
        target = IPv4Address(peer[0])
        length = UDP_HEADER.size + len(data)
        pseudo = PSEUDO_HEADER.pack(source.packed, target.packed, stdlib.IPPROTO_UDP, length)
        header = UDP_HEADER.pack(self.port, peer[1], length, 0)
        # 0 is sent as 0xFFFF, because it means "no checksum" (RFC 768).
        checksum = udp.checksum(pseudo + header + data) or 0xFFFF
        header = UDP_HEADER.pack(self.port, peer[1], length, checksum)
        self.sock.sendmsg([header + data], udp.source_ancillary(source, ifindex), 0, (peer[0], 0))

    def close(self) -> None:
        self.sock.close()


async def open_dhcp(port: int, reservation: PortReservation) -> tuple[DhcpSocket, Sharing]:
    """Open the DHCP port: exclusively, else shared for broadcasts, else as a raw socket.

    Reserves it for a server that uses it exclusively. Returns the socket, which the caller closes, and which
    of these it is. Raises `ConfigError`.
    """

    def is_left_free() -> bool:
        return reservation.exists and not has_server(port)

    if not reservation.exists and (alone := await bind("0.0.0.0", port)):
        alone.setsockopt(stdlib.SOL_SOCKET, stdlib.SO_REUSEADDR, 1)
        return UdpSocket(to_stdlib_socket(alone)), Sharing.ALONE
    # The other server can stop at any moment, so each step looks again.
    if not is_left_free() and await is_exclusive(port):
        await reservation.keep()
    if not is_left_free() and (shared := await bind("255.255.255.255", port, share=True)):
        if not is_left_free():
            return UdpSocket(to_stdlib_socket(shared)), Sharing.BROADCASTS
        shared.close()
    if is_left_free():
        return open_raw(port, WAITING), Sharing.RAW
    refusal = (
        f"UDP port {port} is used exclusively by {holder_of(port)}. Let it share the port (dnsmasq: "
        "bind-interfaces), give provd CAP_NET_RAW, or run provd on another machine"
    )
    return open_raw(port, refusal), Sharing.RAW


async def bind(address: str, port: int, *, share: bool = False) -> trio.socket.SocketType | None:
    """Return a socket on this address and port, or None if they are in use. Raises `ConfigError`."""
    try:
        return await udp.open_udp(address, port, broadcast=True, share=share)
    except OSError as exc:
        if exc.errno != EADDRINUSE:
            raise port_error(port, exc) from exc
        return None


async def is_exclusive(port: int) -> bool:
    """Whether a program that uses the port refuses to share it, also if only on one address.

    Call it only for a port that is in use. Raises `ConfigError`.
    """
    probe = await bind("0.0.0.0", port, share=True)
    if probe is None:
        await trio.sleep(SETTLE_SECONDS)
        probe = await bind("0.0.0.0", port, share=True) if has_server(port) else None
    if probe is not None:
        probe.close()
    return probe is None


def has_server(port: int) -> bool:
    """Whether a server is known to use the port. A provd that receives only broadcasts there is none."""
    return any(address != "FFFFFFFF" for address in bound_addresses(port))


def bound_addresses(port: int) -> list[str]:
    """Return the hexadecimal address of each UDP socket on the port, without binding it."""
    tables = [SOCKET_TABLES / "udp", *SOCKET_TABLES.glob("udp6")]  # An IPv6 socket can have both families.
    rows = [row for table in tables for row in table.read_text().splitlines()[1:]]
    local = (row.split()[1].split(":") for row in rows)
    return [address for address, number in local if int(number, 16) == port]


async def open_boot_server(address: IPv4Address, port: int) -> DhcpSocket:
    """Open port 4011 on our address, not shared. Raises `ConfigError`."""
    try:
        return UdpSocket(to_stdlib_socket(await udp.open_udp(str(address), port)))
    except OSError as exc:
        raise port_error(port, exc) from exc


def to_stdlib_socket(sock: trio.socket.SocketType) -> stdlib.socket:
    """Convert a Trio socket to a non-blocking standard library socket, for calls without the Trio scheduler.

    The Trio socket is closed.
    """
    with sock:
        same = stdlib.fromfd(sock.fileno(), sock.family, sock.type, sock.proto)
    same.setblocking(False)
    return same


def open_raw(port: int, refusal: str) -> RawSocket:
    """Open a raw socket that receives copies of the UDP packets for `port`, which another server uses.

    Raises `ConfigError` with `refusal` without CAP_NET_RAW.
    """
    try:
        sock = trio.socket.socket(stdlib.AF_INET, stdlib.SOCK_RAW, stdlib.IPPROTO_UDP)
    except OSError as exc:
        raise ConfigError(refusal) from exc
    try:
        attach_filter(sock, port)
        udp.prepare(sock, broadcast=True)
    except BaseException:
        sock.close()
        raise
    return RawSocket(to_stdlib_socket(sock), port)


def attach_filter(sock: trio.socket.SocketType, port: int) -> None:
    """Let the kernel drop packets for other ports, such as TFTP.

    Classic BPF over the IP header (packet(7), struct sock_filter).
    """
    program = [
        (0xB1, 0, 0, 0),  # X = 4 * (P[0] & 15), the length of the IP header
        (0x48, 0, 0, 2),  # A = the 16 bits at P[X + 2], the destination port
        (0x15, 0, 1, port),  # other ports: skip the next instruction
        (0x06, 0, 0, 0xFFFF),  # accept the whole packet
        (0x06, 0, 0, 0),  # drop the packet
    ]
    code = b"".join(struct.pack("HBBI", *instruction) for instruction in program)
    # The kernel copies the program before setsockopt returns; the buffer has to live until then only.
    buffer = ctypes.create_string_buffer(code, len(code))
    pointer = struct.pack("HP", len(program), ctypes.addressof(buffer))
    sock.setsockopt(stdlib.SOL_SOCKET, SO_ATTACH_FILTER, pointer)


def port_error(port: int, exc: OSError) -> ConfigError:
    """Return the error that explains why a UDP port could not be opened, with advice where there is some."""
    if exc.errno in (EACCES, EPERM):
        return ConfigError(f"no permission to open UDP port {port}: provd needs root or CAP_NET_BIND_SERVICE")
    if exc.errno == EADDRINUSE:
        return ConfigError(
            f"UDP port {port} is already in use by {holder_of(port)}. Stop it or run provd on another machine"
        )
    return ConfigError(f"UDP port {port} cannot be opened: {exc.strerror}")


def holder_of(port: int) -> str:
    """Return name and PID of the program that uses a UDP port, or `another program` if it is not visible.

    Root sees all.
    """
    try:
        for connection in psutil.net_connections("udp4"):
            if connection.laddr and connection.laddr.port == port and connection.pid:
                return f"{psutil.Process(connection.pid).name()} (process {connection.pid})"
    except psutil.Error, OSError:
        pass
    return "another program"
