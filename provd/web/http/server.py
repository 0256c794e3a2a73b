"""Runs Hypercorn's HTTP/1.1 on Trio in the caller's nursery, so that no client can stop the daemon.

Hypercorn provides the protocol (h11 under ASGI). This module accepts connections, closes idle ones and limits
the effects of errors. All code that depends on internals of Hypercorn 0.19 and quart-trio 0.13 is here,
with the reason and a test in `tests/package/web/http/test_server.py`.

There are no lifespan events: the caller opens what requests need. So quart-trio's `app.nursery` is not set,
on purpose: an error in it would end it without ending the server.
"""

import errno
import logging
import math
import re
import socket
import ssl
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, cast

import h11
import trio
from hypercorn.app_wrappers import ASGIWrapper
from hypercorn.config import Config
from hypercorn.events import Closed, Event, RawData, Updated
from hypercorn.protocol.h11 import H11Protocol
from hypercorn.trio.task_group import TaskGroup
from hypercorn.trio.tcp_server import MAX_RECV, TCPServer
from hypercorn.trio.worker_context import WorkerContext
from hypercorn.typing import (
    ASGIFramework,
    ASGIReceiveCallable,
    ASGIReceiveEvent,
    ASGISendCallable,
    ASGISendEvent,
    ConnectionState,
    HTTPScope,
    LifespanState,
    Scope,
)
from hypercorn.utils import ClientDisconnectedError, parse_socket_addr
from werkzeug.exceptions import BadRequest
from werkzeug.sansio.utils import get_host

from provd.domain.errors import ConfigError, InUse
from provd.system.http.local_socket import connected_user
from provd.web.http.connection_limit import SIGN_IN, ConnectionLimit, Slot, open_listeners, plain_address
from provd.web.http.tls import TlsStream, open_stream

log = logging.getLogger("provd.web.http.server")

Address = tuple[str, int]
LOOPBACK: Address = ("127.0.0.1", 0)
LOCAL_USER = "provd.local_user"
"""The ASGI extension with the name of the user who connected to a Unix socket."""

MOST_CONNECTIONS = 1024
"""The limit for anonymous connections. Signed-in users can have as many again."""
IP_FREEBIND = 15
"""The socket option to bind to an address that no interface has yet, IPv4 or IPv6 (ip(7))."""
BACKLOG = 512
"""The length of the listen queue. Machines can wait for a connection, but a rejected installer stops."""

LARGEST_HEADERS = 16 * 1024
LARGEST_BODY = 1024 * 1024
"""The size in bytes above which a body is not even read. request_security.py has lower limits for most paths.
"""

IDLE_SECONDS = 10
"""Idle timeout between two requests, and the time limit for all headers of a request."""
SEND_SECONDS = 15
"""How long a client can stop reading."""
PIECE = 64 * 1024
LINGER_SECONDS = 2
GRACE_SECONDS = 1
"""Time for active requests during a stop. An installer requests its answer file only once."""


def listen(address: str) -> socket.socket:
    """Return a TCP socket that listens on "0.0.0.0:8080" or "[::]:8080". Raises `ConfigError`, or `InUse`.

    No interface needs to have the address yet: after a power failure, the network may start later than provd.
    """
    match = re.fullmatch(r"\[([^\]]*)\]:([0-9]{1,5})|([^:]*):([0-9]{1,5})", address)
    if match is None:
        raise ConfigError(f"cannot listen on {address}: not an address and a port like 0.0.0.0:8080")
    host = match[1] or match[3] or ""
    port = int(match[2] or match[4])
    sock = socket.socket(socket.AF_INET6 if match[2] else socket.AF_INET, socket.SOCK_STREAM)
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.setsockopt(socket.IPPROTO_IP, IP_FREEBIND, 1)
        sock.bind((host, port))
        sock.listen(BACKLOG)
    except (OSError, OverflowError) as exc:
        sock.close()
        reason = exc.strerror if isinstance(exc, OSError) else None
        error = InUse if isinstance(exc, OSError) and exc.errno == errno.EADDRINUSE else ConfigError
        raise error(f"cannot listen on {address}: {(reason or str(exc)).lower()}") from exc
    return sock


