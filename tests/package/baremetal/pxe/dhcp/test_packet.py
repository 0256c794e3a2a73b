"""Parsing and building of DHCP packets, compared with scapy and an independent parser."""

import time
from contextlib import suppress
from ipaddress import IPv4Address

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from scapy.layers.dhcp import BOOTP, DHCP

from package.baremetal.pxe.dhcp.client import (
    DISCOVER,
    FEATURES,
    GUID,
    MAC,
    REQUEST,
    Captured,
    client_packets,
    packet,
)
from package.baremetal.pxe.dhcp.reply_checker import check_reply, read
from provd.baremetal.pxe.dhcp.packet import DhcpReply, DhcpRequest, MessageType, build, parse
from provd.domain.errors import BadPacket
from provd.domain.hosts import Mac

CLIENTS = client_packets()
NO_DISCOVERY = bytes([6, 1, 8, 255])


def reply(**changes: object) -> DhcpReply:
    fields: dict[str, object] = {
        "message_type": MessageType.OFFER,
        "xid": 0x11223344,
        "flags": 0x8000,
        "chaddr": bytes.fromhex("525400123456").ljust(16, b"\0"),
        "server": IPv4Address("10.9.0.2"),
        "file": b"snponly.efi",
        "vendor_class": b"PXEClient",
        "vendor_options": NO_DISCOVERY,
        "machine_id": GUID[1],
    }
    return DhcpReply(**{**fields, **changes})  # type: ignore[arg-type]


# --- reading -------------------------------------------------------------------------------------


@pytest.mark.parametrize("client", CLIENTS, ids=str)
def test_reads_real_packets_like_scapy(client: Captured) -> None:
    """For all captured packets of real firmware."""
    ours = parse(client.payload)
    theirs = BOOTP(client.payload)
    options: dict[object, object] = dict(
        option[:2] for option in theirs[DHCP].options if isinstance(option, tuple)
    )
    assert ours.xid == theirs.xid
    assert ours.secs == theirs.secs
    assert ours.flags == int(theirs.flags)
    assert ours.hops == theirs.hops
    assert str(ours.ciaddr) == theirs.ciaddr
    assert str(ours.giaddr) == theirs.giaddr
    assert ours.mac == Mac(theirs.chaddr[:6].hex(":"))
    assert ours.message_type == options["message-type"]
    assert (
        b"".join(architecture.to_bytes(2, "big") for architecture in ours.architectures)
        == options["pxe_client_architecture"]
    )
    assert ours.vendor_class == options["vendor_class_id"]
    assert ours.user_classes == ((options["user_class"],) if "user_class" in options else ())
    assert ours.machine_id == options.get("pxe_client_machine_identifier", b"")
    assert ours.max_size == options.get("max_dhcp_size", 576)
    assert str(ours.server_id) == options.get("server_id", "None")
    assert str(ours.requested_address) == options.get("requested_addr", "None")


def test_every_field_of_a_packet_is_read() -> None:
    """From the header and the options."""
    relay = bytes([1, 4]) + b"eth0"
    said = [
        GUID,
        (57, b"\x05\xc0"),
        (77, b"\x04iPXE"),
        (54, bytes([10, 0, 0, 1])),
        (50, bytes([10, 0, 0, 9])),
    ]
    data = packet(
        REQUEST, options=[*said, (175, FEATURES), (82, relay)], secs=7, hops=3, ciaddr="10.0.0.9",
        giaddr="10.1.0.1", flags=0,
    )  # fmt: skip
    assert parse(data) == DhcpRequest(
        xid=0x11223344,
        secs=7,
        flags=0,
        hops=3,
        ciaddr=IPv4Address("10.0.0.9"),
        giaddr=IPv4Address("10.1.0.1"),
        mac=Mac(MAC),
        chaddr=bytes.fromhex("525400123456").ljust(16, b"\0"),
        message_type=3,
        architectures=(7,),
        vendor_class=b"PXEClient:Arch:00007:UNDI:003000",
        user_classes=(b"iPXE",),
        ipxe_features=frozenset({0x13, 0x24}),
        server_id=IPv4Address("10.0.0.1"),
        requested_address=IPv4Address("10.0.0.9"),
        machine_id=GUID[1],
        relay_agent=relay,
        max_size=1472,
    )


