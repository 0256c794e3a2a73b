"""The image server with real sockets and curl."""

import logging
import os
import re
import socket
import struct
import subprocess
from collections.abc import AsyncIterator, Iterator
from contextlib import ExitStack, asynccontextmanager, suppress
from mmap import mmap
from pathlib import Path

import pytest
import trio
import trio.testing
from attrs import define, field
from hypothesis import given, settings
from hypothesis import strategies as st
from trio.testing import MockClock

from package.web.http.hanging_disk import hanging_disk
from package.web.http.raw_requests import ask, head_and_body, receive, say
from provd.baremetal.images.composite_file import CompositeFile, Extent
from provd.baremetal.images.downloads import DownloadProgress, Downloads
from provd.baremetal.images.installer_access import Served
from provd.domain.errors import BadImage
from provd.domain.hosts import HostId, OperationId
from provd.web.http import image_server, sendfile
from provd.web.http.image_server import Address, serve
from provd.web.http.sendfile import in_page_cache
from provd.web.http.server import listen
from support.timeouts import TIMEOUT

TOKEN = "7-0123456789abcdef"
ETAG = '"a-tag"'
BIG = 32 << 20
"""More than the kernel keeps for a reader that does not read."""


@define
class Library:
    """The served files, for every client with the token."""

    files: dict[str, CompositeFile] = field(factory=dict)
    asked: list[str] = field(factory=list)

    def find(self, token: str, name: str) -> Served | None:
        self.asked.append(name)
        if name == "bug":
            raise LookupError("a bug")
        if name == "gone":
            raise BadImage("the image is gone: import it again")
        if token != TOKEN or name not in self.files:
            return None
        return Served(name=name, file=self.files[name], host_id=HostId(1), operation_id=OperationId(7))


@define
class Site:
    shelf: Library
    content: dict[str, bytes]
    told: list[DownloadProgress] = field(factory=list)

    @property
    def downloads(self) -> Downloads:
        return Downloads(self.told.append)


def make_site(directory: Path) -> Site:
    """`plain` is a file, `mixed` has bytes and parts of files, and `big` is larger than any buffer."""
    text = os.urandom(300_000)
    (directory / "text").write_bytes(text)
    (directory / "big").touch()
    os.truncate(directory / "big", BIG)
    mixed = (
        b"head",
        Extent(directory / "text", 5, 250_000),
        b"middle",
        Extent(directory / "text", 0, 7),
        b"end",
    )
    files = {
        "plain": (Extent(directory / "text", 0, len(text)),),
        "mixed": mixed,
        "big": (Extent(directory / "big", 0, BIG),),
        "bytes.only": (b"hello",),
    }
    content = {
        "plain": text,
        "mixed": b"head" + text[5:250_005] + b"middle" + text[:7] + b"end",
        "bytes.only": b"hello",
    }
    return Site(Library({name: CompositeFile(parts, ETAG) for name, parts in files.items()}), content)


