"""The HTTP client of the commands, which are not async: over provd's Unix socket, or to another machine.

It uses the standard library, because importing httpx takes longer than most commands.
"""

import socket
import ssl
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from pathlib import Path
from urllib.parse import quote, urlsplit

from provd.system.http.authorities import system_context

CONNECT_SECONDS = 10.0
READ_SECONDS = 900.0
"""The default read timeout. It is long, because a cancellation returns only when everything is undone."""
PIECE = 1 << 16


class TransportError(Exception):
    """There is no response, or only a part of it."""


@contextmanager
def _as_transport_error() -> Iterator[None]:
    """Turn socket, HTTP and value errors in the block into `TransportError`."""
    try:
        yield
    except (OSError, HTTPException, ValueError) as exc:
        raise TransportError(str(exc) or type(exc).__name__) from exc


class Response:
    """An HTTP response whose body is read on demand. Reading it raises `TransportError`."""

    def __init__(self, response: HTTPResponse) -> None:
        self._response = response
        self.status = response.status
        self.content_type = response.getheader("Content-Type", "")

    def iter_bytes(self) -> Iterator[bytes]:
        """Yield each piece of the body as soon as it arrives. Raises `TransportError` if it is incomplete."""
        with _as_transport_error():
            missing = int(self._response.getheader("Content-Length", "0"))
            while piece := self._response.read1(PIECE):
                missing -= len(piece)
                yield piece
        if missing > 0:  # http.client notices this only for a chunked body.
            raise TransportError(f"the connection was closed {missing} bytes before the end")

    def iter_lines(self) -> Iterator[str]:
        """Yield each complete line of the body as text, without its line break, as soon as it arrives."""
        rest = b""
        for piece in self.iter_bytes():
            *lines, rest = (rest + piece).split(b"\n")
            yield from (line.decode(errors="replace").removesuffix("\r") for line in lines)

    def read(self) -> bytes:
        return b"".join(self.iter_bytes())


class _UnixConnection(HTTPConnection):
    """An HTTP connection over a Unix socket."""

    def __init__(self, path: Path) -> None:
        super().__init__("localhost")
        self._path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(CONNECT_SECONDS)
        self.sock.connect(str(self._path))


class SyncHttpClient:
    """A synchronous HTTP client for one server. Each request has its own connection."""

    def __init__(self, place: str | Path, headers: Mapping[str, str], certificate: str = "") -> None:
        """Prepare requests to `place`, a URL or a socket.

        `certificate` in PEM replaces the system's authorities.
        """
        self._place = place
        self._headers = {"Accept": "*/*", "User-Agent": "provd", **headers}
        self._certificate = certificate
        self._tls: ssl.SSLContext | None = None

    @contextmanager
    def request(
        self,
        method: str,
        target: str,
        body: bytes | None = None,
        headers: Mapping[str, str] | None = None,
        seconds: float = READ_SECONDS,
    ) -> Iterator[Response]:
        """Send a request on a new connection, and yield the response, whatever its status.

        `seconds` is how long the server may be silent. Raises `TransportError`.
        """
        with ExitStack() as stack:
            with _as_transport_error():
                connection, prefix = self._connection()
                stack.enter_context(closing(connection)).connect()
                path = quote(prefix + target, safe="%/?=&:@+,")
                # A server that refuses a large body closes early. Its response says why.
                with suppress(ConnectionError, ssl.SSLEOFError):
                    connection.request(method, path, body, {**self._headers, **(headers or {})})
                connection.sock.settimeout(seconds)
                _notice_dead_server(connection.sock)
                response = stack.enter_context(connection.getresponse())
            yield Response(response)

    def _connection(self) -> tuple[HTTPConnection, str]:
        """Return an unopened connection to the socket or URL, and provd's path prefix behind a proxy."""
        if isinstance(self._place, Path):
            return _UnixConnection(self._place), ""
        url = urlsplit(self._place)
        if url.scheme not in ("http", "https") or not url.hostname:
            raise ValueError("that is not an address like https://provd.lan:8080")
        prefix = url.path.rstrip("/")
        if url.scheme == "http":
            return HTTPConnection(url.hostname, url.port or 80, CONNECT_SECONDS), prefix
        tls = self._tls = self._tls or _tls_context(self._certificate)
        return HTTPSConnection(url.hostname, url.port or 443, timeout=CONNECT_SECONDS, context=tls), prefix


def _notice_dead_server(sock: socket.socket) -> None:
    """Let TCP end a long wait if the server's machine is gone. Linux then needs about 12 minutes."""
    if sock.family != socket.AF_UNIX and hasattr(socket, "TCP_KEEPIDLE"):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 60)


def _tls_context(certificate: str) -> ssl.SSLContext:
    """Return a TLS client context that trusts only this PEM certificate, or the system's CAs if empty."""
    if not certificate:
        return system_context()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    # Trust exactly this certificate, whoever signed it.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.load_verify_locations(cadata=certificate)
    return context