REFUSED = {
    "a reply": packet(op=2),
    "no magic number": packet(magic=bytes(4)),
    "no Ethernet": packet(htype=32),
    "an address of seven bytes": packet(hlen=7),
    "an address longer than its field": packet(hlen=17),
    "a group's address": packet(mac="01:00:5e:00:00:01"),
    "no address": packet(mac="00:00:00:00:00:00"),
    "shorter than a header": packet()[:239],
    "longer than a frame": packet(tail=b"\xff" + bytes(1500)),
    "an option without its length": packet(tail=b"\x3c"),
    "an option that is cut off": packet(tail=b"\x3c\x09PXE"),
    "a message type of two bytes": packet(None, options=[(53, b"\1\1")]),
    "an empty message type": packet(None, options=[(53, b"")]),
    "no list of architectures": packet(architecture=None, options=[(93, b"")]),
    "half an architecture": packet(architecture=None, options=[(93, b"\0\7\0")]),
    "a server of three bytes": packet(options=[(54, b"\1\2\3")]),
    "an option that is cut off in the field of the file": packet(
        options=[(52, b"\1")], file=b"\x3c\xff" * 64
    ),
    "a size of the size of UDP": packet().ljust(65_507, b"\0"),
}


@pytest.mark.parametrize("name", REFUSED)
def test_rejects_packets_that_are_not_requests(name: str) -> None:
    """By operation, magic number, size, hardware type and options."""
    with pytest.raises(BadPacket):
        parse(REFUSED[name])


def test_accepts_packets_from_240_to_1500_bytes() -> None:
    """240 bytes without options are a BOOTP request."""
    smallest = parse(packet(None, vendor_class=None, architecture=None, options=(), tail=b""))
    assert smallest.message_type == 0
    assert smallest.architectures == ()
    assert smallest.vendor_class == b""
    assert parse(packet().ljust(1500, b"\0")).architectures == (7,)


def test_skips_padding_and_stops_at_end() -> None:
    """Data after option 255 is ignored."""
    plain = parse(packet())
    assert parse(packet(tail=b"\0\0\x4d\x04iPXE\0\xff" + b"\x3c\xff junk")).user_classes == (b"iPXE",)
    assert parse(packet(tail=b"\xff" + b"\x4d\x04iPXE")) == plain
    assert parse(packet(tail=b"")) == plain


def test_joins_split_options() -> None:
    """Repeated codes form one long option (RFC 3396), wherever they are."""
    parts = [(60, b"PXECl"), (97, GUID[1][:5]), (60, b"ient"), (97, GUID[1][5:])]
    request = parse(packet(vendor_class=None, options=parts))
    assert request.vendor_class == b"PXEClient"
    assert request.machine_id == GUID[1]


@pytest.mark.parametrize(
    ("overload", "expected"), [(1, b"PXE-file"), (2, b"PXE-sname"), (3, b"PXE-file-sname")]
)
def test_supports_option_overload(overload: int, expected: bytes) -> None:
    """Option 52 has the fields file, sname or both read as options, in this order (RFC 2131 §4.1)."""
    request = parse(
        packet(
            vendor_class=None,
            options=[(60, b"PXE"), (52, bytes([overload]))],
            file=b"\x3c\x05-file\xff",
            sname=b"\x3c\x06-sname\xff",
        )
    )
    assert request.vendor_class == expected


def test_ignores_header_fields_without_option_overload() -> None:
    """Without a valid option 52, file and sname are text."""
    for options in ([], [(52, b"\4")]):
        data = packet(vendor_class=None, options=options, file=b"\x3c\x01!\xff", sname=b"\x3c\x01!\xff")
        assert parse(data).vendor_class == b""


def test_a_malformed_option_does_not_affect_others() -> None:
    """Only the malformed option is ignored. scapy loses all options after it."""
    data = packet(None, vendor_class=None, options=[(57, b"\5"), (53, b"\1"), (60, b"PXEClient")])
    request = parse(data)
    assert request.max_size == 576
    assert request.message_type == 1
    assert request.vendor_class == b"PXEClient"
    known = [option[0] for option in BOOTP(data)[DHCP].options if isinstance(option, tuple)]
    assert "vendor_class_id" not in known, "scapy has learnt it: the walk of our own may go"


