"""How long the installer is offered."""

from datetime import UTC, datetime, timedelta

import pytest

from provd.domain.hosts import Host, HostId, HostOptions, Mac
from provd.domain.lifecycle import State

START = datetime(2026, 11, 22, 12, tzinfo=UTC)


def armed(until: datetime | None) -> Host:
    return Host(
        id=HostId(1),
        hostname="nuc1",
        mac=Mac("02:00:00:00:00:01"),
        server_type="nuc",
        options=HostOptions(),
        state=State.PXE_READY,
        state_since=START,
        registered_at=START,
        armed_until=until,
    )


@pytest.mark.parametrize(
    ("minutes", "expected"),
    [(-60, False), (-2, False), (-0.5, True), (0, True), (44, True), (45, False), (100 * 24 * 60, False)],
)
def test_is_armed_between_the_start_and_the_end(minutes: float, expected: bool) -> None:
    """A clock that was set back by a few seconds is tolerated, by an hour is not."""
    assert armed(START + timedelta(minutes=45)).is_armed(START + timedelta(minutes=minutes)) is expected


def test_without_an_end_a_host_is_not_armed() -> None:
    assert not armed(None).is_armed(START)
