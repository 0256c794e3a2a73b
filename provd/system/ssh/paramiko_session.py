"""SSH sessions with paramiko.

paramiko blocks and uses a thread of its own. Therefore:

- Trio opens the TCP connection. Handshake, login and the start of a command run in worker threads. A
  cancellation shuts down the socket, which ends every blocking call in paramiko.
- Output is read in the event loop. The receive window is so large that reading never has to send (`WINDOW`),
  and so cannot block.
- paramiko raises exceptions of any type from its thread. During handshake and login, provd waits for
  paramiko's events and reads the exception as a value.
"""

import logging
import math
import os
import socket
import threading
from collections.abc import AsyncIterator, Callable, Collection
from contextlib import asynccontextmanager, suppress
from importlib import import_module
from io import StringIO
from typing import Any

import trio
from attrs import define, field
lazy import paramiko

from provd.domain.errors import HostKeyMismatch, SshFailed
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_session import (
    CLOSE_SECONDS,
    OUTPUT_LIMIT,
    Completed,
    HostKey,
    OutputStream,
    Session,
    describe_host_keys,
)
from provd.system.threads import run_abandonable

# attrs evaluates the annotations of fields, which would import paramiko at provd's start.
type Transport = paramiko.Transport
type Channel = paramiko.Channel

WINDOW = 16 * OUTPUT_LIMIT
"""Receive window of a channel. paramiko extends it after a tenth is used, which `OUTPUT_LIMIT` prevents."""

STREAM_WINDOW = 4 << 20
"""The most bytes of a stream that a host may send ahead."""

CHUNK = 1 << 16
PIECE = 1 << 20

POLL_SECONDS = 0.1
"""Interval to check whether the transport has ended, because paramiko does not set all events then."""

WORKERS = trio.CapacityLimiter(40)
"""A separate limit for SSH threads, so that unresponsive hosts do not block the rest of the daemon."""

OUTPUT = "provd-output"
"""Printed before each command: what comes first is from ~/.bashrc, which bash also reads for commands."""
_MARK = f"{OUTPUT}\n".encode()

RSA_SIGNATURES = ("rsa-sha2-512", "rsa-sha2-256")
"""The algorithms behind a key of type `ssh-rsa` (RFC 8332 §3)."""

# paramiko logs tracebacks for invalid peers. All failures are raised here instead.
logging.getLogger("paramiko.transport").setLevel(logging.CRITICAL)


class TrioWakeup(threading.Event):
    """An event that paramiko's thread sets to wake a Trio task.

    `Channel.fileno()` is unsafe: its pipe is shared by two buffers with two locks and can lose a wake-up, and
    closing a channel while the peer is sending can write into an unrelated descriptor.
    """

    def __init__(self) -> None:
        super().__init__()
        self.token = trio.lowlevel.current_trio_token()
        self.next_wakeup = trio.Event()

    def set(self) -> None:
        """Schedule `wake` in the event loop. Any thread may call this."""
        with suppress(trio.RunFinishedError):
            self.token.run_sync_soon(self.wake, idempotent=True)

    def clear(self) -> None:
        """No-op: each wake-up uses a new event."""

    def wake(self) -> None:
        """Wake the tasks that wait for `next_wakeup`, and replace it with a new event."""
        self.next_wakeup.set()
        self.next_wakeup = trio.Event()


