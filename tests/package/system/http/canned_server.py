"""A server that sends the same bytes to each client."""

import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial

import trio
from attrs import frozen


@frozen
class Server:
    port: int
    received: bytearray
    """Everything that was said to it, after TLS where there is TLS."""


@asynccontextmanager
async def serving(answer: bytes, context: ssl.SSLContext | None = None) -> AsyncIterator[Server]:
    """A server that reads a request head, sends `answer`, and closes."""
    received = bytearray()

    async def serve(plain: trio.SocketStream) -> None:
        stream: trio.abc.Stream = plain
        if context is not None:
            stream = trio.SSLStream(plain, context, server_side=True, https_compatible=True)
        try:
            while b"\r\n\r\n" not in received and (data := await stream.receive_some(4096)):
                received.extend(data)
            await stream.send_all(answer)
            await stream.aclose()
        except trio.BrokenResourceError:
            await trio.aclose_forcefully(stream)

    async with trio.open_nursery() as nursery:
        [listener] = await nursery.start(partial(trio.serve_tcp, serve, 0, host="127.0.0.1"))
        yield Server(listener.socket.getsockname()[1], received)
        nursery.cancel_scope.cancel()
