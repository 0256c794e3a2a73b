"""The background jobs by which provd finds out whether it can still work."""

from datetime import timedelta
from functools import partial

import trio

from provd.domain.background_jobs import BackgroundJob
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState

THREADS = BackgroundJob(
    name="threads",
    done="had a free thread for SSH and notifications",
    every=timedelta(minutes=2),
    deadline=timedelta(minutes=1),
    overdue_after=timedelta(minutes=5),
    catch_up=timedelta(minutes=5),
    is_vital=True,
    advice="Look for a disk or a mount that hangs on its machine, and restart provd.",
)
TASKS = BackgroundJob(
    name="tasks",
    done="run all its background tasks without errors",
    every=timedelta(minutes=10),
    overdue_after=timedelta(days=1),
    covered_by=("search",),
)


def add_background_jobs(app_state: AppState) -> None:
    """Register the jobs that check for a free worker thread and for failing background tasks."""
    app_state.background_jobs.add(ScheduledJob(THREADS, _use_thread))
    app_state.background_jobs.add(ScheduledJob(TASKS, partial(_failing_tasks, app_state)))


async def _use_thread(_: str) -> None:
    """Run an empty function in a worker thread, to prove that one is free."""
    await trio.to_thread.run_sync(lambda: None)


async def _failing_tasks(app_state: AppState, _: str) -> str:
    """Return the recent errors of background tasks as one text, which is empty if there are none.

    This covers the servers and the other tasks that wait for events, and so have no regular success.
    """
    failed = app_state.failed_tasks.items()
    return "; ".join(f"{what}: {why}" for what, (at, why) in failed if abs(now() - at) < TASKS.every)
