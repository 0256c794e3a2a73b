"""The event stream: activity rows as server-sent events (WHATWG HTML §9.2) that clients can resume.

The activity table is the buffer: an event has the id of its row, and a client resumes with "all rows after
17", so slow clients need no queue. This module gets functions for the queries and the JSON.

The stream also reports the progress of downloads. These frames have no id and are not repeated; new clients
get the current progress. Many changes write no activity row, so pages also ask for `changed` frames.
"""

import json
import math
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from types import TracebackType

import trio
from attrs import field, frozen
from quart import Response, request
from quart.wrappers.response import ResponseBody

from provd.domain.activity import Activity
from provd.store.change_signal import ChangeSignal
from provd.web.http.errors import problem
from provd.web.json_views import View

HEARTBEAT_SECONDS = 10.0
"""The seconds of silence after which a client gets a heartbeat.

Only a failing write detects a client that pipelined a second request and left. Clients also use the heartbeat
to detect lost connections (`static/events/stream.js`).
"""
RETRY_MILLISECONDS = 2_000
MOST_STREAMS = 64
"""The maximum number of open streams.

Each event takes about 0.1 ms of the event loop per client, and DHCP uses the same loop.
"""

PROGRESS_SECONDS = 0.5
"""Seconds between two progress frames for one client."""

UNKNOWN = -1
"""An invalid last id: the client gets a reset."""


@frozen(kw_only=True)
class DownloadFeed:
    """The running downloads: `current` returns a view of each, `change_signal` notifies about changes."""

    current: Callable[[], Sequence[View]] = tuple
    """Each view has `host_id` and `name`."""
    change_signal: ChangeSignal = field(factory=ChangeSignal)


@frozen
class Frames:
    """A batch of encoded events, with the id of the last one."""

    data: bytes
    last_id: int


def encode_history(rows: Sequence[Activity], render: Callable[[Activity], View]) -> Frames | None:
    """Encode activity rows as `activity` events, each with its row's id. None if there are no rows."""
    if not rows:
        return None
    return Frames(b"".join(_frame("activity", render(row), row.id) for row in rows), rows[-1].id)


@frozen
class DownloadEvent:
    """The progress of one download, as a view and as an encoded event."""

    view: View
    frame: bytes


class Feed:
    """The encoded events for all clients of one app.

    `frames_after` returns a limited batch of events, `bounds` the oldest stored and the newest assigned id.
    """

    def __init__(
        self,
        *,
        frames_after: Callable[[int], Frames | None],
        bounds: Callable[[], tuple[int, int]],
        change_signal: ChangeSignal,
        downloads: DownloadFeed | None = None,
    ) -> None:
        self.frames_after = frames_after
        self.bounds = bounds
        self.change_signal = change_signal
        self.readers = 0
        self._downloads = downloads or DownloadFeed()
        self.any_change = ChangeSignal(change_signal, self._downloads.change_signal)
        self._progress: Mapping[object, DownloadEvent] = {}
        self._progress_until: trio.Event | None = None

    def progress(self) -> Mapping[object, DownloadEvent]:
        """Return the progress of each running download, by host id and name.

        It is encoded again only after a change, and an unchanged download keeps the same object.
        """
        changed = self._downloads.change_signal.next()
        if changed is not self._progress_until:
            before = self._progress
            self._progress = {}
            self._progress_until = changed
            self._progress = dict(self._encode_progress(before))
        return self._progress

    def _encode_progress(
        self, before: Mapping[object, DownloadEvent]
    ) -> Iterator[tuple[object, DownloadEvent]]:
        """Yield the key and encoded progress of each running download. Unchanged ones come from `before`."""
        for view in self._downloads.current():
            key = (view["host_id"], view["name"])
            known = before.get(key)
            if known is None or known.view != view:
                known = DownloadEvent(view, _frame("progress", {**view, "running": True}))
            yield key, known


