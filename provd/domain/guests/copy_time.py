"""When a backup or replica was made, as far as the clocks prove it."""

from datetime import UTC, datetime, timedelta
from typing import Protocol

from attrs import frozen

from provd.domain.text.wording import age

TOLERANCE = timedelta(minutes=5)
"""By how much two clocks may differ before one of them counts as wrong."""
WIDEST_ZONES = timedelta(hours=26)
"""The largest difference between two time zones."""
ANY_TIME = datetime.fromtimestamp(0, UTC)


@frozen
class TimeRange:
    """The earliest and the latest time at which a copy can have been made."""

    earliest: datetime
    latest: datetime


class Dated(Protocol):
    """A backup or replica."""

    @property
    def at(self) -> datetime: ...

    @property
    def time_range(self) -> TimeRange | None: ...


def is_order_in_doubt(first: Dated, second: Dated) -> bool:
    """Whether the earliest and the latest possible times of two copies give another order.

    If ranges only overlap, one cause has shifted both, such as the clock of their file server.
    """
    one, other = (copy.time_range or TimeRange(copy.at, copy.at) for copy in (first, second))
    return (one.earliest - other.earliest).total_seconds() * (one.latest - other.latest).total_seconds() < 0


def range_of(at: datetime, now: datetime, modified: datetime | None = None) -> TimeRange | None:
    """Return the range for a copy that its node has dated `at`, or None if nothing contradicts that time.

    No copy is from the future, or newer than its file's modification time. An old modification time
    can also come from the clock of the file server, and a new one from copying the file.
    """
    if modified is not None and modified < at - TOLERANCE and modified <= now + TOLERANCE:
        return TimeRange(modified, at)
    return TimeRange(ANY_TIME, at) if at > now + TOLERANCE else None


def earliest_of(copy: Dated) -> datetime | None:
    """Return the earliest possible time of a copy, or None if its time is certain."""
    return copy.time_range.earliest if copy.time_range is not None else None


def older_limit(at: datetime, now: datetime, earliest: datetime | None = None) -> datetime | None:
    """Return the time from which a summary counts the age of a copy, or None if that is unknown."""
    limit = earliest or at
    return limit if ANY_TIME < limit <= now + TOLERANCE else None


def how_old(at: datetime, now: datetime, earliest: datetime | None = None) -> str:
    """Return the age of a copy, like `3 h old`, or `up to 9 h old` if it can be from an `earliest` time."""
    if limit := older_limit(at, now, earliest):
        return f"{'up to ' if limit < at else ''}{age(limit, now)} old"
    return f"dated {age(now, at)} in the future" if at > now + TOLERANCE else "of unknown age"


def time_warning(what: str, copy: Dated, now: datetime) -> str:
    """Return a sentence on the possible age of a backup or replica, or "" if its time is certain."""
    if (possible := copy.time_range) is None:
        return ""
    if possible.earliest == ANY_TIME or possible.earliest > now:
        return f"The age of its {what} is unknown, because a clock is wrong or provd could not read its time."
    oldest = age(possible.earliest, now)
    span = f"up to {oldest}" if possible.latest > now else f"between {age(possible.latest, now)} and {oldest}"
    return f"The time of its {what} is uncertain: it is {span} old."
