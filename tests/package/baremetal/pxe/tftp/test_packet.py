import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from package.baremetal.pxe.tftp.tftp_lab import request
from provd.baremetal.pxe.tftp.packet import (
    ErrorCode,
    TftpRequest,
    build_error,
    build_oack,
    parse_refusal,
    parse_request,
)
from provd.domain.errors import BadPacket

WORD = st.text(st.characters(min_codepoint=1, max_codepoint=126), min_size=1, max_size=20)


def test_request() -> None:
    """Opcode, file name, mode and options as in RFC 1350 §5 and RFC 2347. The mode is case-insensitive."""
    data = b"\0\1/x/ipxe.efi\0OcTet\0BLKSIZE\x001432\0tsize\x000\0"
    assert parse_request(data) == TftpRequest(
        write=False, name="/x/ipxe.efi", mode="octet", options=(("BLKSIZE", "1432"), ("tsize", "0"))
    )
    assert parse_request(b"\0\2up\0octet\0").write


@given(WORD, st.sampled_from(["octet", "netascii"]), st.dictionaries(WORD, WORD, max_size=5))
def test_request_round_trip(name: str, mode: str, options: dict[str, str]) -> None:
    """For any valid file name and options."""
    assert parse_request(request(name, mode, options)) == TftpRequest(
        write=False, name=name, mode=mode, options=tuple(options.items())
    )


@pytest.mark.parametrize(
    "data",
    [
        b"",
        b"\0",
        b"\0\1",
        b"\0\1x",
        b"\0\0x\0octet\0",
        b"\0\3\0\1data",
        b"\0\4\0\1",
        b"\0\5\0\1no\0",
        b"\0\6blksize\x008\0",
        b"\0\7x\0octet\0",
        b"\xff\xffx\0octet\0",
        b"\0\1x\0octet",
        b"\0\1x\0octet\0blksize\0",
        b"\0\1x\0octet\0blksize\x00512",
        b"\0\1x\0octet\0blksize\0\0",
        b"\0\1x\0octet\0\xff\x001\0",
        b"\0\1x\0oct\xe9t\0",
    ],
)
def test_malformed_requests(data: bytes) -> None:
    """Truncated packets, missing NULs, options without a value and other opcodes raise `BadPacket`."""
    with pytest.raises(BadPacket):
        parse_request(data)


def test_accepts_names_that_are_not_ascii() -> None:
    """No file has such a name, so the client gets an error."""
    assert parse_request(b"\0\1caf\xc3\xa9\0octet\0").name == "caf\ufffd\ufffd"


def test_ignores_0xff_only_at_the_end_of_a_name():
    request = parse_request(b"\0\1snponly.efi\xff\0octet\0tsize\x000\0")
    assert request.name == "snponly.efi"
    assert request.options == (("tsize", "0"),)
    assert parse_request(b"\0\1a\xffb\0octet\0").name == "a\ufffdb"


def test_repeated_option() -> None:
    """Only one of the values is used."""
    assert parse_request(b"\0\1x\0octet\0tsize\x000\0tsize\x001\0").options == (("tsize", "1"),)


@given(st.binary(max_size=2048) | st.binary(max_size=200).map(lambda tail: b"\0\1" + tail))
def test_random_bytes_raise_only_bad_packet(data: bytes) -> None:
    """For any datagram."""
    try:
        parsed = parse_request(data)
    except BadPacket:
        return
    assert isinstance(parsed, TftpRequest)


@given(st.binary(max_size=300) | st.binary(max_size=300).map(lambda tail: b"\0\5" + tail))
def test_random_errors_raise_only_bad_packet(data: bytes) -> None:
    """The message of a client's error has a limited length."""
    try:
        refusal = parse_refusal(data)
    except BadPacket:
        assert data[:2] != b"\0\5" or len(data) < 4
        return
    assert 0 <= refusal.code <= 65_535
    assert len(refusal.message) <= 128


@pytest.mark.parametrize("code", ErrorCode)
def test_errors(code: ErrorCode) -> None:
    """An ERROR has opcode 5, a code, a message and a NUL."""
    data = build_error(code)
    assert data[:4] == struct.pack("!HH", 5, code)
    assert data[4:].index(b"\0") == len(data) - 5 > 0


def test_oack() -> None:
    """An OACK has opcode 6 and the options in the given order and spelling."""
    assert build_oack((("TSIZE", "9"), ("blksize", "1468"))) == b"\0\6TSIZE\x009\0blksize\x001468\0"