@pytest.fixture
def site(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> Iterator[Site]:
    caplog.set_level(logging.DEBUG)
    yield make_site(tmp_path)
    assert TOKEN not in caplog.text


@asynccontextmanager
async def served(site: Site, downloads: Downloads | None = None) -> AsyncIterator[Address]:
    async with trio.open_nursery() as nursery:
        addresses: list[Address] = await nursery.start(
            serve, site.shelf, downloads or site.downloads, [listen("127.0.0.1:0")]
        )
        yield addresses[0]
        nursery.cancel_scope.cancel()


def get(name: str, *headers: str, method: str = "GET", version: str = "1.1") -> bytes:
    lines = [f"{method} /{TOKEN}/{name} HTTP/{version}", "Host: x", *headers, "", ""]
    return "\r\n".join(lines).encode()


CLOSE = "Connection: close"


async def still_serves(address: Address) -> bool:
    with trio.fail_after(TIMEOUT):
        return (await ask(address, get("bytes.only", CLOSE))).endswith(b"hello")


async def curl(*arguments: str) -> bytes:
    done = await trio.run_process(
        ["curl", "-sS", "--max-time", str(TIMEOUT), *arguments], capture_stdout=True
    )
    return done.stdout


# --- what is answered ---


async def test_serves_on_a_python_without_optional_constants(site, monkeypatch):
    monkeypatch.delattr(socket, "TCP_NOTSENT_LOWAT", raising=False)
    async with served(site) as (host, port):
        assert await curl(f"http://{host}:{port}/{TOKEN}/mixed") == site.content["mixed"]


@pytest.mark.parametrize("name", ["plain", "mixed", "bytes.only"])
async def test_curl_gets_every_byte(site: Site, name: str) -> None:
    """Of files, composite files and plain bytes. HEAD has the same headers."""
    async with served(site) as (host, port):
        url = f"http://{host}:{port}/{TOKEN}/{name}"
        assert await curl(url) == site.content[name]
        status, headers, body = head_and_body(await curl("-I", url))
    assert status == "HTTP/1.1 200 OK"
    assert body == b""
    assert headers["content-length"] == str(len(site.content[name]))
    assert headers["etag"] == ETAG
    assert headers["accept-ranges"] == "bytes"
    assert "date" in headers


@pytest.mark.parametrize(
    "asked", ["0-0", "2-", "-5", "3-6", "250000-250007", "250003-", "-9999999", "0-9" + 30 * "9"]
)
async def test_curl_gets_ranges_across_the_borders_of_parts(site: Site, asked: str) -> None:
    """With the right Content-Range."""
    whole = site.content["mixed"]
    first, last = (int(end) if end else None for end in asked.split("-"))
    start, stop = (first, None if last is None else last + 1) if first is not None else (-(last or 0), None)
    async with served(site) as (host, port):
        url = f"http://{host}:{port}/{TOKEN}/mixed"
        status, headers, body = head_and_body(await curl("-i", "-r", asked, url))
    expected = whole[start:stop]
    assert status == "HTTP/1.1 206 Partial Content"
    assert body == expected
    offset = whole.index(expected) if len(expected) > 4 else len(whole[:start])
    assert headers["content-range"] == f"bytes {offset}-{offset + len(expected) - 1}/{len(whole)}"


async def test_curl_resumes(site: Site, tmp_path: Path) -> None:
    """`curl -C -` completes a partial file. It counts as one download."""
    target = tmp_path / "target"
    whole = site.content["mixed"]
    downloads = site.downloads
    async with served(site, downloads) as address:
        async with await say(address, get("mixed", "Range: bytes=0-99999", CLOSE)) as stream:
            target.write_bytes(head_and_body(await receive(stream))[2])
        assert site.told == []
        await curl("-C", "-", "-o", str(target), f"http://{address[0]}:{address[1]}/{TOKEN}/mixed")
        await trio.testing.wait_all_tasks_blocked()
        assert target.read_bytes() == whole
    [progress] = site.told
    assert progress.complete
    assert progress.sent == len(whole)
    assert progress.total == len(whole)
    assert progress.name == "mixed"
    assert progress.address == "127.0.0.1"


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        (["Range: bytes=300000-"], 416),
        (["Range: bytes=-0"], 416),
        (["Range: bytes=5-4"], 200),
        (["Range: bytes=0-1,4-5"], 200),
        (["Range: bytes=0-1", "Range: bytes=4-5"], 200),
        (["Range: lines=0-1"], 200),
        (["Range: BYTES=0-1"], 206),
        (["Range: bytes=0-1", f"If-Range: {ETAG}"], 206),
        (["Range: bytes=0-1", 'If-Range: "other"'], 200),
        (["Range: bytes=0-1", f"If-Range: W/{ETAG}"], 200),
        (["Range: bytes=0-1", "If-Range: Sat, 29 Oct 1994 19:43:31 GMT"], 200),
        (["Range: bytes=900000-", 'If-Range: "other"'], 200),
        ([f"If-None-Match: {ETAG}"], 304),
        ([f'If-None-Match: "other", W/{ETAG}'], 304),
        (["If-None-Match: *"], 304),
        (['If-None-Match: "other"'], 200),
        ([f"If-Match: {ETAG}"], 200),
        (["If-Match: *"], 200),
        ([f'If-Match: "other",{ETAG}', "Range: bytes=0-1"], 206),
        (['If-Match: "other"'], 412),
        ([f"If-Match: W/{ETAG}"], 412),
        (["If-Match: nonsense", f"If-None-Match: {ETAG}"], 412),
        ([f"If-None-Match: {ETAG}", "Range: bytes=0-1"], 304),
    ],
)
async def test_conditions_and_ranges(site: Site, headers: list[str], status: int) -> None:
    """The table of RFC 9110 §13.2.2, on one persistent connection."""
    async with served(site) as address:
        answer = await ask(address, get("plain", *headers) + get("bytes.only", CLOSE))
    first = answer[: answer.rindex(b"HTTP/1.1 ")]
    second = answer[answer.rindex(b"HTTP/1.1 ") :]
    line, fields, body = head_and_body(first)
    assert line.startswith(f"HTTP/1.1 {status} ")
    assert body == {200: site.content["plain"], 206: site.content["plain"][:2]}.get(status, b"")
    assert fields.get("content-length") == (None if status == 304 else str(len(body)))
    assert fields.get("content-range") == {416: "bytes */300000", 206: "bytes 0-1/300000"}.get(status)
    assert second.endswith(b"hello")


