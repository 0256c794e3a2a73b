"""Waits for a state of provd without asking it all the time."""

from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TypeVar

import trio

T = TypeVar("T")


async def when(
    state_dir: Path, look: Callable[[], Awaitable[T]], right: Callable[[T], bool], *, pause: float = 0.03
) -> T:
    """The first result of `look` that is `right`. It is called again when provd has written to its
    database, which is checked every `pause` seconds."""
    log = state_dir / "provd.db-wal"
    while True:
        before = _last_write(log)
        if right(found := await look()):
            return found
        # Two writes can have the same time.
        with trio.move_on_after(0.5):
            while _last_write(log) == before:  # noqa: ASYNC110 - another process writes
                await trio.sleep(pause)


def _last_write(log: Path) -> int:
    return log.stat().st_mtime_ns if log.exists() else 0
