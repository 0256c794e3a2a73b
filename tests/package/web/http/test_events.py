"""The event stream: complete, without duplicates, and cheap."""

import json
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import pytest
import trio
import trio.testing
from hypothesis import given
from hypothesis import strategies as st
from quart import Response
from quart_trio import QuartTrio

from provd.domain.activity import Activity
from provd.store.change_signal import ChangeSignal
from provd.web.http import events as event_stream
from provd.web.http.events import EventStream, Feed, encode_history, event_response, parse_event_id
from support.timeouts import TIMEOUT

AT = datetime(2026, 5, 1, 12, tzinfo=UTC)
BATCH = 3
BEAT = b"event: beat\ndata: {}\n\n"


class History:
    """Replaces the database and the change signal."""

    def __init__(self, *, oldest: int = 1, newest: int = 0) -> None:
        self.rows = [self.row(number) for number in range(oldest, newest + 1)]
        self.newest = newest
        self.change_signal = ChangeSignal()

    def row(self, number: int, message: str = "") -> Activity:
        return Activity(id=number, at=AT, event="host.seen", message=message)

    def add(self, count: int = 1, message: str = "") -> None:
        for _ in range(count):
            self.newest += 1
            self.rows.append(self.row(self.newest, message))
        self.change_signal.notify()

    def after(self, last: int) -> list[Activity]:
        return [row for row in self.rows if row.id > last][:BATCH]

    def bounds(self) -> tuple[int, int]:
        return (self.rows[0].id if self.rows else self.newest + 1, self.newest)

    def feed(self, downloads: event_stream.DownloadFeed | None = None) -> Feed:
        return Feed(
            frames_after=lambda last: encode_history(self.after(last), lambda row: {"message": row.message}),
            bounds=self.bounds,
            change_signal=self.change_signal,
            downloads=downloads,
        )

    def stream(
        self, last_id: int | None = None, downloads: event_stream.DownloadFeed | None = None, **more: Any
    ) -> EventStream:
        return EventStream(self.feed(downloads), last_id, **more)


def ids(chunk: bytes) -> list[int]:
    return [int(line[4:]) for line in chunk.decode().splitlines() if line.startswith("id: ")]


async def test_a_client_can_ask_for_changes_without_activity() -> None:
    """It gets the revision at once, and then one frame for any number of changes."""
    history = History()
    async with history.stream(changes=True) as events:
        await anext(events)
        assert await anext(events) == b'event: changed\ndata: {"revision":0}\n\n'
        history.add(0)
        history.add(0)
        assert await anext(events) == b'event: changed\ndata: {"revision":2}\n\n'


async def test_a_new_client_gets_new_events_only() -> None:
    """After the reconnection time."""
    history = History(newest=5)
    async with history.stream() as events:
        reader = aiter(events)
        assert await anext(reader) == b"retry: 2000\n\n"
        history.add(message="hello")
        assert await anext(reader) == b'id: 6\nevent: activity\ndata: {"message":"hello"}\n\n'


async def test_a_client_resumes_after_its_last_id() -> None:
    """In batches of one chunk each."""
    async with History(newest=6).stream(2) as events:
        reader = aiter(events)
        await anext(reader)
        assert [ids(await anext(reader)) for _ in range(2)] == [[3, 4, 5], [6]]


@pytest.mark.parametrize("last_id", [0, 8, 21, 10**18, event_stream.UNKNOWN])
async def test_a_client_with_a_gap_gets_a_reset(last_id: int) -> None:
    """If its last id is older than all stored rows, or from another database."""
    history = History(oldest=10, newest=20)
    async with history.stream(last_id) as events:
        reader = aiter(events)
        assert await anext(reader) == b'retry: 2000\n\nid: 20\nevent: reset\ndata: {"newest":20}\n\n'
        history.add()
        assert ids(await anext(reader)) == [21]


@pytest.mark.parametrize("last_id", [9, 10, 20])
async def test_reader_without_a_gap_is_not_reset(last_id: int) -> None:
    """Neither at the oldest nor at the newest stored row."""
    async with History(oldest=10, newest=20).stream(last_id) as events:
        assert await anext(aiter(events)) == b"retry: 2000\n\n"


async def test_sends_heartbeats(autojump_clock: trio.testing.MockClock) -> None:
    """Without an id. Events are sent at once."""
    history = History()
    async with history.stream(heartbeat_seconds=10) as events:
        reader = aiter(events)
        await anext(reader)
        began = trio.current_time()
        assert [await anext(reader) for _ in range(3)] == [BEAT] * 3
        assert trio.current_time() - began == 30
        async with trio.open_nursery() as nursery:

            async def something_happens() -> None:
                await trio.sleep(4)
                history.add()

            nursery.start_soon(something_happens)
            assert ids(await anext(reader)) == [1]
        assert trio.current_time() - began == 34


