"""HTTPS connections, on the same port as HTTP, and provd's certificate."""

import socket
import ssl
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import trio

from provd.config.provisioning import Config
from provd.system.http import certificate

HANDSHAKE_SECONDS = 10
HANDSHAKE = b"\x16"
"""The first byte of every TLS connection (RFC 8446 §5.1), and of no HTTP request."""


class TlsStream(trio.abc.HalfCloseableStream):
    """A `trio.SSLStream` with the methods of a TCP stream that `server.py` needs."""

    def __init__(self, tcp: trio.SocketStream, context: ssl.SSLContext) -> None:
        self.socket = tcp.socket
        self._tcp = tcp
        self._tls = trio.SSLStream(tcp, context, server_side=True, https_compatible=True)

    async def do_handshake(self) -> None:
        await self._tls.do_handshake()

    async def send_all(self, data: bytes | bytearray | memoryview) -> None:
        await self._tls.send_all(data)

    async def wait_send_all_might_not_block(self) -> None:
        await self._tls.wait_send_all_might_not_block()

    async def send_eof(self) -> None:
        # SSLStream cannot close one direction. HTTP responses have a length, so TCP's end is sufficient.
        await self._tcp.send_eof()

    async def receive_some(self, max_bytes: int | None = None) -> bytes | bytearray:
        return await self._tls.receive_some(max_bytes)

    async def aclose(self) -> None:
        await self._tls.aclose()


async def open_stream(
    tcp: trio.SocketStream, context: ssl.SSLContext
) -> trio.SocketStream | TlsStream | None:
    """Return a TLS stream after its handshake if the client begins with one, else the plain TCP stream.

    None if the client left, is too slow, or does not trust the certificate.
    """
    with suppress(trio.BrokenResourceError), trio.move_on_after(HANDSHAKE_SECONDS):
        first = await tcp.socket.recv(1, socket.MSG_PEEK)
        if first != HANDSHAKE:
            return tcp if first else None
        stream = TlsStream(tcp, context)
        await stream.do_handshake()
        return stream
    return None


def https_context(config: Config) -> ssl.SSLContext:
    """Return the server's TLS context, with the operator's certificate or provd's own.

    Raises `ConfigError`.
    """
    if config.https.certificate_file is not None:
        return certificate.server_context(config.https.certificate_file, config.https.key_file)
    return certificate.server_context(own_certificate(config))


def own_certificate(config: Config) -> Path:
    """Return the path of provd's self-signed certificate, which is created if it is missing."""
    return certificate.own_certificate(config.paths.state_dir, urlsplit(config.dashboard_url).hostname or "")


def fingerprint_to_compare(config: Config) -> str:
    """Return the fingerprint of provd's own certificate, for which browsers warn.

    Empty if it is not in use.
    """
    if not config.shows_own_certificate:
        return ""
    return certificate.fingerprint(own_certificate(config).read_bytes())
