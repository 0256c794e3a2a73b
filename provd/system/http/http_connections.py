"""Closes connections whose TLS handshake is cancelled.

httpcore 1.0 closes a connection after a failed handshake, but leaves a cancelled one open until it is garbage
collected. The `timeout` parameters are part of httpcore's interface.
"""

import ssl
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

import httpcore
import trio
from attrs import frozen

CLOSE_SECONDS = 1.0


@frozen(eq=False)
class ClosingStream(httpcore.AsyncNetworkStream):
    """A wrapper of an httpcore stream that closes it if its TLS handshake fails or is cancelled."""

    inner: httpcore.AsyncNetworkStream

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:  # noqa: ASYNC109
        return await self.inner.read(max_bytes, timeout)

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:  # noqa: ASYNC109
        await self.inner.write(buffer, timeout)

    async def aclose(self) -> None:
        await self.inner.aclose()

    async def start_tls(
        self,
        ssl_context: ssl.SSLContext,
        server_hostname: str | None = None,
        timeout: float | None = None,  # noqa: ASYNC109
    ) -> httpcore.AsyncNetworkStream:
        """Make the TLS handshake, and return the encrypted stream.

        A failure or cancellation closes the connection.
        """
        try:
            return await self.inner.start_tls(ssl_context, server_hostname, timeout)
        except BaseException:
            with trio.move_on_after(CLOSE_SECONDS, shield=True):
                await self.inner.aclose()
            raise

    def get_extra_info(self, info: str) -> Any:
        return self.inner.get_extra_info(info)


class Connections(httpcore.TrioBackend):
    """The Trio backend of httpcore, with each TCP connection wrapped in `ClosingStream`."""

    async def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,  # noqa: ASYNC109
        local_address: str | None = None,
        socket_options: Iterable[Any] | None = None,
    ) -> httpcore.AsyncNetworkStream:
        """Open a TCP connection, wrapped in `ClosingStream`. An invalid host name raises `ConnectError`."""
        with suppress(UnicodeError):  # The resolver raises it for a name like a..b, as in a redirect.
            return ClosingStream(
                await super().connect_tcp(host, port, timeout, local_address, socket_options)
            )
        raise httpcore.ConnectError("the host name is invalid")