@define(eq=False)
class ParamikoSession(Session):
    """The `Session` that uses paramiko on a real TCP connection."""

    peer: str
    sock: socket.socket
    transport: Transport
    starting: Channel | None = None
    """The channel of the last started command."""

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        """Run a command over SSH with `stdin` as input, and return its exit status and output.

        What the login shell prints before it is dropped. Raises `SshFailed`, as `Session.run` describes.
        """
        word = command.split(maxsplit=1)[0]
        try:
            channel = await self.in_thread(lambda: self.start(f"echo {OUTPUT}; {command}", stdin))
            try:
                stdout, stderr = await self.read(channel, word)
                # Read all output first: waiting for the status before that would deadlock (paramiko #448).
                status = await self.in_thread(channel.recv_exit_status)
            finally:
                with trio.move_on_after(CLOSE_SECONDS, shield=True):
                    await self.in_thread(lambda: close_quietly(channel))
        except (paramiko.SSHException, EOFError, OSError) as exc:
            raise self.failed(f"connection lost while running {word}: {describe_error(exc)}") from exc
        if status != -1:
            _, _, output = stdout.partition(_MARK)
            return Completed(status, output.decode(errors="replace"), stderr.decode(errors="replace"))
        # A failing transport closes its channels before `is_active` becomes false.
        await self.in_thread(lambda: self.transport.join(POLL_SECONDS))
        if self.transport.is_active():
            raise self.failed(f"{word} ended without an exit status: it was probably killed by a signal")
        raise self.failed(f"connection lost while running {word}")

    @asynccontextmanager
    async def open_stream(self, command: str, stdin: bytes = b"") -> AsyncIterator[OutputStream]:
        """Start a command, and yield a stream of its output. The channel is closed when the block ends."""

        def start() -> paramiko.Channel:
            """Open a channel and start the command in it. This blocks, and runs in a worker thread."""
            channel = self.starting = self.transport.open_session(window_size=STREAM_WINDOW)
            channel.exec_command(f"echo {OUTPUT}; {command}")
            channel.settimeout(POLL_SECONDS)
            return channel

        channel = await _in_thread(self, start)
        try:
            yield ChannelOutput(self, channel, memoryview(stdin))
        finally:
            with trio.move_on_after(CLOSE_SECONDS, shield=True):
                await self.in_thread(lambda: close_quietly(channel))

    async def host_key(self, pinned: Collection[HostKey] | None) -> HostKey:
        """Make the SSH handshake, and return the host's key.

        It has the type of a `pinned` key, if any are given.
        """
        if pinned is None:
            return await self.in_thread(self.handshake)
        return await self.in_thread(lambda: self.handshake_with_pinned_types(pinned))

    async def log_in(self, user: str, key: KeyPair) -> bool:
        """Authenticate as `user` with the key, and return whether the host has accepted it."""
        return await self.in_thread(lambda: self.authenticate(user, key))

    def start(self, command: str, stdin: bytes) -> paramiko.Channel:
        """Run a command in a new channel, send all its input, and return the channel for non-blocking reads.

        This blocks: call it in a worker thread. Input above the host's window (2 MiB) blocks until it is
        read.
        """
        channel = self.starting = self.transport.open_session(window_size=WINDOW)
        channel.exec_command(command)
        # A command may end without reading its input. A lost connection is detected when reading.
        with suppress(OSError, EOFError):
            channel.sendall(stdin)
            end_input(channel)
        channel.settimeout(0.0)
        return channel

    async def read(self, channel: paramiko.Channel, word: str) -> tuple[bytes, bytes]:
        """Read and return a command's stdout and stderr until both end.

        Raises `SshFailed` above `OUTPUT_LIMIT`. `word` names the command in that error.
        """
        wakeup = TrioWakeup()
        channel.in_buffer.set_event(wakeup)
        channel.in_stderr_buffer.set_event(wakeup)
        stdout = bytearray()
        stderr = bytearray()
        unfinished = {channel.recv: stdout, channel.recv_stderr: stderr}
        while unfinished:
            next_wakeup = wakeup.next_wakeup  # get the event before reading, so that no data is missed
            for receive, output in list(unfinished.items()):
                with suppress(TimeoutError):
                    while chunk := receive(CHUNK):
                        output += chunk
                        if len(stdout) + len(stderr) > OUTPUT_LIMIT:
                            raise self.failed(f"{word} printed more than {OUTPUT_LIMIT >> 20} MiB")
                    del unfinished[receive]
            if unfinished:
                await next_wakeup.wait()
        return bytes(stdout), bytes(stderr)

    def handshake_with_pinned_types(self, pinned: Collection[HostKey]) -> HostKey:
        """Make the handshake with only the pinned key types, and return the host's key without comparing it.

        This blocks: call it in a worker thread. Raises `HostKeyMismatch` if the host has no pinned type.
        """
        # Offer only the pinned key types. Otherwise the host may present a key of another type, which cannot
        # be compared.
        wanted = {
            name for key in pinned for name in (RSA_SIGNATURES if key.type == "ssh-rsa" else [key.type])
        }
        options = self.transport.get_security_options()
        if not (usable := [name for name in options.key_types if name in wanted]):
            raise self.failed(f"no supported host key type is pinned: {describe_host_keys(pinned)}")
        options.key_types = usable
        try:
            return self.handshake()
        except SshFailed as exc:
            if isinstance(exc.__cause__, paramiko.ssh_exception.IncompatiblePeer) and "host key" in str(exc):
                raise HostKeyMismatch(
                    f"{self.peer} has none of its pinned host keys: {describe_host_keys(pinned)}"
                ) from exc
            raise

    def handshake(self) -> HostKey:
        """Make the handshake, and return the host's key without checking it.

        This blocks: call it in a worker thread.
        """
        negotiated = threading.Event()
        self.transport.start_client(negotiated)
        self.settle(negotiated)
        shown = self.transport.get_remote_server_key()
        return HostKey(shown.get_name(), shown.asbytes())

    def authenticate(self, user: str, key: KeyPair) -> bool:
        """Log in with the key, and return whether the host has accepted it.

        This blocks: call it in a worker thread.
        """
        # paramiko reports a timeout as a rejected key. Only the caller limits the time.
        self.transport.auth_timeout = math.inf
        answered = threading.Event()
        with suppress(paramiko.SSHException):  # connection lost: `settle` raises
            self.transport.auth_publickey(
                user, paramiko.Ed25519Key.from_private_key(StringIO(key.private_openssh())), answered
            )
        self.settle(answered)
        return self.transport.is_authenticated()

    def settle(self, event: threading.Event) -> None:
        """Wait until paramiko's thread sets the event. Raises `SshFailed` if the thread ends first."""
        while self.transport.is_active() and not event.wait(POLL_SECONDS):
            pass
        if not self.transport.is_active():
            exc = self.transport.get_exception()
            raise self.failed(describe_error(exc)) from exc

    async def in_thread[T](self, work: Callable[[], T]) -> T:
        """Run blocking paramiko code in a worker thread. A cancellation drops the connection.

        Then wait a limited time for the thread, and wake it repeatedly: `exec_command` can miss the loss of
        the transport and wait for ever. An abandoned thread would keep its slot in `WORKERS`.
        """
        ended = trio.Event()
        token = trio.lowlevel.current_trio_token()

        def watched() -> T:
            """Run the work in the worker thread, and tell the event loop when it has ended."""
            try:
                return work()
            finally:
                token.run_sync_soon(ended.set)

        try:
            return await run_abandonable(watched, WORKERS)
        except trio.Cancelled:
            self.hang_up()
            with trio.move_on_after(CLOSE_SECONDS, shield=True):
                while not ended.is_set():
                    self.wake()
                    with trio.move_on_after(POLL_SECONDS):
                        await ended.wait()
            raise

    def wake(self) -> None:
        """Wake `exec_command` so that it detects the lost connection. May be needed more than once."""
        if self.starting is not None:
            self.starting.event.set()

    def hang_up(self) -> None:
        """Shut down the connection, which also ends all pending reads."""
        with suppress(OSError):
            self.sock.shutdown(socket.SHUT_RDWR)

    async def close(self) -> None:
        """Close the connection and end paramiko's threads. The caller limits the time."""
        self.hang_up()
        if self.transport.is_alive():
            await run_abandonable(self.transport.join, WORKERS)
        # Last, because a thread that still reads could otherwise read from a reused descriptor.
        self.sock.close()
        self.transport.packetizer.complete_handshake()  # stops a timer thread


