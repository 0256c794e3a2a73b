"""The name of this machine's time zone, so that another machine can keep its times."""

from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta, tzinfo
from zoneinfo import TZPATH, ZoneInfo, ZoneInfoNotFoundError, reset_tzpath

from tzlocal import get_localzone_name

from provd.domain.provisioning.timezones import TIMEZONES

# A Python from outside Debian can have time zones of its own, which get no updates with the system.
reset_tzpath(["/usr/share/zoneinfo", *TZPATH])


def zone_named(name: str | None) -> tzinfo | None:
    """Return the time zone with this name, or None without a name or if this machine's tzdata lacks it."""
    if name == "UTC":  # In Docker, the host's zone is often mounted over the file of UTC.
        return UTC
    with suppress(ZoneInfoNotFoundError):
        return ZoneInfo(name) if name else None
    return None


def missing_zone(name: str | None) -> str:
    """Return an error if this machine does not know the time zone with this name, or else an empty text."""
    if name is None or zone_named(name):
        return ""
    return f"provd's machine does not know the time zone {name}. Run `apt install tzdata` there"


def local_zone_name(at: datetime) -> str | None:
    """Return the name of a time zone whose offsets match this machine's for the year after `at`, or None."""
    days = [(at + timedelta(days=number)).astimezone() for number in range(366)]
    for name in _candidates():
        zone = zone_named(name) if name in TIMEZONES else None
        if zone is not None and all(day.astimezone(zone).utcoffset() == day.utcoffset() for day in days):
            return name
    return None


def _candidates() -> Iterator[str]:
    """Yield zone names to try for this machine: the configured one, UTC, then all, Europe first.

    In Docker, the host's zone is often mounted over the file of the configured one.
    """
    with suppress(ZoneInfoNotFoundError):
        yield get_localzone_name()
    yield "UTC"
    yield from sorted(TIMEZONES, key=lambda name: (not name.startswith("Europe/"), name))
