"""A read-only TFTP server (RFC 1350): accepts or rejects requests and starts transfers."""

import logging
import re
import socket
from collections import Counter
from collections.abc import Callable
from typing import Protocol

import trio
from attrs import define, field, frozen

from provd.baremetal.pxe.tftp.blocks import netascii
from provd.baremetal.pxe.tftp.log_throttle import LogThrottle
from provd.baremetal.pxe.tftp.options import Bounds, negotiate
from provd.baremetal.pxe.tftp.packet import ErrorCode, TftpRequest, build_error, parse_request
from provd.baremetal.pxe.tftp.poller import Poller
from provd.baremetal.pxe.tftp.socket import open_socket
from provd.baremetal.pxe.tftp.transfer import Read, Transfer, TransferOutcome, run_transfer
from provd.baremetal.pxe.udp import Datagram, open_udp, receive
from provd.domain.errors import BadPacket
from provd.domain.text.untrusted_json import one_line
from provd.system.rate_limit import RateLimit

log = logging.getLogger("provd.netboot.tftp.server")

Address = tuple[str, int]
OnPacket = Callable[[Address, Address, bytes], None]
"""A callback that gets source, target and payload of a datagram."""

LONGEST_REQUEST = 2048
"""Bytes. RFC 2347 allows 512."""
LONGEST_NAME = 255
MODES = frozenset({"octet", "netascii"})
OPTIONAL_FILES = re.compile(r"(.*/)?((revocations|shim_certificate)\w*\.efi|\w+\.lst|grub\.cfg-[\w-]+)")
"""What shim and GRUB request at each boot, and do without."""


class TftpFiles(Protocol):
    def read(self, name: str) -> bytes | None:
        """Return the content of a file, or None. Must not block.

        `name` is a relative path of printable ASCII, without `.`, `..` or double slashes.
        """


@frozen(kw_only=True)
class Limits:
    """Limits for concurrent transfers. At the limit, a new one replaces the oldest without any reply."""

    transfers: int = 512
    transfers_per_address: int = 32
    """The limit for one client.

    A machine needs two. Transfers left over from a reset take half a minute to time out.
    """
    bounds: Bounds = field(factory=Bounds)


