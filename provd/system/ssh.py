"""An SSH client for newly installed hosts, based on paramiko, with pinned host keys.

paramiko blocks and uses a thread of its own. Therefore:

- Trio opens the TCP connection. Handshake, login and the start of a command run in worker threads. A
  cancellation shuts down the socket, which ends every blocking call in paramiko.
- Output is read in the event loop. The receive window is so large that reading never has to send (`WINDOW`),
  and so cannot block.
- paramiko raises exceptions of any type from its thread. During handshake and login, provd waits for
  paramiko's events and reads the exception as a value.

There is no known_hosts file: the host must present a key that was pinned at its installation. Otherwise
nothing is sent to it.
"""

import base64
import hashlib
import logging
import math
import os
import socket
import threading
from collections.abc import AsyncIterator, Callable, Collection
from contextlib import asynccontextmanager, suppress
from importlib import import_module
from io import StringIO
from typing import TYPE_CHECKING, TypeVar

import trio
from attrs import define, frozen

from provd.domain.errors import HostKeyMismatch, SshFailed
from provd.domain.text.untrusted_json import one_line
from provd.system.keys import KeyPair
from provd.system.threads import run_abandonable

if TYPE_CHECKING:  # functions import it: most of the time, an idle provd needs no SSH
    import paramiko

T = TypeVar("T")

OUTPUT_LIMIT = 1 << 20
"""Maximum bytes of stdout and stderr together."""

WINDOW = 16 * OUTPUT_LIMIT
"""Receive window of a channel. paramiko extends it after a tenth is used, which `OUTPUT_LIMIT` prevents."""

CHUNK = 1 << 16

CLOSE_SECONDS = 2.0
"""How long a clean shutdown may take before the connection is dropped."""

POLL_SECONDS = 0.1
"""Interval to check whether the transport has ended, because paramiko does not set all events then."""

WORKERS = trio.CapacityLimiter(40)
"""A separate limit for SSH threads, so that unresponsive hosts do not block the rest of the daemon."""

OUTPUT = "provd-output"
"""Printed before each command: what comes first is from ~/.bashrc, which bash also reads for commands."""

RSA_SIGNATURES = ("rsa-sha2-512", "rsa-sha2-256")
"""The algorithms behind a key of type `ssh-rsa` (RFC 8332 §3)."""

# paramiko logs tracebacks for invalid peers. All failures are raised here instead.
logging.getLogger("paramiko.transport").setLevel(logging.CRITICAL)


class AuthRefused(SshFailed):
    """The verified host rejected the key: it is not in the user's authorized_keys."""


@frozen
class Completed:
    """The result of a command. Invalid UTF-8 in the output is replaced."""

    exit_status: int
    stdout: str
    stderr: str

    @property
    def last_lines(self) -> str:
        """The end of stderr on one line. Programs print their progress first, and why they failed last."""
        lines = [line.strip() for line in self.stderr.splitlines() if line.strip()]
        return " / ".join(map(one_line, lines[-3:]))


@frozen
class HostKey:
    """A public host key: its type and the blob of RFC 4253 §6.6."""

    type: str
    blob: bytes

    @classmethod
    def parse(cls, line: str) -> "HostKey":
        """Parse a line of a `.pub` file. Raises `SshFailed`."""
        words = line.split()
        try:
            return cls(words[0], base64.b64decode(words[1], validate=True))
        except (IndexError, ValueError) as exc:
            raise SshFailed(f"{line[:60]!r} is not a public host key") from exc

    @property
    def line(self) -> str:
        """The line of a `.pub` file, without comment."""
        return f"{self.type} {base64.b64encode(self.blob).decode()}"

    @property
    def fingerprint(self) -> str:
        """The fingerprint as printed by `ssh-keygen -l`."""
        return "SHA256:" + base64.b64encode(hashlib.sha256(self.blob).digest()).decode().rstrip("=")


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
        with suppress(trio.RunFinishedError):
            self.token.run_sync_soon(self.wake, idempotent=True)

    def clear(self) -> None:
        """No-op: each wake-up uses a new event."""

    def wake(self) -> None:
        self.next_wakeup.set()
        self.next_wakeup = trio.Event()


