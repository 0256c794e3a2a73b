"""The time zones of the installer, independent of this machine's tzdata."""

from zoneinfo import available_timezones

from provd.domain.provisioning.timezones import TIMEZONE_SINCE, TIMEZONES


def test_every_zone_exists() -> None:
    """In any current tzdata, except for newer names."""
    assert len(TIMEZONES) == 419
    assert TIMEZONES - TIMEZONE_SINCE.keys() <= available_timezones()
    assert TIMEZONE_SINCE.keys() <= TIMEZONES
