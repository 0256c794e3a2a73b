"""Splitting a file into numbered TFTP blocks."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from package.baremetal.pxe.tftp.tftp_lab import ACK, DATA, parse
from provd.baremetal.pxe.tftp.blocks import KEPT, blocks_of, exchange, netascii


@given(st.binary(max_size=100), st.integers(8, 40))
def test_the_blocks_contain_the_whole_file(content: bytes, size: int) -> None:
    """All are full except the last one, which can be empty."""
    blocks = blocks_of(content, size)
    data = [exchange(blocks, number)[0][4:] for number in range(1, blocks.last + 1)]
    assert b"".join(data) == content
    assert {len(block) for block in data[:-1]} <= {size}
    assert len(data[-1]) < size


@pytest.mark.parametrize(("number", "on_the_wire"), [(1, 1), (65_535, 65_535), (65_536, 0), (65_537, 1)])
def test_block_numbers_wrap_around(number: int, on_the_wire: int) -> None:
    """A block and its ACK have the same 16-bit number."""
    data, ack = (parse(packet) for packet in exchange(blocks_of(bytes(8) * 70_000, 8), number))
    assert data.opcode == DATA
    assert data.block == on_the_wire
    assert ack.opcode == ACK
    assert ack.block == on_the_wire


def test_readers_share_packets() -> None:
    """If they read the same file with the same block size."""
    content = bytes(5000)
    assert exchange(blocks_of(content, 512), 3) is exchange(blocks_of(bytes(5000), 512), 3)
    assert exchange(blocks_of(content, 512), 3) != exchange(blocks_of(content, 1428), 3)


def test_the_cache_is_bounded() -> None:
    """For any number of files and block sizes."""
    blocks = blocks_of(bytes(8 * KEPT * 2), 8)
    for number in range(1, blocks.last + 1):
        exchange(blocks, number)
    assert exchange.cache_info().currsize == KEPT


@pytest.mark.parametrize(
    ("text", "sent"),
    [(b"a\nb", b"a\r\nb"), (b"a\rb", b"a\r\0b"), (b"a\r\n", b"a\r\0\r\n"), (b"", b""), (b"plain", b"plain")],
)
def test_netascii(text: bytes, sent: bytes) -> None:
    """LF is sent as CR LF, and CR as CR NUL (RFC 1350 §1)."""
    assert netascii(text) == sent


@given(st.binary(max_size=200))
def test_netascii_is_reversible(content: bytes) -> None:
    """A client that converts the data back has the original file."""
    assert netascii(content).replace(b"\r\n", b"\n").replace(b"\r\0", b"\r") == content
