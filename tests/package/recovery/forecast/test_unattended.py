"""Whether the owner hears of each worsening, also long after the last look at the dashboard."""

from datetime import UTC, datetime
from unittest.mock import AsyncMock

import pytest
from attrs import evolve

from package.recovery.forecast.job_lab import DAY, HOUR, guest, volume
from package.recovery.forecast.job_lab import lab as lab
from package.recovery.forecast.served_forecasts import BACKUP, NOTHING, UNKNOWN, serve
from package.web.page_lab import host_in
from package.web.route_cache import shared_routes as shared_routes
from provd.domain.health import Contact
from provd.domain.lifecycle import State
from provd.domain.recovery.forecast.changes import compare
from provd.domain.recovery.forecast.result import (
    Cause,
    Effect,
    Failure,
    GapReason,
    NodeForecast,
    Origin,
    Scenario,
    Severity,
    Way,
)
from provd.monitoring.infrastructure_guests.recorder import InfrastructureRecorder
from support.mock_wall_clock import clock as clock

START = datetime(2026, 1, 1, tzinfo=UTC)
READ_SERVERS = InfrastructureRecorder.read_now


def result(disk=(), machine=(), stops=(), node="pve1"):
    given_scenarios = zip(Failure, (disk, machine), strict=True)
    scenarios = tuple(
        Scenario(failure=failure, guests=guests, stops=stops) for failure, guests in given_scenarios
    )
    return NodeForecast(node=node, at=START, scenarios=scenarios)


def told(*days):
    known = None
    said = []
    for number, day in enumerate(days):
        known, news = compare(known, [day], START + number * DAY)
        said += [change.sentence for change in news]
    return said


def note(name):
    return (Effect(name=name, severity=Severity.NOTE, message=name, advice="Add one."),)


@pytest.mark.parametrize("name", ["quorum", "alarm", "gateway"])
def test_a_new_note_is_told_once(name):
    good = result()
    bad = result(stops=note(name))
    assert told(good, bad, bad, good, bad, bad) == [name]
    assert told(bad, bad, bad) == told(good, bad, good) == []


@pytest.mark.parametrize("name", ["provd", "alarm", "gateway"])
def test_a_note_migrates_in_silence(name):
    assert told(*(result(stops=note(name), node=node) for node in ("pve1", "pve2", "pve2"))) == []


def test_a_loss_that_now_needs_only_the_system_disk_is_news():
    lost = (guest(NOTHING),)
    assert told(result(lost, lost), result((guest(Origin.DATA_DISK),), lost), result(lost, lost)) == [
        "If pve1 died, VM 100 (web) would be lost.",
        "Even if only the system disk of pve1 died, VM 100 (web) would be lost.",
    ]


def test_a_new_backup_that_is_out_of_reach_is_not_called_old():
    locked_in = evolve(volume(BACKUP), cause=Cause(GapReason.STORAGE_DIES))
    found = result(machine=(evolve(guest(BACKUP), way=Way.BY_HAND, volumes=(locked_in,)),))
    assert told(found) == ["If pve1 died, VM 100 (web) would only come back with work by hand."]


async def test_the_last_result_of_a_dead_node_hides_no_new_loss(lab, clock):
    await lab.check(guest(NOTHING))
    await lab.contacts(pve1=Contact.OFFLINE)
    for origin in (BACKUP, NOTHING):
        await clock.run(DAY)
        await lab.check(guest(origin, node="pve2"))
    assert len(lab.said()) == 2


async def test_a_node_that_sleeps_between_two_looks_is_confirmed_by_the_second(lab, clock, nursery):
    await lab.check(guest(BACKUP))
    await lab.check(guest(UNKNOWN))
    await lab.contacts(pve1=Contact.OFFLINE)
    serve(lab, nursery)
    await clock.run(10 * HOUR, 60)
    assert lab.rounds == 3
    await lab.contacts()
    await lab.check(guest(UNKNOWN))
    assert len(lab.said()) == 1


async def test_a_forgotten_installation_does_not_end_the_forecast(lab, clock, nursery):
    await lab.check(guest(BACKUP))
    await host_in(lab.parts, State.INSTALLING, "new", 4)
    await lab.has(guest(NOTHING))
    serve(lab, nursery)
    await clock.run(3 * DAY, 24)
    assert len(lab.said()) == 1


async def test_no_storage_is_safe_while_its_server_is_unread(lab, clock, monkeypatch):
    monkeypatch.setattr(InfrastructureRecorder, "read_now", READ_SERVERS)
    monkeypatch.setattr(
        InfrastructureRecorder, "_attempt", AsyncMock(return_value="pve1: no response in time")
    )
    found = await lab.check(guest(BACKUP))
    assert found["risk"] == "unknown"
    assert [gap["name"] for gap in found["gaps"]] == ["servers"]


async def test_the_mark_of_an_excluded_path_outlasts_a_storage_that_does_not_answer(lab, clock):
    usual = guest(BACKUP, volume(NOTHING, "exclude-path", "/media"))
    await lab.check(usual)
    await lab.call("PUT", "expendable/100?volume=/media")
    await lab.check(guest(UNKNOWN))
    assert (await lab.check(usual))["risk"] is None
    assert (await lab.check(guest(BACKUP)))["expendable"] == []