class EventStream(ResponseBody):
    """The frames for one client: the reconnection time, then events, and heartbeats when there are none.

    Each batch of events is one chunk. Without `last_id` the client gets only new events. If the id is older
    than all stored rows, or newer than all assigned ids (another database), the client gets a `reset` event,
    which means "reload the page", and then new events.

    Heartbeats are `beat` events, because scripts do not see comments. Changed downloads cause `progress`
    events, at most every `PROGRESS_SECONDS`; ended ones cause a last one with `running: false`.

    This is not an async generator, because those must not be suspended inside a cancel scope.
    """

    def __init__(
        self,
        feed: Feed,
        last_id: int | None,
        *,
        heartbeat_seconds: float = HEARTBEAT_SECONDS,
        still_valid: Callable[[], bool] = lambda: True,
        changes: bool = False,
    ) -> None:
        self._changes = changes
        self._sent_revision: int | None = None
        self._feed = feed
        self._heartbeat_seconds = heartbeat_seconds
        self._still_valid = still_valid
        self._sent_progress: Mapping[object, DownloadEvent] = {}
        self._next_progress_at = -math.inf
        oldest, newest = feed.bounds()
        known = last_id is not None and oldest - 1 <= last_id <= newest
        self._last = last_id if known and last_id is not None else newest
        self._first_frames: bytes | None = b"retry: %d\n\n" % RETRY_MILLISECONDS
        if last_id is not None and not known:
            self._first_frames += _frame("reset", {"newest": newest}, newest)

    async def __aenter__(self) -> EventStream:
        """Count this client as an open stream of the feed."""
        self._feed.readers += 1
        return self

    async def __aexit__(
        self,
        exc_type: type[BaseException] | None,
        exc_value: BaseException | None,
        tb: TracebackType | None,
    ) -> None:
        """Stop counting this client as an open stream of the feed."""
        self._feed.readers -= 1

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self

    async def __anext__(self) -> bytes:
        """Wait for the next chunk and return it: activity, progress, a `changed` event or a heartbeat.

        The stream ends once the client's credential is not valid. Safe to cancel: the next call then returns
        the same events.
        """
        if self._first_frames is not None:
            first_frames = self._first_frames
            self._first_frames = None
            return first_frames
        beat_at = trio.current_time() + self._heartbeat_seconds
        while True:
            new_events = self._feed.change_signal.next()
            changed = self._feed.any_change.next()
            if not self._still_valid():
                raise StopAsyncIteration
            if (frames := self._feed.frames_after(self._last)) is not None:
                self._last = frames.last_id
                return frames.data + self._changed_frame()
            may_send_progress = trio.current_time() >= self._next_progress_at
            if may_send_progress and (progress := self._changed_progress()):
                self._next_progress_at = trio.current_time() + PROGRESS_SECONDS
                return progress
            if frame := self._changed_frame():
                return frame
            if trio.current_time() >= beat_at:
                return BEAT
            # Downloads change more often than their progress is sent.
            with trio.move_on_at(beat_at if may_send_progress else min(beat_at, self._next_progress_at)):
                await (changed if may_send_progress else new_events).wait()

    def _changed_frame(self) -> bytes:
        """Return one `changed` event for all changes since the last call. The first call always has one.

        Empty if nothing has changed, or if the client has not asked for these events.
        """
        revision = self._feed.change_signal.count
        if not self._changes or revision == self._sent_revision:
            return b""
        self._sent_revision = revision
        return _frame("changed", {"revision": revision})

    def _changed_progress(self) -> bytes:
        """Return a `progress` event for each download that has changed or ended since the last call."""
        shown = self._sent_progress
        running = self._feed.progress()
        if running is shown:
            return b""
        self._sent_progress = running
        ended = [
            _frame("progress", {**progress.view, "running": False})
            for key, progress in shown.items()
            if key not in running
        ]
        return b"".join(
            [*ended, *(progress.frame for key, progress in running.items() if shown.get(key) is not progress)]
        )


def event_response(
    feed: Feed, last_id: int | None, *, still_valid: Callable[[], bool] = lambda: True, changes: bool = False
) -> Response:
    """Return the streaming response to `GET /events`, or a 503 if there are too many clients.

    `still_valid` is called before each chunk. The stream ends if it returns False, for example after a
    sign-out.
    """
    if feed.readers >= MOST_STREAMS:
        full = problem(503, detail=f"{MOST_STREAMS} event streams are open already; close some pages")
        full.headers["Retry-After"] = "30"
        return full
    # For HEAD requests, Quart calls the handler for GET, which would never end.
    is_get = request.method == "GET"
    body = EventStream(feed, last_id, still_valid=still_valid, changes=changes) if is_get else b""
    response = Response(body, content_type="text/event-stream; charset=utf-8")
    response.headers["Cache-Control"] = "no-store"
    response.headers["X-Accel-Buffering"] = "no"  # otherwise nginx buffers the events
    response.timeout = None  # Quart's RESPONSE_TIMEOUT would end an idle stream after 60 s
    return response


def parse_event_id(text: str | None) -> int | None:
    """Parse the id of the last event that a client has. None if it has sent none.

    An invalid id becomes `UNKNOWN`, because an unnecessary reload is better than a missing event.
    """
    if text is None:
        return None
    # SQLite's integers have at least 18 digits.
    return int(text) if text.isascii() and text.isdigit() and len(text) <= 18 else UNKNOWN


def _frame(event: str, data: View, id: int | None = None) -> bytes:
    # ASCII JSON has neither line breaks nor lone surrogates, so text from machines cannot break a frame.
    text = json.dumps(data, separators=(",", ":"))
    number = f"id: {id}\n" if id is not None else ""
    return f"{number}event: {event}\ndata: {text}\n\n".encode("ascii")


BEAT = _frame("beat", {})
