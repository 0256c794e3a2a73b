"""One TFTP transfer: sends blocks, repeats lost ones, and detects the end.

Each transfer has its own task and a socket connected to the client. The task only starts the transfer and
waits for its end. The poller calls `receive` for each datagram and `tick` regularly; neither blocks.
"""

import os
import socket
from collections.abc import Iterator
from contextlib import suppress
from enum import StrEnum
from errno import EINVAL, EIO, EMSGSIZE

import trio
from attrs import frozen

from provd.baremetal.pxe.tftp.blocks import blocks_of, exchange
from provd.baremetal.pxe.tftp.options import Terms
from provd.baremetal.pxe.tftp.packet import ACK, ERROR, HEADER, build_oack, parse_refusal
from provd.baremetal.pxe.tftp.poller import Poller
from provd.baremetal.pxe.tftp.socket import segment
from provd.domain.text.untrusted_json import one_line

FIRST_TIMEOUT = 1.0
"""Seconds until the first retransmission, before the round-trip time is known (RFC 1123 §4.2.3.2)."""
SHORTEST_TIMEOUT = 0.2
"""The shortest timeout in seconds. Firmware that polls its NIC can take tens of milliseconds to reply."""
LONGEST_TIMEOUT = 8.0
"""The longest timeout in seconds, unless the client requested more."""
TRIES = 6
"""Transmissions of a packet before the client counts as gone."""
DEADLINE = 600.0
"""Seconds for a whole transfer."""
LONGEST_REPLY = 256
"""Read limit in bytes: an ACK has four, an ERROR a short message."""

LEAST_SEGMENT = 512
"""Minimum block size in bytes for segmentation. Must exceed an OACK, which must not be split."""
MOST_SEGMENTS = 64
"""UDP_MAX_SEGMENTS in Linux before 6.9."""
MOST_BYTES = 65_000
"""Maximum bytes per write, limited by the size of an IPv4 datagram."""
UNABLE_TO_SEGMENT = frozenset({EINVAL, EIO, EMSGSIZE})
"""The errors which mean that a block exceeds the MTU, or the driver does not support segmentation."""

read = os.read
write = os.write
writev = os.writev

FIRST_ACK = HEADER.pack(ACK, 0)


class TransferOutcome(StrEnum):
    DONE = "done"
    """The client has acknowledged the last block."""
    PROBE = "probe"
    """The client only asked for the size, as EDK2 and Intel ROMs do before a download."""
    ABORTED = "aborted"
    GAVE_UP = "gave up"
    """The client stopped replying."""


@frozen(kw_only=True)
class Read:
    """The result of a transfer. With `sent == size` the client may have the whole file in any case."""

    peer: str
    name: str
    sent: int
    """Bytes sent, without repetitions."""
    size: int
    """Bytes to send. In netascii more than the file size."""
    seconds: float
    outcome: TransferOutcome
    reason: str
    """Why it was aborted, for the log; otherwise empty."""
    retransmissions: int
    """Datagrams sent more than once."""


