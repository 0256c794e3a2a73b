"""Regular work, and when it is due and overdue.

Only the last success decides what is overdue, so it does not matter whether work fails, hangs or is skipped.
"""

from datetime import datetime, timedelta
from enum import StrEnum

from attrs import evolve, field, frozen

from provd.domain.activity import Event

SMALL_STEP = timedelta(minutes=1)
"""A clock that is set back by less hides no gap that matters."""


@frozen(kw_only=True)
class BackgroundJob:
    """In its texts, `{subject}` stands for the subject."""

    name: str
    """Stable, for programs. It also names the concern."""
    done: str
    """Follows "provd has not": `saved the settings of {subject}`."""
    every: timedelta
    overdue_after: timedelta
    retry: timedelta = field()
    """The pause after a failure."""
    deadline: timedelta = timedelta(minutes=10)
    """For one attempt."""
    catch_up: timedelta = timedelta(minutes=30)
    """Late work gets this time once, because provd may have been off, or its clock may have jumped."""
    is_vital: bool = False
    """provd cannot work without it."""
    of_nodes: bool = False
    """Its subjects are the names of nodes, in lower case."""
    can_accept: bool = False
    """The owner may decide to do without it."""
    covered_by: tuple[str, ...] = ()
    """The names of concerns that say more about the same gap. `NAME:{subject}` has it among its facts."""
    event: Event = Event.CONCERN_BEGAN
    advice: str = "Read `{log}`, and restart provd if it names no cause."
    label: str = "Check provd"
    command: str = "provd doctor"
    href: str = "/doctor"
    """`#part` is on the page of the subject's host."""

    @retry.default
    def _at_least_hourly(self) -> timedelta:
        return min(self.every, timedelta(hours=1))


@frozen(kw_only=True)
class Record:
    """What is known about one subject of a duty."""

    owed_since: datetime
    tried_at: datetime | None = None
    succeeded_at: datetime | None = None
    failures: int = 0
    """In a row."""
    error: str = ""
    late_since: datetime | None = None
    """When provd noticed that the last success is too old. It is stored, so a restart gains no time."""

    @property
    def gap_since(self) -> datetime:
        return self.succeeded_at or self.owed_since

    def after_attempt(self, at: datetime, error: str) -> "Record":
        if error:
            return evolve(self, tried_at=at, failures=self.failures + 1, error=error)
        return Record(owed_since=min(self.owed_since, at), tried_at=at, succeeded_at=at)


class Verdict(StrEnum):
    ON_TIME = "on_time"
    EXCUSED = "excused"
    CATCHING_UP = "catching_up"
    OVERDUE = "overdue"


@frozen(kw_only=True)
class JobStatus:
    job: BackgroundJob
    subject: str
    record: Record
    verdict: Verdict
    deferral: str = ""

    @property
    def gap(self) -> str:
        done = self.job.done.format(subject=self.subject)
        reason = self.record.error.rstrip(".") or "no attempt has finished"
        return f"provd has not {done} since {self.record.gap_since:%Y-%m-%d %H:%M} UTC: {reason}."


def due_in(job: BackgroundJob, record: Record, at: datetime) -> timedelta:
    """Zero: it is due. An attempt in the future means that the clock was set back."""
    if record.tried_at is None or record.tried_at > at:
        return timedelta()
    pause, half = job.retry if record.failures else job.every, job.catch_up / 2
    if record.late_since is not None and record.late_since <= record.tried_at < record.late_since + half:
        pause = min(pause, half)  # After a long stop, a single failure is no alarm.
    return max(timedelta(), record.tried_at + pause - at)


def job_status(
    job: BackgroundJob, subject: str, record: Record, at: datetime, deferral: str = ""
) -> JobStatus:
    """The record in the result takes the place of `record`."""
    record, late_since = _out_of_the_future(record, at), None
    if deferral:
        verdict = Verdict.EXCUSED
        if record.late_since and record.tried_at and record.tried_at >= record.late_since:
            late_since = record.late_since  # It has had its chance, so many short excuses hide nothing.
    elif record.late_since is None and at - record.gap_since < job.overdue_after:
        verdict = Verdict.ON_TIME
    else:
        late_since = record.late_since or at
        verdict = Verdict.OVERDUE if at - late_since >= job.catch_up else Verdict.CATCHING_UP
    if late_since != record.late_since:
        record = evolve(record, late_since=late_since)
    return JobStatus(job=job, subject=subject, record=record, verdict=verdict, deferral=deferral)


def _out_of_the_future(record: Record, at: datetime) -> Record:
    """After the clock was set back, the work is due, and the gap keeps its known length."""
    ahead = max(record.gap_since, record.tried_at or at, record.late_since or at) - at
    if ahead < SMALL_STEP:
        return record
    if record.gap_since <= at and record.late_since is not None:  # Perhaps only the wrong clock made it late.
        return evolve(record, tried_at=None, late_since=min(record.late_since, at))
    return evolve(
        record,
        owed_since=record.owed_since - ahead,
        tried_at=None,
        succeeded_at=record.succeeded_at - ahead if record.succeeded_at else None,
        late_since=record.late_since - ahead if record.late_since else None,
    )