@define(eq=False)
class ChannelOutput:
    """The `OutputStream` of a channel."""

    _session: ParamikoSession
    _channel: Channel
    _stdin: memoryview | None
    _stderr: bytearray = field(factory=bytearray)
    _preamble: bytes | None = b""
    """What the login shell has printed. None: the output of the command has begun."""

    async def receive(self) -> bytes:
        """Return the next piece of the command's stdout, or nothing at its end."""
        return await _in_thread(self._session, self._receive)

    async def result(self) -> Completed:
        """Wait until the command ends, and return its exit status and stderr.

        Raises `SshFailed` without a status.
        """
        status = await _in_thread(self._session, self._wait)
        if status == -1:
            raise self._session.failed("connection lost, or the command was killed")
        return Completed(status, "", self._stderr.decode(errors="replace"))

    def _receive(self) -> bytes:
        """Block until the next stdout chunk arrives; skip what the login shell printed before the command.

        Meanwhile it sends input and collects stderr. The result is empty at the end of the output.
        """
        while True:
            self._exchange()
            with suppress(TimeoutError):
                piece = self._channel.recv(PIECE)
                if self._preamble is None or not piece:
                    return piece
                before, mark, piece = (self._preamble + piece).partition(_MARK)
                self._preamble = None if mark else before[-len(_MARK) :]
                if piece:
                    return piece

    def _wait(self) -> int:
        """Block until the command ends, and return its exit status, or -1. Meanwhile send input and collect
        stderr.
        """
        while not self._channel.status_event.wait(POLL_SECONDS):
            self._exchange()
        self._exchange()
        return self._channel.recv_exit_status()

    def _exchange(self) -> None:
        """Send pending input to the command, and collect its stderr. Raises `SshFailed` if the host sends too
        much.

        It sends only the input that fits, because the command may wait until its output is read.
        """
        channel = self._channel
        while self._stdin and channel.send_ready() and not channel.closed:
            self._stdin = self._stdin[channel.send(bytes(self._stdin[:CHUNK])) :]
        if self._stdin is not None and not self._stdin:
            self._stdin = None
            end_input(channel)
        while channel.recv_stderr_ready() and len(self._stderr) <= OUTPUT_LIMIT:
            self._stderr += channel.recv_stderr(CHUNK)
        # paramiko accepts more than the window.
        if len(self._stderr) > OUTPUT_LIMIT or len(channel.in_buffer) > 2 * STREAM_WINDOW:
            self._session.hang_up()
            raise self._session.failed("the host sent more than it may")


