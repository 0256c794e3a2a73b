"""Each duty that the daemon registers fails, hangs and is skipped. A new one needs no test here.

The faults take the place of the work, also for a loop of its own. tests/scenarios/year runs the real work.
"""

from datetime import timedelta
from functools import partial

import pytest
import trio
from attrs import evolve

from package.web.page_lab import get, host_in
from provd import daemon
from provd.domain.activity import Event
from provd.domain.background_jobs import JobVerdict
from provd.domain.errors import SshFailed
from provd.domain.health import Contact, Reading
from provd.domain.lifecycle import State
from provd.domain.notifications import TOPICS
from provd.domain.updates.packages import Updates
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert, Unseen
from provd.monitoring.health.overdue import LONGEST_OPERATION, of_background_jobs
from provd.monitoring.health.self_checks import THREADS
from provd.operations.scheduler import run_background_job
from provd.status.alerts import findings_of
from provd.store import activity
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.monitoring import node_readings
from provd.updates.pending import UPDATES, PendingUpdates
from provd.web.app import create_app
from support.mock_wall_clock import clock as clock

MINUTE = timedelta(minutes=1)
HOUR = timedelta(hours=1)
DAY = timedelta(days=1)


async def fail(_):
    raise SshFailed("no route to <b>")


async def hang(_):
    await trio.sleep_forever()


async def succeed(_):
    pass


@pytest.fixture
async def registered(clock, parts):
    """They are taken off the list, so that a test can add one at a time."""
    daemon.add_background_jobs(parts, None)
    found = parts.app_state.background_jobs.scheduled_jobs
    parts.app_state.background_jobs.scheduled_jobs = {}
    return found


async def notified(parts, clock, alert_id):
    """The events that follow when the present state lasts."""
    _, seen = parts.store.read(activity.bounds)
    for _ in range(2):
        await parts.monitoring.alerting.evaluate(partial(findings_of, parts))
        await clock.run(HOUR, 4)
    rows = parts.store.read(lambda db: activity.after(db, seen, 100))
    return [row.event for row in rows if row.alert_id == alert_id]


@pytest.mark.parametrize("fault", [fail, hang, None], ids=["fails", "hangs", "is skipped"])
async def test_each_gap_reaches_the_owner_within_three_days(parts, registered, clock, fault):
    await host_in(parts, State.READY)
    client = create_app(parts).test_client()
    background_jobs = parts.app_state.background_jobs

    async def text(path):
        return await (await client.get(path)).get_data(as_text=True)

    assert {"snapshots", "updates", "watch", "judge"} < registered.keys()
    for name, real in registered.items():
        job = real.job
        began = now()
        # With this subject, the reports of the real judge are no success of the one that fails here.
        broken = ScheduledJob(job, fault, lambda: ["pve1"], pause=real.pause)
        background_jobs.scheduled_jobs = {name: broken}
        assert [status.verdict for status in background_jobs.statuses()] == [JobVerdict.ON_TIME], name
        async with trio.open_nursery() as nursery:
            nursery.start_soon(run_background_job, parts.app_state, broken)
            await clock.run(job.overdue_after + MINUTE, 4)
            background_jobs.statuses()
            await clock.run(job.catch_up + MINUTE, 2)
            assert await notified(parts, clock, f"{name}:pve1") == [job.event], name
            nursery.cancel_scope.cancel()
        assert now() - began <= 3 * DAY, name
        assert job.event in TOPICS, name

        status = await (await client.get("/api/status")).get_json()
        [alert] = [alert for alert in status["health"]["attention"] if alert["id"] == f"{name}:pve1"]
        assert [problem["message"] for problem in status["problems"]].count(alert["message"]) == 1, name
        assert ("no route to <b>" in alert["message"]) is (fault is fail), name
        health = await client.get("/healthz")
        assert name in (await health.get_json())["problems"]
        assert health.status_code == (503 if job.is_vital else 200), name
        assert f'provd_concern{{name="{name}",subject="pve1"}} 1.0' in await text("/metrics")
        assert f'data-concern="{name}"' in await text("/")
        if fault is fail:
            assert (await client.get(alert["action"]["href"].partition("#")[0])).status_code == 200, name

        async with trio.open_nursery() as nursery:
            nursery.start_soon(run_background_job, parts.app_state, evolve(broken, work=succeed))
            await clock.run(job.retry + HOUR, 4)
            assert background_jobs.record(job, "pve1").succeeded_at is not None, name
            nursery.cancel_scope.cancel()
        for _ in range(2):
            await clock.run(5 * MINUTE)
            await background_jobs.report(job, "pve1")
            await parts.monitoring.alerting.evaluate(partial(findings_of, parts))
        [last] = parts.store.read(lambda db: activity.latest(db, 1))
        assert last.event == Event.ALERT_ENDED
        assert last.alert_id == f"{name}:pve1"


async def test_each_job_has_time_to_succeed(registered, clock):
    for name, scheduled in registered.items():
        assert scheduled.job.every < scheduled.job.overdue_after, name
        assert scheduled.pause < scheduled.job.catch_up.total_seconds(), name


async def test_without_a_free_thread_provd_is_not_healthy(parts, registered, clock, nursery):
    parts.app_state.background_jobs.add(registered[THREADS.name])
    nursery.start_soon(run_background_job, parts.app_state, registered[THREADS.name])
    limiter = trio.to_thread.current_default_thread_limiter()
    limiter.total_tokens = 1
    async with limiter:
        await clock.run(15 * MINUTE, 30)
        assert (await get(parts, "/healthz")).status_code == 503
    await clock.run(5 * MINUTE, 10)
    assert (await get(parts, "/healthz")).status_code == 200


async def test_one_cause_is_one_alert(parts, registered, clock, monkeypatch):
    host = await host_in(parts, State.READY)
    background_jobs = parts.app_state.background_jobs
    background_jobs.add(evolve(registered[UPDATES.name], subjects=lambda: ["pve1"]))

    errors = ["401 Unauthorized"]

    async def answer(*_, **__):
        return Updates(repository_errors=tuple(errors))

    def kinds(*others):
        return [type(job) for job in of_background_jobs(background_jobs.statuses(), [host], others)]

    monkeypatch.setattr(PendingUpdates, "_ask", answer)
    for expected in ([], [], [Unseen], [Alert]):
        await parts.updates.pending.ask(host)
        assert kinds() == expected
        await clock.run(DAY)
    assert kinds(
        Alert(name="no_updates", message="", action=CHECK_CLUSTER, subject="401", facts=frozenset({"pve1"}))
    ) == [Unseen]
    await parts.store.write(
        lambda db: node_readings.replace_all(db, {"pve1": Reading(contact=Contact.OFFLINE)})
    )
    assert kinds() == [Unseen]

    errors.clear()
    await parts.store.write(
        lambda db: node_readings.replace_all(db, {"pve1": Reading(contact=Contact.ONLINE)})
    )
    assert kinds() == [Alert]
    await parts.updates.pending.ask_all([host])  # The advised command does this.
    assert kinds() == []


async def test_an_operation_is_no_excuse_for_ever(parts, registered, clock):
    await host_in(parts, State.INSTALLING)
    await parts.store.write(
        lambda db: node_readings.replace_all(db, {"pve1": Reading(contact=Contact.ONLINE)})
    )
    assert await notified(parts, clock, "stalled:pve1") == []
    await clock.run(LONGEST_OPERATION)
    assert await notified(parts, clock, "stalled:pve1") == [Event.ALERT_BEGAN]
