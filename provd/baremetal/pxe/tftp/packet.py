"""Parses and builds TFTP packets (RFC 1350 §5, RFC 2347 §2).

Requests, OACK and ERROR use tftpy's packet classes. DATA and ACK, sent for each block, use `struct`, which
is 20 times faster.
"""

import struct
from enum import IntEnum
from functools import lru_cache

from attrs import frozen
from tftpy.TftpPacketFactory import TftpPacketFactory  # type: ignore[import-untyped]  # it has no types
from tftpy.TftpPacketTypes import (  # type: ignore[import-untyped]
    TftpPacketERR,
    TftpPacketOACK,
    TftpPacketRRQ,
    TftpPacketWRQ,
)
from tftpy.TftpShared import TftpException  # type: ignore[import-untyped]

from provd.domain.errors import BadPacket

HEADER = struct.Struct("!HH")
"""Opcode and block number, or opcode and error code: the first four bytes of DATA, ACK and ERROR."""
DATA = 3
ACK = 4
ERROR = 5

FACTORY = TftpPacketFactory()
REQUESTS = {b"\0\1": TftpPacketRRQ, b"\0\2": TftpPacketWRQ}
LONGEST_MESSAGE = 128
"""Maximum characters of an error message, for the log."""


class ErrorCode(IntEnum):
    """The error codes of a read-only server (RFC 1350, appendix)."""

    FILE_NOT_FOUND = 1
    ACCESS_VIOLATION = 2
    ILLEGAL_OPERATION = 4


@frozen(kw_only=True)
class TftpRequest:
    """A read or write request (RRQ or WRQ)."""

    write: bool
    name: str
    """The file name as sent, without a final 0xFF and with U+FFFD for non-ASCII bytes."""
    mode: str
    """The transfer mode in lower case, not validated."""
    options: tuple[tuple[str, str], ...]
    """The options in the order and spelling of the client. For a repeated name, the last value."""


@frozen
class ClientError:
    """An ERROR from the client."""

    code: int
    message: str


@lru_cache(maxsize=16)
def parse_request(data: bytes) -> TftpRequest:
    """Parse a request. The caller limits its length. Raises `BadPacket`.

    Cached, because tftpy's parser is the slowest part of starting a transfer.
    """
    if data[:2] not in REQUESTS:
        raise BadPacket("not a TFTP request")
    raw_name, nul, rest = data[2:].partition(b"\0")
    # Some boot ROMs read past the file name in the DHCP reply, and append its End option.
    name = raw_name.removesuffix(b"\xff").decode("ascii", "replace")
    try:
        # tftpy fails on non-ASCII names. Replace the bytes, so that the client gets "file not found".
        packet = FACTORY.parse(data[:2] + name.encode("ascii", "replace") + nul + rest)
    except (TftpException, struct.error, ValueError) as exc:
        raise BadPacket("a malformed TFTP request") from exc
    return TftpRequest(
        write=isinstance(packet, TftpPacketWRQ),
        name=name,
        mode=packet.mode,
        options=tuple(packet.options.items()),
    )


def parse_refusal(data: bytes) -> ClientError:
    """Parse an ERROR packet. Raises `BadPacket`.

    tftpy would log an error for each, but boot ROMs send one after every size probe.
    """
    if len(data) < HEADER.size or data[:2] != b"\0\5":
        raise BadPacket("not a TFTP error")
    message = data[HEADER.size :].partition(b"\0")[0][:LONGEST_MESSAGE]
    return ClientError(HEADER.unpack_from(data)[1], message.decode("ascii", "replace"))


def build_error(code: ErrorCode) -> bytes:
    """Build an ERROR packet with the message from the RFC."""
    packet = TftpPacketERR()
    packet.errorcode = code
    return bytes(packet.encode().buffer)


@lru_cache(maxsize=16)
def build_oack(options: tuple[tuple[str, str], ...]) -> bytes:
    """Build the OACK packet that acknowledges these options (RFC 2347)."""
    packet = TftpPacketOACK()
    packet.options = dict(options)
    return bytes(packet.encode().buffer)
