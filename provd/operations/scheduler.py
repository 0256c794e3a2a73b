"""Runs each background job when it is due.

Each subject has its own task, so one that hangs delays only itself.
"""

from collections.abc import Awaitable, Callable
from functools import partial

import trio

from provd.domain.background_jobs import due_in
from provd.domain.errors import ProvdError, flatten_errors
from provd.domain.text.wording import duration
from provd.operations.supervisor import keep_running, report_failure
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState

LONGEST_SLEEP = 600.0
"""The most seconds between two searches for due subjects, because nothing signals a jump of the clock."""
SHORTEST_PAUSE = 5.0
SLOT_SECONDS = 60.0
"""After this time, an attempt no longer keeps other subjects waiting."""


async def run_background_jobs(app_state: AppState) -> None:
    """Run all jobs that have no loop of their own, and save the records of all, until cancelled."""
    async with trio.open_nursery() as nursery:
        nursery.start_soon(
            keep_running, app_state, "the record of background jobs", app_state.background_jobs.serve
        )
        for name, scheduled in app_state.background_jobs.scheduled_jobs.items():
            nursery.start_soon(
                keep_running,
                app_state,
                f"the background job {name}",
                partial(run_background_job, app_state, scheduled),
            )


async def run_background_job(app_state: AppState, scheduled_job: ScheduledJob) -> None:
    """Attempt a job for each subject whenever it is due, until cancelled.

    A subject gets no second attempt while its first one has not returned. Returns at once for a job without
    `work`.
    """
    if (work := scheduled_job.work) is None:
        return
    job = scheduled_job.job
    slots = trio.Semaphore(scheduled_job.at_once)
    running: set[str] = set()
    waiting = trio.CancelScope()
    is_forced = scheduled_job.at_start

    async def attempt(subject: str, ended: trio.Event) -> None:
        """Run the job for a subject that still needs it, then wake the scheduling loop."""
        if scheduled_job.is_due(subject):
            await _attempt(app_state, scheduled_job, subject, partial(work, subject))
        ended.set()
        running.remove(subject)
        waiting.cancel()

    async def run_attempt(subject: str) -> None:
        """Start an attempt when a slot is free, and hold the slot until it ends or `SLOT_SECONDS` pass."""
        async with slots:
            ended = trio.Event()
            nursery.start_soon(attempt, subject, ended)
            with trio.move_on_after(SLOT_SECONDS):
                await ended.wait()

    async with trio.open_nursery() as nursery:
        if not is_forced:
            await _pause(app_state, scheduled_job)
        while True:
            changed = app_state.change_signal.next()
            sleep = LONGEST_SLEEP
            for status in app_state.background_jobs.statuses_of(job):
                if status.deferral or status.subject in running:
                    continue
                remaining = due_in(job, status.record, now()).total_seconds()
                if is_forced or not remaining or scheduled_job.is_wanted(status.subject, status.record):
                    running.add(status.subject)
                    nursery.start_soon(run_attempt, status.subject)
                else:
                    sleep = min(sleep, remaining)
            is_forced = False
            with trio.move_on_after(max(0, sleep - scheduled_job.pause)) as waiting:
                await changed.wait()
            await _pause(app_state, scheduled_job)


async def _pause(app_state: AppState, scheduled_job: ScheduledJob) -> None:
    """Sleep for the job's pause. It ends after `SHORTEST_PAUSE` once someone waits for the result."""
    if scheduled_job.is_awaited is None:
        await trio.sleep(scheduled_job.pause)
        return
    with trio.move_on_after(scheduled_job.pause):
        while not scheduled_job.is_awaited():
            await app_state.change_signal.next().wait()
        await trio.sleep(SHORTEST_PAUSE)


async def _attempt(
    app_state: AppState, scheduled_job: ScheduledJob, subject: str, work: Callable[[], Awaitable[str | None]]
) -> None:
    """Run `work` within the job's deadline, and record the result.

    A failure is not recorded if the subject is deferred or gone by then.
    """
    job = scheduled_job.job
    began = now()
    seconds = job.deadline.total_seconds()
    error = f"it did not finish within {duration(seconds)}"
    with trio.move_on_after(seconds):
        try:
            error = await work() or ""
        except* ProvdError as group:
            error = str(flatten_errors(group)[0]) or "it failed"
        except* Exception as group:
            error = report_failure(app_state, f"the background job {job.name}", group)
    if not error or scheduled_job.is_due(subject):
        # The clock may have been set back meanwhile.
        await app_state.background_jobs.report(job, subject, error=error, began=min(began, now()))
