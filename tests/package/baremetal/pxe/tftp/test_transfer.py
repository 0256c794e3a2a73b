"""A single transfer with a bare client socket and a simulated clock."""

import socket
from collections.abc import Iterator
from contextlib import contextmanager
from ipaddress import IPv4Address

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from package.baremetal.pxe.tftp.tftp_lab import ACK, DATA, ERROR, OACK, Packet, ack, error, parse
from provd.baremetal.pxe.tftp.options import Terms
from provd.baremetal.pxe.tftp.socket import open_socket
from provd.baremetal.pxe.tftp.transfer import Transfer, TransferOutcome

LOCALHOST = IPv4Address("127.0.0.1")
SO_NO_CHECK = 11
OPTIONS = (("tsize", "0"),)
ROUND_TRIP = 0.01


class Connection:
    """A transfer and its client. Loopback delivers a packet before the write returns."""

    def __init__(self, content: bytes, terms: Terms) -> None:
        self.client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self.client.bind(("127.0.0.1", 0))
        self.sock = open_socket(LOCALHOST, self.client.getsockname())
        self.client.connect(self.sock.getsockname())
        self.transfer = Transfer(content, terms, self.sock)
        self.now = 1000.0
        self.transfer.start(self.now)

    def sent_packets(self) -> list[Packet]:
        """All packets sent since the last call."""
        found = []
        while True:
            try:
                found.append(parse(self.client.recv(65_536)))
            except BlockingIOError:
                return found

    def blocks(self) -> list[int]:
        packets = self.sent_packets()
        assert all(packet.opcode == DATA for packet in packets)
        return [packet.block for packet in packets]

    def say(self, data: bytes, after: float = ROUND_TRIP) -> None:
        """Send a packet. The clock advances by one tick before."""
        self.now += after
        self.transfer.tick(self.now)
        self.client.send(data)
        self.transfer.receive(self.now)

    def wait(self) -> float:
        """Until something is repeated; the seconds that took."""
        seconds = self.transfer.due - self.now
        self.now = self.transfer.due
        self.transfer.tick(self.now)
        return seconds

    def read(self) -> bytes:
        """Receive the rest of the file, as a client that loses no packet."""
        content = b""
        while self.transfer.outcome is None:
            packets = self.sent_packets()
            content += b"".join(packet.data for packet in packets if packet.opcode == DATA)
            self.say(ack(packets[-1].block if packets[-1].opcode == DATA else 0))
        return content


@contextmanager
def wire(content: bytes | int, terms: Terms | None = None) -> Iterator[Connection]:
    data = content if isinstance(content, bytes) else bytes(n % 251 for n in range(content))
    found = Connection(data, terms or Terms())
    with found.client, found.sock:
        yield found


@pytest.mark.parametrize(
    ("size", "lengths"),
    [(0, [0]), (1, [1]), (511, [511]), (512, [512, 0]), (513, [512, 1]), (1024, [512, 512, 0])],
)
def test_last_block(size: int, lengths: list[int]) -> None:
    """A short block ends the file. If the size is a multiple of the block size, it is empty (RFC 1350 §6)."""
    with wire(size) as link:
        seen = []
        while link.transfer.outcome is None:
            (packet,) = link.sent_packets()
            seen.append(len(packet.data))
            assert packet.block == len(seen)
            link.say(ack(packet.block))
        assert seen == lengths
        assert link.transfer.outcome is TransferOutcome.DONE
        assert link.transfer.sent == size
        assert link.sent_packets() == []


@settings(max_examples=60)
@given(
    content=st.binary(max_size=3000),
    blksize=st.sampled_from([8, 100, 512, 1468]),
    window=st.integers(1, 64),
    oack=st.booleans(),
)
def test_all_bytes_arrive(content: bytes, blksize: int, window: int, oack: bool) -> None:
    """For any options. No block is sent twice."""
    terms = Terms(blksize=blksize, windowsize=window, answer=OPTIONS if oack else ())
    with wire(content, terms) as link:
        assert link.read() == content
        assert link.transfer.outcome is TransferOutcome.DONE
        assert link.transfer.retransmissions == 0


