"""Parses DHCP requests and builds replies.

Scapy builds the part that all replies of a kind share, once; the rest is filled in per machine, so that many
machines can start at the same time. Requests have their own parser: scapy's does not join long options
(RFC 3396), does not support option overload, reads past END, and drops all options after a malformed one.
The tests compare both implementations in both directions.

`DhcpReply` has no field for an address, router, netmask or lease: provd cannot hand them out by mistake.
"""

import struct
from enum import IntEnum
from functools import lru_cache
from ipaddress import IPv4Address

from attrs import field, frozen

from provd.domain.errors import BadPacket
from provd.domain.hosts import Mac
lazy from provd.baremetal.pxe.dhcp.scapy_layers import BOOTP, DHCP

SMALLEST = 240
"""Bytes of the header with its magic number (RFC 2131 §3)."""
LARGEST = 1500
"""The largest request in bytes, above the size of an Ethernet frame."""
SMALLEST_REPLY = 300
"""The smallest reply in bytes.

Boot ROMs drop shorter ones (BOOTP with its 64-byte vendor area, RFC 951 §3).
"""
IP_AND_UDP = 28
SMALLEST_LIMIT = 576
"""The IP datagram that every client takes (RFC 2132 §9.10)."""
LARGEST_LIMIT = 1500
"""The largest IP datagram of a reply.

Many boot ROMs cannot receive fragments, whatever size they announce.
"""
LONGEST_FILE = 127
"""Bytes in the header field, without the NUL. Longer names go into option 67."""

MAGIC = b"\x63\x82\x53\x63"
HEADER = struct.Struct("!BBBBIHH4s4s4s4s16s64s128s4s")
BOOTREQUEST = 1
BOOTREPLY = 2
ETHERNET = 1
ETHERNET_LENGTH = 6
NOBODY = IPv4Address(0)

PAD = 0
END = 255
REQUESTED_ADDRESS = 50
OVERLOAD = 52
MESSAGE_TYPE = 53
SERVER_ID = 54
MAX_SIZE = 57
VENDOR_CLASS = 60
VENDOR_OPTIONS = 43
BOOT_FILE = 67
USER_CLASS = 77
RELAY_AGENT = 82
ARCHITECTURES = 93
MACHINE_ID = 97
IPXE = 175

OVERLOADED = {1: ("file",), 2: ("sname",), 3: ("file", "sname")}
"""The header fields with options, by the value of option 52 (RFC 2132 §9.3), in the order of RFC 2131 §4.1.
"""


class MessageType(IntEnum):
    DISCOVER = 1
    OFFER = 2
    REQUEST = 3
    DECLINE = 4
    ACK = 5
    NAK = 6
    RELEASE = 7
    INFORM = 8


@frozen(kw_only=True)
class DhcpRequest:
    """A client's request. Missing options are empty, or None where empty is a valid value."""

    xid: int
    secs: int
    flags: int
    hops: int
    ciaddr: IPv4Address
    giaddr: IPv4Address
    mac: Mac
    chaddr: bytes
    """The whole header field, echoed in the reply: the MAC and ten more bytes."""
    message_type: int
    """Option 53. 0 for a BOOTP request without this option."""
    architectures: tuple[int, ...]
    """Option 93, RFC 4578 §2.1."""
    vendor_class: bytes
    user_classes: tuple[bytes, ...]
    """Option 77, in RFC 3004's form, or raw as iPXE sends it."""
    ipxe_features: frozenset[int]
    """The sub-options of option 175 that are switched on."""
    server_id: IPv4Address | None
    requested_address: IPv4Address | None
    machine_id: bytes
    """Option 97, unparsed: a type and a UUID (RFC 4578 §2.3)."""
    relay_agent: bytes
    """Option 82, unparsed."""
    max_size: int
    """Option 57: the largest IP datagram, in bytes, that the client takes."""