class Transfer:
    """The sender of RFC 1350 with windows (RFC 7440). The default window is one block.

    Block numbers start at 1 and do not wrap internally; on the wire 0 follows 65535. Block 0 is the OACK.
    `now` is Trio's clock. No method blocks.
    """

    def __init__(self, content: bytes, terms: Terms, sock: socket.socket) -> None:
        """`sock` is from `open_socket`. The caller closes it."""
        self.content = content
        self.oack = build_oack(terms.answer) if terms.answer else b""
        self.outcome: TransferOutcome | None = None
        self.reason = ""
        self.retransmissions = 0
        self.over = trio.Event()
        self._sock = sock
        self._fd = sock.fileno()
        """For os.read and os.write, which are faster than the socket's methods."""
        self._blocks = blocks_of(content, terms.blksize)
        self._window = terms.windowsize
        self._last = self._blocks.last
        self._per_write = 1
        """Blocks per write. More than one if the kernel supports UDP segmentation."""
        if (
            terms.windowsize > 1
            and terms.blksize >= LEAST_SEGMENT
            and segment(sock, terms.blksize + HEADER.size)
        ):
            self._per_write = max(1, min(MOST_SEGMENTS, MOST_BYTES // (terms.blksize + HEADER.size)))
        self._acknowledged = 0
        self._sent = 0
        """The highest block sent so far."""
        self._sent_at = 0.0
        self._awaited: bytes | None = None
        """The ACK for the last sent block, which is the usual next datagram. None: the transfer is over."""
        self._settled = False
        """The round-trip time was measured since the last tick and nothing was lost: do not measure again."""
        self._repeated = False
        """Part of this window was repeated, so its ACK cannot measure the round-trip time (Karn)."""
        self._gap_closed = -1
        """The last acknowledged block when a gap report was last handled."""
        self._repeats = 0
        """Retransmissions of this window after timeouts."""
        self._backoff = 0
        """Exponent of the timeout's backoff. Reset only by an unambiguous round-trip measurement."""
        self._first_timeout = float(terms.timeout or FIRST_TIMEOUT)
        self._measured = False
        self._round_trip = 0.0
        """Smoothed, as is its deviation (RFC 6298 §2)."""
        self._deviation = 0.0

    @property
    def sent(self) -> int:
        """Bytes of the content sent so far."""
        return min(self._sent * self._blocks.size, len(self.content))

    @property
    def due(self) -> float:
        """The time on Trio's clock at which unacknowledged packets count as lost."""
        timeout = self._first_timeout
        if self._measured:
            timeout = max(SHORTEST_TIMEOUT, self._round_trip + 4 * self._deviation)
        longest = max(LONGEST_TIMEOUT, self._first_timeout)
        return self._sent_at + min(longest, timeout * (1 << self._backoff))

    @property
    def answered(self) -> bool:
        """Whether the client has acknowledged the OACK or a block."""
        return self._acknowledged > 0 or bool(self.oack and self._sent)

    @property
    def stalled(self) -> bool:
        """Whether the client had started to read and stopped replying."""
        return self._acknowledged > 0 and self._repeats > 0

    @property
    def unconfirmed(self) -> bool:
        """Whether the first block was sent without an OACK before it, and is not acknowledged yet.

        The sender of the request may be forged, so only a repeated request repeats the block.
        """
        return self._sent > 0 and not self.oack and not self._acknowledged

    def start(self, now: float) -> None:
        """Send the OACK, or the first block where there is none."""
        if self.oack:
            self._send_oack(now)
        else:
            self._send_window(now)

    def repeat_first(self, now: float) -> None:
        """The client repeated its request: send the first block again, unless the network duplicated it."""
        if now - self._sent_at >= SHORTEST_TIMEOUT:
            self._repeat(now)

    def end(self, outcome: TransferOutcome, reason: str = "") -> None:
        """End the transfer. Only the first call counts."""
        if self.outcome is None:
            self.outcome = outcome
            self.reason = reason
            self._awaited = None
            self.over.set()

    def receive(self, now: float) -> None:
        """Read one datagram from the client.

        If it is the expected ACK, send the next blocks or end the transfer.
        """
        try:
            data = read(self._fd, LONGEST_REPLY)
        except BlockingIOError:
            return  # the kernel dropped the datagram: wrong checksum
        except OSError as exc:
            self._fail(exc)
            return
        if data != self._awaited and data[: HEADER.size] != self._awaited:
            self._receive_other(data, now)
            return
        if not self._settled:
            self._update_round_trip(now - self._sent_at)
        self._acknowledged = self._sent
        if self._acknowledged == self._last:
            self.end(TransferOutcome.DONE)
        else:
            self._send_window(now)

    def tick(self, now: float) -> None:
        """Repeat unacknowledged packets after the timeout, or give up."""
        self._settled = False
        if self.outcome is not None or now < self.due:
            return
        if self._repeats == TRIES - 1:
            self.end(TransferOutcome.GAVE_UP)
            return
        self._repeats += 1
        self._backoff += 1
        if not self.unconfirmed:
            self._repeat(now)

    def _receive_other(self, data: bytes, now: float) -> None:
        """Handle any datagram except the expected ACK.

        An ERROR ends the transfer. An earlier ACK that shows a loss repeats the blocks after it. Others are
        ignored.
        """
        if self.outcome is not None or len(data) < HEADER.size:
            return
        opcode, block = HEADER.unpack_from(data)
        if opcode == ERROR:
            refusal = parse_refusal(data)
            if self.oack and not self._sent:
                self.end(TransferOutcome.PROBE)
            else:
                self.end(
                    TransferOutcome.ABORTED, f"client error {refusal.code}: {one_line(refusal.message)!r}"
                )
        elif opcode == ACK:
            ahead = (block - self._acknowledged) & 0xFFFF
            if 0 < ahead < self._sent - self._acknowledged:
                # The next block was lost: continue after the acknowledged one (RFC 7440 §4).
                self._update_round_trip(now - self._sent_at)
                self._acknowledged += ahead
                self._repeat(now)
            elif ahead == 0 and self._reports_gap(now):
                self._gap_closed = self._acknowledged
                self._repeat(now)

    def _reports_gap(self, now: float) -> bool:
        """Whether a repeated ACK means that the first block of the window was lost.

        Never with a window of one block: a reply would double all following blocks, the Sorcerer's Apprentice
        bug (RFC 1123 §4.2.3.1). With larger windows the client reports the gap this way (RFC 7440 §4), once
        per received block; only the first report counts. An ACK that arrives sooner than half a round trip
        is a duplicate made by the network.
        """
        return (
            self._window > 1
            and self._sent > 0
            and self._gap_closed != self._acknowledged
            and now - self._sent_at >= self._round_trip / 2
        )

    def _update_round_trip(self, seconds: float) -> None:
        """Update the round-trip time from a reply that took `seconds`, and reset the retries (RFC 6298).

        The reply to a repeated packet is not measured.
        """
        self._repeats = 0
        if self._repeated:
            self._repeated = False
            return
        if not self._measured:
            self._measured = True
            self._round_trip = seconds
            self._deviation = seconds / 2
        else:
            off = seconds - self._round_trip
            self._deviation += (abs(off) - self._deviation) / 4
            self._round_trip += off / 8
        self._backoff = 0
        self._settled = True

    def _repeat(self, now: float) -> None:
        """Retransmit the unacknowledged blocks, or the OACK if no block was sent yet."""
        self._settled = False
        self._repeated = True
        self.retransmissions += max(1, self._sent - self._acknowledged)
        if self._sent:
            self._send_window(now)
        else:
            self._send_oack(now)

    def _send_oack(self, now: float) -> None:
        """Send the option acknowledgement (OACK), and expect ACK 0. A socket error ends the transfer."""
        self._sent_at = now
        self._awaited = FIRST_ACK
        try:
            write(self._fd, self.oack)
        except BlockingIOError:
            pass
        except OSError as exc:
            self._fail(exc)

    def _send_window(self, now: float) -> None:
        """Send the blocks of the window after the last acknowledged one."""
        first = self._acknowledged
        until = first + self._window
        if until > self._last:
            until = self._last
        self._sent = until
        self._sent_at = now
        packet, self._awaited = exchange(self._blocks, until)
        try:
            if until - first == 1:
                write(self._fd, packet)
            else:
                self._send_blocks(first, until)
        except BlockingIOError:
            pass  # the send buffer is full: unsent packets are repeated like lost ones
        except OSError as exc:
            self._fail(exc)

    def _send_blocks(self, first: int, until: int) -> None:
        """Send blocks `first` + 1 to `until` in as few writes as possible. Raises OSError."""
        packets = [exchange(self._blocks, number)[0] for number in range(first + 1, until + 1)]
        try:
            for start in range(0, len(packets), self._per_write):
                writev(self._fd, packets[start : start + self._per_write])
        except OSError as exc:
            if self._per_write == 1 or exc.errno not in UNABLE_TO_SEGMENT:
                raise
            self._per_write = 1
            segment(self._sock, 0)
            self._send_blocks(first, until)

    def _fail(self, exc: OSError) -> None:
        """End the transfer after a socket error: done if the final ACK is still queued, else aborted."""
        if self._sent == self._last and any(data == self._awaited for data in self._queued_datagrams()):
            self.end(TransferOutcome.DONE)
        elif isinstance(exc, ConnectionRefusedError):
            self.end(TransferOutcome.ABORTED, "the client closed its port")
        else:
            self.end(TransferOutcome.ABORTED, str(exc.strerror))

    def _queued_datagrams(self) -> Iterator[bytes]:
        """Yield the datagrams still queued from a client whose closed port the kernel reported first."""
        with suppress(OSError):
            for _ in range(self._window):
                yield read(self._fd, LONGEST_REPLY)


async def run_transfer(transfer: Transfer, sock: socket.socket, poller: Poller) -> None:
    """Run the transfer until it has an outcome. Closes the socket, also when cancelled."""
    with sock:
        poller.watch(sock.fileno(), transfer.receive, transfer.tick)
        try:
            transfer.start(trio.current_time())
            with trio.move_on_after(DEADLINE):
                await transfer.over.wait()
            transfer.end(TransferOutcome.ABORTED, f"timed out after {DEADLINE:.0f} s")
        finally:
            poller.forget(sock.fileno())
