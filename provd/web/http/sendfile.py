"""Sends parts of files from the page cache to a socket without copying them in Python (sendfile(2)).

Reads from disk run in a thread. Slow clients are waited for, stalled ones time out. The caller provides the
headers as bytes.
"""

import ctypes
import errno
import os
import socket
import stat
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path

import trio
from attrs import frozen

from provd.baremetal.images.composite_file import Extent, Part
from provd.domain.errors import BadImage
from provd.system.threads import run_abandonable

STALL_SECONDS = 30
"""How long a client can stop reading. iPXE sometimes moves an initrd in memory."""

WINDOW = 2 << 20
"""Bytes per call of sendfile, which blocks the event loop for less than a millisecond."""
CHECKPOINT_BYTES = 4 << 20
"""Bytes between two checkpoints for a client that is always ready for more."""

# Portable builds of Python lack preadv2(2), although Debian's C library has it.
_LIBC = ctypes.CDLL(None)
RWF_NOWAIT = 8


class CutOff(OSError):
    """The response is incomplete, so the connection must be closed."""


@frozen
class Opened:
    """A byte range of a file, with the descriptor of the open file."""

    extent: Extent
    fd: int


def open_parts(parts: Iterable[Part], files: ExitStack) -> list[bytes | Opened]:
    """Open the files of a response, and return its parts with their descriptors. `files` closes them.

    Raises `BadImage` if a file is unreadable or incomplete.
    """
    fds: dict[Path, int] = {}
    opened: list[bytes | Opened] = []
    for part in parts:
        if isinstance(part, bytes):
            opened.append(part)
            continue
        if part.path not in fds:
            try:
                # Do not block if it is a FIFO.
                fd = os.open(part.path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
            except OSError as exc:
                reason = (exc.strerror or str(exc)).lower()
                raise BadImage(f"{part.path} cannot be read: {reason}") from exc
            files.callback(os.close, fd)
            fds[part.path] = fd
        fd = fds[part.path]
        status = os.fstat(fd)
        if not stat.S_ISREG(status.st_mode) or status.st_size < part.offset + part.length:
            raise too_short(part.path)
        opened.append(Opened(part, fd))
    return opened


def too_short(path: Path) -> BadImage:
    """Return the error for an image file that has become shorter since its import."""
    return BadImage(f"{path} is shorter than it was: import the image again")


class Sender:
    """Writes one response to a socket, and reports the sent bytes to `progress`.

    `disk` limits the threads that wait for a disk.
    """

    def __init__(
        self,
        sock: trio.socket.SocketType,
        disk: trio.CapacityLimiter,
        progress: Callable[[int], None] | None,
    ) -> None:
        self._sock = sock
        self._disk = disk
        self._progress = progress
        self._stall_timeout = trio.CancelScope()

    async def send(self, head: bytes, parts: Sequence[bytes | Opened]) -> None:
        """Send the headers and then all parts to the socket.

        Raises `OSError` if the client stopped reading, and `BadImage` if a file has become shorter.
        """
        with self._stall_timeout:
            # Send small parts in one segment with the following data.
            self._stall_timeout.deadline = trio.current_time() + STALL_SECONDS
            small = bytearray(head)
            counted = 0
            for part in parts:
                if isinstance(part, bytes):
                    small += part
                    counted += len(part)
                    continue
                await self._send_bytes(small, socket.MSG_MORE)
                self._advance(counted)
                small = bytearray()
                counted = 0
                await self._send_file(part)
            await self._send_bytes(small, 0)
            self._advance(counted)
        if self._stall_timeout.cancelled_caught:
            raise CutOff

    async def _send_bytes(self, data: bytearray, flags: int) -> None:
        view = memoryview(data)
        while view:
            view = view[await self._sock.send(view, flags) :]

    async def _send_file(self, part: Opened) -> None:
        """Send a file's byte range with sendfile(2): directly from the page cache, else in a thread.

        Raises `BadImage` if the file is too short or cannot be read.
        """
        out = self._sock.fileno()
        fd = part.fd
        offset = part.extent.offset
        end = part.extent.offset + part.extent.length
        since_checkpoint = 0
        while offset < end:
            count = min(WINDOW, end - offset)
            try:
                if in_page_cache(fd, offset, count):
                    sent = os.sendfile(out, fd, offset, count)
                else:
                    sent = await sendfile_from_disk(out, fd, offset, count, self._disk)
                if not sent:
                    raise too_short(part.extent.path)
            except BlockingIOError:
                sent = 0
            except OSError as exc:
                if exc.errno in (errno.EIO, errno.ESTALE):
                    raise BadImage(f"{part.extent.path} cannot be read: {os.strerror(exc.errno)}") from exc
                raise
            offset += sent
            since_checkpoint += sent
            self._advance(sent)
            if sent < count and offset < end:
                await trio.lowlevel.wait_writable(self._sock)
                since_checkpoint = 0
            elif since_checkpoint >= CHECKPOINT_BYTES:
                await trio.lowlevel.checkpoint()
                since_checkpoint = 0

    def _advance(self, count: int) -> None:
        """Report `count` sent bytes as progress, and restart the stall timeout. Zero does nothing."""
        if count:
            self._stall_timeout.deadline = trio.current_time() + STALL_SECONDS
            if self._progress is not None:
                self._progress(count)


async def sendfile_from_disk(out: int, fd: int, offset: int, count: int, disk: trio.CapacityLimiter) -> int:
    """Call sendfile(2) in a thread, abandoned on cancellation, because a broken disk can block it for ever.

    Its slot in `disk` stays taken until it ends. It uses copies of the descriptors, because ours may be
    closed and reused before. Whoever removes them from `held` closes them: the thread, or this task if the
    thread has not started.
    """
    with ExitStack() as opened:
        out = duplicate_fd(out, opened)
        fd = duplicate_fd(fd, opened)
        held = [opened.pop_all()]

    def send() -> int:
        """Call sendfile(2), and close the duplicated descriptors afterwards."""
        with held.pop():
            return os.sendfile(out, fd, offset, count)

    try:
        return await run_abandonable(send, disk)
    finally:
        with suppress(IndexError):
            held.pop().close()


def duplicate_fd(fd: int, opened: ExitStack) -> int:
    """Duplicate a file descriptor, and return the duplicate. `opened` closes it."""
    copied = os.dup(fd)
    opened.callback(os.close, copied)
    return copied


def in_page_cache(fd: int, offset: int, count: int) -> bool:
    """Whether the first and last byte of the range are in the page cache.

    False if the file system cannot tell.
    """
    byte = ctypes.create_string_buffer(1)
    vector = (ctypes.c_size_t * 2)(ctypes.addressof(byte), 1)  # struct iovec
    ends = (ctypes.c_int64(offset), ctypes.c_int64(offset + count - 1))
    return all(_LIBC.preadv2(fd, vector, 1, position, RWF_NOWAIT) == 1 for position in ends)
