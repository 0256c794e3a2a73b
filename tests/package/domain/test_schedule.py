"""When the windows of a schedule open and close, and what an unattended update may do."""

import time
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.updates.packages import Package, UpdatePreview, Updates
from provd.domain.updates.rollout import (
    Expire,
    Finish,
    Rebuild,
    Rollout,
    RolloutNode,
    Wait,
    Window,
    next_step,
)
from provd.domain.updates.schedule import Schedule, Week, Weekday, is_current, keeps_running, next_opening

BERLIN = ZoneInfo("Europe/Berlin")


def schedule_of(text):
    week, weekday, window = text.split()
    return Schedule(week=Week(week), weekday=Weekday(weekday), window=Window.parse(window))


@pytest.fixture(params=["given", "of the machine"])
def zone(request):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "UTC" if request.param == "given" else "Europe/Berlin")
        time.tzset()
        yield BERLIN if request.param == "given" else None
    time.tzset()


@pytest.mark.parametrize(
    ("schedule", "at", "opens", "hours"),
    [
        ("every sunday 02:00-05:00", "2027-01-06 12:00+01", "2027-01-10 02:00+01", 3),
        ("every sunday 02:00-05:00", "2027-01-10 04:59+01", "2027-01-10 02:00+01", 3),
        ("every sunday 02:00-05:00", "2027-01-10 05:00+01", "2027-01-17 02:00+01", 3),
        ("every sunday 22:00-06:00", "2027-01-11 05:00+01", "2027-01-10 22:00+01", 8),
        ("every sunday 22:00-06:00", "2027-01-10 05:00+01", "2027-01-10 22:00+01", 8),
        ("first friday 02:00-05:00", "2026-12-05 12:00+01", "2027-01-01 02:00+01", 3),
        ("second friday 02:00-05:00", "2027-01-01 03:00+01", "2027-01-08 02:00+01", 3),
        ("third friday 02:00-05:00", "2027-01-01 03:00+01", "2027-01-15 02:00+01", 3),
        ("fourth friday 02:00-05:00", "2027-01-23 03:00+01", "2027-02-26 02:00+01", 3),
        ("last friday 02:00-05:00", "2027-01-01 03:00+01", "2027-01-29 02:00+01", 3),
        ("last sunday 23:00-01:00", "2027-03-01 00:30+01", "2027-02-28 23:00+01", 2),
        # Daylight saving time begins on 28 March 2027, and ends on 31 October.
        ("every sunday 04:00-05:00", "2027-03-22 12:00+01", "2027-03-28 04:00+02", 1),
        ("every sunday 02:00-05:00", "2027-03-22 12:00+01", "2027-03-28 03:00+02", 2),
        ("every sunday 02:00-03:00", "2027-03-22 12:00+01", "2027-03-28 03:00+02", 1),
        ("every saturday 22:00-06:00", "2027-10-30 12:00+02", "2027-10-30 22:00+02", 9),
        ("every sunday 02:00-02:30", "2027-10-31 02:10+01", "2027-11-07 02:00+01", 0.5),
    ],
)
def test_finds_the_next_window(zone, schedule, at, opens, hours):
    found = next_opening(schedule_of(schedule), datetime.fromisoformat(at), (), zone)
    assert found.opens_at == datetime.fromisoformat(opens)
    assert found.closes_at - found.opens_at == timedelta(hours=hours)


def test_an_hour_that_comes_twice_is_one_window(zone):
    schedule = schedule_of("every sunday 02:00-05:00")
    first = next_opening(schedule, datetime.fromisoformat("2027-10-31 02:00+02"), (), zone)
    again = next_opening(schedule, datetime.fromisoformat("2027-10-31 02:00+01"), {first.name}, zone)
    assert first.name == "2027-10-31 02:00"
    assert again.name == "2027-11-07 02:00"


CLOSES = datetime(2027, 1, 10, 5, tzinfo=UTC)
TURN = RolloutNode(host_id=1, hostname="pve1")


@pytest.mark.parametrize(
    ("minutes", "nodes", "paused", "step"),
    [
        (-1, (TURN,), "", Rebuild(TURN)),
        (0, (TURN,), "", Expire()),
        (22 * 60, (TURN,), "", Expire()),
        (1, (), "", Finish()),
        (1, (TURN,), "anna paused it", Wait()),
    ],
)
def test_no_node_starts_after_the_window(minutes, nodes, paused, step):
    """Also not in the same hours of the next day."""
    window = Window.parse("02:00-05:00")
    rollout = Rollout(
        started_by="", started_at=CLOSES, window=window, closes_at=CLOSES, nodes=nodes, paused=paused
    )
    assert next_step(rollout, CLOSES + timedelta(minutes=minutes)) == step


@pytest.mark.parametrize(
    ("found", "current"),
    [
        (Updates(), True),
        (Updates(held_back=2), True),
        (Updates(packages=(Package("curl", "1", "2"),)), False),
        (Updates(repository_errors=("401",)), False),
        (Updates(apt_errors=("broken",)), False),
        (NoAnswer("no response"), False),
        (None, False),
    ],
)
def test_unknown_is_not_up_to_date(found, current):
    assert is_current(found) is current


VM, CONTAINER = (
    Guest(vmid=vmid, kind=kind, node="pve1", name="", status="running")
    for vmid, kind in ((100, "qemu"), (101, "lxc"))
)


@pytest.mark.parametrize(
    ("own", "update_preview", "runs"),
    [
        (VM, UpdatePreview(restarts=True), True),
        (VM, UpdatePreview(restarts=True, shut_down=(CONTAINER,)), True),
        (VM, UpdatePreview(restarts=True, shut_down=(VM,)), False),
        (VM, UpdatePreview(restarts=True, moved_with_restart=(VM,)), False),
        (CONTAINER, UpdatePreview(restarts=True, moved_with_restart=(CONTAINER,)), True),
        (CONTAINER, UpdatePreview(restarts=True, shut_down=(CONTAINER,)), False),
        (VM, UpdatePreview(), False),
    ],
)
def test_knows_whether_provd_survives_a_restart(own, update_preview, runs):
    assert keeps_running(own, update_preview) is runs
