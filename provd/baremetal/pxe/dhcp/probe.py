"""Finds the DHCP and proxy DHCP servers on the LAN: sends a DISCOVER like firmware and collects the offers.

It never requests a lease, so no address is used up. It asks for broadcast replies (RFC 2131 §4.1) and
does not see offers from servers that ignore this flag.
"""

import struct
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Address

import trio
from attrs import frozen

from provd.baremetal.pxe import udp
from provd.baremetal.pxe.dhcp.packet import (
    BOOTREPLY,
    END,
    HEADER,
    MAGIC,
    OVERLOAD,
    MessageType,
    collect_options,
)
from provd.baremetal.pxe.interfaces import LocalInterface
from provd.baremetal.pxe.neighbours import Neighbours
from provd.domain.baremetal.architectures import FIRMWARES, Firmware, Via
from provd.domain.errors import BadPacket
from provd.domain.hosts import Mac

PROBE_MAC = Mac.parse("02:70:72:6f:76:64")
"""The MAC of the probe: locally administered, "provd" in ASCII.

It is fixed so that probes do not exhaust the address pool, and provd recognizes its own probes.
"""

RAW_MAC = bytes.fromhex(PROBE_MAC.text.replace(":", ""))

TRANSACTIONS: Mapping[int, int] = {0x70726F00 | number: number for number in (0, 7, 16)}
"""The probed architectures: BIOS, UEFI x64, and UEFI x64 by HTTP.

The transaction ids are fixed: a proxy with loop detection, such as provd, treats a second probe as a
repeated packet.
"""

SERVER = ("255.255.255.255", 67)
CLIENT = 68
DISCARD = 9
LARGEST = 2048
MOST_OFFERS = 200
"""Limit for a misbehaving LAN."""
BROADCAST = 0x8000

# Subnet, router, DNS, names, vendor options and class, servers, boot file, GUID, and those for boot menus.
WANTED = bytes([1, 3, 6, 12, 15, 43, 54, 60, 66, 67, 97, 128, 129, 130, 131, 132, 133, 134, 135])


@frozen(kw_only=True)
class DhcpOffer:
    """One DHCPOFFER. Texts are printable ASCII, whatever the server sent."""

    asked: Firmware
    """The firmware that the probe simulated."""
    server: IPv4Address | None
    """Option 54; None where it is missing, which makes UEFI firmware ignore the offer."""
    address: IPv4Address | None
    """The offered address; None from a proxy."""
    vendor_class: str
    """Option 60."""
    vendor_options: bytes
    """Option 43."""
    next_server: IPv4Address | None
    """`siaddr`. Many DHCP servers put themselves there, which means nothing without a boot file."""
    server_name: str
    """Option 66, else `sname`."""
    boot_file: str
    """Option 67, else `file`."""

    @property
    def proxy(self) -> bool:
        """Whether firmware treats it as a proxy offer (PXE 2.1 §2.2; as in UEFI and iPXE)."""
        return self.address is None and bool(self.vendor_class)


@frozen(kw_only=True)
class DhcpServer:
    """A server and its offers."""

    source: IPv4Address
    mac: str
    """Empty if the kernel has no ARP entry for the address."""
    offers: Sequence[DhcpOffer]


# --- the packets ----------------------------------------------------------------------------------


def build_discover(architecture: int, xid: int) -> bytes:
    """Build the DHCPDISCOVER that firmware with this architecture would send (option 93, RFC 4578 §2)."""
    name = "HTTPClient" if FIRMWARES[architecture].via is Via.HTTP else "PXEClient"
    undi = (1, 3, 16) if architecture else (1, 2, 1)
    options = {
        53: bytes([MessageType.DISCOVER]),
        55: WANTED,
        57: struct.pack("!H", 1472),
        60: f"{name}:Arch:{architecture:05}:UNDI:{undi[1]:03}{undi[2]:03}".encode(),
        93: struct.pack("!H", architecture),
        94: bytes(undi),
        97: b"\0" + RAW_MAC.rjust(16, b"\0"),
    }
    nothing = bytes(4)
    header = HEADER.pack(
        1,
        1,
        6,
        0,
        xid,
        0,
        BROADCAST,
        nothing,
        nothing,
        nothing,
        nothing,
        RAW_MAC,
        b"",
        b"",
        MAGIC,
    )
    body = b"".join(bytes([code, len(value)]) + value for code, value in options.items())
    return (header + body + bytes([END])).ljust(300, b"\0")


