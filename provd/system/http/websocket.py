"""A WebSocket client (RFC 6455) on a connection of the HTTP client."""

from base64 import b64encode
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from secrets import token_bytes

import httpcore
from attrs import define, field
from wsproto.connection import Connection, ConnectionType
from wsproto.events import BytesMessage, CloseConnection, Ping, TextMessage

from provd.system.http.http_client import AsyncClient, HTTPError
from provd.system.http.reply_limit import LARGEST_REPLY, ReplyTooLarge

LARGEST_READ = 64 * 1024


@define(eq=False)
class WebSocket:
    _stream: httpcore.AsyncNetworkStream
    _protocol: Connection = field(factory=lambda: Connection(ConnectionType.CLIENT))
    _received: int = 0

    async def send(self, data: bytes) -> None:
        """Send the data as one binary message. Raises `HTTPError`."""
        await self._write(self._protocol.send(BytesMessage(data)))

    async def receive(self) -> bytes:
        """Wait for the next data from the server, and answer pings meanwhile.

        Raises `HTTPError` if the connection is lost, if the server closes it, and past `LARGEST_REPLY`.
        """
        while True:
            for event in self._protocol.events():
                match event:
                    case BytesMessage(data=data):
                        return bytes(data)
                    case TextMessage(data=text):
                        return text.encode()
                    case Ping():
                        await self._write(self._protocol.send(event.response()))
                    case CloseConnection(code=code):
                        raise HTTPError(f"the WebSocket was closed with code {code}")
            try:
                data = await self._stream.read(LARGEST_READ)
            except (httpcore.NetworkError, httpcore.TimeoutException) as exc:
                raise HTTPError(f"the WebSocket was lost: {exc}") from exc
            self._received += len(data)
            if self._received > LARGEST_REPLY:
                raise ReplyTooLarge
            self._protocol.receive_data(data or None)

    async def _write(self, data: bytes) -> None:
        """Write raw bytes to the connection. Raises `HTTPError` if it is lost."""
        try:
            await self._stream.write(data)
        except (httpcore.NetworkError, httpcore.TimeoutException) as exc:
            raise HTTPError(f"the WebSocket was lost: {exc}") from exc


@asynccontextmanager
async def open_websocket(
    client: AsyncClient, url: str, headers: Mapping[str, str]
) -> AsyncIterator[WebSocket]:
    """Upgrade a GET request for `url` to a WebSocket, and yield it. Raises `HTTPError`."""
    handshake = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": b64encode(token_bytes(16)).decode(),
    }
    async with client.stream("GET", url, headers={**headers, **handshake}) as response:
        if response.status_code != 101:
            raise HTTPError(f"no WebSocket: {response.status_code} {response.reason_phrase}")
        yield WebSocket(response.extensions["network_stream"])
