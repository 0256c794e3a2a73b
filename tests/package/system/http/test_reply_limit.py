"""No reply of a server fills provd's memory."""

import gzip
import resource
import sys
import zlib
from functools import partial

import pytest
import trio

from package.system.http.canned_server import serving
from provd.system.http.http_client import HTTPError, open_client
from provd.system.http.reply_limit import LARGEST_REPLY, ReplyTooLarge

MIB = 1 << 20
CLIENT = """
import sys, trio
from provd.system.http.http_client import HTTPError, describe_failure, open_client
async def main():
    async with open_client() as client:
        try:
            await client.get(sys.argv[1])
        except HTTPError as error:
            print(describe_failure(error))
trio.run(main)
"""


def reply(body, encoding="identity"):
    return f"HTTP/1.1 200 OK\r\nContent-Encoding: {encoding}\r\n\r\n".encode() + body


def packed_zeros(mib):
    packer = zlib.compressobj(1, wbits=31)
    return b"".join(packer.compress(bytes(MIB)) for _ in range(mib)) + packer.flush()


async def content_of(answer):
    async with serving(answer) as server, open_client() as client:
        try:
            return (await client.get(f"http://127.0.0.1:{server.port}/")).content
        except HTTPError as error:
            return error


@pytest.mark.parametrize(("encoding", "pack"), [("identity", bytes), ("gzip", gzip.compress)])
async def test_the_limit_is_exact(encoding, pack):
    assert await content_of(reply(pack(bytes(LARGEST_REPLY)), encoding)) == bytes(LARGEST_REPLY)
    assert isinstance(await content_of(reply(pack(bytes(LARGEST_REPLY + 1)), encoding)), ReplyTooLarge)


@pytest.mark.parametrize("body", [b"no gzip", gzip.compress(bytes(range(256)) * 9)[:-20]])
async def test_a_damaged_or_incomplete_body_is_an_error(body):
    assert isinstance(await content_of(reply(body, "gzip")), HTTPError)


@pytest.mark.parametrize("kind", ["endless", "packed", "packed twice"])
async def test_a_huge_reply_is_refused_or_left_packed_under_a_cap_on_memory(kind):
    async def serve(stream):
        await stream.receive_some()
        try:
            if kind == "packed twice":
                await stream.send_all(reply(gzip.compress(packed_zeros(300)), "gzip, gzip"))
            elif kind == "packed":
                await stream.send_all(reply(packed_zeros(300), "gzip"))
            else:
                await stream.send_all(reply(b""))
                while True:
                    await stream.send_all(bytes(MIB))
        except trio.BrokenResourceError:
            pass

    async with trio.open_nursery() as nursery:
        [listener] = await nursery.start(partial(trio.serve_tcp, serve, 0, host="127.0.0.1"))
        done = await trio.run_process(
            [sys.executable, "-c", CLIENT, f"http://127.0.0.1:{listener.socket.getsockname()[1]}/"],
            capture_stdout=True,
            preexec_fn=partial(resource.setrlimit, resource.RLIMIT_DATA, (200 * MIB, 200 * MIB)),
        )
        nursery.cancel_scope.cancel()
    assert (b"larger than the limit of 16 MiB" in done.stdout) == (kind != "packed twice")
