"""Packet capture: limits, and pcap files that other programs can read."""

import io
import shutil
import subprocess
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from scapy.layers.dhcp import BOOTP, DHCP
from scapy.layers.inet import IP, UDP
from scapy.packet import Raw
from scapy.utils import PcapReader, PcapWriter

from provd.baremetal.pxe import capture as packet_capture
from provd.baremetal.pxe.capture import PacketRecorder
from provd.domain.hosts import Mac

MAC = Mac("52:54:00:00:00:01")
CLIENT = ("0.0.0.0", 68)
SERVER = ("255.255.255.255", 67)
PCAPS = Path(__file__).parent / "pcaps"


def keep(flight: PacketRecorder, payload: bytes, mac: Mac = MAC) -> None:
    flight.record(mac, source=CLIENT, target=SERVER, payload=payload)


def read(capture: bytes) -> list[IP]:
    with PcapReader(io.BytesIO(capture)) as packets:  # type: ignore[arg-type]  # its hint forgets files
        return list(packets)


@given(
    st.lists(
        st.tuples(
            st.tuples(st.ip_addresses(v=4).map(str), st.integers(0, 65_535)),
            st.tuples(st.ip_addresses(v=4).map(str), st.integers(0, 65_535)),
            st.binary(max_size=600),
            st.integers(0, 2**32 * 1_000_000_000 - 1),
        ),
        max_size=5,
    )
)
def test_scapy_reads_the_recorded_datagrams(
    datagrams: list[tuple[tuple[str, int], tuple[str, int], bytes, int]],
) -> None:
    """Addresses, ports, payload and time (in microseconds) are the same, in the same order."""
    times = iter(at for *_, at in datagrams)
    flight = PacketRecorder(clock=lambda: next(times))
    for source, target, payload, _ in datagrams:
        flight.record(MAC, source=source, target=target, payload=payload)
    found = read(flight.pcap(MAC))
    assert [
        (
            (packet[IP].src, packet[UDP].sport),
            (packet[IP].dst, packet[UDP].dport),
            # The raw bytes, before scapy dissects them by port.
            packet.original[28:],
            int(packet.time * 1_000_000),
        )
        for packet in found
    ] == [(source, target, payload, at // 1000) for source, target, payload, at in datagrams]


def test_ip_and_udp_headers_match_those_of_scapy() -> None:
    """Including length and checksum."""
    flight = PacketRecorder()
    keep(flight, b"hello")
    made = IP(src="0.0.0.0", dst="255.255.255.255", id=0) / UDP(sport=68, dport=67, chksum=0) / Raw(b"hello")
    assert bytes(read(flight.pcap(MAC))[0]) == bytes(made)


def test_a_recorded_uefi_boot_is_read_as_dhcp() -> None:
    """The DHCP messages of a real UEFI boot survive recording and reading."""
    flight = PacketRecorder()
    with PcapReader(str(PCAPS / "uefi_binl.pcap")) as packets:
        sent = [packet for packet in packets if BOOTP in packet and UDP in packet]
    assert sent
    for packet in sent:
        source = (packet[IP].src, packet[UDP].sport)
        target = (packet[IP].dst, packet[UDP].dport)
        flight.record(MAC, source=source, target=target, payload=bytes(packet[UDP].payload))
    found = read(flight.pcap(MAC))
    assert [packet[DHCP].options[0] for packet in found] == [packet[DHCP].options[0] for packet in sent]


def test_the_file_format_matches_that_of_scapy(tmp_path: Path) -> None:
    """Header and records equal those of scapy's writer, byte for byte."""
    flight = PacketRecorder(clock=lambda: 1_700_000_000_123_456_000)
    keep(flight, b"hello")
    [packet] = read(flight.pcap(MAC))
    file = tmp_path / "scapy.pcap"
    with PcapWriter(str(file), linktype=101, endianness="<") as writer:
        writer.write(packet)
    ours = flight.pcap(MAC)
    theirs = file.read_bytes()
    # Scapy announces another snapshot length (octets 16 to 19 of the file header).
    assert ours[:16] == theirs[:16]
    assert ours[20:] == theirs[20:]


@pytest.mark.skipif(shutil.which("tcpdump") is None, reason="tcpdump is not installed")
def test_tcpdump_reads_the_file(tmp_path: Path) -> None:
    """tcpdump shows the packets without errors."""
    flight = PacketRecorder()
    keep(flight, b"hello")
    (tmp_path / "a.pcap").write_bytes(flight.pcap(MAC))
    shown = subprocess.run(
        ["tcpdump", "-nvr", tmp_path / "a.pcap"], capture_output=True, text=True, check=True
    )
    assert "0.0.0.0.68 > 255.255.255.255.67" in shown.stdout
    assert "bad" not in shown.stdout


def test_a_machine_without_packets_has_an_empty_capture() -> None:
    """The file has a valid header and no packets."""
    flight = PacketRecorder()
    assert flight.pcap(MAC) == packet_capture.FILE_HEADER
    assert flight.macs() == []
    assert flight.count(MAC) == 0


def test_drops_the_oldest_packets_above_the_packet_limit() -> None:
    """The newest packets stay."""
    flight = PacketRecorder()
    for number in range(packet_capture.PACKETS + 5):
        keep(flight, b"%d" % number)
    found = [bytes(packet[UDP].payload) for packet in read(flight.pcap(MAC))]
    assert found == [b"%d" % number for number in range(5, packet_capture.PACKETS + 5)]
    assert flight.count(MAC) == packet_capture.PACKETS


def test_drops_the_oldest_packets_above_the_byte_limit() -> None:
    """Large packets replace older ones before the packet limit is reached."""
    flight = PacketRecorder()
    keep(flight, b"small")
    for number in range(4):
        keep(flight, bytes([number]) * (packet_capture.OCTETS // 3))
    found = [bytes(packet[UDP].payload) for packet in read(flight.pcap(MAC))]
    assert [payload[0] for payload in found] == [1, 2, 3]


def test_truncates_oversized_payloads() -> None:
    """A payload of the maximum size replaces all others, but is kept itself."""
    flight = PacketRecorder()
    keep(flight, bytes(100))
    keep(flight, bytes(100_000))
    [packet] = read(flight.pcap(MAC))
    assert len(packet[UDP].payload) == packet_capture.LONGEST_PAYLOAD


def test_drops_the_least_recently_active_machine_above_the_machine_limit() -> None:
    """Forged MACs cannot fill the memory, and active machines stay."""
    flight = PacketRecorder()
    silent = Mac("52:54:00:00:00:02")
    keep(flight, b"x", silent)
    for number in range(packet_capture.MACHINES):
        keep(flight, b"x", Mac(f"02:00:00:00:{number >> 8:02x}:{number & 255:02x}"))
        keep(flight, b"x")
    assert len(flight.macs()) == packet_capture.MACHINES
    assert flight.macs()[-1] == MAC
    assert silent not in flight.macs()
