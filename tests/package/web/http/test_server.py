"""The HTTP server: limits, timeouts, protocol errors and shutdown."""

import logging
import os
import socket
import ssl
import struct
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path
from typing import Any

import httpx
import pytest
import trio
import trio.testing
from quart import Response, request
from quart.wrappers.response import ResponseBody
from quart_trio import QuartTrio
from trio.testing import MockClock

from package.web.http.raw_requests import ask, receive, say
from provd.domain.errors import ConfigError, InUse
from provd.system.http.certificate import own_certificate, server_context
from provd.web.http import connection_limit, server, tls
from provd.web.http.connection_limit import SIGN_IN
from provd.web.http.server import Address, listen, serve
from support.timeouts import TIMEOUT

LINUX = pytest.mark.skipif(sys.platform != "linux", reason="the option is Linux's")


@pytest.fixture(autouse=True)
def long_timers(monkeypatch: pytest.MonkeyPatch) -> None:
    """Timeouts do not matter, except in tests that shorten them."""
    monkeypatch.setattr(server, "IDLE_SECONDS", 2 * TIMEOUT)
    monkeypatch.setattr(server, "SEND_SECONDS", 2 * TIMEOUT)


class Endless(ResponseBody):
    """An endless response: as fast as possible, or one chunk and then nothing."""

    def __init__(self, chunk: bytes, *, fast: bool, ended: trio.Event | None = None) -> None:
        self.chunk = chunk
        self.fast = fast
        self.ended = ended
        self.said = False

    async def __aenter__(self) -> Endless:
        return self

    async def __aexit__(self, *_: object) -> None:
        if self.ended is not None:
            self.ended.set()

    def __aiter__(self) -> Endless:
        return self

    async def __anext__(self) -> bytes:
        await trio.lowlevel.checkpoint()
        if self.said and not self.fast:
            await trio.sleep_forever()
        self.said = True
        return self.chunk


class Site:
    """A small app with events that report what happened."""

    def __init__(self) -> None:
        self.app = app = QuartTrio("site")
        app.config["MAX_CONTENT_LENGTH"] = server.LARGEST_BODY
        self.entered = trio.Event()
        self.proceed = trio.Event()
        self.left = trio.Event()

        @app.route("/", methods=["GET", "POST"])
        async def hello() -> str:
            return "hello"

        @app.post("/echo")
        async def echo() -> str:
            return str(len(await request.get_data()))

        @app.get("/slow")
        async def slow() -> str:
            self.entered.set()
            await self.proceed.wait()
            return "at last"

        @app.get("/stream")
        async def stream() -> Response:
            return self.endless(b": hello\n\n", fast=False)

        @app.get("/flood")
        async def flood() -> Response:
            return self.endless(b"x" * 65536, fast=True)

    def endless(self, chunk: bytes, *, fast: bool) -> Response:
        response = Response(
            Endless(chunk, fast=fast, ended=self.left), content_type="text/event-stream; charset=utf-8"
        )
        response.timeout = None
        return response


@asynccontextmanager
async def served(app: Any) -> AsyncIterator[Address]:
    async with trio.open_nursery() as nursery:
        addresses: list[Address] = await nursery.start(serve, app, [listen("127.0.0.1:0")])
        yield addresses[0]
        nursery.cancel_scope.cancel()


GET = b"GET / HTTP/1.1\r\nHost: x\r\n"
STREAM = b"GET /stream HTTP/1.1\r\nHost: x\r\n\r\n"


async def still_serves(address: Address) -> bool:
    with trio.fail_after(TIMEOUT):
        return b"hello" in await ask(address, GET + b"Connection: close\r\n\r\n")


# --- listening ---


def test_an_address_in_use() -> None:
    """In one sentence, without leaking a socket."""
    with listen("127.0.0.1:0") as sock:
        port = sock.getsockname()[1]
        with pytest.raises(InUse, match=rf"^cannot listen on 127.0.0.1:{port}: address already in use$"):
            listen(f"127.0.0.1:{port}")


