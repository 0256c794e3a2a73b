"""Background jobs, and when they are due and overdue.

Only the last success decides what is overdue, so it does not matter whether a job fails, hangs or is skipped.
"""

from datetime import datetime, timedelta
from enum import StrEnum
from typing import Annotated

from attrs import evolve, field, frozen
from cattrs import override

from provd.domain.activity import Event

SMALL_STEP = timedelta(minutes=1)
"""Smaller backward jumps of the clock are ignored, because they hide no gap that matters."""


@frozen(kw_only=True)
class BackgroundJob:
    """The schedule and the alert of a recurring job. In its texts, `{subject}` stands for the subject."""

    name: str
    """A stable name for programs. It also names the alert."""
    done: str
    """The words that follow "provd has not", like `backed up the configuration of {subject}`."""
    every: timedelta
    overdue_after: timedelta
    retry: timedelta = field()
    """The pause after a failure."""
    deadline: timedelta = timedelta(minutes=10)
    """The time limit for one attempt."""
    catch_up: timedelta = timedelta(minutes=30)
    """Late work gets this time once, because provd may have been off, or its clock may have jumped."""
    is_vital: bool = False
    """Whether provd cannot work without the job."""
    of_nodes: bool = False
    """Whether its subjects are the names of nodes, in lower case."""
    can_accept: bool = False
    """Whether the owner may decide to do without the job."""
    covered_by: tuple[str, ...] = ()
    """The names of alerts that say more about the same gap.

    `NAME:{subject}` means an alert that has the subject among its facts.
    """
    event: Event = Event.ALERT_BEGAN
    advice: str = "Read `{log}`, and restart provd if it names no cause."
    label: str = "Check provd"
    command: str = "provd doctor"
    href: str = "/doctor"
    """The link of the alert. `#part` is on the page of the subject's host."""

    @retry.default
    def _at_least_hourly(self) -> timedelta:
        """Return the default pause after a failure: the job's interval, but at most one hour."""
        return min(self.every, timedelta(hours=1))


@frozen(kw_only=True)
class Record:
    """The attempts of a background job for one subject."""

    due_since: Annotated[datetime, override(rename="owed_since")]
    tried_at: datetime | None = None
    succeeded_at: datetime | None = None
    failures: int = 0
    """The number of failures in a row."""
    error: str = ""
    late_since: datetime | None = None
    """When provd noticed that the last success is too old. It is stored, so a restart gains no time."""

    @property
    def gap_since(self) -> datetime:
        """The time of the last success or, without one, the time since which the job is required."""
        return self.succeeded_at or self.due_since

    def after_attempt(self, at: datetime, error: str) -> Record:
        """Return the record after an attempt at `at`.

        An empty `error` is a success, which clears failures.
        """
        if error:
            return evolve(self, tried_at=at, failures=self.failures + 1, error=error)
        return Record(due_since=min(self.due_since, at), tried_at=at, succeeded_at=at)


class JobVerdict(StrEnum):
    ON_TIME = "on_time"
    DEFERRED = "excused"
    CATCHING_UP = "catching_up"
    OVERDUE = "overdue"


@frozen(kw_only=True)
class JobStatus:
    job: BackgroundJob
    subject: str
    record: Record
    verdict: JobVerdict
    deferral: str = ""

    @property
    def gap(self) -> str:
        """A sentence that says since when the job has not succeeded, and why."""
        done = self.job.done.format(subject=self.subject)
        reason = self.record.error.rstrip(".") or "no attempt has finished"
        return f"provd has not {done} since {self.record.gap_since:%Y-%m-%d %H:%M} UTC: {reason}."


def due_in(job: BackgroundJob, record: Record, at: datetime) -> timedelta:
    """Return the time until the job's next attempt, or zero if it is due.

    An attempt in the future means that the clock was set back, so the job is due.
    """
    if record.tried_at is None or record.tried_at > at:
        return timedelta()
    pause = job.retry if record.failures else job.every
    half = job.catch_up / 2
    if record.late_since is not None and record.late_since <= record.tried_at < record.late_since + half:
        pause = min(pause, half)  # After a long stop, a single failure is no alarm.
    return max(timedelta(), record.tried_at + pause - at)


def job_status(
    job: BackgroundJob, subject: str, record: Record, at: datetime, deferral: str = ""
) -> JobStatus:
    """Decide whether the job is on time, deferred, catching up or overdue for this subject.

    `deferral` is the reason why it need not run now. The record in the result replaces `record`.
    """
    record = _without_future_times(record, at)
    late_since = None
    if deferral:
        verdict = JobVerdict.DEFERRED
        if record.late_since and record.tried_at and record.tried_at >= record.late_since:
            late_since = record.late_since  # It has had its chance, so many short excuses hide nothing.
    elif record.late_since is None and at - record.gap_since < job.overdue_after:
        verdict = JobVerdict.ON_TIME
    else:
        late_since = record.late_since or at
        verdict = JobVerdict.OVERDUE if at - late_since >= job.catch_up else JobVerdict.CATCHING_UP
    if late_since != record.late_since:
        record = evolve(record, late_since=late_since)
    return JobStatus(job=job, subject=subject, record=record, verdict=verdict, deferral=deferral)


def _without_future_times(record: Record, at: datetime) -> Record:
    """Return the record without times in the future, which remain after the clock was set back.

    The job is then due, and the time without a success keeps its known length.
    """
    ahead = max(record.gap_since, record.tried_at or at, record.late_since or at) - at
    if ahead < SMALL_STEP:
        return record
    if record.gap_since <= at and record.late_since is not None:  # Perhaps only the wrong clock made it late.
        return evolve(record, tried_at=None, late_since=min(record.late_since, at))
    return evolve(
        record,
        due_since=record.due_since - ahead,
        tried_at=None,
        succeeded_at=record.succeeded_at - ahead if record.succeeded_at else None,
        late_since=record.late_since - ahead if record.late_since else None,
    )
