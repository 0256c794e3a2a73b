"""The list of all background jobs, and the status of each.

The records are kept in memory and saved from there, so they stay right while the database is not writable.
"""

from collections.abc import Awaitable, Callable, Collection
from datetime import datetime, timedelta
from functools import cached_property

import trio
from attrs import frozen

from provd.domain.background_jobs import BackgroundJob, JobStatus, Record, job_status
from provd.domain.errors import StoreUnavailable
from provd.domain.text.untrusted_json import one_line
from provd.store.background_jobs import records
from provd.store.background_jobs.records import Key
from provd.store.change_signal import ChangeSignal
from provd.store.database import Db, Store, now
from provd.store.retry import PAUSE_SECONDS

SAVE_EVERY = timedelta(hours=1)
"""The longest time between two saves.

Each write is an fsync, so attempts that are this frequent are saved at once only with a new result.
"""
ERROR_LIMIT = 600


@frozen
class ScheduledJob:
    """A background job, with the functions that it needs. All but `work` must be cheap."""

    job: BackgroundJob
    work: Callable[[str], Awaitable[str | None]] | None = None
    """Makes one attempt for a subject, and returns why it failed.

    None: the job has its own loop, which reports.
    """
    subjects: Callable[[], Collection[str]] = lambda: ("",)
    """Returns the subjects that need the job now. The records of all others are deleted."""
    deferral: Callable[[str], str] = lambda _: ""
    """Why a subject is neither tried nor overdue now. The owner must know that cause already."""
    is_wanted: Callable[[str, Record], bool] = lambda _subject, _record: False
    """Whether a subject is due before its time."""
    pause: float = 60.0
    """Seconds before the first search for due subjects, and at least between two."""
    is_awaited: Callable[[], bool] | None = None
    """Whether someone waits for the result. That cuts the pause short."""
    at_start: bool = False
    """Whether it is also due when provd starts."""
    at_once: int = 4
    """How many subjects are attempted at the same time."""

    def is_due(self, subject: str) -> bool:
        """Whether the subject needs this job and is not deferred. It need not be due."""
        return subject in self.subjects() and not self.deferral(subject)


class JobRegistry:
    def __init__(self, store: Store) -> None:
        self._store = store
        self.scheduled_jobs: dict[str, ScheduledJob] = {}
        self._saving = trio.Lock()
        self._unsaved = ChangeSignal()
        self._is_refused = False
        """Whether the last write has failed. Only `serve` tries again, so no job waits for the database."""

    @cached_property
    def _saved(self) -> dict[Key, Record]:
        """The records as the database has them."""
        return self._store.read(records.everything)

    @cached_property
    def _records(self) -> dict[Key, Record]:
        """The current records in memory, including unsaved changes."""
        return dict(self._saved)

    def add(self, scheduled_job: ScheduledJob) -> None:
        self.scheduled_jobs[scheduled_job.job.name] = scheduled_job

    def record(self, job: BackgroundJob, subject: str = "") -> Record | None:
        """Return the record of a job's attempts for a subject, or None if there is none yet."""
        return self._records.get((job.name, subject))

    async def report(
        self, job: BackgroundJob, subject: str = "", *, error: str = "", began: datetime | None = None
    ) -> None:
        """Record an attempt. Without `error`, it was a complete success."""
        key = (job.name, subject)
        at = began or now()
        before = self._records.get(key) or Record(due_since=at)
        record = self._records[key] = before.after_attempt(at, one_line(error, ERROR_LIMIT) if error else "")
        if not self._is_refused and (job.every > SAVE_EVERY or _is_news(self._saved.get(key), record)):
            await self.save()
        else:
            await trio.lowlevel.checkpoint()

    def statuses(self) -> list[JobStatus]:
        """Return the status of every job for each of its subjects."""
        return [
            status for scheduled in self.scheduled_jobs.values() for status in self.statuses_of(scheduled.job)
        ]

    def statuses_of(self, job: BackgroundJob) -> list[JobStatus]:
        """Return the status of a job for each of its subjects.

        This also updates the records of new, late and former subjects, so the answer depends on no other
        task.
        """
        scheduled_job = self.scheduled_jobs[job.name]
        at = now()
        statuses = []
        subjects = scheduled_job.subjects()
        for key in [key for key in self._records if key[0] == job.name and key[1] not in subjects]:
            del self._records[key]
            self._unsaved.notify()
        for subject in subjects:
            before = self.record(job, subject)
            status = job_status(
                scheduled_job.job,
                subject,
                before or Record(due_since=at),
                at,
                scheduled_job.deferral(subject),
            )
            if status.record is not before:
                self._records[job.name, subject] = status.record
                self._unsaved.notify()
            statuses.append(status)
        return statuses

    async def serve(self) -> None:
        """Keep the records up to date and save their changes, until cancelled."""
        while True:
            self.statuses()
            unsaved = self._unsaved.next()
            await self.save()
            with trio.move_on_after(SAVE_EVERY.total_seconds()):
                await unsaved.wait()
            if self._is_refused:
                await trio.sleep(PAUSE_SECONDS)

    async def save(self) -> None:
        """Write the changed records. If the database is unavailable, `serve` tries again later."""

        def write(db: Db) -> None:
            for key in saved.keys() - present.keys():
                records.delete(db, key)
            for key, record in present.items() - saved.items():
                records.put(db, key, record)

        async with self._saving:
            saved = self._saved
            present = dict(self._records)
            try:
                if present != saved:
                    await self._store.write(write)
            except StoreUnavailable:
                self._is_refused = True
                self._unsaved.notify()
            else:
                self._saved = present
                self._is_refused = False


def _is_news(saved: Record | None, new: Record) -> bool:
    """Whether a record must be saved at once: it has the first attempt, or failing or lateness changed."""
    return (
        saved is None
        or saved.tried_at is None
        or (bool(saved.failures), saved.late_since) != (bool(new.failures), new.late_since)
    )
