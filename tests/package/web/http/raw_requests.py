"""HTTP requests as bytes, also invalid and incomplete ones."""

from collections.abc import Callable
from contextlib import suppress

import trio

from provd.web.http.server import Address
from support.timeouts import TIMEOUT


async def say(address: Address, data: bytes) -> trio.SocketStream:
    stream = await trio.open_tcp_stream(*address)
    await stream.send_all(data)
    return stream


async def receive(stream: trio.SocketStream, enough: Callable[[bytearray], bool] = lambda _: False) -> bytes:
    """Receive until the end of the connection, or until `enough`. A reset counts as the end."""
    seen = bytearray()
    with trio.fail_after(TIMEOUT), suppress(trio.BrokenResourceError):
        while not enough(seen) and (data := await stream.receive_some(1 << 20)):
            seen += data
    return bytes(seen)


async def ask(address: Address, data: bytes) -> bytes:
    """Send one request, and receive until the server closes."""
    async with await say(address, data) as stream:
        return await receive(stream)


def head_and_body(answer: bytes) -> tuple[str, dict[str, str], bytes]:
    """The status line, the headers with names in lower case, and the body."""
    head, _, body = answer.partition(b"\r\n\r\n")
    status, *lines = head.decode().split("\r\n")
    return status, {k.lower(): v for k, v in (line.split(": ", 1) for line in lines)}, body