async def test_head_ignores_a_range(site: Site) -> None:
    """Ranges are defined for GET only (RFC 9110 §14.2)."""
    async with served(site) as address:
        status, headers, _ = head_and_body(
            await ask(address, get("plain", "Range: bytes=0-1", CLOSE, method="HEAD"))
        )
    assert status == "HTTP/1.1 200 OK"
    assert headers["content-length"] == "300000"


async def test_supports_http_1_0(site: Site) -> None:
    """With and without a Host header. The connection is closed."""
    async with served(site) as address:
        for request in (get("plain", version="1.0"), f"GET /{TOKEN}/plain HTTP/1.0\r\n\r\n".encode()):
            assert head_and_body(await ask(address, request))[2] == site.content["plain"]


async def test_supports_absolute_urls(site: Site) -> None:
    """As required by RFC 9112 §3.2.2."""
    async with served(site) as address:
        request = f"GET http://x:1/{TOKEN}/bytes.only HTTP/1.1\r\nHost: x\r\n{CLOSE}\r\n\r\n".encode()
        assert (await ask(address, request)).endswith(b"hello")


async def test_pipelined_requests_are_answered_in_order(site: Site) -> None:
    """Ten at once."""
    names = ["mixed", "bytes.only"] * 5
    requests = b"".join(get(name) for name in names[:-1]) + get(names[-1], CLOSE)
    async with served(site) as address:
        answer = await ask(address, requests)
    for name in names:
        length = len(site.content[name])
        start = answer.index(b"\r\n\r\n") + 4
        assert answer[start : start + length] == site.content[name]
        answer = answer[start + length :]
    assert answer == b""


# --- what is refused ---


