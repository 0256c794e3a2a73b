"""The HTTP client of the daemon. Commands use `command_http.py`.

Clients ignore proxies and passwords from the environment and do not follow redirects. A self-signed
certificate is verified by its SHA-256 fingerprint during the TLS handshake, before any data is sent.
Each reply has the limit of `reply_limit.py`.
"""

import hashlib
import hmac
import os
import socket
import ssl
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import cast

from httpx import (
    URL,
    AsyncBaseTransport,
    AsyncClient,
    AsyncHTTPTransport,
    ConnectError,
    ConnectTimeout,
    DigestAuth,
    HTTPError,
    InvalidURL,
    Limits,
    PoolTimeout,
    ReadError,
    ReadTimeout,
    RemoteProtocolError,
    Request,
    Response,
    Timeout,
    WriteError,
    WriteTimeout,
)

from provd.system.http.authorities import system_context
from provd.system.http.http_connections import Connections
from provd.system.http.reply_limit import LimitedTransport

__all__ = [
    "DROPPED",
    "NOT_SENT",
    "URL",
    "AsyncBaseTransport",
    "AsyncClient",
    "CertificateMismatch",
    "DigestAuth",
    "HTTPError",
    "InvalidURL",
    "Request",
    "Response",
    "causes",
    "describe_failure",
    "find_mismatch",
    "find_untrusted",
    "open_client",
]

# Timeouts in seconds for each step; the caller limits the whole request. The read timeout exceeds the 30 s
# that pveproxy waits for another cluster node. pveproxy closes idle connections after 5 s (pve-http-server).
TIMEOUT = Timeout(10.0, read=45.0)
LIMITS = Limits(max_connections=20, max_keepalive_connections=5, keepalive_expiry=4.0)

DROPPED = (ReadError, WriteError, RemoteProtocolError)
"""The errors that mean that the server has closed an open connection before its response was complete."""

NOT_SENT = (ConnectError, ConnectTimeout, PoolTimeout)
"""The errors that come before the first byte of a request, also those of DNS and the TLS handshake."""

TIMEOUTS: dict[type[BaseException], str] = {
    ConnectTimeout: f"no connection within {TIMEOUT.connect:.0f} s",
    ReadTimeout: f"connected, but no response within {TIMEOUT.read:.0f} s",
    WriteTimeout: f"connected, but sending timed out after {TIMEOUT.write:.0f} s",
    PoolTimeout: "too many concurrent requests",
}
"""Messages for httpx errors without text."""


class CertificateMismatch(ssl.SSLError):
    """The server's certificate has the wrong fingerprint. httpx wraps this error; see `find_mismatch`.

    A subclass of `SSLError`, which Trio and httpcore expect from a handshake.
    """

    def __init__(self, expected: str, actual: str) -> None:
        super().__init__(f"the certificate has the SHA-256 fingerprint {actual}, expected was {expected}")
        self.expected = expected
        self.actual = actual


def open_client(*, fingerprint: str | None = None, legacy_tls: bool = False) -> AsyncClient:
    """Return an HTTP client for `async with`. Its requests raise `HTTPError` and `InvalidURL`.

    `fingerprint` is the SHA-256 of the server's certificate in hexadecimal, with or without colons. It
    replaces all other checks of the certificate. Without it, the system's certificate authorities are used.

    `legacy_tls` is for the firmware of power devices. Intel AMT lacks secure renegotiation (RFC 5746), and
    its older versions have only RSA key exchange, which most builds of Python leave out.
    """
    transport = LimitedTransport(OPEN_TRANSPORT.get()(fingerprint, legacy_tls))
    return AsyncClient(
        transport=transport,
        headers={"Accept-Encoding": "gzip"},
        timeout=TIMEOUT,
        follow_redirects=False,
        trust_env=False,
    )


def open_transport(fingerprint: str | None, legacy_tls: bool) -> AsyncBaseTransport:
    """Return the transport of `open_client` that uses the real network."""
    if fingerprint is None:
        return _SystemTrust(legacy_tls=legacy_tls)
    return _open_transport(pinned_context(fingerprint), legacy_tls=legacy_tls)


TransportOpener = Callable[[str | None, bool], AsyncBaseTransport]
OPEN_TRANSPORT = ContextVar[TransportOpener]("open_transport", default=open_transport)


def _open_transport(verify: ssl.SSLContext, *, legacy_tls: bool) -> AsyncHTTPTransport:
    """Return an httpx transport with this TLS context. `legacy_tls` also allows old ciphers and servers."""
    if legacy_tls:
        verify.options |= ssl.OP_NO_RENEGOTIATION | ssl.OP_LEGACY_SERVER_CONNECT
        verify.set_ciphers("DEFAULT")
    transport = AsyncHTTPTransport(verify=verify, limits=LIMITS, trust_env=False)
    transport._pool._network_backend = Connections()  # httpx has no public option for it
    return transport