def test_an_address_that_comes_later() -> None:
    """After a power failure, the network may start later than provd."""
    with listen("203.0.113.7:0"):
        pass


@pytest.mark.parametrize(
    "address", ["nowhere", "127.0.0.1", "127.0.0.1:99999", "::1:80", "[::1]", "256.1.1.1:0"]
)
def test_an_invalid_address_is_a_config_error(address: str) -> None:
    """Never another exception."""
    with pytest.raises(ConfigError, match="cannot listen on"):
        listen(address)


def test_ipv6_in_brackets() -> None:
    """As in a URL."""
    if not socket.has_ipv6:
        pytest.skip("no IPv6 here")
    with listen("[::1]:0") as sock:
        assert sock.family == socket.AF_INET6


@LINUX
async def test_sets_a_tcp_user_timeout() -> None:
    """Before accepting connections, which inherit it."""
    seen: list[int] = []

    async def app(scope: Any, receive: Any, send: Any) -> None:
        await send({"type": "http.response.start", "status": 204, "headers": []})
        await send({"type": "http.response.body"})

    sock = listen("127.0.0.1:0")
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(serve, app, [sock])
        seen.append(sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT))
        assert await ask(address, GET + b"Connection: close\r\n\r\n")
        nursery.cancel_scope.cancel()
    assert seen == [connection_limit.SILENCE_MILLISECONDS]


# --- what must not end the server ---


@pytest.mark.parametrize("settings", [b"A", b"AAA", b"AAAA", b"\xff", b""])
async def test_h2c_upgrade_is_ignored(settings: bytes) -> None:
    """`Upgrade: h2c` gets an ordinary response. Stock Hypercorn 0.18 ends the process (its issue #225)."""
    async with served(Site().app) as address:
        answer = await ask(
            address,
            GET + b"Upgrade: h2c\r\nHTTP2-Settings: " + settings + b"\r\nConnection: Upgrade, close\r\n\r\n",
        )
        assert answer.startswith(b"HTTP/1.1 200")
        assert await still_serves(address)