def test_ignores_duplicate_acks() -> None:
    """One DATA packet per block (RFC 1123 §4.2.3.1)."""
    with wire(20 * 512) as link:
        sent = link.blocks()
        while link.transfer.outcome is None:
            newest = sent[-1]
            link.say(ack(newest))
            link.say(ack(newest))
            link.say(ack(newest - 1))
            sent += link.blocks()
        assert sent == list(range(1, 22))


def test_accepts_padded_acks() -> None:
    """Short Ethernet frames can have trailing bytes."""
    with wire(5000, Terms(windowsize=2)) as link:
        link.blocks()
        link.say(ack(2) + bytes(14))
        assert link.blocks() == [3, 4]
        link.say(ack(3) + bytes(14))
        assert link.blocks() == [4, 5]


def test_ignores_duplicate_acks_of_windows() -> None:
    """They do not count as reports of a lost block."""
    with wire(39 * 512, Terms(windowsize=4)) as link:
        sent = link.blocks()
        while link.transfer.outcome is None:
            newest = sent[-1]
            link.say(ack(newest))
            link.say(ack(newest), after=0.0001)
            sent += link.blocks()
        assert sent == list(range(1, 41))


def test_timeouts_double() -> None:
    """Repeats after 1, 2, 4, 8 and 8 seconds, then gives up after 8 more seconds."""
    with wire(5000, Terms(answer=OPTIONS)) as link:
        (first,) = link.sent_packets()
        waits = []
        while link.transfer.outcome is None:
            waits.append(link.wait())
            assert link.sent_packets() == ([first] if link.transfer.outcome is None else [])
        assert waits == [1, 2, 4, 8, 8, 8]
        assert link.transfer.outcome is TransferOutcome.GAVE_UP
        assert link.transfer.retransmissions == 5


def test_uses_the_requested_timeout() -> None:
    """For the first repetition, however long it is (RFC 2349)."""
    with wire(5000, Terms(timeout=20, answer=(("timeout", "20"),))) as link:
        assert [link.wait() for _ in range(3)] == [20, 20, 20]
    with wire(5000, Terms(timeout=3, answer=(("timeout", "3"),))) as link:
        assert [link.wait() for _ in range(3)] == [3, 6, 8]


def test_timeouts_follow_the_round_trip_time() -> None:
    """0.2 seconds in the same LAN, several round trips otherwise."""
    with wire(50_000) as link:
        for block in range(1, 20):
            link.say(ack(block), after=0.001)
        assert link.wait() == pytest.approx(0.2)
        assert link.wait() == pytest.approx(0.4)
    with wire(50_000) as link:
        for block in range(1, 40):
            link.say(ack(block), after=0.5)
        assert 0.5 < link.wait() < 1.0


def test_ignores_round_trips_of_repeated_packets() -> None:
    """Their ACKs are ambiguous (Karn's algorithm)."""
    with wire(50_000) as link:
        for block in range(1, 10):
            link.say(ack(block), after=0.001)
        link.wait()
        link.wait()
        link.say(ack(10), after=0.001)
        assert link.transfer.due - link.now == pytest.approx(0.8)
        link.say(ack(11), after=0.001)
        assert link.transfer.due - link.now == pytest.approx(0.2)


def test_every_ack_resets_the_retries() -> None:
    """Six tries apply to each window, not to the file."""
    with wire(512 * 20) as link:
        link.say(ack(1))
        for block in range(2, 20):
            for _ in range(5):
                link.wait()
            link.say(ack(block))
            assert link.transfer.outcome is None


def test_lost_data() -> None:
    """The lost block is sent again, unchanged."""
    with wire(2000) as link:
        link.say(ack(1))
        _, lost = link.sent_packets()
        link.wait()
        assert link.sent_packets() == [lost]
        link.say(ack(2))
        assert link.blocks() == [3]


