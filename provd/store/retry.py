"""Retries: the delays between attempts, and work that waits for the database."""

import logging
from collections.abc import Awaitable, Callable

import trio

from provd.domain.errors import StoreUnavailable, flatten_errors

log = logging.getLogger("provd.retry")

PAUSE_SECONDS = 5.0
FIRST_DELAY = 5.0
LONGEST_DELAY = 15 * 60.0


def retry_delay(attempts: int) -> float:
    """Return the seconds to wait after this many failed attempts: 5, 10, 20 and so on, up to 15 minutes."""
    doublings = min(max(attempts - 1, 0), 32)
    return min(FIRST_DELAY * 2.0**doublings, LONGEST_DELAY)


async def until_available[T](what: str, work: Callable[[], Awaitable[T]]) -> T:
    """Run `work`, and start it again after each `StoreUnavailable`. `what` names it in the log."""
    logged = False
    while True:
        try:
            return await work()
        except* StoreUnavailable as group:
            if not logged:
                log.warning("%s is waiting for the database: %s", what, flatten_errors(group)[0])
            logged = True
        await trio.sleep(PAUSE_SECONDS)
