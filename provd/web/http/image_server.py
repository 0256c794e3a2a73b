"""A fast HTTP server for kernel, initrd and ISO on its own port, for `/TOKEN/NAME` only.

h11 implements the protocol, and sendfile(2) sends the bytes, which Hypercorn does not support. Ten machines
that download two gigabytes each must not delay pages and answer files. This module handles connections,
limits and timeouts; `image_responses.py` and `sendfile.py` do the rest.

Nothing is shielded from cancellation: a stop ends all downloads at once, and machines retry them.
"""

import logging
import socket
import struct
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from email.utils import formatdate
from functools import partial
from typing import Any, Protocol, cast

import h11
import trio
from attrs import frozen

from provd.baremetal.images.downloads import Download, Downloads
from provd.baremetal.images.installer_access import Served
from provd.domain.errors import BadImage
from provd.web.http.connection_limit import ConnectionLimit, Slot, open_listeners, plain_address
from provd.web.http.image_responses import FileRange, Reply, parse_target, refusal, reply_to
from provd.web.http.sendfile import CutOff, Sender, open_parts

log = logging.getLogger("provd.web.http.image_server")

Address = tuple[str, int]

MOST_CONNECTIONS = 512
"""The connection limit. It exceeds a whole fleet: a machine downloads one file at a time, for minutes."""

LARGEST_HEADERS = 8 * 1024
RECEIVE_BYTES = 8 * 1024

IDLE_SECONDS = 10
"""Idle timeout between two requests, and the time limit for all headers of a request."""
LINGER_SECONDS = 2
REFUSAL_SECONDS = 0.2
"""The delay of rejections, which makes guessing expensive."""

READERS = 8
"""Maximum number of threads that wait for a disk."""


class Library(Protocol):
    """The source of the files that the server sends."""

    def find(self, token: str, name: str) -> Served | None:
        """Return the file for a token and name, or None. Raises `BadImage` if it cannot be read now."""