def test_the_first_block_is_not_repeated_without_a_reply() -> None:
    """Unless the client repeats its request. Its address may be forged, and the block is a large reply."""
    with wire(2000) as link:
        link.transfer.repeat_first(link.now)
        assert link.blocks() == [1], "the network duplicated the request"
        link.transfer.repeat_first(link.now + 1)
        assert link.blocks() == [1]
        while link.transfer.outcome is None:
            link.wait()
        assert link.blocks() == []


def test_lost_last_ack() -> None:
    """The last block is repeated. Without a reply the transfer still counts as complete."""
    with wire(600) as link:
        link.say(ack(1))
        while link.transfer.outcome is None:
            link.wait()
        assert link.blocks() == [1] + [2] * 6
        assert link.transfer.outcome is TransferOutcome.GAVE_UP
        assert link.transfer.sent == 600


def test_waits_for_the_ack_of_the_oack() -> None:
    """The OACK is repeated until the client acknowledges block 0."""
    with wire(2000, Terms(answer=OPTIONS)) as link:
        (first,) = link.sent_packets()
        assert first.opcode == OACK
        link.say(ack(1))
        link.say(ack(7))
        assert link.sent_packets() == []
        link.wait()
        assert link.sent_packets() == [first]
        link.say(ack(0))
        assert link.blocks() == [1]
        link.say(ack(0))
        assert link.blocks() == []


@pytest.mark.parametrize("code", [0, 8])
def test_a_size_probe(code: int) -> None:
    """Firmware sends an ERROR after the OACK to learn only the size."""
    with wire(2000, Terms(answer=OPTIONS)) as link:
        link.sent_packets()
        link.say(error(code, "Aborted"))
        assert link.transfer.outcome is TransferOutcome.PROBE
        assert link.sent_packets() == []


def test_an_error_ends_the_transfer() -> None:
    """Without a reply. Its message is sanitized for the log."""
    with wire(2000, Terms(answer=OPTIONS)) as link:
        link.say(ack(0))
        link.sent_packets()
        link.say(error(3, "disk\nfull\x1b[2J"))
        assert link.transfer.outcome is TransferOutcome.ABORTED
        assert "disk" in link.transfer.reason
        assert link.transfer.reason.isprintable()
        link.say(ack(1))
        assert link.sent_packets() == []


def test_sends_nothing_after_the_end() -> None:
    """A late ACK is ignored."""
    with wire(50_000, Terms(windowsize=4)) as link:
        link.sent_packets()
        link.transfer.end(TransferOutcome.ABORTED, "the client began anew")
        link.say(ack(4))
        link.say(ack(2))
        link.say(b"")
        link.wait()
        assert link.sent_packets() == []


def test_window() -> None:
    """All blocks of a window are sent at once, then nothing until the ACK."""
    with wire(512 * 9 + 1, Terms(windowsize=4)) as link:
        assert link.blocks() == [1, 2, 3, 4]
        link.say(ack(4))
        assert link.blocks() == [5, 6, 7, 8]
        link.say(ack(8))
        assert link.blocks() == [9, 10]
        link.say(ack(10))
        assert link.transfer.outcome is TransferOutcome.DONE


def test_ack_inside_the_window() -> None:
    """Continues after the acknowledged block (RFC 7440 §4)."""
    with wire(512 * 20, Terms(windowsize=4)) as link:
        link.blocks()
        link.say(ack(2))
        assert link.blocks() == [3, 4, 5, 6]
        assert link.transfer.retransmissions == 2
        link.say(ack(2), after=0.0)
        assert link.blocks() == []


def test_timeout_of_a_window() -> None:
    """All unacknowledged blocks are sent again."""
    with wire(512 * 20, Terms(windowsize=4)) as link:
        link.blocks()
        link.say(ack(4))
        link.blocks()
        link.wait()
        assert link.blocks() == [5, 6, 7, 8]
        assert link.transfer.retransmissions == 4