async def serve(
    files: TftpFiles,
    address: str,
    *,
    port: int = 69,
    limits: Limits | None = None,
    on_read: Callable[[Read], None] = lambda _: None,
    on_packet: OnPacket | None = None,
    task_status: trio.TaskStatus[Address] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve `files` by TFTP until cancelled. Reports the address it listens on.

    `on_read` is called at the end of each transfer, except at shutdown. `on_packet` gets requests, OACKs and
    errors, but no blocks. Neither may block. Raises OSError if the port cannot be opened.
    """
    with await open_udp(address, port) as sock, Poller() as poller:
        async with trio.open_nursery() as nursery:
            own: Address = sock.getsockname()
            server = TftpServer(
                files=files,
                limits=limits or Limits(),
                on_read=on_read,
                on_packet=on_packet,
                port=own[1],
                poller=poller,
                nursery=nursery,
            )
            nursery.start_soon(poller.run)
            task_status.started(own)
            while True:
                try:
                    datagram = await receive(sock, LONGEST_REQUEST)
                except OSError as exc:
                    server.log_throttle.log(logging.WARNING, "cannot read TFTP requests: %s", exc)
                    await trio.sleep(1)
                else:
                    server.take(datagram)


def boot_name(name: str) -> str | None:
    """Normalize a requested file name. None if it is invalid.

    Firmware sends leading slashes, and sometimes backslashes.
    """
    if len(name) > LONGEST_NAME or not name.isascii() or not name.isprintable():
        return None
    parts = [part for part in name.replace("\\", "/").split("/") if part not in ("", ".")]
    return None if ".." in parts else "/".join(parts) or None


@define(kw_only=True, eq=False)
class RunningTransfer:
    """A transfer in progress, with the request that started it."""

    transfer: Transfer
    peer: Address
    name: str
    request: bytes
    since: float


@define(kw_only=True, eq=False)
class TftpServer:
    files: TftpFiles
    limits: Limits
    on_read: Callable[[Read], None]
    on_packet: OnPacket | None
    port: int
    poller: Poller
    nursery: trio.Nursery
    log_throttle: LogThrottle = field(factory=lambda: LogThrottle(log))
    first_blocks: RateLimit = field(factory=lambda: RateLimit(burst=100, seconds=0.1))
    """Blocks sent without an OACK, by address. They are larger than the request, whose sender may be forged.
    Firmware always requests options, and then gets a short OACK first."""
    running: dict[Address, RunningTransfer] = field(factory=dict)
    per_address: Counter[str] = field(factory=Counter)

    def take(self, datagram: Datagram) -> None:
        """Handle a datagram on the TFTP port: start a transfer, reply with an error, or ignore it.

        Invalid datagrams never stop the server.
        """
        if datagram.target != datagram.local or not datagram.whole:
            return  # a broadcast (RFC 1123 §4.2.3.5), or longer than any request
        try:
            request = parse_request(datagram.data)
        except BadPacket as exc:
            self.log_throttle.log(logging.DEBUG, "ignored TFTP packet from %s: %s", datagram.peer[0], exc)
            return
        self._record(datagram.peer, (str(datagram.local), self.port), datagram.data)
        if self._is_duplicate(datagram):
            return
        try:
            answer = self._decide(request, datagram.peer[0])
            if isinstance(answer, ErrorCode):
                self._refuse(answer, request, datagram)
            elif answer is not None:
                self._begin(answer, request, datagram)
        except OSError as exc:
            self.log_throttle.log(logging.WARNING, "cannot reply to %s by TFTP: %s", datagram.peer[0], exc)

    def _is_duplicate(self, datagram: Datagram) -> bool:
        """Whether the request repeats that of a running transfer, whose first block may then be sent again.

        A different request from the same address and port ends that transfer, and so does any request if it
        is stalled.
        """
        earlier = self.running.get(datagram.peer)
        if earlier is None:
            return False
        transfer = earlier.transfer
        if earlier.request == datagram.data and transfer.outcome is None and not transfer.stalled:
            if transfer.unconfirmed and self.first_blocks.allows(datagram.peer[0]):
                transfer.repeat_first(trio.current_time())
            return True
        self._release(earlier)
        transfer.end(TransferOutcome.ABORTED, "the client sent a new request")
        return False

    def _decide(self, request: TftpRequest, host: str) -> bytes | ErrorCode | None:
        """Return the content of the requested file, or the TFTP error to reply with.

        None means no reply, because there are too many transfers.
        """
        if request.write:
            return ErrorCode.ACCESS_VIOLATION
        if request.mode not in MODES:
            return ErrorCode.ILLEGAL_OPERATION
        name = boot_name(request.name)
        content = self.files.read(name) if name else None
        if content is None:
            return ErrorCode.FILE_NOT_FOUND
        if not self._make_capacity(host):
            self.log_throttle.log(logging.WARNING, "ignored TFTP request from %s: too many transfers", host)
            return None
        return content

    def _make_capacity(self, host: str) -> bool:
        """Return whether another transfer may start. At the limit, drops the oldest without any reply.

        This way requests with forged addresses cannot block real machines, which reply within milliseconds.
        """
        if self.per_address[host] >= self.limits.transfers_per_address:
            rivals = [running for running in self.running.values() if running.peer[0] == host]
        elif len(self.running) >= self.limits.transfers:
            rivals = list(self.running.values())
        else:
            return True
        silent = next((rival for rival in rivals if not rival.transfer.answered), None)
        if silent is None:
            return False
        self._release(silent)
        silent.transfer.end(
            TransferOutcome.GAVE_UP, "no reply from the client, and the transfer limit was reached"
        )
        return True

    def _refuse(self, code: ErrorCode, request: TftpRequest, datagram: Datagram) -> None:
        """Send the client a TFTP error from a new port, and capture and log the rejection."""
        error = build_error(code)
        with open_socket(datagram.local, datagram.peer) as sock:
            sock.send(error)
            self._record(sock.getsockname(), datagram.peer, error)
        is_usual = code is ErrorCode.FILE_NOT_FOUND and OPTIONAL_FILES.fullmatch(
            boot_name(request.name) or ""
        )
        self.log_throttle.log(
            logging.DEBUG if is_usual else logging.INFO,
            "rejected TFTP request from %s to %s %r: %s",
            datagram.peer[0],
            "write" if request.write else "read",
            one_line(request.name),
            code.name.lower().replace("_", " "),
        )

    def _begin(self, content: bytes, request: TftpRequest, datagram: Datagram) -> None:
        """Negotiate the options, open a socket, and start the task that sends `content` to the client.

        A request without accepted options is dropped if its address exceeds the rate limit.
        """
        size: int | None = len(content)
        if request.mode == "netascii":
            content = netascii(content)
            size = None
        terms = negotiate(request.options, size=size, bounds=self.limits.bounds)
        if not terms.answer and not self.first_blocks.allows(datagram.peer[0]):
            return
        sock = open_socket(datagram.local, datagram.peer)
        transfer = Transfer(content, terms, sock)
        running = RunningTransfer(
            transfer=transfer,
            peer=datagram.peer,
            name=boot_name(request.name) or "",
            request=datagram.data,
            since=trio.current_time(),
        )
        self.running[running.peer] = running
        self.per_address[running.peer[0]] += 1
        if transfer.oack:
            self._record(sock.getsockname(), running.peer, transfer.oack)
        # Even if cancelled, the task runs to its first checkpoint and closes the socket.
        self.nursery.start_soon(self._run, running, sock)

    async def _run(self, running: RunningTransfer, sock: socket.socket) -> None:
        """Run a transfer to its end, free its slot, log the result, and pass that to `on_read`."""
        transfer = running.transfer
        try:
            await run_transfer(transfer, sock, self.poller)
        except OSError as exc:
            transfer.end(TransferOutcome.ABORTED, str(exc.strerror))
        finally:
            self._release(running)
        assert transfer.outcome is not None
        read = Read(
            peer=running.peer[0],
            name=running.name,
            sent=transfer.sent,
            size=len(transfer.content),
            seconds=trio.current_time() - running.since,
            outcome=transfer.outcome,
            reason=transfer.reason,
            retransmissions=transfer.retransmissions,
        )
        self._log_result(read)
        self.on_read(read)

    def _release(self, running: RunningTransfer) -> None:
        """Remove a transfer from the list of running ones. No-op if already removed."""
        if self.running.get(running.peer) is running:
            del self.running[running.peer]
            host = running.peer[0]
            self.per_address[host] -= 1
            if not self.per_address[host]:
                del self.per_address[host]

    def _record(self, source: Address, target: Address, payload: bytes) -> None:
        if self.on_packet is not None:
            self.on_packet(source, target, payload)

    def _log_result(self, read: Read) -> None:
        """Log the result of a transfer, unless it was only a size probe."""
        if read.outcome is TransferOutcome.DONE:
            self.log_throttle.log(
                logging.INFO,
                "%s downloaded %s by TFTP: %d bytes in %.2f s, %d packets repeated",
                read.peer,
                read.name,
                read.sent,
                read.seconds,
                read.retransmissions,
            )
        elif read.outcome is not TransferOutcome.PROBE:
            self.log_throttle.log(
                logging.INFO,
                "%s failed to download %s by TFTP: %s after %d of %d bytes and %.2f s%s",
                read.peer,
                read.name,
                read.outcome,
                read.sent,
                read.size,
                read.seconds,
                f", {read.reason}" if read.reason else "",
            )