@define(eq=False)
class Session:
    """An authenticated connection to a verified host. `connect` closes it."""

    peer: str
    """`user@address:port`, for messages."""
    sock: socket.socket
    transport: "paramiko.Transport"
    starting: "paramiko.Channel | None" = None
    """The channel of the last started command."""

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        """Run a command in the user's shell with `stdin` as input, and wait for its end.

        Raises `SshFailed` if the connection is lost, a signal killed the command, or it printed more than
        `OUTPUT_LIMIT`. Errors contain only the first word of the command, and nothing of `stdin`.

        A cancellation does not stop the command on the host. The session stays usable if the host responds
        within `CLOSE_SECONDS` and the command had started. Otherwise it is closed and later runs fail.
        """
        import paramiko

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
            raise self.failed(f"connection lost while running {word}: {reason(exc)}") from exc
        if status != -1:
            _, _, output = stdout.partition(f"{OUTPUT}\n".encode())
            return Completed(status, output.decode(errors="replace"), stderr.decode(errors="replace"))
        # A failing transport closes its channels before `is_active` becomes false.
        await self.in_thread(lambda: self.transport.join(POLL_SECONDS))
        if self.transport.is_active():
            raise self.failed(f"{word} ended without an exit status: it was probably killed by a signal")
        raise self.failed(f"connection lost while running {word}")

    def start(self, command: str, stdin: bytes) -> "paramiko.Channel":
        """Blocks: call in a worker thread. Input above the host's window (2 MiB) blocks until it is read."""
        channel = self.starting = self.transport.open_session(window_size=WINDOW)
        channel.exec_command(command)
        # A command may end without reading its input. A lost connection is detected when reading.
        with suppress(OSError, EOFError):
            channel.sendall(stdin)
            channel.shutdown_write()
        channel.settimeout(0.0)
        return channel

    async def read(self, channel: "paramiko.Channel", word: str) -> tuple[bytes, bytes]:
        """Read stdout and stderr until both end."""
        wakeup = TrioWakeup()
        channel.in_buffer.set_event(wakeup)
        channel.in_stderr_buffer.set_event(wakeup)
        stdout, stderr = bytearray(), bytearray()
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

    def check_host_key(self, pinned: Collection[HostKey]) -> None:
        """Blocks: call in a worker thread. Raises `HostKeyMismatch` unless the host has a pinned key."""
        import paramiko

        # Offer only the pinned key types. Otherwise the host may present a key of another type, which cannot
        # be compared.
        wanted = {
            name for key in pinned for name in (RSA_SIGNATURES if key.type == "ssh-rsa" else [key.type])
        }
        options = self.transport.get_security_options()
        if not (usable := [name for name in options.key_types if name in wanted]):
            raise self.failed(f"no supported host key type is pinned: {listing(pinned)}")
        options.key_types = usable
        try:
            presented = self.shown_host_key()
        except SshFailed as exc:
            if isinstance(exc.__cause__, paramiko.ssh_exception.IncompatiblePeer) and "host key" in str(exc):
                raise HostKeyMismatch(
                    f"{self.peer} has none of its pinned host keys: {listing(pinned)}"
                ) from exc
            raise
        if presented not in pinned:
            raise HostKeyMismatch(
                f"{self.peer} is not the installed host: it has the host key"
                f" {presented.fingerprint}, but expected was {listing(pinned)}"
            )

    def shown_host_key(self) -> HostKey:
        """Blocks: call in a worker thread. Returns the host's key without checking it."""
        negotiated = threading.Event()
        self.transport.start_client(negotiated)
        self.settle(negotiated)
        shown = self.transport.get_remote_server_key()
        return HostKey(shown.get_name(), shown.asbytes())

    def log_in(self, user: str, key: KeyPair) -> None:
        """Blocks: call in a worker thread. Raises `AuthRefused` if the host rejects the key."""
        import paramiko

        # paramiko reports a timeout as a rejected key. Only the caller limits the time.
        self.transport.auth_timeout = math.inf
        answered = threading.Event()
        with suppress(paramiko.SSHException):  # connection lost: `settle` raises
            self.transport.auth_publickey(
                user, paramiko.Ed25519Key.from_private_key(StringIO(key.private_openssh())), answered
            )
        self.settle(answered)
        if not self.transport.is_authenticated():
            raise AuthRefused(f"SSH to {self.peer}: the host does not accept the key {key.comment!r}")

    def settle(self, event: threading.Event) -> None:
        """Wait until paramiko's thread sets the event. Raises `SshFailed` if the thread ends first."""
        while self.transport.is_active() and not event.wait(POLL_SECONDS):
            pass
        if not self.transport.is_active():
            exc = self.transport.get_exception()
            raise self.failed(reason(exc)) from exc

    def failed(self, what: str) -> SshFailed:
        return SshFailed(f"SSH to {self.peer}: {what}")

    async def in_thread(self, work: Callable[[], T]) -> T:
        """Run blocking paramiko code in a worker thread. A cancellation drops the connection.

        Then wait a limited time for the thread, and wake it repeatedly: `exec_command` can miss the loss of
        the transport and wait for ever. An abandoned thread would keep its slot in `WORKERS`.
        """
        ended = trio.Event()
        token = trio.lowlevel.current_trio_token()

        def watched() -> T:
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