def parse_offer(data: bytes) -> DhcpOffer:
    """Parse a DHCPOFFER that answers the probe. Raises `BadPacket` for anything else."""
    if len(data) < HEADER.size:
        raise BadPacket("too short for DHCP")
    op, _, _, _, xid, _, _, _, yiaddr, siaddr, _, chaddr, sname, file, magic = HEADER.unpack_from(data)
    if op != BOOTREPLY or magic != MAGIC or chaddr[:6] != RAW_MAC or xid not in TRANSACTIONS:
        raise BadPacket("not a DHCP reply to the probe")
    options: dict[int, bytes] = {}
    collect_options(data[HEADER.size :], options)
    overload = int.from_bytes(options.get(OVERLOAD, b"")[:1])
    if overload & 1:
        collect_options(file, options)
        file = b""
    if overload & 2:
        collect_options(sname, options)
        sname = b""
    if options.get(53) != bytes([MessageType.OFFER]):
        raise BadPacket("not an offer")
    server = options.get(54, b"")
    return DhcpOffer(
        asked=FIRMWARES[TRANSACTIONS[xid]],
        server=IPv4Address(server) if len(server) == 4 else None,
        address=IPv4Address(yiaddr) if any(yiaddr) else None,
        vendor_class=text(options.get(60, b"")),
        vendor_options=options.get(43, b""),
        next_server=IPv4Address(siaddr) if any(siaddr) else None,
        server_name=text(options.get(66, b"")) or text(sname),
        boot_file=text(options.get(67, b"")) or text(file),
    )


def text(raw: bytes) -> str:
    """Decode a field up to its first NUL, with `?` for unprintable bytes: any machine may have sent it."""
    known = raw.partition(b"\0")[0].decode("ascii", "replace")[:255]
    return "".join(char if char.isascii() and char.isprintable() else "?" for char in known)


# --- the wire -------------------------------------------------------------------------------------


async def ask(interface: LocalInterface, seconds: float) -> Sequence[DhcpServer]:
    """Broadcast three DISCOVERs on `interface` and collect offers for `seconds`.

    Unanswered ones are repeated once. Servers are listed in the order of their replies. Raises `OSError`:
    EADDRINUSE if another program uses port 68 exclusively, EACCES without permission.
    """
    received: list[tuple[IPv4Address, DhcpOffer]] = []
    with await udp.open_udp("0.0.0.0", CLIENT, interface=interface.name, broadcast=True, share=True) as sock:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(listen, sock, interface, received)
            for _ in range(2):
                answered = {offer.asked for _, offer in received}
                for xid, architecture in TRANSACTIONS.items():
                    if FIRMWARES[architecture] not in answered:
                        packet = build_discover(architecture, xid)
                        await udp.send(sock, packet, SERVER, ifindex=interface.index)
                await trio.sleep(seconds / 2)
            nursery.cancel_scope.cancel()
    ours = {address.ip: interface.mac for address in interface.addresses}
    neighbours = Neighbours()
    return by_server(received, lambda source: ours.get(source) or str(neighbours.mac_of(source) or ""))


async def listen(
    sock: trio.socket.SocketType, interface: LocalInterface, received: list[tuple[IPv4Address, DhcpOffer]]
) -> None:
    """Append each DHCP offer to the probe, with its sender, to `received`, until `MOST_OFFERS` or cancelled.

    Sends an empty datagram to each new server, so that the kernel learns its MAC.
    """
    while len(received) < MOST_OFFERS:
        datagram = await udp.receive(sock, LARGEST)
        try:
            offer = parse_offer(datagram.data)
        except BadPacket:
            continue
        source = IPv4Address(datagram.peer[0])
        if all(source != known for known, _ in received):
            # A broadcast adds no ARP entry. An empty datagram to the server does.
            with suppress(OSError):
                await udp.send(sock, b"", (str(source), DISCARD), ifindex=interface.index)
        received.append((source, offer))


def by_server(
    received: Iterable[tuple[IPv4Address, DhcpOffer]], mac_of: Callable[[IPv4Address], str]
) -> Sequence[DhcpServer]:
    """Group the offers by server, without duplicates."""
    offers: dict[IPv4Address, list[DhcpOffer]] = {}
    for source, offer in dict.fromkeys(received):
        offers.setdefault(source, []).append(offer)
    return tuple(
        DhcpServer(source=source, mac=mac_of(source), offers=tuple(sent)) for source, sent in offers.items()
    )
