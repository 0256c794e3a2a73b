"""Packet capture: the last datagrams of each machine, as a pcap file for Wireshark or tcpdump.

Payloads are recorded as sent. The IP and UDP headers are rebuilt from the addresses, so TTL, identification,
fragments and link layer are not real.

The buffer is short: callers leave out the middle of long transfers.
"""

import struct
import time
from collections import OrderedDict, deque
from collections.abc import Callable
from ipaddress import IPv4Address

from attrs import define, field, frozen

from provd.baremetal.pxe.udp import checksum
from provd.domain.hosts import Mac

PACKETS = 128
"""The packets to keep per machine. A PXE boot takes about 30 packets, file contents not counted."""
OCTETS = 64 * 1024
"""Payload bytes per machine."""
MACHINES = 512
"""The most machines to record, because MACs can be forged.

With `OCTETS` this limits the recorder to 32 MiB.
"""

LONGEST_PAYLOAD = 65_535 - 28
"""The largest UDP payload in an IPv4 packet (RFC 791 §3.1, RFC 768)."""

Endpoint = tuple[str, int]

# draft-ietf-opsawg-pcap §4: magic number (microseconds), version 2.4, zone, accuracy, snapshot length,
# and link type 101: each record is a bare IPv4 packet.
FILE_HEADER = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65_535, 101)
RECORD_HEADER = struct.Struct("<IIII")
IP_HEADER = struct.Struct("!BBHHHBBH4s4s")
UDP_HEADER = struct.Struct("!HHHH")


@frozen(kw_only=True)
class Packet:
    at: int
    """Wall clock, in nanoseconds since 1970."""
    source: Endpoint
    target: Endpoint
    payload: bytes


@define
class PacketRing:
    """One machine's last packets."""

    packets: deque[Packet] = field(factory=deque)
    octets: int = 0


class PacketRecorder:
    def __init__(self, *, clock: Callable[[], int] = time.time_ns) -> None:
        self._clock = clock
        self._rings: OrderedDict[Mac, PacketRing] = OrderedDict()

    def record(self, mac: Mac, *, source: Endpoint, target: Endpoint, payload: bytes) -> None:
        """Keep a datagram that `mac` sent or received; drop its oldest ones above the limits.

        Addresses are IPv4 in dotted form. Oversized payloads are truncated.
        """
        ring = self._rings.setdefault(mac, PacketRing())
        self._rings.move_to_end(mac)
        kept = bytes(payload[:LONGEST_PAYLOAD])
        ring.packets.append(Packet(at=self._clock(), source=source, target=target, payload=kept))
        ring.octets += len(kept)
        while len(ring.packets) > PACKETS or ring.octets > OCTETS:
            ring.octets -= len(ring.packets.popleft().payload)
        while len(self._rings) > MACHINES:
            self._rings.popitem(last=False)

    def macs(self) -> list[Mac]:
        """Return the MACs of the machines with recorded packets, most recent last."""
        return list(self._rings)

    def count(self, mac: Mac) -> int:
        """Return the number of recorded packets of a machine."""
        return len(self._rings[mac].packets) if mac in self._rings else 0

    def pcap(self, mac: Mac) -> bytes:
        """Return a machine's recorded packets as a pcap file, which has only a header if there are none."""
        ring = self._rings.get(mac, PacketRing())
        return FILE_HEADER + b"".join(map(build_record, ring.packets))


def build_record(packet: Packet) -> bytes:
    """Encode a packet as a pcap record: time and length, followed by the rebuilt IPv4 datagram."""
    seconds, nanoseconds = divmod(packet.at, 1_000_000_000)
    datagram = build_datagram(packet.source, packet.target, packet.payload)
    return RECORD_HEADER.pack(seconds, nanoseconds // 1000, len(datagram), len(datagram)) + datagram


def build_datagram(source: Endpoint, target: Endpoint, payload: bytes) -> bytes:
    """Build an IPv4 packet with a UDP datagram. The UDP checksum is 0, which means "none" (RFC 768)."""
    udp = UDP_HEADER.pack(source[1], target[1], UDP_HEADER.size + len(payload), 0) + payload
    length = IP_HEADER.size + len(udp)
    addresses = IPv4Address(source[0]).packed, IPv4Address(target[0]).packed
    blank = IP_HEADER.pack(0x45, 0, length, 0, 0, 64, 17, 0, *addresses)
    return IP_HEADER.pack(0x45, 0, length, 0, 0, 64, 17, checksum(blank), *addresses) + udp