async def test_all_rejections_are_identical(site: Site) -> None:
    """For wrong tokens, names and paths. They are delayed."""
    targets = [
        "/", f"/{TOKEN}", f"/{TOKEN}/", f"/{TOKEN}/nothing", "/8-0123456789abcdef/plain", f"/{TOKEN}/plain/",
        f"//{TOKEN}/plain", f"/{TOKEN}/plain?x", f"/{TOKEN}/%70lain", f"/{TOKEN}/../{TOKEN}/plain",
        f"/{TOKEN}/{'x' * 200}", "*", "x:80", "/favicon.ico",
    ]  # fmt: skip
    answers = set()
    async with served(site) as address:
        began = trio.current_time()

        async def collect(target: str) -> None:
            answer = await ask(address, f"GET {target} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
            answers.add(re.sub(rb"date: [^\r]*", b"", answer, flags=re.IGNORECASE))
            assert trio.current_time() - began >= image_server.REFUSAL_SECONDS

        async with trio.open_nursery() as nursery:
            for target in targets:
                nursery.start_soon(collect, target)
    [answer] = answers
    assert answer.startswith(b"HTTP/1.1 404 Not Found")


@pytest.mark.parametrize(
    ("request_", "status"),
    [
        (get("plain", method="DELETE"), 405),
        (get("plain", "Content-Length: 5", method="POST") + b"hello", 405),
        (get("plain", "Content-Length: 500000", method="PUT") + b"z" * 500_000, 405),
        (get("plain", "Transfer-Encoding: chunked", method="POST") + b"ZZ\r\n", 405),
        (get("plain", "Content-Length: 5") + b"hello", 400),
        (get("plain", "Content-Length: 5"), 400),
        (get("plain", "Content-Length: 5", "Expect: 100-continue"), 400),
        (b"GET / HTTP/1.1\r\n\r\n", 400),
        (b"nonsense\r\n\r\n", 400),
        (b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + bytes(500), 400),
        (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 405),
        (get("plain", "X: " + "y" * 20_000), 431),
        (b"GET /" + b"x" * 20_000, 431),
        (b"G", 400),
    ],
)
async def test_rejects_invalid_requests(site: Site, request_: bytes, status: int) -> None:
    """The response arrives even if not all bytes were read. The next client is served."""
    async with served(site) as address:
        async with await trio.open_tcp_stream(*address) as stream, trio.open_nursery() as nursery:

            async def pour() -> None:
                with suppress(trio.BrokenResourceError):
                    await stream.send_all(request_)
                    await stream.send_eof()

            nursery.start_soon(pour)
            answer = await receive(stream)
        assert answer.startswith(b"HTTP/1.1 %d " % status)
        assert answer.endswith(b"\r\n\r\n")
        assert b"close" in answer
        assert await still_serves(address)


async def test_a_rejection_arrives_despite_an_unread_body(site: Site) -> None:
    """The server keeps reading for a while, because a reset could overtake the response (RFC 9112 §9.6)."""
    async with served(site) as address:
        request = get("plain", "Content-Length: 500000", method="PUT")
        async with await say(address, request) as stream:
            assert (await receive(stream, lambda seen: b"405" in seen)).startswith(b"HTTP/1.1 405 ")
            for _ in range(5):
                await stream.send_all(b"z" * 100_000)
            await stream.send_eof()
            assert await stream.receive_some(1) == b""


async def test_slow_and_idle_connections_time_out(
    site: Site, monkeypatch: pytest.MonkeyPatch, mock_clock: MockClock
) -> None:
    """Incomplete requests get a 408."""
    monkeypatch.setattr(image_server, "IDLE_SECONDS", 0.2)

    async def ask_in_time(request: bytes) -> bytes:
        """The clock stands still until the server has read the request."""
        mock_clock.rate = 0
        async with await say(address, request) as stream:
            await trio.testing.wait_all_tasks_blocked()
            mock_clock.rate = 1
            return await receive(stream)

    async with served(site) as address:
        assert (await ask_in_time(b"GET / HT")).startswith(b"HTTP/1.1 408 ")
        assert await ask_in_time(b"") == b""
        answer = await ask_in_time(get("bytes.only"))
        assert answer.endswith(b"hello")


async def test_a_missing_or_truncated_file_is_a_500(site: Site, caplog: pytest.LogCaptureFixture) -> None:
    """Before any byte is sent, with one log line each."""
    missing = Extent(Path("/nonexistent/iso"), 0, 5)
    short = site.shelf.files["plain"].parts[0]
    assert isinstance(short, Extent)
    site.shelf.files["missing"] = CompositeFile((missing,), ETAG)
    site.shelf.files["short"] = CompositeFile((Extent(short.path, 0, 300_001),), ETAG)
    async with served(site) as address:
        for name in ("gone", "missing", "short"):
            assert (await ask(address, get(name))).startswith(b"HTTP/1.1 500 ")
        assert await still_serves(address)
    warnings = [record.getMessage() for record in caplog.records if record.levelno == logging.WARNING]
    assert len(warnings) == 3
    assert "import" in warnings[0]
    assert "/nonexistent/iso cannot be read: no such file" in warnings[1]
    assert "shorter than it was" in warnings[2]


async def test_a_file_that_shrinks_while_it_is_sent(site: Site, caplog: pytest.LogCaptureFixture) -> None:
    """The connection is closed without padding. There is one log line."""
    big = site.shelf.files["big"].parts[0]
    assert isinstance(big, Extent)
    async with served(site) as address:
        async with await say(address, get("big")) as stream:
            seen = await receive(stream, lambda seen: len(seen) > 100_000)
            os.truncate(big.path, 1 << 20)
            seen += await receive(stream)
        assert len(seen) < BIG
        assert await still_serves(address)
    [line] = [record.getMessage() for record in caplog.records if record.levelno == logging.WARNING]
    assert "shorter than it was" in line
    assert [progress.complete for progress in site.told if progress.name == "big"] == [False]


async def test_an_unexpected_error_ends_one_connection(site: Site, caplog: pytest.LogCaptureFixture) -> None:
    """With a log line."""
    async with served(site) as address:
        assert await ask(address, get("bug")) == b""
        assert await still_serves(address)
    assert "LookupError: a bug" in caplog.text


# --- readers of every kind ---


async def test_a_file_that_is_not_in_memory_is_read_from_disk(site: Site, tmp_path: Path) -> None:
    """In a thread, if it is not in the page cache."""
    content = os.urandom(8 << 20)
    with mmap(-1, len(content)) as pages:
        pages.write(content)
        try:
            # Past the page cache; what is merely dropped from it may stay there for a while.
            fd = os.open(tmp_path / "cold", os.O_RDWR | os.O_CREAT | os.O_DIRECT)
        except OSError:
            pytest.skip("this file system cannot be written past the page cache")
        try:
            assert os.write(fd, pages) == len(content)
        finally:
            os.close(fd)
    with (tmp_path / "cold").open("rb") as file, trio.fail_after(TIMEOUT):
        while in_page_cache(file.fileno(), 0, len(content)):
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            await trio.sleep(0.01)
    site.shelf.files["cold"] = CompositeFile((Extent(tmp_path / "cold", 0, len(content)),), ETAG)
    async with served(site) as address:
        assert head_and_body(await ask(address, get("cold", CLOSE)))[2] == content


def test_a_file_that_was_just_read_is_in_the_page_cache() -> None:
    """A file of this checkout, because /tmp may be a tmpfs, which cannot tell."""
    with open(__file__, "rb") as file:
        size = len(file.read())
        kind = subprocess.check_output(["stat", "--file-system", "--format=%T", __file__], text=True).strip()
        if kind in ("ext2/ext3", "xfs", "btrfs"):  # Others, such as overlayfs, may be unable to tell.
            assert in_page_cache(file.fileno(), 0, size)
        assert not in_page_cache(file.fileno(), 0, size + 1)


async def test_a_slow_client_gets_the_whole_file(site: Site, mock_clock: MockClock) -> None:
    """Even if the download takes longer than the idle timeout."""
    sock = listen("127.0.0.1:0")
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 128 << 10)
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(serve, site.shelf, site.downloads, [sock])
        client = trio.socket.socket()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 << 10)
        await client.connect(address)
        async with trio.SocketStream(client) as stream:
            await stream.send_all(get("big", CLOSE))
            seen = 0
            while data := await stream.receive_some(1 << 16):
                seen += len(data)
                # Four times the allowed silence for all of it, and little for what the sockets' buffers hold.
                mock_clock.jump(4 * sendfile.STALL_SECONDS * len(data) / BIG)
        assert seen > BIG
        nursery.cancel_scope.cancel()