@frozen(kw_only=True)
class DhcpReply:
    """provd's reply to a client."""

    message_type: MessageType
    xid: int
    flags: int
    ciaddr: IPv4Address = NOBODY
    giaddr: IPv4Address = NOBODY
    chaddr: bytes
    server: IPv4Address
    """Goes into siaddr, sname and option 54: firmware differs in which one it reads."""
    file: bytes
    vendor_class: bytes
    vendor_options: bytes = b""
    ipxe_options: bytes = b""
    machine_id: bytes = b""
    relay_agent: bytes = b""
    max_size: int = field(default=SMALLEST_LIMIT)


def parse(data: bytes) -> DhcpRequest:
    """Parse a datagram. Raises only `BadPacket`, for anything that is not a client's request.

    Options that provd relies on must be well-formed; other malformed options count as missing.
    """
    if not SMALLEST <= len(data) <= LARGEST:
        raise BadPacket(f"DHCP packet has an invalid size of {len(data)} bytes")
    (
        op, htype, hlen, hops, xid, secs, flags, ciaddr, _, _, giaddr, chaddr, sname, file, magic,
    ) = HEADER.unpack_from(data)  # fmt: skip
    if op != BOOTREQUEST or magic != MAGIC:
        raise BadPacket("not a DHCP request")
    if (htype, hlen) != (ETHERNET, ETHERNET_LENGTH):
        raise BadPacket(f"not an Ethernet client: hardware type {htype}, address length {hlen}")
    if chaddr[0] & 1 or not any(chaddr[:hlen]):
        raise BadPacket(f"{chaddr[:hlen].hex(':')} is not a unicast MAC")
    options: dict[int, bytes] = {}
    collect_options(data[SMALLEST:], options)
    if OVERLOAD in options:
        fields = {"sname": sname, "file": file}
        for name in OVERLOADED.get(_number(options[OVERLOAD], OVERLOAD), ()):
            collect_options(fields[name], options)
    get = options.get
    size = get(MAX_SIZE, b"")
    return DhcpRequest(
        xid=xid,
        secs=secs,
        flags=flags,
        hops=hops,
        ciaddr=IPv4Address(ciaddr) if any(ciaddr) else NOBODY,
        giaddr=IPv4Address(giaddr) if any(giaddr) else NOBODY,
        mac=Mac(chaddr[:hlen].hex(":")),
        chaddr=chaddr,
        message_type=_number(options[MESSAGE_TYPE], MESSAGE_TYPE) if MESSAGE_TYPE in options else 0,
        architectures=_architectures(options[ARCHITECTURES]) if ARCHITECTURES in options else (),
        vendor_class=get(VENDOR_CLASS, b""),
        user_classes=_user_classes(get(USER_CLASS, b"")),
        ipxe_features=_features(get(IPXE, b"")),
        server_id=_address(options[SERVER_ID], SERVER_ID) if SERVER_ID in options else None,
        requested_address=IPv4Address(asked) if len(asked := get(REQUESTED_ADDRESS, b"")) == 4 else None,
        machine_id=get(MACHINE_ID, b""),
        relay_agent=get(RELAY_AGENT, b""),
        max_size=int.from_bytes(size, "big") if len(size) == 2 else SMALLEST_LIMIT,
    )


def collect_options(area: bytes, options: dict[int, bytes]) -> None:
    """Add the options of `area` to `options`. Repeated ones are joined (RFC 3396 §7). Raises `BadPacket`."""
    at = 0
    end = len(area)
    while at < end:
        code = area[at]
        if code == END:
            return
        at += 1
        if code == PAD:
            continue
        if at == end or at + 1 + area[at] > end:
            raise BadPacket(f"option {code} is truncated")
        after = at + 1 + area[at]
        options[code] = options.get(code, b"") + area[at + 1 : after]
        at = after


def _number(value: bytes, code: int) -> int:
    """Return the value of the one-byte DHCP option `code`. Raises `BadPacket` for another length."""
    if len(value) != 1:
        raise BadPacket(f"option {code} must have 1 byte, not {len(value)}")
    return value[0]


def _address(value: bytes, code: int) -> IPv4Address:
    """Return the IPv4 address in the DHCP option `code`. Raises `BadPacket` unless it has four bytes."""
    if len(value) != 4:
        raise BadPacket(f"option {code} must have 4 bytes, not {len(value)}")
    return IPv4Address(value)