async def _in_thread[T](session: ParamikoSession, work: Callable[[], T]) -> T:
    """Run blocking paramiko code in a worker thread, and turn its connection errors into `SshFailed`."""
    try:
        return await session.in_thread(work)
    except (paramiko.SSHException, EOFError, OSError) as exc:
        raise session.failed(f"connection lost: {describe_error(exc)}") from exc


async def open_session(address: str, port: int, peer: str) -> Session:
    """Open a TCP connection for a session, which the caller closes. Raises `SshFailed`."""
    # In a thread, because the first import takes up to a second.
    await run_abandonable(lambda: import_module("paramiko"), WORKERS)
    sock = await dial(address, port, peer)
    return ParamikoSession(peer, sock, paramiko.Transport(sock))


async def dial(address: str, port: int, peer: str) -> socket.socket:
    """Open a TCP connection with keepalive, and return its socket.

    The caller closes it. Raises `SshFailed`.
    """
    try:
        stream = await trio.open_tcp_stream(address, port)
    except OSError as exc:
        raise SshFailed(f"SSH to {peer}: {describe_error(exc)}") from exc
    sock = socket.socket(fileno=stream.socket.detach())
    for level, option, value in (
        (socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1),
        (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 10),  # seconds
        (socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 5),  # seconds
        (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 30_000),  # milliseconds
    ):
        sock.setsockopt(level, option, value)
    return sock


def end_input(channel: paramiko.Channel) -> None:
    """Send the end of a command's input. Blocks: call in a worker thread.

    `shutdown_write` releases the lock first. If the command ends at that moment, paramiko's thread closes the
    channel before the message is sent, and sshd drops the connection because it knows no such channel.
    """
    internals: Any = channel
    with channel.lock:
        if (message := internals._send_eof()) is not None:
            internals.transport._send_user_message(message)


def close_quietly(channel: paramiko.Channel) -> None:
    """Close a channel, and ignore connection errors. This blocks: call it in a worker thread."""
    with suppress(paramiko.SSHException, EOFError, OSError):
        channel.close()


def describe_error(exc: BaseException | None) -> str:
    """Return a short message for an error from paramiko or the operating system."""
    if isinstance(exc, OSError) and isinstance(exc.__cause__, ExceptionGroup):  # Trio tried all addresses
        return ", ".join({describe_error(attempt): None for attempt in exc.__cause__.exceptions})
    if exc is None or isinstance(exc, EOFError):
        return "the connection was closed"
    if isinstance(exc, OSError) and exc.errno and not isinstance(exc, socket.gaierror):
        return os.strerror(exc.errno)
    return " ".join(str(exc).split())[:200] or type(exc).__name__
