"""When updates of the cluster recur, and what an update may do while nobody watches. All pure functions."""

from collections.abc import Container, Iterator, Sequence
from datetime import date, datetime, timedelta, tzinfo
from enum import StrEnum
from itertools import takewhile
from typing import Annotated

from attrs import frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.operations import Operation, Outcome
from provd.domain.text.wording import listed
from provd.domain.updates.packages import UpdatePreview, Updates
from provd.domain.updates.rollout import Window
from provd.domain.updates.zones import parse_zone

DAY = timedelta(days=1)
NOT_STARTED = "the scheduled update did not start"
STARTED_BY = "the schedule"
HOW_TO_RESUME = (
    "No scheduled update starts until you resume the schedule, on the page Updates or with "
    "`provd cluster schedule resume`"
)


class Weekday(StrEnum):
    MONDAY = "monday"
    TUESDAY = "tuesday"
    WEDNESDAY = "wednesday"
    THURSDAY = "thursday"
    FRIDAY = "friday"
    SATURDAY = "saturday"
    SUNDAY = "sunday"


class Week(StrEnum):
    """Which of these weekdays in a month."""

    EVERY = "every"
    FIRST = "first"
    SECOND = "second"
    THIRD = "third"
    FOURTH = "fourth"
    LAST = "last"


@frozen(kw_only=True)
class Schedule:
    weekday: Weekday
    """The day on which the window opens."""
    week: Week = Week.EVERY
    """`every` is weekly. The others are monthly, like the first Sunday."""
    window: Annotated[Window, Window.parse]
    """Like `02:00-05:00`, in the schedule's time zone. It can include midnight."""
    timezone: Annotated[str, parse_zone] | None = None
    """Like `Europe/Vienna`. Default: that of the present schedule, or else that of provd's machine."""
    restart_guests: bool = False
    """Allow provd to shut down guests that cannot migrate live, to move them and to start them again."""
    shut_down_guests: bool = False
    """Allow provd to shut down guests that cannot move, and to start them again after the restart."""
    restart_hosts: bool = True
    """False: only install the updates, also if a restart is due."""

    def __str__(self) -> str:
        day = self.weekday.capitalize()
        days = f"every {day}" if self.week is Week.EVERY else f"the {self.week} {day} of each month"
        return f"{days}, {self.window}"

    @property
    def options(self) -> str:
        """Which reboots and guest shutdowns the schedule allows, in words and without full stop."""
        if not self.restart_hosts:
            return "no node reboots"
        allowed = {
            "nodes reboot if needed": True,
            "guests that cannot migrate live may restart": self.restart_guests,
            "guests that cannot migrate at all may be shut down": self.shut_down_guests,
        }
        return ", ".join(words for words, chosen in allowed.items() if chosen)

    def opens_on(self, day: date) -> bool:
        """Whether a window of the schedule opens on this day."""
        if list(Weekday)[day.weekday()] is not self.weekday:
            return False
        if self.week is Week.LAST:
            return (day + 7 * DAY).month != day.month
        return self.week in (Week.EVERY, (*_NUMBERED, Week.LAST)[(day.day - 1) // 7])


_NUMBERED = (Week.FIRST, Week.SECOND, Week.THIRD, Week.FOURTH)


@frozen(kw_only=True)
class Opening:
    """One window of a schedule."""

    name: str
    """Its local start, like `2026-10-25 02:00`. An hour that comes twice has one name."""
    opens_at: datetime
    closes_at: datetime


class RunResult(StrEnum):
    """What became of a window."""

    RUNNING = "running"
    DONE = "done"
    UP_TO_DATE = "up_to_date"
    NOT_STARTED = "not_started"
    UNFINISHED = "unfinished"
    """The window closed, or an operator ended the run."""
    FAILED = "failed"


@frozen(kw_only=True)
class ScheduledRun:
    at: datetime
    result: RunResult
    message: str
    """A sentence without full stop."""


def next_opening(schedule: Schedule, at: datetime, used: Container[str], zone: tzinfo | None) -> Opening:
    """Return the first window that has not closed, and whose name is not `used`.

    If `zone` is None, the local time zone counts.
    """
    return next(
        opening
        for opening in _openings(schedule, at, zone)
        if at < opening.closes_at and opening.name not in used
    )


def last_closed(schedule: Schedule, since: datetime, at: datetime, zone: tzinfo | None) -> Opening | None:
    """Return the last window that has closed between the two times, or None."""
    closed = list(
        takewhile(
            lambda opening: opening.closes_at <= at, _openings(schedule, max(since, at - 40 * DAY), zone)
        )
    )
    return closed[-1] if closed and closed[-1].closes_at > since else None


def _openings(schedule: Schedule, at: datetime, zone: tzinfo | None) -> Iterator[Opening]:
    """Yield the schedule's windows without end, beginning with the day before `at`."""
    for day, opens_at, closes_at in schedule.window.days(at, zone):
        if schedule.opens_on(day):
            yield Opening(name=f"{day} {schedule.window.start:%H:%M}", opens_at=opens_at, closes_at=closes_at)


def is_current(found: Updates | NoAnswer | None) -> bool:
    """Whether the node is known to have nothing to install.

    Otherwise the checks of an update say what is wrong.
    """
    return isinstance(found, Updates) and not (found.packages or found.apt_errors or found.repository_errors)


def suspension_reason(failures: Sequence[Operation]) -> str:
    """List the failed or cancelled operations that suspend scheduled updates. Empty: an update may start.

    `failures` are the updates and reboots that did not succeed, and that nobody has accepted. The same
    packages could do the same to the next node. The text has no full stop.
    """
    clauses = []
    for failure in failures:
        ended = "was cancelled" if failure.outcome is Outcome.CANCELLED else "failed"
        clauses.append(f"{failure.noun} {failure.id} of {failure.hostname} {ended}")
    return listed(clauses)


def keeps_running(own: Guest, update_preview: UpdatePreview) -> bool:
    """Whether provd, in the guest `own`, goes on by itself if its node reboots as in `update_preview`.

    It does after a live migration, and after its container has moved. Without an expected reboot,
    `update_preview` has no plan for the guests, and the result is false.
    """
    stopped = (
        *update_preview.shut_down,
        *(guest for guest in update_preview.moved_with_restart if guest.kind != "lxc"),
    )
    return update_preview.restarts and all(guest.vmid != own.vmid for guest in stopped)
