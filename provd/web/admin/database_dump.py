"""Downloads a copy of the database."""

import secrets
from collections.abc import AsyncIterator
from contextlib import closing
from pathlib import Path
from typing import Annotated

import trio
from quart import Blueprint, Response
from quart.wrappers.response import ResponseBody

from provd.store.backup import back_up
from provd.store.database import Store, connect
from provd.web.http.endpoints import Media, endpoint

PIECE = 1 << 18
SQLITE = "application/vnd.sqlite3"


class TemporaryFileBody(ResponseBody):
    """A response body that streams a temporary file. The file is deleted as soon as it is open."""

    def __init__(self, path: Path) -> None:
        self._file = path.open("rb")
        path.unlink()

    async def __aenter__(self) -> TemporaryFileBody:
        return self

    async def __aexit__(self, *_: object) -> None:
        self._file.close()

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self

    async def __anext__(self) -> bytes:
        """Read the next chunk of the file in a thread, and stop at its end."""
        if piece := await trio.to_thread.run_sync(self._file.read, PIECE):
            return piece
        raise StopAsyncIteration


def blueprint(store: Store) -> Blueprint:
    """Return the route `/api/backup`, which downloads a copy of the SQLite database."""
    routes = Blueprint("backup", __name__)

    @routes.get("/api/backup")
    @endpoint
    async def download_backup() -> Annotated[Response, Media(SQLITE)]:
        """Download a copy of the database."""
        path = store.path.with_name(f"provd.backup-{secrets.token_hex(4)}.db")

        def save() -> TemporaryFileBody:
            """Copy the database to a temporary file, and return a response body that streams it."""
            # With a connection of its own, because this takes seconds for a long history.
            with closing(connect(store.path)) as db:
                back_up(db, path)
            return TemporaryFileBody(path)

        response = Response(await trio.to_thread.run_sync(save), content_type=SQLITE)
        response.headers["Content-Disposition"] = 'attachment; filename="provd.db"'
        response.timeout = None
        return response

    return routes