@pytest.mark.parametrize(
    ("raw", "classes"),
    [
        (b"iPXE", (b"iPXE",)),
        (b"\x04iPXE", (b"iPXE",)),
        (b"\x04iPXE\x03abc", (b"iPXE", b"abc")),
        (b"\x09iPXE", (b"\x09iPXE",)),
        (b"\x00iPXE", (b"\x00iPXE",)),
        (b"", ()),
    ],
)
def test_user_classes_are_read_in_both_forms(raw: bytes, classes: tuple[bytes, ...]) -> None:
    """With lengths (RFC 3004), or as plain text from iPXE."""
    assert parse(packet(options=[(77, raw)])).user_classes == classes


def test_ignores_malformed_ipxe_features() -> None:
    """A feature with value 0 is disabled."""
    assert parse(packet(options=[(175, b"\x13\x01\x00\x24\x01\x01")])).ipxe_features == {0x24}
    assert parse(packet(options=[(175, b"\x13\x01\x01\x24\x09")])).ipxe_features == frozenset()


@given(st.binary(max_size=1600))
def test_random_bytes_raise_only_bad_packet(data: bytes) -> None:
    """For any datagram."""
    with suppress(BadPacket):
        parse(data)


@given(
    st.sampled_from(CLIENTS),
    st.lists(st.tuples(st.integers(0, 1500), st.integers(0, 255)), max_size=12),
    st.data(),
)
@settings(max_examples=400)
def test_modified_packets_raise_only_bad_packet(
    client: Captured, changes: list[tuple[int, int]], data: st.DataObject
) -> None:
    """For changed and truncated real packets."""
    content = bytearray(client.payload)
    for at, value in changes:
        content[at % len(content)] = value
    cut = data.draw(st.integers(0, len(content)))
    for tampered in (bytes(content), bytes(content[:cut])):
        try:
            request = parse(tampered)
        except BadPacket:
            continue
        assert len(request.chaddr) == 16


def test_parses_the_worst_packet_quickly() -> None:
    """1500 bytes of padding or empty options take less than five milliseconds of CPU time."""
    for area in (bytes(1260), b"\x3c\x00" * 630, b"\x3c\x01x" * 420):
        data = packet(tail=b"")[:240] + area
        start = time.process_time()  # other processes do not matter
        for _ in range(20):
            parse(data)
        assert (time.process_time() - start) / 20 < 0.005


tlvs = st.lists(
    st.tuples(
        st.sampled_from([12, 43, 50, 54, 55, 60, 61, 66, 77, 93, 94, 97, 175, 200]), st.binary(max_size=40)
    ),
    unique_by=lambda option: option[0],
    max_size=10,
)


@given(tlvs, st.integers(1, 8), st.integers(0, 2**32 - 1), st.integers(0, 65535))
def test_agrees_with_an_independent_parser(
    options: list[tuple[int, bytes]], message_type: int, xid: int, secs: int
) -> None:
    """For packets with any valid options."""
    data = packet(message_type, vendor_class=None, architecture=None, options=options, xid=xid, secs=secs)
    theirs = read(data)
    try:
        ours = parse(data)
    except BadPacket:
        lengths = {code: len(value) for code, value in options}
        assert lengths.get(54, 4) != 4 or lengths.get(93, 2) == 0 or lengths.get(93, 2) % 2
        return
    assert ours.xid == theirs.xid
    assert ours.secs == theirs.secs
    assert ours.message_type == message_type
    assert ours.vendor_class == (theirs.option(60) or b"")
    assert ours.machine_id == (theirs.option(97) or b"")
    assert ours.architectures == tuple(
        int.from_bytes((theirs.option(93) or b"")[at : at + 2], "big")
        for at in range(0, len(theirs.option(93) or b""), 2)
    )


# --- writing -------------------------------------------------------------------------------------


