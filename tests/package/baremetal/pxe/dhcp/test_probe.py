"""The DHCP probe: its packets, and its results with real DHCP servers in network namespaces."""

import struct
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from package.baremetal.pxe.dhcp.probe_lab import PROVD, ROGUE, ROUTER, Lan, ask, inside, needs_lan, open_lan
from provd.baremetal.pxe.dhcp.packet import HEADER, MAGIC, collect_options, parse
from provd.baremetal.pxe.dhcp.probe import (
    PROBE_MAC,
    RAW_MAC,
    TRANSACTIONS,
    DhcpOffer,
    build_discover,
    parse_offer,
    text,
)
from provd.domain.errors import BadPacket

XID = next(iter(TRANSACTIONS))


def offer(options: bytes, *, sname: bytes = b"", file: bytes = b"", **header: bytes) -> bytes:
    """A DHCPOFFER to the probe; `header` overrides addresses by their names in RFC 2131."""
    addresses = [header.get(name, bytes(4)) for name in ("ciaddr", "yiaddr", "siaddr", "giaddr")]
    packed = HEADER.pack(2, 1, 6, 0, XID, 0, 0x8000, *addresses, RAW_MAC, sname, file, MAGIC)
    return packed + b"\x35\x01\x02" + options


# --- bytes ----------------------------------------------------------------------------------------


@pytest.mark.parametrize(("xid", "architecture"), TRANSACTIONS.items())
def test_the_probe_looks_like_firmware(xid: int, architecture: int) -> None:
    """provd's own parser finds all options that firmware sends."""
    packet = build_discover(architecture, xid)
    request = parse(packet)
    assert request.mac == PROBE_MAC
    assert request.xid == xid
    assert request.architectures == (architecture,)
    assert request.message_type == 1
    assert request.flags & 0x8000
    assert request.vendor_class.startswith(
        b"HTTPClient:Arch:00016" if architecture == 16 else b"PXEClient:Arch"
    )
    assert len(request.machine_id) == 17
    assert len(packet) >= 300


def test_sends_discovers_only() -> None:
    """Without a requested address or server id (options 50 and 54), so that no server reserves an address."""
    for xid, architecture in TRANSACTIONS.items():
        options: dict[int, bytes] = {}
        collect_options(build_discover(architecture, xid)[HEADER.size :], options)
        assert options[53] == b"\x01"
        assert not {50, 54} & options.keys()


def test_reads_options_before_header_fields() -> None:
    """The header fields are used if options 66 and 67 are missing."""
    both = parse_offer(
        offer(b"\x43\x05a.efi\x42\x02s1\xff", sname=b"s2", file=b"b.efi", siaddr=b"\x0a\0\0\1")
    )
    assert both.server_name == "s1"
    assert both.boot_file == "a.efi"
    assert str(both.next_server) == "10.0.0.1"
    header = parse_offer(offer(b"\xff", sname=b"s2", file=b"b.efi", yiaddr=b"\x0a\0\0\x09"))
    assert header.server_name == "s2"
    assert header.boot_file == "b.efi"
    assert str(header.address) == "10.0.0.9"


def test_recognizes_a_proxy_offer() -> None:
    """It has a vendor class and no address. Firmware checks both."""
    kind = b"\x3c\x09PXEClient\xff"
    assert parse_offer(offer(kind)).proxy
    assert not parse_offer(offer(kind, yiaddr=b"\x0a\0\0\x09")).proxy
    assert not parse_offer(offer(b"\xff")).proxy


def test_overloaded_fields_and_split_options_are_joined() -> None:
    """RFC 2131 §4.1 and RFC 3396: options can continue in `file` and `sname`."""
    read = parse_offer(offer(b"\x34\x01\x03\x43\x02ab\xff", file=b"\x43\x02cd\xff", sname=b"\x3c\x03xyz\xff"))
    assert read.boot_file == "abcd"
    assert read.vendor_class == "xyz"
    assert read.server_name == ""