async def serve(
    library: Library,
    downloads: Downloads,
    sockets: Sequence[socket.socket],
    *,
    task_status: trio.TaskStatus[list[Address]] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve the files of `library` on listening sockets until cancelled, and close them.

    `started` gets the (host, port) of each. Cancelling ends all downloads at once.
    """
    image_server = ImageServer(library, downloads)
    with open_listeners(sockets) as listeners:
        task_status.started([sock.getsockname()[:2] for sock in sockets])
        async with trio.open_nursery() as nursery:
            nursery.start_soon(downloads.notify_changes)
            await trio.serve_listeners(image_server.receive, listeners, handler_nursery=nursery)


class ImageServer:
    """The current connections and their limits."""

    def __init__(self, library: Library, downloads: Downloads) -> None:
        self.connection_limit = ConnectionLimit(MOST_CONNECTIONS)
        self.disk = trio.CapacityLimiter(READERS)
        self.library = library
        self.downloads = downloads

    async def receive(self, stream: trio.SocketStream) -> None:
        """Serve one connection. Errors end only this connection."""
        try:
            with suppress(OSError):
                address = plain_address(stream.socket.getpeername()[0])
                with self.connection_limit.admit(address) as slot, slot.scope, closing_now(stream):
                    await ImageConnection(self, stream.socket, slot).run()
        except Exception:
            # As in provd/web/http/server.py: a bug triggered by a client must not stop the daemon.
            log.exception("the image server closed a connection after an error")


@contextmanager
def closing_now(stream: trio.SocketStream) -> Iterator[None]:
    """Close the connection without waiting. After a cancellation or an error, discard unsent data.

    The kernel can hold megabytes for a machine that stopped reading. A reset frees them, and tells the client
    that the file is incomplete.
    """
    try:
        yield
    except BaseException:
        with suppress(OSError):
            stream.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        raise
    finally:
        stream.socket.close()


class ImageConnection:
    """One client connection of the image server, which can carry several requests."""

    def __init__(self, image_server: ImageServer, sock: trio.socket.SocketType, slot: Slot) -> None:
        self._image_server = image_server
        self._sock = sock
        self._slot = slot
        self._address = slot.address
        self._http = h11.Connection(h11.SERVER, max_incomplete_event_size=LARGEST_HEADERS)
        # Trio's streams limit unsent data in the kernel to 16 KiB, which would cause too many wake-ups.
        # Not every build of Python or kernel has the option.
        with suppress(AttributeError, OSError):
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NOTSENT_LOWAT, 0)

    async def run(self) -> None:
        """Serve requests until one side closes the connection. Raises `OSError` if the client is gone."""
        while (request := await self._next_request()) is not None:
            reply = request if isinstance(request, Reply) else self._reply_for(request)
            if reply.last:
                await trio.sleep(REFUSAL_SECONDS)
            await self._send(reply)
            if self._http.our_state is not h11.DONE:
                await self._linger()
                return
            self._http.start_next_cycle()

    async def _next_request(self) -> h11.Request | Reply | None:
        """Read the next request, or return the error reply for one that is invalid, too slow or no GET/HEAD.

        None if the client has closed the connection or stays idle.
        """
        began = bool(self._http.trailing_data[0])
        request: h11.Request | None = None
        with trio.move_on_after(IDLE_SECONDS):
            try:
                while True:
                    match self._http.next_event():
                        case h11.NEED_DATA if request is None:
                            data = await self._sock.recv(RECEIVE_BYTES)
                            began = began or bool(data)
                            self._http.receive_data(data)
                        case h11.Request() as event:
                            if event.method not in (b"GET", b"HEAD"):
                                return refusal(405, ("Allow", "GET, HEAD"))
                            request = event
                        case h11.EndOfMessage() if request is not None:
                            return request
                        case h11.ConnectionClosed():
                            return None
                        case _:
                            return refusal(400)  # no request here has content
            except h11.RemoteProtocolError as exc:
                return refusal(exc.error_status_hint)
        return refusal(408) if began else None

    def _reply_for(self, request: h11.Request) -> Reply:
        """Look up the requested file, and return the reply: 404 if it is unknown, 500 if it is unreadable."""
        wanted = parse_target(request.target)
        if wanted is None:
            return refusal(404)
        try:
            served = self._image_server.library.find(*wanted)
        except BadImage as exc:
            self._log_bad_image(exc)
            return refusal(500)
        return reply_to(request, served) if served is not None else refusal(404)

    async def _send(self, reply: Reply) -> None:
        """Send a reply with its file content, and track that as a download.

        Raises `OSError` if the response could not be sent completely.
        """
        with ExitStack() as files:
            content = reply.content
            progress = None
            try:
                parts = open_parts(content.parts(), files) if content is not None else []
            except BadImage as exc:
                self._log_bad_image(exc)
                reply = refusal(500)
                content = None
                parts = []
            if content is not None:
                download = self._begin_download(content)
                files.callback(download.end)
                progress = partial(self._advance, download)
            sender = Sender(self._sock, self._image_server.disk, progress)
            try:
                await sender.send(self._head(reply), parts)
            except BadImage as exc:
                self._log_bad_image(exc)
                raise CutOff from exc

    def _begin_download(self, content: FileRange) -> Download:
        """Register a download of `content` by this client, so that its progress is shown."""
        served = content.served
        return self._image_server.downloads.begin(
            served.host_id,
            served.operation_id,
            served.name,
            served.file.size,
            self._address,
            start=content.start,
            stop=content.stop,
        )

    def _advance(self, download: Download, count: int) -> None:
        """Add `count` sent bytes to the download's progress, and mark the connection as recently active."""
        self._slot.waits_since = trio.current_time()
        download.advance(count)

    def _head(self, reply: Reply) -> bytes:
        """Return the reply's status line and headers as bytes, and tell h11 that the response is complete.

        h11 only counts the content.
        """
        headers = [("Date", formatdate(usegmt=True)), *reply.headers]
        if reply.length is not None:
            headers.append(("Content-Length", str(reply.length)))
        if reply.last:
            headers.append(("Connection", "close"))
        response = h11.Response(status_code=reply.status, headers=headers, reason=reply.status.phrase)
        head = self._http.send(response) or b""
        if reply.content is not None:
            length = Length(reply.content.stop - reply.content.start)
            self._http.send_with_data_passthrough(h11.Data(data=cast("Any", length)))
        self._http.send(h11.EndOfMessage())
        return head

    def _log_bad_image(self, exc: BadImage) -> None:
        log.warning("could not serve an installer file to %s: %s", self._address, exc)

    async def _linger(self) -> None:
        """Close the sending side, and discard what the client still sends, for at most `LINGER_SECONDS`.

        Closing a socket with unread data causes a reset, which could overtake the response (RFC 9112 §9.6).
        """
        with trio.move_on_after(LINGER_SECONDS):
            self._sock.shutdown(socket.SHUT_WR)
            while await self._sock.recv(RECEIVE_BYTES):
                pass


@frozen
class Length:
    """Represents content for h11, which only needs its length (`send_with_data_passthrough`)."""

    length: int

    def __len__(self) -> int:
        return self.length
