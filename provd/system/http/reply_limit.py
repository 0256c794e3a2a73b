"""Limits the size of HTTP replies, also after unpacking. httpx would read and unpack a body of any size."""

import zlib
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

import trio
from attrs import frozen
from httpx import AsyncBaseTransport, AsyncByteStream, DecodingError, HTTPError, Request, Response

LARGEST_REPLY = 16 << 20
UNLIMITED = {"provd_unlimited": True}
"""The `extensions` of a request whose caller limits the raw body itself."""


class ReplyTooLarge(HTTPError):
    def __init__(self) -> None:
        super().__init__(f"its reply is larger than the limit of {LARGEST_REPLY >> 20} MiB")


@frozen(eq=False)
class LimitedTransport(AsyncBaseTransport):
    inner: AsyncBaseTransport

    async def handle_async_request(self, request: Request) -> Response:
        response = await self.inner.handle_async_request(request)
        if not UNLIMITED.items() <= request.extensions.items():
            assert isinstance(response.stream, AsyncByteStream)
            is_packed = response.headers.pop("Content-Encoding", "").lower() in ("gzip", "x-gzip", "deflate")
            response.stream = _LimitedBody(response.stream, is_packed)
        return response

    async def aclose(self) -> None:
        await self.inner.aclose()


@frozen(eq=False)
class _LimitedBody(AsyncByteStream):
    inner: AsyncByteStream
    is_packed: bool

    async def __aiter__(self) -> AsyncIterator[bytes]:
        """Yield the whole body. Raises `ReplyTooLarge` as soon as it has more than `LARGEST_REPLY` bytes."""
        body = bytearray()
        async with until_ended(aiter(self.inner)) as pieces:
            async for piece in pieces:
                body += piece
                if len(body) > LARGEST_REPLY:
                    raise ReplyTooLarge
        yield _unpacked(body) if self.is_packed else bytes(body)

    async def aclose(self) -> None:
        await self.inner.aclose()


def _unpacked(body: bytearray) -> bytes:
    unpacker = zlib.decompressobj(wbits=32 + zlib.MAX_WBITS)
    try:
        content = unpacker.decompress(body, LARGEST_REPLY + 1)
    except zlib.error as exc:
        raise DecodingError(str(exc)) from exc
    if len(content) > LARGEST_REPLY:
        raise ReplyTooLarge
    if body and not unpacker.eof:
        raise DecodingError("the packed reply is incomplete")
    return content


@asynccontextmanager
async def until_ended(pieces: AsyncIterator[bytes]) -> AsyncIterator[AsyncIterator[bytes]]:
    """Yield httpx's iterator over a body, and end it afterwards. The caller may stop before the end."""
    try:
        yield pieces
    finally:
        # `aclose` would not end httpx's inner generators. A cancellation passes through all of them.
        with trio.move_on_after(0, shield=True), suppress(HTTPError):
            async for _ in pieces:
                pass
