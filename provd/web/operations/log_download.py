"""Downloads the log of an operation as text or NDJSON.

The file ends at the newest line when the download started. Rows are read in batches with one query each, so
that memory use and transactions stay small.
"""

import json
import re
from collections.abc import AsyncIterator, Callable, Mapping, Sequence

import trio
from quart import Response, request
from quart.wrappers.response import ResponseBody

from provd.domain.activity import Activity
from provd.domain.operations import Operation
from provd.domain.text.untrusted_json import one_line
from provd.store import activity
from provd.store.database import Store
from provd.store.host_changes import MESSAGE_LIMIT
from provd.web.json_views import activity_view, rfc3339

BATCH = 500
"""Rows per chunk: some tens of kilobytes, which block the event loop for one or two milliseconds."""


def as_text(line: Activity) -> str:
    """Format a log entry as one line of text: time, level and message."""
    return f"{rfc3339(line.at)}  {line.level:<7}  {one_line(line.message, MESSAGE_LIMIT)}\n"


def as_json(line: Activity) -> str:
    """Format a log entry as one line of NDJSON."""
    # ASCII, so that text from machines cannot add a line.
    return json.dumps(activity_view(line), separators=(",", ":")) + "\n"


FORMS: Mapping[str, tuple[str, Callable[[Activity], str]]] = {
    "txt": ("text/plain; charset=utf-8", as_text),
    "ndjson": ("application/x-ndjson", as_json),
}
"""Content type and line format of each kind of file."""


class LogFile(ResponseBody):
    """A response body that streams log lines in batches. Like `EventStream`, it is not an async generator."""

    def __init__(
        self, rows_after: Callable[[int], Sequence[Activity]], render: Callable[[Activity], str]
    ) -> None:
        self._rows_after = rows_after
        self._render = render
        self._last = 0

    async def __aenter__(self) -> LogFile:
        return self

    async def __aexit__(self, *_: object) -> None:
        """Required by Quart."""

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self

    async def __anext__(self) -> bytes:
        """Return the next batch of log lines, formatted and encoded."""
        await trio.lowlevel.checkpoint()
        rows = self._rows_after(self._last)
        if not rows:
            raise StopAsyncIteration
        self._last = rows[-1].id
        return "".join(map(self._render, rows)).encode()


def download(store: Store, operation: Operation, form: str) -> Response:
    """Return a response that streams the operation's log as a file. `form` is `txt` or `ndjson`."""
    content_type, render = FORMS[form]
    _, newest = store.read(activity.bounds)

    def rows_after(last: int) -> Sequence[Activity]:
        return store.read(lambda db: activity.after(db, last, BATCH, operation_id=operation.id, until=newest))

    # Quart calls the handler for GET.
    body = LogFile(rows_after, render) if request.method == "GET" else b""
    response = Response(body, content_type=content_type)
    response.headers["Content-Disposition"] = f'attachment; filename="{file_name(operation, form)}"'
    return response


def file_name(operation: Operation, form: str) -> str:
    """Return the name of the log file, like `pve1-rebuild-17.txt`.

    It has only letters, digits, dots and hyphens, whatever the hostname is.
    """
    plain = re.sub(r"[^A-Za-z0-9.-]+", "-", operation.hostname).strip(".-") or "host"
    return f"{plain}-{operation.kind}-{operation.id}.{form}"