@lru_cache
def _architectures(value: bytes) -> tuple[int, ...]:
    """Parse option 93 into its 16-bit client architecture numbers. Raises `BadPacket` if it is malformed."""
    if not value or len(value) % 2:
        raise BadPacket(f"option {ARCHITECTURES} is not a list of architectures: {len(value)} bytes")
    return struct.unpack(f"!{len(value) // 2}H", value)


@lru_cache
def _user_classes(value: bytes) -> tuple[bytes, ...]:
    """Split option 77 into its user classes, each of which has a length prefix (RFC 3004 §4).

    A value without valid prefixes, as iPXE sends it, is a single class.
    """
    classes = []
    at = 0
    while at < len(value):
        after = at + 1 + value[at]
        if value[at] == 0 or after > len(value):
            return (value,)
        classes.append(value[at + 1 : after])
        at = after
    return tuple(classes)


@lru_cache
def _features(value: bytes) -> frozenset[int]:
    """Return the codes of the iPXE features that are switched on in option 175. Empty if it is malformed."""
    features: dict[int, bytes] = {}
    try:
        collect_options(value, features)
    except BadPacket:
        return frozenset()
    return frozenset(code for code, content in features.items() if any(content))


def build(reply: DhcpReply) -> bytes:
    """Build the datagram for a reply. Raises `BadPacket` if it exceeds the client's size limit.

    Option 82 must be last (RFC 3046 §2.2). The boot file name comes right before it and ends with a NUL,
    because EDK2 overwrites the byte after the name.
    """
    packet = bytearray(
        _template(
            reply.message_type, reply.server, reply.vendor_class, reply.vendor_options, reply.ipxe_options
        )
    )
    struct.pack_into("!I2xH4s", packet, 4, reply.xid, reply.flags, reply.ciaddr.packed)
    struct.pack_into("!4s16s", packet, 24, reply.giaddr.packed, reply.chaddr)
    packet += _option(MACHINE_ID, reply.machine_id)
    if len(reply.file) <= LONGEST_FILE:
        struct.pack_into("128s", packet, 108, reply.file)
    else:
        packet += _option(BOOT_FILE, reply.file + b"\0")
    packet += _option(RELAY_AGENT, reply.relay_agent)
    packet.append(END)
    limit = min(max(reply.max_size, SMALLEST_LIMIT), LARGEST_LIMIT) - IP_AND_UDP
    if len(packet) > limit:
        raise BadPacket(f"the reply has {len(packet)} bytes, but the client accepts only {limit}")
    return bytes(packet.ljust(SMALLEST_REPLY, b"\0"))


@lru_cache(maxsize=64)
def _template(
    message_type: MessageType, server: IPv4Address, vendor_class: bytes, vendor: bytes, ipxe: bytes
) -> bytes:
    """Build the common part of all DHCP replies of one kind, without the END option."""
    options: list[tuple[int, bytes]] = [
        (MESSAGE_TYPE, bytes([message_type])),
        (SERVER_ID, server.packed),
        (VENDOR_CLASS, vendor_class),
        (VENDOR_OPTIONS, vendor),
        (IPXE, ipxe),
    ]
    # Integer keys: scapy silently drops options with unknown names.
    return bytes(
        BOOTP(
            op=BOOTREPLY,
            htype=ETHERNET,
            hlen=ETHERNET_LENGTH,
            siaddr=str(server),
            sname=str(server).encode(),
            options=MAGIC,
        )
        / DHCP(options=[(code, value) for code, value in options if value])
    )


def _option(code: int, value: bytes) -> bytes:
    """Encode a DHCP option, split if longer than 255 bytes (RFC 3396 §6). Empty if it has no value."""
    if not value:
        return b""
    if len(value) <= 255:
        return bytes((code, len(value))) + value
    pieces = (value[at : at + 255] for at in range(0, len(value), 255))
    return b"".join(bytes((code, len(piece))) + piece for piece in pieces)