@given(
    message_type=st.sampled_from([MessageType.OFFER, MessageType.ACK]),
    xid=st.integers(0, 2**32 - 1),
    flags=st.sampled_from([0, 0x8000]),
    ciaddr=st.ip_addresses(v=4),
    giaddr=st.ip_addresses(v=4),
    chaddr=st.binary(min_size=16, max_size=16),
    server=st.ip_addresses(v=4),
    file=st.text(st.characters(codec="ascii", exclude_characters="\0"), max_size=127).map(str.encode),
    vendor_class=st.sampled_from([b"PXEClient", b"HTTPClient"]),
    vendor_options=st.sampled_from([b"", NO_DISCOVERY]),
    ipxe_options=st.sampled_from([b"", b"\1\1\1"]),
    machine_id=st.binary(max_size=40),
    relay_agent=st.binary(max_size=100),
)
def test_builds_replies_like_scapy(**fields: object) -> None:
    """Byte for byte."""
    made = DhcpReply(**fields)  # type: ignore[arg-type]
    options = [
        (53, bytes([made.message_type])),
        (54, made.server.packed),
        (60, made.vendor_class),
        (43, made.vendor_options),
        (175, made.ipxe_options),
        (97, made.machine_id),
        (82, made.relay_agent),
    ]
    whole = BOOTP(
        op=2, htype=1, hlen=6, xid=made.xid, flags=made.flags, ciaddr=str(made.ciaddr),
        siaddr=str(made.server), giaddr=str(made.giaddr), chaddr=made.chaddr,
        sname=str(made.server).encode(), file=made.file, options=b"\x63\x82\x53\x63",
    ) / DHCP(options=[*((code, value) for code, value in options if value), "end"])  # fmt: skip
    composed = bytearray(bytes(whole))
    # Scapy cuts the field to the six bytes of the address; a client's rest of it is to be echoed.
    composed[28:44] = made.chaddr
    assert build(made) == bytes(composed).ljust(300, b"\0")


def test_replies_contain_all_values() -> None:
    """Checked with an independent parser, including the order that firmware needs."""
    seen = read(build(reply(relay_agent=b"\1\4eth0", ipxe_options=b"\1\1\1")))
    assert [code for code, _ in seen.options] == [53, 54, 60, 43, 175, 97, 82]
    assert seen.siaddr == "10.9.0.2"
    assert seen.sname.rstrip(b"\0") == b"10.9.0.2"
    assert seen.boot_file == "snponly.efi"
    assert seen.yiaddr == "0.0.0.0"
    assert seen.hops == 0
    assert seen.secs == 0


@pytest.mark.parametrize("length", [1, 127, 128, 200, 254])
def test_a_long_name_moves_to_option_67(length: int) -> None:
    """Names above 127 bytes do not fit into the header field."""
    name = b"http://10.9.0.2/".ljust(length, b"x")[:length]
    data = build(reply(file=name, relay_agent=b"\1\4eth0", max_size=1500))
    seen = check_reply(data, packet(options=[GUID, (57, b"\x05\xdc"), (82, b"\1\4eth0")]), server="10.9.0.2")
    assert seen.boot_file.encode() == name
    assert (seen.option(67) is None) == (length <= 127)
    assert seen.file.endswith(b"\0")


def test_limits_the_size_of_replies() -> None:
    """548 bytes by default, else the size in option 57, up to an Ethernet frame."""
    long = {"relay_agent": bytes(range(1, 251)), "machine_id": b"x" * 100}
    with pytest.raises(BadPacket, match="548"):
        build(reply(**long))
    with pytest.raises(BadPacket, match="548"):
        build(reply(**long, max_size=68))
    assert len(build(reply(**long, max_size=1024))) > 548
    with pytest.raises(BadPacket, match="1472"):
        build(reply(file=b"x" * 1400, max_size=65_535))


def test_an_option_longer_than_255_bytes_is_split() -> None:
    """A relay's long option is echoed in two parts (RFC 3396)."""
    content = bytes(range(256)) + b"more"
    data = build(reply(relay_agent=content, max_size=1500))
    assert [len(value) for code, value in read(data).options if code == 82] == [255, 5]
    assert parse(bytes([1]) + data[1:]).relay_agent == content


def test_the_default_test_packet_is_a_discover() -> None:
    """For packets created by the test client."""
    assert parse(packet()).message_type == DISCOVER == MessageType.DISCOVER
