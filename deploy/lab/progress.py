"""Shows what the start of the demo waits for, and ends a wait that takes too long."""

import sys
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

import httpx
import trio

STAGE_SECONDS = 180.0
REPORT_SECONDS = 5.0


class CannotStart(Exception):
    """The demo cannot work. The text has the cause."""


def say(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


@asynccontextmanager
async def stage(title: str) -> AsyncIterator[Callable[[str], None]]:
    """Print `title`, and a line every few seconds. Yields a function that takes the reason for the wait.

    Raises `CannotStart` after `STAGE_SECONDS`, or if a request fails.
    """
    started = trio.current_time()
    reason = ""
    failure = ""

    def set_reason(text: str) -> None:
        nonlocal reason
        reason = f": {text}"

    async def report() -> None:
        while True:
            await trio.sleep(REPORT_SECONDS)
            say(f"  {trio.current_time() - started:.0f} s{reason}")

    say(title)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(report)
        try:
            with trio.fail_after(STAGE_SECONDS):
                yield set_reason
        except trio.TooSlowError:
            failure = f"Timed out after {STAGE_SECONDS:.0f} s {title}{reason}"
        except httpx.HTTPError as error:
            failure = f"Failed while {title}: {describe(error)}"
        nursery.cancel_scope.cancel()
    if failure:
        raise CannotStart(failure)


def describe(error: httpx.HTTPError) -> str:
    if isinstance(error, httpx.HTTPStatusError):
        return f"{error.request.url.path} answers {error.response.status_code} {error.response.text.strip()}"
    return "provd does not answer"