async def test_a_signal_without_new_rows_sends_nothing(autojump_clock: trio.testing.MockClock) -> None:
    """The stream waits for the next one."""
    history = History()
    async with history.stream() as events, trio.open_nursery() as nursery:
        reader = aiter(events)
        await anext(reader)

        async def ring() -> None:
            await trio.sleep(1)
            history.change_signal.notify()
            await trio.sleep(1)
            history.add()

        nursery.start_soon(ring)
        assert ids(await anext(reader)) == [1]


async def test_a_slow_client_gets_all_events() -> None:
    """Once and in order, whatever happens between two reads."""
    history = History()
    seen: list[int] = []
    async with history.stream() as events:
        reader = aiter(events)
        await anext(reader)
        for burst in (1, 7, 2, 11):
            history.add(burst)
            seen += ids(await anext(reader))
        while seen[-1] < history.newest:
            seen += ids(await anext(reader))
    assert seen == list(range(1, 22))


async def test_a_cancelled_read_loses_no_event() -> None:
    """The next read continues at the same position."""
    history = History()
    async with history.stream() as events:
        reader = aiter(events)
        await anext(reader)
        with trio.move_on_after(0):
            await anext(reader)
        history.add()
        assert ids(await anext(reader)) == [1]


async def test_a_revoked_session_ends_the_stream() -> None:
    """It gets no further event."""
    history = History()
    still_valid = [True]
    async with history.stream(still_valid=lambda: still_valid[0]) as events:
        reader = aiter(events)
        await anext(reader)
        still_valid[0] = False
        history.add()
        with pytest.raises(StopAsyncIteration):
            await anext(reader)


# --- downloads ---


class Files:
    """Replaces the image server's downloads."""

    def __init__(self) -> None:
        self.running: dict[str, int] = {}
        self.change_signal = ChangeSignal()

    def put(self, name: str, sent: int | None) -> None:
        if sent is None:
            del self.running[name]
        else:
            self.running[name] = sent
        self.change_signal.notify()

    def current(self) -> list[dict[str, object]]:
        return [{"host_id": 1, "name": name, "sent": sent} for name, sent in self.running.items()]

    @property
    def downloads(self) -> event_stream.DownloadFeed:
        return event_stream.DownloadFeed(current=self.current, change_signal=self.change_signal)


def progress(chunk: bytes) -> list[tuple[str, int, bool]]:
    """Name, bytes and whether it is active, for each progress frame in a chunk."""
    found = []
    for frame in chunk.decode().removesuffix("\n\n").split("\n\n"):
        event, data = frame.split("\n")
        assert event == "event: progress"
        view = json.loads(data.removeprefix("data: "))
        found.append((view["name"], view["sent"], view["running"]))
    return found


async def test_a_new_client_gets_the_running_downloads() -> None:
    """Without an id, because they are not repeated later."""
    files = Files()
    files.put("a", 7)
    async with History(newest=5).stream(5, downloads=files.downloads) as events:
        reader = aiter(events)
        await anext(reader)
        assert progress(await anext(reader)) == [("a", 7, True)]


async def test_sends_progress_twice_per_second(
    autojump_clock: trio.testing.MockClock,
) -> None:
    """Always with the latest numbers, including the last ones."""
    files = Files()
    async with History().stream(downloads=files.downloads) as events, trio.open_nursery() as nursery:
        reader = aiter(events)
        await anext(reader)

        async def download() -> None:
            for number in range(201):
                files.put("a", number)
                await trio.sleep(0.01)

        nursery.start_soon(download)
        began = trio.current_time()
        seen: list[tuple[float, int]] = []
        while not seen or seen[-1][1] < 200:
            [(_, sent, running)] = progress(await anext(reader))
            assert running
            seen.append((round(trio.current_time() - began, 2), sent))
    assert [at for at, _ in seen][:5] == [0.0, 0.5, 1.0, 1.5, 2.0]
    assert all(abs(sent - min(at, 2.0) * 100) <= 1 for at, sent in seen)


async def test_reports_the_end_of_a_download_once(autojump_clock: trio.testing.MockClock) -> None:
    """Unchanged downloads are not repeated."""
    files = Files()
    files.put("a", 1)
    files.put("b", 1)
    async with History().stream(downloads=files.downloads) as events:
        reader = aiter(events)
        await anext(reader)
        assert progress(await anext(reader)) == [("a", 1, True), ("b", 1, True)]
        files.put("a", None)
        assert progress(await anext(reader)) == [("a", 1, False)]
        assert await anext(reader) == BEAT