async def test_spells_content_length_as_grub_does() -> None:
    """GRUB 2.12 does not recognize other spellings."""
    async with served(Site().app) as address:
        answer = await ask(address, b"GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        assert b"\r\nContent-Length: 5\r\n" in answer


async def test_rejects_http2_with_prior_knowledge() -> None:
    """With an HTTP/1.1 error."""
    async with served(Site().app) as address:
        answer = await ask(address, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes(9))
        assert b"\x00\x00" not in answer
        assert await still_serves(address)


async def test_websocket_upgrade_is_ignored() -> None:
    """The request is an ordinary GET."""
    async with served(Site().app) as address:
        answer = await ask(
            address,
            GET + b"Upgrade: websocket\r\nConnection: upgrade, close\r\nSec-WebSocket-Version: 13\r\n"
            b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
        )
        assert answer.startswith(b"HTTP/1.1 200")


@pytest.mark.parametrize(
    "nonsense",
    [
        b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + bytes(500),  # TLS to a plain port
        b"GET / HTTP/1.1\r\nHost: \xff\r\n\r\n",
        b"GET / HTTP/1.1\r\n\r\n",
        b"GET ? HTTP/1.1\r\nHost: x\r\n\r\n",
        b"OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n",
        b"CONNECT x:80 HTTP/1.1\r\nHost: x\r\n\r\n",
        b"GET /%ff%00%c0 HTTP/1.1\r\nHost: x\r\n\r\n",
        b"POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nZZ\r\n",
        b"POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nhello",
        b"POST /echo HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n",
        GET + b"\r\n" + GET + b"\r\n" + GET + b"\r\n",
        b"GET / HTTP/1.1\r\nHost: x\r\n" + b"X: y\r\n" * 5000,
        b"\r\n" * 20000,
    ],
)
async def test_invalid_requests_end_their_own_connection_only(nonsense: bytes) -> None:
    """The next client is served."""
    async with served(Site().app) as address:
        for _ in range(2):
            async with await say(address, nonsense) as stream:
                with trio.move_on_after(0.05):
                    await receive(stream)
        assert await still_serves(address)


async def test_an_error_inside_hypercorn_ends_one_connection(caplog: pytest.LogCaptureFixture) -> None:
    """With one log line. Here Hypercorn fails while it reports an error."""

    class FullDisk(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            raise OverflowError("no room for this line")

    async def app(scope: Any, receive: Any, send: Any) -> None:
        if scope["path"] == "/bug":
            raise LookupError
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": b"hello"})

    caplog.set_level(logging.INFO, "provd")
    handler = FullDisk()
    logger = logging.getLogger("hypercorn.error")
    logger.addHandler(handler)
    try:
        async with served(app) as address:
            await ask(address, b"GET /bug HTTP/1.1\r\nHost: x\r\n\r\n")
            assert await still_serves(address)
    finally:
        logger.removeHandler(handler)
    assert "closed a connection after an error: (OverflowError" in caplog.text


async def test_limits_the_size_of_headers() -> None:
    """16 KiB."""
    async with served(Site().app) as address:
        answer = await ask(address, GET + b"X: " + b"y" * server.LARGEST_HEADERS * 2)
        assert answer.startswith(b"HTTP/1.1 431") or answer == b""


async def test_rejects_a_large_chunked_body_early() -> None:
    """With 413 while it still arrives. Quart 0.23 would buffer it."""
    piece = b"%x\r\n%s\r\n" % (65536, b"z" * 65536)
    head = b"POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
    async with served(Site().app) as address:
        async with await say(address, head) as stream, trio.open_nursery() as nursery:

            async def pour() -> None:
                with suppress(trio.BrokenResourceError):
                    while True:
                        await stream.send_all(piece)

            nursery.start_soon(pour)
            seen = await receive(stream, lambda seen: b"413" in seen)
            nursery.cancel_scope.cancel()
        assert seen.startswith(b"HTTP/1.1 413")
        assert await still_serves(address)


async def test_a_rejection_arrives_despite_an_unread_body(monkeypatch: pytest.MonkeyPatch) -> None:
    """It is not lost in a reset. The connection is closed."""
    monkeypatch.setattr(server, "LINGER_SECONDS", 2 * TIMEOUT)
    async with served(Site().app) as address:
        head = b"POST /nowhere HTTP/1.1\r\nHost: x\r\nContent-Length: 500000\r\n\r\n"
        async with await say(address, head) as stream:
            seen = await receive(stream, lambda seen: b"404" in seen)
            for _ in range(4):
                await stream.send_all(b"z" * 100_000)
            await stream.send_eof()
            await receive(stream)
        assert seen.startswith(b"HTTP/1.1 404")


async def test_an_unread_body_closes_the_connection() -> None:
    """With a Connection header. Otherwise the connection stays open."""
    site = Site()
    async with served(site.app) as address:
        refused = await ask(address, b"POST /nowhere HTTP/1.1\r\nHost: x\r\nContent-Length: 900000\r\n\r\nx")
        assert b"connection: close" in refused.lower()
        length = b"POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n"
        async with await say(address, length + b"ok") as stream:
            kept = await receive(stream, lambda seen: seen.endswith(b"2"))
        assert b"connection: close" not in kept.lower()


async def test_a_failing_handler_ends_a_connection_with_a_large_body(monkeypatch: pytest.MonkeyPatch) -> None:
    """Even if Hypercorn waits for buffer space."""
    monkeypatch.setattr(server, "LINGER_SECONDS", 0.1)

    async def app(scope: Any, receive: Any, send: Any) -> None:
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": b"hello", "more_body": True})
        await trio.testing.wait_all_tasks_blocked()
        raise LookupError

    async with served(app) as address:
        head = b"POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
        async with await say(address, head + (b"1\r\nz\r\n" * 50)) as stream:
            await receive(stream)


@pytest.mark.parametrize("target", [b"?x", b"*", b"x:80", b"http://x/"])
async def test_rejects_other_request_targets(target: bytes) -> None:
    """Only paths are valid, other forms (RFC 9112 §3.2) are a 400."""
    async with served(Site().app) as address:
        answer = await ask(address, b"GET " + target + b" HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        assert answer.startswith(b"HTTP/1.1 400")


@pytest.mark.parametrize(
    ("method", "host", "status"),
    [("GET", "a..b", 400), ("GET", "a" * 64, 400), ("GET", "büro", 200), ("head", "x", 200)],
)
async def test_an_odd_host_or_method_logs_no_traceback(method, host, status, caplog):
    async with served(Site().app) as address:
        answer = await ask(
            address, f"{method} / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode()
        )
    assert answer.startswith(f"HTTP/1.1 {status}".encode())
    assert "Traceback" not in caplog.text


async def test_the_client_with_the_most_connections_loses_one(monkeypatch: pytest.MonkeyPatch) -> None:
    """The one that has been idle longest. Everyone else is served."""
    monkeypatch.setattr(server, "MOST_CONNECTIONS", 4)
    async with served(Site().app) as address, AsyncExitStack() as stack:
        quiet = await stack.enter_async_context(
            await trio.open_tcp_stream(*address, local_address="127.0.0.2")
        )
        idle = [await stack.enter_async_context(await say(address, GET + b"\r\n")) for _ in range(3)]
        for stream in idle:
            await receive(stream, lambda seen: b"hello" in seen)
        for _ in range(2):
            other = await trio.open_tcp_stream(*address, local_address="127.0.0.3")
            await stack.enter_async_context(other)
            await other.send_all(GET + b"\r\n")
            assert b"hello" in await receive(other, lambda seen: b"hello" in seen)
        assert await receive(idle[0]) == b""
        await quiet.send_all(GET + b"Connection: close\r\n\r\n")
        assert b"hello" in await receive(quiet)


async def test_active_requests_and_signed_in_users_keep_their_connections(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If the address with the most connections has idle ones."""
    monkeypatch.setattr(server, "MOST_CONNECTIONS", 2)
    site = Site()

    @site.app.get("/signed-in")
    async def signed_in() -> str:
        request.scope["extensions"][SIGN_IN]["call"]()
        return "welcome"

    async with served(site.app) as address:
        operator = await say(address, b"GET /signed-in HTTP/1.1\r\nHost: x\r\n\r\n")
        slow = await say(address, b"GET /slow HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        async with operator, slow, AsyncExitStack() as stack:
            await receive(operator, lambda seen: b"welcome" in seen)
            await site.entered.wait()
            for _ in range(10):
                stream = await stack.enter_async_context(await say(address, GET + b"\r\n"))
                await receive(stream, lambda seen: b"hello" in seen)
            site.proceed.set()
            assert (await receive(slow)).endswith(b"at last")
            await operator.send_all(GET + b"Connection: close\r\n\r\n")
            assert b"hello" in await receive(operator)


# --- timers ---


async def test_idle_connection_is_closed(monkeypatch: pytest.MonkeyPatch, mock_clock: MockClock) -> None:
    """Also after a response. Plain quart-trio on Hypercorn 0.18 never closes it."""
    monkeypatch.setattr(server, "IDLE_SECONDS", 0.2)
    async with served(Site().app) as address:
        async with await say(address, GET + b"\r\n") as stream:
            seen = await receive(stream, lambda seen: seen.endswith(b"hello"))
            await stream.send_all(GET + b"\r\n")
            seen += await receive(stream, lambda seen: seen.endswith(b"hello"))
            mock_clock.rate = 1
            with trio.fail_after(TIMEOUT):
                seen += await receive(stream)
        assert seen.count(b"hello") == 2


async def test_a_pause_does_not_lose_requests(monkeypatch: pytest.MonkeyPatch, mock_clock: MockClock) -> None:
    """A virtual machine can be paused for a backup. Trio runs ready tasks in random order, hence ten."""
    monkeypatch.setattr(server, "IDLE_SECONDS", 10)
    async with served(Site().app) as address, AsyncExitStack() as stack:
        clients = [await stack.enter_async_context(await say(address, GET + b"\r\n")) for _ in range(10)]
        for client in clients:
            await receive(client, lambda seen: seen.endswith(b"hello"))
        for client in clients:
            os.write(client.socket.fileno(), GET + b"\r\n")
        mock_clock.jump(11)
        for client in clients:
            assert b"hello" in await receive(client, lambda seen: seen.endswith(b"hello"))


async def test_slow_headers_time_out(monkeypatch: pytest.MonkeyPatch) -> None:
    """After the idle timeout, however they arrive."""
    monkeypatch.setattr(server, "IDLE_SECONDS", 0.2)
    async with served(Site().app) as address, await say(address, b"GET / HT") as stream:
        with trio.fail_after(TIMEOUT):
            assert await receive(stream) == b""


async def test_releases_a_closed_connection_at_once() -> None:
    """Not after the idle timeout."""
    async with served(Site().app) as address, await say(address, GET + b"\r\n") as stream:
        await receive(stream, lambda seen: seen.endswith(b"hello"))
        await stream.send_eof()
        with trio.fail_after(TIMEOUT):
            assert await receive(stream) == b""


async def test_a_stalled_client_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    """The handler is cancelled."""
    monkeypatch.setattr(server, "SEND_SECONDS", 0.2)
    site = Site()
    async with served(site.app) as address, await say(address, b"GET /flood HTTP/1.1\r\nHost: x\r\n\r\n"):
        with trio.fail_after(TIMEOUT):
            await site.left.wait()


async def test_releases_a_client_that_pipelined_and_left(monkeypatch: pytest.MonkeyPatch) -> None:
    """With a second request unread, only the failing response shows that the client has left."""
    monkeypatch.setattr(server, "MOST_CONNECTIONS", 1)
    site = Site()
    async with served(site.app) as address:
        async with await say(address, b"GET /slow HTTP/1.1\r\nHost: x\r\n\r\n" * 2) as stream:
            await site.entered.wait()
            # A reset instead of an end.
            stream.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        site.proceed.set()
        with trio.fail_after(TIMEOUT):
            while not await ask(address, GET + b"Connection: close\r\n\r\n"):
                await trio.lowlevel.checkpoint()


async def test_disconnect_cancels_the_handler() -> None:
    """The response stream ends at once."""
    site = Site()
    async with served(site.app) as address:
        async with await say(address, STREAM) as stream:
            await receive(stream, lambda seen: b"hello" in seen)
        with trio.fail_after(TIMEOUT):
            await site.left.wait()


async def test_a_client_that_leaves_early_causes_no_error(
    caplog: pytest.LogCaptureFixture,
) -> None:
    """Even at the moment when the response is ready."""
    for turns in range(20):
        site = Site()
        async with served(site.app) as address:
            async with await say(address, b"GET /slow HTTP/1.1\r\nHost: x\r\n\r\n"):
                await site.entered.wait()
            for _ in range(turns):
                await trio.lowlevel.checkpoint()
            site.proceed.set()
            assert await still_serves(address)
    assert caplog.text == ""


# --- stopping ---


async def test_a_stop_does_not_wait_for_event_streams(monkeypatch: pytest.MonkeyPatch) -> None:
    """Fifty open ones, one of them stalled."""
    monkeypatch.setattr(server, "GRACE_SECONDS", 2 * TIMEOUT)
    site = Site()
    streams: list[trio.SocketStream] = []
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(serve, site.app, [listen("127.0.0.1:0")])
        for _ in range(50):
            streams.append(await say(address, STREAM))
            await receive(streams[-1], lambda seen: b"hello" in seen)
        streams.append(await say(address, b"GET /flood HTTP/1.1\r\nHost: x\r\n\r\n"))
        await receive(streams[-1], lambda seen: len(seen) > 100_000)
        began = trio.current_time()
        nursery.cancel_scope.cancel()
    assert trio.current_time() - began < TIMEOUT
    for stream in streams:
        await stream.aclose()


async def test_a_stop_waits_for_active_requests(monkeypatch: pytest.MonkeyPatch) -> None:
    """They get their response."""
    monkeypatch.setattr(server, "GRACE_SECONDS", 2 * TIMEOUT)
    site = Site()
    async with trio.open_nursery() as outer:
        async with trio.open_nursery() as nursery:
            [address] = await nursery.start(serve, site.app, [listen("127.0.0.1:0")])
            stream = await say(address, b"GET /slow HTTP/1.1\r\nHost: x\r\n\r\n")
            await site.entered.wait()
            seen: list[bytes] = []

            async def listen_on() -> None:
                async with stream:
                    seen.append(await receive(stream))

            async def proceed_once_the_stop_has_begun() -> None:
                await trio.testing.wait_all_tasks_blocked()
                site.proceed.set()

            outer.start_soon(listen_on)
            outer.start_soon(proceed_once_the_stop_has_begun)
            began = trio.current_time()
            nursery.cancel_scope.cancel()
        assert trio.current_time() - began < TIMEOUT
    assert seen[0].endswith(b"at last")


async def test_a_stop_waits_for_the_grace_period_only(monkeypatch: pytest.MonkeyPatch) -> None:
    """If a handler does not end."""
    monkeypatch.setattr(server, "GRACE_SECONDS", 0.1)
    site = Site()
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(serve, site.app, [listen("127.0.0.1:0")])
        stream = await say(address, b"GET /slow HTTP/1.1\r\nHost: x\r\n\r\n")
        await site.entered.wait()
        nursery.cancel_scope.cancel()
    await stream.aclose()


# --- HTTPS ---


@asynccontextmanager
async def served_with_tls(app: Any, directory: Path) -> AsyncIterator[tuple[Address, ssl.SSLContext]]:
    """With the context of a client that trusts the certificate."""
    certificate = own_certificate(directory, "127.0.0.1")
    async with trio.open_nursery() as nursery:
        start = partial(serve, tls=server_context(certificate))
        addresses: list[Address] = await nursery.start(start, app, [listen("127.0.0.1:0")])
        yield addresses[0], ssl.create_default_context(cafile=certificate)
        nursery.cancel_scope.cancel()


async def test_serves_https(tmp_path: Path) -> None:
    """Several requests on one connection, and the application knows the scheme."""
    app = Site().app
    app.add_url_rule("/scheme", "scheme", lambda: request.scheme)
    async with (
        served_with_tls(app, tmp_path) as ((_, port), context),
        httpx.AsyncClient(
            verify=context, trust_env=False, base_url=f"https://127.0.0.1:{port}", timeout=TIMEOUT
        ) as client,
    ):
        assert (await client.get("/scheme")).text == "https"
        assert (await client.post("/echo", content=b"x" * 500_000)).text == "500000"
        assert (await client.post("/echo", content=b"x" * 3_000_000)).status_code == 413


async def test_serves_both_on_one_port(tmp_path: Path) -> None:
    """Machines use HTTP. Clients that do not trust the certificate are closed without an error."""
    app = Site().app
    app.add_url_rule("/scheme", "scheme", lambda: request.scheme)
    async with served_with_tls(app, tmp_path) as (address, context):
        assert (await ask(address, b"GET /scheme HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")).endswith(
            b"http"
        )
        for trusted, known in ((ssl.create_default_context(), False), (context, True)):
            async with await trio.open_tcp_stream(*address) as tcp:
                stream = trio.SSLStream(tcp, trusted, server_hostname="127.0.0.1")
                with nullcontext() if known else pytest.raises(trio.BrokenResourceError):
                    await stream.do_handshake()


async def test_a_slow_handshake_times_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tls, "HANDSHAKE_SECONDS", 0.05)
    async with served_with_tls(Site().app, tmp_path) as (address, _):
        with trio.fail_after(TIMEOUT):
            assert await ask(address, b"") == b""
