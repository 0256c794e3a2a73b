"""Keeps the daemon running when one of its background tasks fails.

The error is logged, the health check shows it, and the task starts again after a pause. Cancellations pass.
"""

import logging
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Any

import trio
from attrs import define

from provd.domain.errors import ProvdError, flatten_errors
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.store.retry import retry_delay, until_available

log = logging.getLogger("provd")

LONGEST_PAUSE_SECONDS = 60.0


async def keep_running[T](app_state: AppState, what: str, work: Callable[[], Awaitable[T]]) -> T:
    """Run `work` until it returns: report each error, and start it again after a pause.

    `what` names it in the log and in the health check.
    """
    backoff = _Backoff()
    while True:
        try:
            return await until_available(what, work)
        except* Exception as group:
            report_failure(app_state, what, group)
        await backoff.wait()


async def keep_serving(
    app_state: AppState,
    what: str,
    serve: Callable[..., Awaitable[None]],
    *,
    task_status: trio.TaskStatus[Any] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Like `keep_running`, for a task that takes `task_status`. An error before its first start is raised."""
    backoff = _Backoff()
    has_started = False

    def started(value: object = None) -> None:
        """Pass on only the first start to `task_status`."""
        nonlocal has_started
        if not has_started:
            has_started = True
            task_status.started(value)

    while True:
        try:
            return await serve(task_status=SimpleNamespace(started=started))
        except* Exception as group:
            if not has_started:
                raise
            report_failure(app_state, what, group)
        await backoff.wait()


@contextmanager
def reporting_errors(app_state: AppState, what: str) -> Iterator[None]:
    """Report any error of the block, and continue after it."""
    try:
        yield
    except* Exception as group:
        report_failure(app_state, what, group)


def report_failure(app_state: AppState, what: str, group: ExceptionGroup[Exception]) -> str:
    """Log the failure of a background task, record it for the health check, and return the reason."""
    error = flatten_errors(group)[0]
    # Only the text of an expected error is known to have no secret.
    reason = str(error) if isinstance(error, ProvdError) else f"internal error ({type(error).__name__})"
    log.error("%s failed: %s", what, reason, exc_info=group)
    app_state.failed_tasks[what] = (now(), reason)
    return reason


@define(eq=False)
class _Backoff:
    """The pauses between the restarts of a task that fails."""

    failures: int = 0
    restarted: float = 0.0

    async def wait(self) -> None:
        """Sleep before the next restart.

        The pauses grow, and are short again after the task has run for a while.
        """
        has_run = trio.current_time() - self.restarted > LONGEST_PAUSE_SECONDS
        self.failures = 1 if has_run else self.failures + 1
        await trio.sleep(min(retry_delay(self.failures), LONGEST_PAUSE_SECONDS))
        self.restarted = trio.current_time()
