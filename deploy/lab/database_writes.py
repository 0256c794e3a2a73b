"""Waits for a state of provd without asking it all the time."""

from collections.abc import Awaitable, Callable
from pathlib import Path

import trio

# Seconds until the next look without a write: two writes can have the same time, and not all is stored.
FIRST_TIME_LIMIT = 0.5
LONGEST_TIME_LIMIT = 2.0


async def when[T](
    state_dir: Path, look: Callable[[], Awaitable[T]], right: Callable[[T], bool], *, pause: float = 0.03
) -> T:
    """The first result of `look` that is `right`. It is called again when provd has written to its
    database, which is checked every `pause` seconds."""
    log = state_dir / "provd.db-wal"
    time_limit = FIRST_TIME_LIMIT
    while True:
        before = _last_write(log)
        if right(found := await look()):
            return found
        with trio.move_on_after(time_limit) as quiet:
            while _last_write(log) == before:  # noqa: ASYNC110 - another process writes
                await trio.sleep(pause)
        time_limit = min(LONGEST_TIME_LIMIT, 2 * time_limit) if quiet.cancelled_caught else FIRST_TIME_LIMIT


def _last_write(log: Path) -> int:
    return log.stat().st_mtime_ns if log.exists() else 0