class _SystemTrust(AsyncBaseTransport):
    """A transport that verifies servers with the system's certificate authorities.

    It loads them at the first request with TLS, because that blocks for up to 0.1 s.
    """

    def __init__(self, *, legacy_tls: bool) -> None:
        self._legacy_tls = legacy_tls
        self._plain = _open_transport(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), legacy_tls=False)
        self._secure: AsyncHTTPTransport | None = None

    async def handle_async_request(self, request: Request) -> Response:
        """Send a request over the plain or the TLS transport. The latter is created at its first use."""
        if request.url.scheme == "http":
            return await self._plain.handle_async_request(request)
        if self._secure is None:
            self._secure = _open_transport(system_context(), legacy_tls=self._legacy_tls)
        return await self._secure.handle_async_request(request)

    async def aclose(self) -> None:
        await self._plain.aclose()
        if self._secure is not None:
            await self._secure.aclose()


async def find_untrusted(origin: str, *, legacy_tls: bool = False) -> str | None:
    """Return the fingerprint of a server's certificate, or None if the system trusts it.

    Raises `HTTPError`.
    """
    try:
        async with open_client(legacy_tls=legacy_tls) as client:
            await client.head(origin)
    except HTTPError as exc:
        if not any(isinstance(cause, ssl.SSLCertVerificationError) for cause in causes(exc)):
            raise
    else:
        return None
    try:
        async with open_client(fingerprint="00" * 32, legacy_tls=legacy_tls) as client:
            await client.head(origin)
    except HTTPError as exc:
        if (mismatch := find_mismatch(exc)) is not None:
            return mismatch.actual
        raise
    raise AssertionError("no certificate has this fingerprint")


def pinned_context(fingerprint: str) -> ssl.SSLContext:
    """Return a TLS context that raises `CertificateMismatch` unless the certificate has this SHA-256."""
    expected = with_colons(fingerprint.replace(":", ""))

    class Pinned(ssl.SSLObject):
        def do_handshake(self) -> None:
            """Make the TLS handshake, then raise `CertificateMismatch` unless the fingerprint matches."""
            super().do_handshake()
            leaf = self.getpeercert(binary_form=True) or b""
            actual = with_colons(hashlib.sha256(leaf).hexdigest())
            if not hmac.compare_digest(actual.encode(), expected.encode()):
                raise CertificateMismatch(expected, actual)

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE  # the comparison above is the verification
    context.sslobject_class = Pinned
    return context


def with_colons(digits: str) -> str:
    """Format a fingerprint like Proxmox and openssl: upper-case pairs with colons."""
    return ":".join(digits[i : i + 2] for i in range(0, len(digits), 2)).upper()


def find_mismatch(exc: BaseException) -> CertificateMismatch | None:
    """Return the `CertificateMismatch` that caused an error, or None."""
    return next((cause for cause in causes(exc) if isinstance(cause, CertificateMismatch)), None)


def describe_failure(exc: BaseException) -> str:
    """Return a short message for a failed request: that of the innermost cause with a text.

    The outer errors from httpx and httpcore are often empty. The message may quote the server, but never the
    request.
    """
    chain = list(causes(exc))
    if mismatch := find_mismatch(exc):
        return mismatch.args[0]  # type: ignore[no-any-return]
    for cause in chain:
        if text := TIMEOUTS.get(type(cause)):
            return text
    for cause in reversed(chain):
        if isinstance(cause, BaseExceptionGroup):  # one attempt per address
            phrases = [describe_failure(cast("BaseException", attempt)) for attempt in cause.exceptions]
            return ", ".join(dict.fromkeys(phrases))
        if text := " ".join(phrase(cause).split()):
            return text[:300]
    return type(exc).__name__


def phrase(exc: BaseException) -> str:
    """Return a readable message for one TLS, socket or other error, without its causes."""
    if isinstance(exc, ssl.SSLCertVerificationError):
        return f"the certificate is not trusted: {exc.verify_message}"
    if isinstance(exc, ssl.SSLError) and exc.reason:
        return f"TLS failed: {exc.reason.replace('_', ' ').lower()}"
    if isinstance(exc, OSError) and exc.errno and not isinstance(exc, (ssl.SSLError, socket.gaierror)):
        return os.strerror(exc.errno)  # without the address that Trio adds
    return str(exc)


def causes(exc: BaseException | None) -> Iterator[BaseException]:
    """Yield the error and its causes, outermost first.

    `__context__` is followed only for httpcore, whose connection pool raises `from None`. Elsewhere it may be
    an unrelated error of the caller.
    """
    seen: set[int] = set()
    while exc is not None and id(exc) not in seen:
        seen.add(id(exc))
        yield exc
        hidden = exc.__context__ if type(exc).__module__.startswith("httpcore") else None
        exc = hidden if exc.__cause__ is None else exc.__cause__