@pytest.mark.parametrize(
    "packet",
    [
        b"",
        offer(b"\xff")[:239],
        offer(b"\x43\x09ab"),
        offer(b"\x43"),
        b"\x01" + offer(b"\xff")[1:],
        offer(b"\xff").replace(MAGIC, b"abcd"),
        offer(b"\xff").replace(b"\x35\x01\x02", b"\x35\x01\x05"),
        offer(b"\xff").replace(RAW_MAC, b"\x52\x54\0\0\0\1"),
        offer(b"\xff").replace(struct.pack("!I", XID), struct.pack("!I", XID + 1)),
    ],
    ids=[
        "empty",
        "short",
        "torn",
        "no length",
        "a request",
        "no cookie",
        "an ACK",
        "another's",
        "another time",
    ],
)
def test_rejects_other_packets(packet: bytes) -> None:
    """Anything but an offer to the probe."""
    with pytest.raises(BadPacket):
        parse_offer(packet)


@given(st.binary(max_size=600), st.binary(max_size=128), st.binary(max_size=64))
def test_random_bytes_raise_only_bad_packet(options: bytes, file: bytes, sname: bytes) -> None:
    """Texts in an offer are always printable."""
    for packet in (options, offer(options, file=file, sname=sname)):
        try:
            read = parse_offer(packet)
        except BadPacket:
            continue
        assert isinstance(read, DhcpOffer)
        for words in (read.vendor_class, read.boot_file, read.server_name):
            assert words.isascii()
            assert words == "" or words.isprintable()


def test_removes_control_characters() -> None:
    """They are replaced by question marks. A NUL ends the text."""
    assert text(b"a\x1b[2J\xff\n\0tail") == "a?[2J??"


# --- the wire -------------------------------------------------------------------------------------


@pytest.fixture
def lan(tmp_path: Path) -> Iterator[Lan]:
    with open_lan(tmp_path) as lan:
        yield lan


DHCP = "dhcp-range=10.77.0.100,10.77.0.200,1h"


@needs_lan
def test_returns_an_empty_list_without_servers(lan: Lan) -> None:
    """This is not an error."""
    assert ask(lan.add(PROVD), offers=0) == []


@needs_lan
def test_lists_all_servers_with_their_offers(lan: Lan) -> None:
    """The DHCP server of the LAN, another proxy, and a proxy on this machine."""
    router = lan.add(ROUTER)
    rogue = lan.add(ROGUE)
    here = lan.add(PROVD)
    lan.dnsmasq(router, DHCP)
    lan.dnsmasq(rogue, "dhcp-range=10.77.0.0,proxy", "pxe-service=X86-64_EFI,rogue,rogue.efi")
    lan.dnsmasq(here, "dhcp-range=10.77.0.0,proxy", "pxe-service=x86PC,own,undionly")
    seen = ask(here, offers=7)
    by_source = {probe["source"]: probe for probe in seen}
    assert set(by_source) == {ROUTER, ROGUE, PROVD}
    assert not by_source[ROUTER]["proxy"]
    assert by_source[ROUTER]["address"].startswith("10.77.0.1")
    assert by_source[ROGUE]["proxy"]
    assert by_source[PROVD]["proxy"]
    for namespace, address in ((router, ROUTER), (rogue, ROGUE), (here, PROVD)):
        shown = inside(namespace, "cat", "/sys/class/net/up0/address").stdout.strip()
        assert by_source[address]["mac"] == shown
    asked = {probe["firmware"] for probe in seen if probe["source"] == ROUTER}
    assert asked == {"BIOS", "UEFI x64", "UEFI x64 by HTTP"}


@needs_lan
def test_the_probe_gets_no_lease(lan: Lan) -> None:
    """Even after many probes."""
    router = lan.add(ROUTER)
    here = lan.add(PROVD)
    lan.dnsmasq(router, DHCP)
    first = ask(here, offers=3)
    second = ask(here, offers=3)
    assert {server["address"] for server in first} == {server["address"] for server in second}
    assert [file.read_text() for file in lan.folder.glob("leases*")] in ([], [""])