@asynccontextmanager
async def connect(
    address: str, port: int, user: str, key: KeyPair, host_keys: Collection[str]
) -> AsyncIterator[Session]:
    """Open a session to a host with one of `host_keys`, given as lines of `.pub` files.

    Raises `HostKeyMismatch` before the user or key is sent to another machine, `AuthRefused` if the host
    rejects the key, and `SshFailed` for all other errors. The caller sets a deadline for unresponsive hosts;
    TCP detects a dead connection after 30 seconds.
    """
    peer = f"{user}@[{address}]:{port}" if ":" in address else f"{user}@{address}:{port}"
    pinned = [HostKey.parse(line) for line in host_keys if line.strip()]
    session = await open_session(address, port, peer)
    try:
        await session.in_thread(lambda: session.check_host_key(pinned))
        await session.in_thread(lambda: session.log_in(user, key))
        yield session
    finally:
        with trio.move_on_after(CLOSE_SECONDS, shield=True):
            await session.close()


async def learn_host_key(address: str, port: int) -> HostKey:
    """Get the host key at an address without verifying it, for a first contact.

    Does not log in. Raises `SshFailed`.
    """
    peer = f"[{address}]:{port}" if ":" in address else f"{address}:{port}"
    session = await open_session(address, port, peer)
    try:
        return await session.in_thread(session.shown_host_key)
    finally:
        with trio.move_on_after(CLOSE_SECONDS, shield=True):
            await session.close()


async def open_session(address: str, port: int, peer: str) -> Session:
    """Open a TCP connection for a session, which the caller closes. Raises `SshFailed`."""
    # In a thread, because the first import takes up to a second.
    await run_abandonable(lambda: import_module("paramiko"), WORKERS)
    import paramiko

    sock = await dial(address, port, peer)
    return Session(peer, sock, paramiko.Transport(sock))


async def dial(address: str, port: int, peer: str) -> socket.socket:
    """Open a connected socket. The caller closes it. Raises `SshFailed`."""
    try:
        stream = await trio.open_tcp_stream(address, port)
    except OSError as exc:
        raise SshFailed(f"SSH to {peer}: {reason(exc)}") from exc
    sock = socket.socket(fileno=stream.socket.detach())
    for level, option, value in (
        (socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1),
        (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 10),  # seconds
        (socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 5),  # seconds
        (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 30_000),  # milliseconds
    ):
        sock.setsockopt(level, option, value)
    return sock


def close_quietly(channel: "paramiko.Channel") -> None:
    """Blocks: call in a worker thread."""
    import paramiko

    with suppress(paramiko.SSHException, EOFError, OSError):
        channel.close()


def listing(keys: Collection[HostKey]) -> str:
    return ", ".join(f"{key.fingerprint} ({key.type})" for key in keys) or "none"


def reason(exc: BaseException | None) -> str:
    """A short message for an error from paramiko or the operating system."""
    if isinstance(exc, OSError) and isinstance(exc.__cause__, ExceptionGroup):  # Trio tried all addresses
        return ", ".join({reason(each): None for each in exc.__cause__.exceptions})
    if exc is None or isinstance(exc, EOFError):
        return "the connection was closed"
    if isinstance(exc, OSError) and exc.errno and not isinstance(exc, socket.gaierror):
        return os.strerror(exc.errno)
    return " ".join(str(exc).split())[:200] or type(exc).__name__