def test_resends_a_window_on_request() -> None:
    """If its first block was lost and the client repeats its last ACK: once, before any timeout."""
    with wire(512 * 20, Terms(windowsize=4)) as link:
        link.blocks()
        link.say(ack(4))
        link.blocks()
        link.say(ack(4))
        assert link.blocks() == [5, 6, 7, 8]
        link.say(ack(4))
        link.say(ack(4))
        assert link.blocks() == []
        link.say(ack(8))
        assert link.blocks() == [9, 10, 11, 12]


@pytest.mark.parametrize("window", [1, 7])
def test_block_numbers_wrap_around(window: int) -> None:
    """Block 0 follows block 65535, also within a window."""
    with wire(bytes(8 * 65_540), Terms(blksize=8, windowsize=window)) as link:
        count = 0
        while link.transfer.outcome is None:
            packets = link.sent_packets()
            assert packets
            for packet in packets:
                count += 1
                assert packet.block == count & 0xFFFF
            link.say(ack(count))
        assert count == 65_541
        assert link.transfer.retransmissions == 0


def test_segmentation_offload() -> None:
    """The client receives the same datagrams as with single writes."""
    seen = []
    for cut in (True, False):
        with wire(512 * 30 + 7, Terms(windowsize=16)) as link:
            link.sent_packets()
            if not cut:
                link.sock.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, 1)
            link.say(ack(14))
            seen.append(link.sent_packets())
            link.say(ack(30))
            seen[-1] += link.sent_packets()
    assert seen[0] == seen[1]
    assert [packet.block for packet in seen[0]] == [*range(15, 31), 31]


def test_works_without_segmentation_offload() -> None:
    """If the network card does not support it, blocks are sent one by one."""
    with wire(512 * 30, Terms(windowsize=8)) as link:
        link.blocks()
        # The kernel refuses to cut what has no checksum, with the error for a block above the MTU.
        link.sock.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, 1)
        link.say(ack(8))
        assert link.blocks() == list(range(9, 17))
        link.say(ack(16))
        assert link.blocks() == list(range(17, 25))
        assert link.transfer.outcome is None


@pytest.mark.parametrize("blksize", [33_000, 65_464])
def test_sends_large_blocks_one_by_one(blksize: int) -> None:
    """If two of them do not fit into one write."""
    with wire(blksize * 3, Terms(blksize=blksize, windowsize=2)) as link:
        assert link.blocks() == [1, 2]


def test_closed_port() -> None:
    """A client whose port is closed gets no further packets."""
    with wire(5000) as link:
        link.say(ack(1))
        link.client.close()
        link.wait()
        link.transfer.receive(link.now)
        assert link.transfer.outcome is TransferOutcome.ABORTED


def test_a_client_can_close_its_port_after_the_last_ack() -> None:
    """The transfer is complete, even if the kernel reports the closed port first."""
    with wire(100) as link:
        link.client.send(ack(1))
        link.client.close()
        link.wait()
        link.transfer.receive(link.now)
        assert link.transfer.outcome is TransferOutcome.DONE


@settings(max_examples=100)
@given(st.lists(st.binary(max_size=40) | st.integers(0, 65_535).map(ack), max_size=10), st.integers(1, 8))
def test_random_packets_of_the_client(answers: list[bytes], window: int) -> None:
    """They raise no error, and the client gets only blocks of its file."""
    with wire(512 * 12, Terms(windowsize=window)) as link:
        seen = link.blocks()
        for data in answers:
            link.say(data)
            seen += link.blocks()
        assert set(seen) <= set(range(1, 14))
        refused = any(data[:2] == bytes((0, ERROR)) and len(data) >= 4 for data in answers)
        finished = any(data[:2] == bytes((0, ACK)) and len(data) >= 4 for data in answers)
        assert link.transfer.outcome in {
            None,
            *((TransferOutcome.ABORTED,) if refused else ()),
            *((TransferOutcome.DONE,) if finished else ()),
        }