async def test_progress_does_not_delay_events(
    autojump_clock: trio.testing.MockClock,
) -> None:
    """Nor heartbeats."""
    files = Files()
    history = History()
    files.put("a", 1)
    async with history.stream(downloads=files.downloads) as events, trio.open_nursery() as nursery:
        reader = aiter(events)
        await anext(reader)
        assert progress(await anext(reader)) == [("a", 1, True)]
        began = trio.current_time()
        history.add()
        assert ids(await anext(reader)) == [1]
        assert trio.current_time() == began

        async def ring() -> None:
            while True:
                files.change_signal.notify()
                await trio.sleep(0.1)

        nursery.start_soon(ring)
        assert await anext(reader) == BEAT
        assert trio.current_time() - began == 10
        nursery.cancel_scope.cancel()


async def test_a_fast_download_causes_few_queries(
    autojump_clock: trio.testing.MockClock,
) -> None:
    """About one per frame, not one per block."""
    files = Files()
    looks = 0

    class Watched(History):
        def after(self, last: int) -> list[Activity]:
            nonlocal looks
            looks += 1
            return super().after(last)

    async with Watched().stream(downloads=files.downloads) as events, trio.open_nursery() as nursery:

        async def read() -> None:
            async for _ in events:
                pass

        nursery.start_soon(read)
        for number in range(1000):
            files.put("a", number)
            await trio.sleep(0.01)
        nursery.cancel_scope.cancel()
    assert looks < 100


@given(st.text())
def test_no_text_breaks_a_frame(message: str) -> None:
    """For any message: one frame with one data line and the same text."""
    frame = event_stream._frame("activity", {"message": message}, 1)
    lines = frame.decode("ascii").split("\n")
    assert lines[0] == "id: 1"
    assert lines[3:] == ["", ""]
    assert json.loads(lines[2].removeprefix("data: "))["message"] == message


# --- the response ---


def app_streaming(history: History) -> QuartTrio:
    app = QuartTrio("test")
    feed = history.feed()

    @app.get("/events")
    async def events() -> Response:
        return event_response(feed, None)

    return app


async def open_stream(app: QuartTrio, use: Callable[[Any], Any], **more: Any) -> None:
    with trio.CancelScope() as scope:
        async with app.test_client().request("/events", **more) as connection:
            await connection.send_complete()
            await use(connection)
            # Left normally, quart-trio's test connection waits for ever.
            scope.cancel()


async def test_the_headers_disable_buffering_and_caching() -> None:
    """The stream has no time limit."""
    history = History()
    app = app_streaming(history)

    async def use(connection: Any) -> None:
        assert b"retry" in await connection.receive()
        assert connection.headers["Content-Type"] == "text/event-stream; charset=utf-8"
        assert connection.headers["Cache-Control"] == "no-store"
        assert connection.headers["X-Accel-Buffering"] == "no"

    await open_stream(app, use)
    async with app.test_request_context("/events"):
        response = await app.make_response(await app.view_functions["events"]())  # type: ignore[misc]
    assert isinstance(response, Response)
    assert response.timeout is None


async def test_a_head_request_ends() -> None:
    """Unlike GET."""
    with trio.fail_after(TIMEOUT):
        response = await app_streaming(History()).test_client().head("/events")
    assert response.content_type == "text/event-stream; charset=utf-8"


@pytest.mark.parametrize(
    ("text", "last_id"),
    [
        (None, None),
        ("17", 17),
        ("0", 0),
        *((bad, event_stream.UNKNOWN) for bad in ("-1", "x", "²", "9" * 5000)),
    ],
)
def test_invalid_last_ids_cause_a_reload(text: str | None, last_id: int | None) -> None:
    assert parse_event_id(text) == last_id


async def test_limits_the_number_of_clients(monkeypatch: pytest.MonkeyPatch) -> None:
    """Further ones get a 503 until another one leaves."""
    monkeypatch.setattr(event_stream, "MOST_STREAMS", 1)
    app = app_streaming(History())

    async def use(connection: Any) -> None:
        assert b"retry" in await connection.receive()
        refused = await app.test_client().get("/events")
        assert refused.status_code == 503
        assert refused.mimetype == "application/problem+json"
        assert "Retry-After" in refused.headers

    await open_stream(app, use)
    await open_stream(app, use)