async def serve(
    app: ASGIFramework,
    sockets: Sequence[socket.socket],
    *,
    tls: ssl.SSLContext | None = None,
    task_status: trio.TaskStatus[list[Address]] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve `app` on listening sockets until cancelled, and close them. `started` gets the (host, port) of
    each. With `tls`, each of them accepts both HTTP and HTTPS.

    Cancelling stops gracefully: no new connections are accepted, idle connections and event streams end at
    once, and active requests have `GRACE_SECONDS`.
    """
    http_server = HttpServer(app, tls)
    with open_listeners(sockets) as listeners:
        task_status.started([sock.getsockname()[:2] for sock in sockets])
        async with trio.open_nursery() as nursery:
            try:
                await trio.serve_listeners(http_server.receive, listeners, handler_nursery=nursery)
            finally:
                with trio.move_on_after(GRACE_SECONDS, shield=True):
                    await http_server.close_connections()


class HttpServer:
    """The current connections and their limits."""

    def __init__(self, app: ASGIFramework, tls: ssl.SSLContext | None) -> None:
        self.connection_limit = ConnectionLimit(MOST_CONNECTIONS)
        self._app = app
        self._tls = tls
        self._config = hypercorn_config()
        self._context = WorkerContext(None)
        self._connections: set[Connection] = set()

    async def receive(self, stream: trio.SocketStream) -> None:
        """Serve one connection. Errors end only this connection."""
        try:
            with self.connection_limit.admit(client_address(stream)[0]) as slot:
                await self._handle(stream, slot)
        except* OSError:
            pass  # the client is gone
        except* Exception as errors:
            # One of the few places that catch all errors. It is outside the connection's cancel scope and
            # does not catch `Cancelled`, alone or in a group. Errors in handlers do not get here, because
            # Quart turns them into a 500. Errors of the protocol after invalid data do.
            log.info("closed a connection after an error: %r", errors.exceptions)

    async def _handle(self, stream: trio.SocketStream, slot: Slot) -> None:
        """Run one connection, and keep it registered meanwhile so that a stop of the server can close it."""
        # No new shield may start after a stop began. There is no checkpoint in between.
        await trio.lowlevel.checkpoint_if_cancelled()
        sign_in = partial(self.connection_limit.sign_in, slot)
        connection = Connection(self._app, self._config, self._context, stream, self._tls, slot, sign_in)
        self._connections.add(connection)
        try:
            await connection.run()
        finally:
            self._connections.discard(connection)

    async def close_connections(self) -> None:
        """Tell all connections to close: idle ones at once, others after their response or grace period."""
        # Close each connection after its response.
        await self._context.terminated.set()
        for connection in self._connections:
            connection.stop()


class Connection(TCPServer):
    """A Hypercorn connection for which provd controls the timeouts and the shutdown.

    It is shielded, so that a stop of the server reaches it only through `stop`, which gives active requests
    some time. Every shield then has a deadline.
    """

    def __init__(
        self,
        app: ASGIFramework,
        config: Config,
        context: WorkerContext,
        stream: trio.SocketStream,
        tls: ssl.SSLContext | None,
        slot: Slot,
        sign_in: Callable[[], None],
    ) -> None:
        # Hypercorn's type is `trio.SSLStream`, although it accepts both.
        super().__init__(ASGIWrapper(self._answer), config, context, LifespanState(), cast("Any", stream))
        self._asgi = app
        self._slot = slot
        self._sign_in = sign_in
        self._scope = slot.scope
        self._scope.shield = True
        self._closing = False
        self._tls = tls
        local = stream.socket.family == socket.AF_UNIX
        self._user = connected_user(cast("socket.socket", stream.socket)) if local else None
        self._http: Http1 | None = None
        self._reading = trio.CancelScope()

    async def run(self) -> None:
        """Serve HTTP/1.1 on this connection until it ends, after a TLS handshake if the client starts one."""
        tcp = cast("trio.SocketStream", self.stream)
        sock = tcp.socket
        client = client_address(tcp)
        server = parse_socket_addr(sock.family, sock.getsockname())
        with self._scope:
            stream = await open_stream(tcp, self._tls) if self._tls is not None else tcp
            if stream is None:
                return
            self.stream = cast("Any", stream)
            async with TaskGroup() as task_group:
                self._task_group = task_group
                self._http = Http1(
                    self.app,
                    self.config,
                    self.context,
                    task_group,
                    ConnectionState({}),
                    isinstance(stream, TlsStream),
                    client,
                    server,
                    self.protocol_send,
                )
                self.protocol = cast("Any", self._http)
                self._start_idle_timeout()
                await self._read_data()

    def stop(self) -> None:
        """Close the connection: at once if it is idle or streams events, else within `GRACE_SECONDS`."""
        self._cancel_within(GRACE_SECONDS if self._http is not None and self._http.answering() else 0)

    def _cancel_within(self, seconds: float) -> None:
        """Cancel the connection in `seconds`, unless its deadline is earlier already."""
        self._scope.deadline = min(self._scope.deadline, trio.current_time() + seconds)

    async def _answer(self, scope: Scope, receive: ASGIReceiveCallable, send: ASGISendCallable) -> None:
        """Run the app for one request, with workarounds between it and Hypercorn."""
        if scope["type"] != "http" or not can_be_routed(scope):
            await send({"type": "http.response.start", "status": 400, "headers": [(b"content-length", b"0")]})
            await send({"type": "http.response.body", "body": b"", "more_body": False})
            return
        # Hypercorn closes the connection after a response to an unread body. The client must know this, or
        # its next request is lost (RFC 9112 §9.6).
        unread = announces_body(scope["headers"])
        taken = 0
        answered = False

        async def take() -> ASGIReceiveEvent:
            """Return the request's next body message for the app, and end the body at `LARGEST_BODY`.

            A disconnect is not passed on. It cancels the request, unless the response is complete.
            """
            nonlocal taken, unread
            while True:
                message = await receive()
                if message["type"] != "http.request":
                    break
                unread = unread and message["more_body"]
                if not message["more_body"]:
                    self._slot.waits_since = math.inf
                # A body above the limit ends early, so that Quart responds with 413, and the rest is
                # discarded. Quart 0.23 would buffer the whole body before it counts.
                if taken <= LARGEST_BODY:
                    taken += len(message["body"])
                    return {**message, "more_body": message["more_body"] and taken <= LARGEST_BODY}
            # Hypercorn also sends "disconnect" after every response. Cancelling then would interrupt the
            # app's clean-up.
            if not answered:
                request.cancel()
            # Do not forward it: quart-trio would cancel the same scope, but a handler that has just finished
            # causes a ClientDisconnectedError in Quart 0.23, which only its asyncio part catches.
            return await trio.sleep_forever()

        async def give(message: ASGISendEvent) -> None:
            """Send the app's response message, with `Connection: close` if the request's body is unread."""
            nonlocal answered
            if message["type"] == "http.response.start" and unread:
                message = {**message, "headers": [*message["headers"], (b"connection", b"close")]}
            if message["type"] == "http.response.body" and not message.get("more_body"):
                answered = True
            try:
                await send(message)
            except ClientDisconnectedError:  # Quart would log it as an error of the app.
                request.cancel()
                await trio.lowlevel.checkpoint()

        scope["extensions"] = {SIGN_IN: {"call": self._sign_in}}
        if self._user is not None:
            scope["extensions"][LOCAL_USER] = {"name": self._user}
        try:
            with trio.CancelScope() as request:
                await self._asgi(scope, take, give)
        except BaseException:
            # Nothing reads the messages any more, and Hypercorn may wait for buffer space.
            self._cancel_within(LINGER_SECONDS)
            raise
        finally:
            self._slot.waits_since = trio.current_time()

    async def protocol_send(self, event: Event) -> None:
        """Handle an event of Hypercorn's protocol: send data with a deadline, or update the idle timeout.

        Hypercorn shields the sending for ever, so one stalled client would block a stop.
        """
        if isinstance(event, Updated):
            if event.idle:
                self._start_idle_timeout()
            else:
                self._reading.deadline = math.inf
            return
        if not isinstance(event, RawData):
            await self._close()
            await self.protocol.handle(Closed())
            return
        async with self.send_lock:
            waited_since = self._slot.waits_since
            try:
                for start in range(0, len(event.data), PIECE):
                    self._slot.waits_since = trio.current_time()
                    with trio.fail_after(SEND_SECONDS):
                        await self.stream.send_all(event.data[start : start + PIECE])
                self._slot.waits_since = waited_since
            except trio.TooSlowError, trio.BrokenResourceError, trio.ClosedResourceError:
                if self._closing:
                    await self.protocol.handle(Closed())
                    return
                # The client is gone. Notifying only the app, as Hypercorn does, is not sufficient: with a
                # second pipelined request, quart-trio ends without waking Hypercorn's reader.
                self._scope.cancel()
                await trio.lowlevel.checkpoint()

    async def _close(self) -> None:
        """Close the sending side, and leave `LINGER_SECONDS` to read the rest of the request.

        Hypercorn closes at once. If a rejected body is still unread, the kernel then resets the connection,
        and the response can get lost (RFC 9112 §9.6).
        """
        self._closing = True
        self._cancel_within(LINGER_SECONDS)
        async with self.send_lock:
            with suppress(trio.BrokenResourceError, trio.ClosedResourceError):
                await cast("trio.SocketStream", self.stream).send_eof()

    def _start_idle_timeout(self) -> None:
        """Start the idle timeout, within which the client must send the headers of its next request."""
        self._reading.deadline = trio.current_time() + IDLE_SECONDS

    async def _read_data(self) -> None:
        """Pass received data to the HTTP protocol until the client closes or the idle timeout expires."""
        while True:
            # A scope can be entered only once.
            self._reading = trio.CancelScope(deadline=self._reading.deadline)
            data: bytes | bytearray = b""
            # The time limit is only for this call, in which data wins. Hypercorn's own timer also closes a
            # connection whose request has arrived, if provd or its virtual machine was paused until then.
            with self._reading, suppress(trio.BrokenResourceError, trio.ClosedResourceError):
                data = await self.stream.receive_some(MAX_RECV)
            if self._reading.cancelled_caught:
                break
            if not self._closing:
                await self.protocol.handle(RawData(bytes(data)))
            if not data:
                break
        await self.protocol.handle(Closed())


def client_address(stream: trio.SocketStream | TlsStream) -> Address:
    """Return the client's IP address and port. Users of a Unix socket count as 127.0.0.1."""
    sock = stream.socket
    host, port = parse_socket_addr(sock.family, sock.getpeername()) or LOOPBACK
    return plain_address(host), port


def can_be_routed(scope: HTTPScope) -> bool:
    """Whether the target is a path, and Werkzeug can use or ignore the host name.

    For an empty path or a name like `a..b`, Quart fails outside its error handlers.
    """
    header = dict(scope["headers"]).get(b"host", b"").decode("latin-1")
    try:
        get_host(scope["scheme"], header).partition(":")[0].encode("idna")
    except UnicodeError, BadRequest:
        return False
    return scope["path"].startswith("/")


def announces_body(headers: Iterable[tuple[bytes, bytes]]) -> bool:
    """Whether these request headers announce a body (RFC 9112 §6.3)."""
    return any(
        name == b"transfer-encoding" or (name == b"content-length" and value.strip(b" 0"))
        for name, value in headers
    )


class Http1(H11Protocol):
    """Hypercorn's HTTP/1.1 protocol, without upgrades to other protocols.

    Servers may ignore Upgrade headers (RFC 9110 §7.8). Hypercorn would start its HTTP/2 or WebSocket
    implementation, which provd does not need and every client could reach.
    """

    def answering(self) -> bool:
        """Whether a request is being answered, other than with an endless event stream."""
        answer = getattr(self.stream, "response", None)
        headers = dict(answer["headers"]) if answer is not None else {}
        content_type = headers.get(b"content-type", b"")
        return self.stream is not None and not content_type.startswith(b"text/event-stream")

    async def _maybe_recycle(self) -> None:
        """When the app has ended, wait for the next request if both messages are whole, or else close.

        After an unfinished response or an unread body, Hypercorn would keep the connection open, without a
        time limit.
        """
        if self.stream is not None:
            return
        if self.connection.our_state is self.connection.their_state is h11.DONE:
            await super()._maybe_recycle()
        else:
            await self.can_read.set()
            await self.send(Closed())

    async def _check_protocol(self, event: h11.Request) -> None:
        """Do nothing, so that Hypercorn never switches to HTTP/2."""

    async def _send_h11_event(self, event: Any) -> None:
        """Send an h11 event, and spell the response header `Content-Length` with capitals.

        GRUB 2.12 recognizes the length only by this spelling, and otherwise waits for half a minute.
        """
        if isinstance(event, h11.Response):
            names = {b"content-length": b"Content-Length"}
            headers = [(names.get(name, name), value) for name, value in event.headers]
            event = h11.Response(status_code=event.status_code, headers=headers)
        await super()._send_h11_event(event)

    async def _create_stream(self, request: h11.Request) -> None:
        """Start to handle a request without its Upgrade header, so that it never becomes a WebSocket."""
        # Hypercorn takes "head" for HEAD and drops the body, which h11 still expects.
        is_misspelt_head = request.method != b"HEAD" and request.method.upper() == b"HEAD"
        await super()._create_stream(
            h11.Request(
                method=b"GET" if is_misspelt_head else request.method,
                target=request.target,
                headers=[(name, value) for name, value in request.headers if name != b"upgrade"],
                http_version=request.http_version,
            )
        )


def hypercorn_config() -> Config:
    """Return Hypercorn's settings: no access log, no Server header, and a size limit for headers."""
    config = Config()
    config.accesslog = None
    config.errorlog = logging.getLogger("hypercorn.error")
    config.h11_max_incomplete_size = LARGEST_HEADERS
    config.include_server_header = False
    return config
