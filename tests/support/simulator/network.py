"""HTTP and DNS. The API of a node is a function call, and other servers have real sockets on loopback."""

import socket
from functools import lru_cache
from ssl import PEM_cert_to_DER_cert

import httpx
import trio

from deploy.lab.cluster.node.served_certificate import fingerprint_of
from provd.system.http import http_client

REQUEST_SECONDS = 0.004


@lru_cache(256)
def _fingerprint(pem):
    return fingerprint_of(PEM_cert_to_DER_cert(pem.decode()))


class Transport(httpx.AsyncBaseTransport):
    def __init__(self, simulation, is_cut_off, fingerprint, legacy_tls):
        self._simulation = simulation
        self._is_cut_off = is_cut_off
        self._pinned = fingerprint
        self._legacy_tls = legacy_tls
        self._real = None
        self._idle = {}
        """By server: when the kept connection expires, and a function that says whether it is open."""

    async def handle_async_request(self, request):
        url = request.url
        await self._simulation.delay(REQUEST_SECONDS, url.host)
        if self._is_cut_off():
            raise httpx.ConnectError("Network is unreachable")
        server = self._simulation.api_servers.get((url.host, url.port))
        self._simulation.record("api" if server else "http", url.host, f"{request.method} {url.path}")
        if server is None or self._pinned is None or "upgrade" in request.headers:
            self._real = self._real or http_client.open_transport(self._pinned, self._legacy_tls)
            return await self._real.handle_async_request(request)
        is_open = await self._connect(server, request.extensions["timeout"]["connect"])
        headers = [(name.lower(), value) for name, value in request.headers.raw]
        with trio.move_on_after(request.extensions["timeout"]["read"]) as waiting:
            reply = await server.respond_in_task(
                request.method.encode(), url.raw_path, headers, await request.aread()
            )
        if waiting.cancelled_caught:
            raise httpx.ReadTimeout("")
        if reply is None:
            raise httpx.RemoteProtocolError("Server disconnected without sending a response.")
        if reply.status < 400:
            self._idle[server] = trio.current_time() + http_client.LIMITS.keepalive_expiry, is_open
        return httpx.Response(
            reply.status,
            headers=reply.headers,
            stream=httpx.ByteStream(reply.body),
            extensions={"reason_phrase": reply.reason.encode()},
        )

    async def _connect(self, server, seconds):
        expiry, is_open = self._idle.pop(server, (0, None))
        if trio.current_time() < expiry and is_open():
            return is_open
        if server.is_down():
            raise httpx.ConnectError("Connection refused")
        if server.drops_packets_of("127.0.0.1"):
            await trio.sleep(seconds)
            raise httpx.ConnectTimeout("")
        try:
            served = _fingerprint(server.certificate())
        except OSError:
            raise httpx.ConnectError("Connection reset by peer") from None
        if served != (expected := http_client.with_colons(self._pinned.replace(":", ""))):
            raise httpx.ConnectError("") from http_client.CertificateMismatch(expected, served)
        return server.watch_connection()

    async def aclose(self):
        if self._real is not None:
            await self._real.aclose()


class Resolver(trio.abc.HostnameResolver):
    """Knows only `localhost`. Trio resolves numeric addresses itself."""

    async def getaddrinfo(self, host, port, family=0, type=0, proto=0, flags=0):
        await trio.lowlevel.checkpoint()
        if host != b"localhost":
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return socket.getaddrinfo("127.0.0.1", port, family, type, proto, flags)

    async def getnameinfo(self, sockaddr, flags):
        await trio.lowlevel.checkpoint()
        return sockaddr[0], str(sockaddr[1])
