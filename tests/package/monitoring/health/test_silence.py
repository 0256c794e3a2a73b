"""What explains one problem hides no other, and what passes by itself is no alarm."""

from datetime import timedelta
from functools import partial
from unittest.mock import Mock

import pytest
from attrs import evolve

from package.monitoring.health.update_answers import REFUSED
from package.web.page_lab import get, host_in
from provd.domain.activity import Event
from provd.domain.failures import NoAnswer
from provd.domain.health import Contact, Reading
from provd.domain.lifecycle import State
from provd.domain.updates.packages import UpdateReport, Updates
from provd.monitoring.health.overdue import LONGEST_OPERATION
from provd.monitoring.health.watch import _seen
from provd.operations.scheduler import run_background_job
from provd.status import alerts as rules
from provd.store import activity
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.monitoring import node_readings
from provd.store.updates import pending
from provd.updates.pending import UPDATES
from support.mock_wall_clock import clock as clock

HOUR = timedelta(hours=1)
DAY = timedelta(days=1)
BEGAN = Event.ALERT_BEGAN
WORSE = Event.ALERT_WORSE
ENDED = Event.ALERT_ENDED
NO_MIRROR = "Failed to fetch http://download.proxmox.com/debian/pve/dists/trixie/InRelease  404  Not Found"


@pytest.fixture
async def told(clock, parts):
    """Lets the present state last, and returns what is notified. No job runs, so none is due."""
    parts.app_state.background_jobs.scheduled_jobs = {}
    await parts.admin.self_backup.copies.decline("anna")

    async def told(hours=3):
        _, seen = parts.store.read(activity.bounds)
        for _ in range(hours):
            await parts.monitoring.alerting.evaluate(partial(rules.findings_of, parts))
            await clock.run(HOUR)
        rows = parts.store.read(lambda db: activity.after(db, seen, 100))
        return [(row.event, row.alert_id) for row in rows if row.alert_id]

    return told


async def see(parts, **seen):
    well = Reading(contact=Contact.ONLINE, pools_at=now())
    readings = {"pve1": evolve(well, **seen), "pve2": well}
    await parts.store.write(lambda db: node_readings.replace_all(db, readings))


def shown(parts):
    return [alert.id for alert in rules.alerts_of(parts)]


async def test_a_search_that_fails_is_notified_and_hides_or_solves_nothing(parts, told, clock, monkeypatch):
    await see(parts, release="8.4.1")
    clock.start += 3000 * DAY
    assert await told() == [(BEGAN, "support:8")]
    with monkeypatch.context() as patch:
        patch.setattr(rules, "support_alerts", lambda *_: 1 / 0)
        await see(parts, release="8.4.1", pools_error="it is mute")
        assert sorted(await told()) == [(BEGAN, "search"), (BEGAN, "unknown:pve1")]
        for path in ("/", "/api/status", "/metrics", "/healthz"):
            assert (await get(parts, path)).status_code == 200
    assert await told() == [(ENDED, "search")]


async def test_a_maintenance_neither_solves_nor_hides_trouble_with_pools(parts, told, clock):
    await host_in(parts, State.READY)
    await see(parts, pools_error="it is mute")
    assert await told() == [(BEGAN, "unknown:pve1")]
    await see(parts, pools_error="it is mute", ha_maintenance=True)
    assert await told() == []
    await see(parts, pools_error="it is mute", ha_maintenance=True, degraded=("rpool is degraded",))
    assert await told() == []
    assert "degraded:pve1" in shown(parts)


async def test_a_maintenance_is_no_excuse_for_ever(parts, told, clock):
    await host_in(parts, State.READY)
    await see(parts, contact=Contact.OFFLINE, away_since=now(), expected=True, ha_maintenance=True)
    assert await told() == []
    await clock.run(LONGEST_OPERATION)
    assert await told() == [(BEGAN, "long_maintenance:pve1")]
    await see(parts, ha_maintenance=True)
    assert await told() == [(ENDED, "long_maintenance:pve1")]


async def test_a_pause_does_not_solve_a_stalled_operation(parts, told, clock):
    await host_in(parts, State.INSTALLING)
    await see(parts)
    await clock.run(LONGEST_OPERATION)
    assert await told() == [(BEGAN, "stalled:pve1")]
    await parts.operations.pause("its machine has restarted")
    assert "paused:pve1" in shown(parts)
    assert await told() == []


@pytest.mark.parametrize(
    ("answer", "alarm"),
    [
        (evolve(REFUSED, apt_errors=("dpkg has not finished",)), (WORSE, "no_updates:subscription")),
        (
            Updates(repository_errors=(*REFUSED.repository_errors, NO_MIRROR)),
            (WORSE, "no_updates:subscription"),
        ),
        (Updates(repository_errors=(NO_MIRROR,)), (BEGAN, "updates:pve1")),
        (NoAnswer("no response"), (BEGAN, "updates:pve1")),
    ],
)
async def test_beside_an_accepted_obstacle_only_a_lasting_one_is_news(parts, told, clock, answer, alarm):
    host = await host_in(parts, State.READY)
    await see(parts)
    parts.app_state.background_jobs.add(ScheduledJob(UPDATES, subjects=lambda: ["pve1"]))

    async def after(*answers):
        found = []
        for answer in answers:
            report = UpdateReport(at=now(), updates=answer)
            await parts.store.write(partial(pending.put_report, host_id=host.id, report=report))
            await parts.app_state.background_jobs.report(UPDATES, "pve1", error="it fails")
            found += await told(6)
        return found

    assert await after(*[REFUSED] * 14) == [(BEGAN, "no_updates:subscription")]
    await parts.monitoring.alerting.accept("no_updates:subscription", rules.alerts_of(parts), "anna")
    assert await after(answer, REFUSED) == []
    assert await after(*[answer] * 3) == [alarm]


async def test_one_failure_after_a_long_stop_is_no_alarm(parts, told, clock, nursery):
    errors = ["the router has not started yet"]

    async def work(_):
        return errors.pop() if errors else ""

    parts.app_state.background_jobs.add(scheduled_job := ScheduledJob(UPDATES, work))
    await parts.app_state.background_jobs.report(UPDATES)
    clock.start += 7 * DAY
    nursery.start_soon(run_background_job, parts.app_state, scheduled_job)
    await clock.run(UPDATES.catch_up, 30)
    assert errors == []
    assert await told() == []


def test_an_answer_from_outside_the_cluster_ends_a_silence_but_no_absence():
    start = now()
    reading = Reading()
    silences = []
    for hours, contact in enumerate([Contact.OFFLINE, Contact.SILENT, Contact.CUT_OFF, Contact.OFFLINE]):
        reading = _seen(
            "pve3", reading, Mock(best=None, contact=Mock(return_value=contact)), start + hours * HOUR
        )
        silences.append(reading.silent_since)
    assert silences == [start, start, None, start + 3 * HOUR]
    assert reading.away_since == start