async def test_a_stalled_client_times_out(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """The download is reported as interrupted, and all file descriptors are closed."""
    monkeypatch.setattr(sendfile, "STALL_SECONDS", 0.2)
    finished = trio.Event()

    def note(progress: DownloadProgress) -> None:
        site.told.append(progress)
        finished.set()

    downloads = Downloads(note)
    async with served(site, downloads) as address, await say(address, get("big")) as stream:
        with trio.fail_after(TIMEOUT):
            await finished.wait()
        assert downloads.current() == []
        seen = await receive(stream)
    assert len(seen) < BIG
    [progress] = site.told
    assert not progress.complete
    assert 0 < progress.sent < BIG


async def test_a_stop_ends_all_connections(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """Fast, stalled and idle ones, at once."""
    monkeypatch.setattr(sendfile, "STALL_SECONDS", 2 * TIMEOUT)
    monkeypatch.setattr(image_server, "IDLE_SECONDS", 2 * TIMEOUT)
    monkeypatch.setattr(image_server, "LINGER_SECONDS", 2 * TIMEOUT)
    streams = []
    downloads = site.downloads
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(serve, site.shelf, downloads, [listen("127.0.0.1:0")])
        for request in [get("big")] * 10 + [b"", b"GET /", get("nothing"), get("bytes.only")]:
            streams.append(await say(address, request))
        for stream in streams[:10]:
            await receive(stream, lambda seen: len(seen) > 100_000)
        assert len(downloads.current()) == 1  # one machine, one file
        began = trio.current_time()
        nursery.cancel_scope.cancel()
    assert trio.current_time() - began < TIMEOUT
    assert downloads.current() == []
    for stream in streams:
        await stream.aclose()


@pytest.mark.full
async def test_a_stop_does_not_wait_for_a_hanging_disk(site: Site, tmp_path: Path) -> None:
    """The blocked thread is abandoned, and releases its resources later."""
    with ExitStack() as stack:
        (tmp_path / "dead").mkdir()
        before = descriptors()
        try:
            disk = stack.enter_context(hanging_disk(tmp_path / "dead", BIG))
        except OSError as exc:
            pytest.skip(f"no disk that hangs: {exc}")
        site.shelf.files["dead"] = CompositeFile((Extent(disk.path, 0, BIG),), ETAG)
        async with trio.open_nursery() as nursery:
            [address] = await nursery.start(serve, site.shelf, site.downloads, [listen("127.0.0.1:0")])
            stream = await say(address, get("dead"))
            with trio.fail_after(TIMEOUT):
                await disk.wait_read()
            assert await ask(address, get("bytes.only", CLOSE))
            began = trio.current_time()
            nursery.cancel_scope.cancel()
        assert trio.current_time() - began < TIMEOUT / 2
        await stream.aclose()
    with trio.fail_after(TIMEOUT):
        while descriptors() > before:
            await trio.sleep(0.01)


def descriptors() -> int:
    return len(os.listdir("/proc/self/fd"))


async def test_leaks_no_file_descriptors(site: Site) -> None:
    """After complete, interrupted and rejected downloads."""
    async with served(site) as address:
        await still_serves(address)
        before = descriptors()
        for request in [get("plain", CLOSE), get("big"), get("nothing"), get("gone"), get("bug"), b"x"] * 5:
            async with await say(address, request) as stream:
                await receive(stream, lambda seen: bool(seen)) if request != b"x" else None
                stream.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        with trio.fail_after(TIMEOUT):
            while descriptors() > before:
                await trio.sleep(0.01)


async def test_three_hundred_machines(site: Site) -> None:
    """More than the connection limit, from several addresses. All get the whole file."""
    downloads = site.downloads
    whole = site.content["mixed"]
    right = 0

    async def machine(number: int) -> None:
        nonlocal right
        sock = trio.socket.socket()
        await sock.bind((f"127.0.1.{number % 30 + 1}", 0))
        await sock.connect(address)
        async with trio.SocketStream(sock) as stream:
            await stream.send_all(get("mixed", CLOSE))
            answer = await receive(stream)
        right += head_and_body(answer)[2] == whole

    async with served(site, downloads) as address, trio.open_nursery() as nursery:
        for number in range(300):
            nursery.start_soon(machine, number)
    assert right == 300
    assert downloads.current() == []


async def test_idle_connections_do_not_block_downloads(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """Above the limit, the address with the most connections loses one."""
    monkeypatch.setattr(image_server, "MOST_CONNECTIONS", 2)
    async with (
        served(site) as address,
        await say(address, b"") as first,
        await say(address, b"") as second,
        await trio.open_tcp_stream(*address, local_address="127.0.0.2") as other,
    ):
        await other.send_all(get("bytes.only", CLOSE))
        assert (await receive(other)).endswith(b"hello")
        assert await receive(first) == b""
        await second.send_all(get("bytes.only", CLOSE))
        assert (await receive(second)).endswith(b"hello")


async def test_reports_the_progress(site: Site) -> None:
    """With a signal and the current number of bytes."""
    downloads = site.downloads
    async with served(site, downloads) as address:
        changed = downloads.change_signal.next()
        async with await say(address, get("big", "Range: bytes=1048576-")) as stream:
            await receive(stream, lambda seen: len(seen) > 1 << 20)
            with trio.fail_after(TIMEOUT):
                await changed.wait()
                while downloads.current()[0].sent <= 2 << 20:  # A thread sends bytes before they are counted.
                    await downloads.change_signal.next().wait()
            [progress] = downloads.current()
        assert progress.total == BIG
        assert progress.name == "big"
        assert progress.complete is False
        assert 2 << 20 < progress.sent < BIG


# --- any bytes ---


WORDS = [
    b"GET ", b"HEAD ", b"POST ", b"/", TOKEN.encode(), b"plain", b"mixed", b"big", b" HTTP/1.1", b" HTTP/1.0",
    b"\r\n", b"\r\n\r\n", b"Host: x", b"Range: bytes=", b"0-", b"-1", b"9" * 50, b",", b"If-Range: ",
    b"If-Match: ", b"If-None-Match: ", ETAG.encode(), b"*", b"W/", b"Content-Length: ", b"5", b"Upgrade: h2c",
    b"Transfer-Encoding: chunked", b"Connection: close", b"Connection: Upgrade", b"Expect: 100-continue",
    b"\0", b"\xff", b" ",
]  # fmt: skip
REQUESTS = (
    st.binary(max_size=200)
    | st.lists(st.sampled_from(WORDS) | st.binary(max_size=5), max_size=20).map(b"".join)
    | st.binary(max_size=60).map(lambda value: get("mixed")[:-2] + b"Range: bytes=" + value + b"\r\n\r\n")
    | st.binary(max_size=60).map(lambda value: get("mixed")[:-2] + b"If-None-Match: " + value + b"\r\n\r\n")
)


@settings(max_examples=15)
@given(st.lists(REQUESTS, min_size=20, max_size=50))
async def test_random_requests_do_not_stop_the_server(
    tmp_path_factory: pytest.TempPathFactory, requests: list[bytes]
) -> None:
    """Each gets a response or a closed connection."""
    site = make_site(tmp_path_factory.mktemp("any"))
    async with served(site) as address:

        async def try_one(request: bytes) -> None:
            async with await say(address, request) as stream:
                with suppress(trio.BrokenResourceError):
                    await stream.send_eof()
                answer = await receive(stream)
            assert not answer or re.match(
                rb"HTTP/1\.1 (200|206|304|400|404|405|412|416|431|501|505) ", answer
            )

        async with trio.open_nursery() as nursery:
            for request in requests:
                nursery.start_soon(try_one, request)
        assert await still_serves(address)
