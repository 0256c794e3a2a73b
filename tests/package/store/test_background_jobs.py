"""When duties run, and how they stand after restarts and with a wrong clock."""

import json
from contextlib import closing
from datetime import timedelta

import pytest
import trio
from attrs import evolve

from provd.domain.background_jobs import BackgroundJob, JobVerdict, Record, due_in
from provd.domain.errors import StoreUnavailable
from provd.operations.scheduler import run_background_jobs
from provd.store.background_jobs import records
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.change_signal import ChangeSignal
from provd.store.database import connect, migrate, migrations, now, open_store, timestamp
from provd.store.host_changes import AppState
from support.mock_wall_clock import clock as clock

MINUTE = timedelta(minutes=1)
HOUR = timedelta(hours=1)
DAY = timedelta(days=1)
DAILY = BackgroundJob(name="daily", done="worked", every=DAY, overdue_after=2 * DAY)


@pytest.fixture
def store(tmp_path, clock):
    with open_store(tmp_path / "provd.db") as store:
        yield store


def start(store, job=DAILY, **more):
    app_state = AppState(store, ChangeSignal())
    app_state.background_jobs.add(ScheduledJob(job, **more))
    return app_state


async def verdict(app_state):
    [status] = app_state.background_jobs.statuses()
    await app_state.background_jobs.save()
    return status.verdict


@pytest.mark.parametrize(
    ("ago", "failures", "left"), [(23, 0, 1), (24, 0, 0), (1, 1, 0), (0.5, 1, 0.5), (-1, 0, 0)]
)
def test_work_is_due_after_its_interval_and_sooner_after_a_failure(ago, failures, left):
    at = now()
    assert due_in(DAILY, Record(due_since=at, tried_at=at - ago * HOUR, failures=failures), at) == left * HOUR


@pytest.mark.parametrize("has_succeeded", [True, False])
async def test_a_long_stop_gets_one_chance_that_restarts_do_not_renew(store, clock, has_succeeded):
    if has_succeeded:
        await start(store).background_jobs.report(DAILY)
    assert await verdict(start(store)) is JobVerdict.ON_TIME
    clock.start += 7 * DAY
    for _ in range(3):
        assert await verdict(start(store)) is JobVerdict.CATCHING_UP
        clock.start += DAILY.catch_up / 3
    assert await verdict(start(store)) is JobVerdict.OVERDUE
    clock.start -= 365 * DAY
    await verdict(start(store))
    clock.start += DAILY.catch_up
    assert await verdict(start(store)) is JobVerdict.OVERDUE


async def test_a_success_in_the_future_is_due_and_hides_no_gap(store, clock):
    app_state = start(store)
    await app_state.background_jobs.report(DAILY)
    clock.start += DAY
    await app_state.background_jobs.report(DAILY, error="no route")
    clock.start -= 42 * DAY
    assert await verdict(app_state) is JobVerdict.ON_TIME
    assert not due_in(DAILY, app_state.background_jobs.record(DAILY), now())
    clock.start += DAY
    assert await verdict(app_state) is JobVerdict.CATCHING_UP


async def test_a_clock_that_is_set_back_during_an_attempt_makes_no_gap(store, clock, nursery):
    async def work(_):
        clock.start -= 300 * DAY
        app_state.background_jobs.statuses()
        return "no route"

    app_state = start(store, work=work, at_start=True)
    await app_state.background_jobs.report(DAILY)
    nursery.start_soon(run_background_jobs, app_state)
    await clock.run(MINUTE / 2)
    assert await verdict(app_state) == JobVerdict.ON_TIME
    assert app_state.background_jobs.record(DAILY).failures == 1


async def test_an_excuse_renews_only_a_chance_that_was_not_used(store, clock):
    await verdict(start(store))
    clock.start += 7 * DAY
    await verdict(start(store))
    for expected in (JobVerdict.CATCHING_UP, JobVerdict.OVERDUE):
        assert await verdict(start(store, deferral=lambda _: "it is off")) is JobVerdict.DEFERRED
        clock.start += DAY
        assert await verdict(start(store)) is expected
        await start(store).background_jobs.report(DAILY, error="no route")


async def test_a_subject_that_hangs_delays_only_itself_and_one_that_is_gone_is_forgotten(
    store, clock, nursery
):
    subjects = ["nas", "pve1"]
    tried = []
    released = trio.Event()

    async def work(subject):
        tried.append(subject)
        if subject == "nas":
            with trio.CancelScope(shield=True):  # As a thread does.
                await released.wait()

    app_state = start(store, work=work, subjects=lambda: subjects, at_once=1)
    nursery.start_soon(run_background_jobs, app_state)
    try:
        await clock.run(60 * HOUR, 120)
        assert sorted(tried) == ["nas", "pve1", "pve1", "pve1"]
        assert [status.verdict for status in app_state.background_jobs.statuses()] == [
            JobVerdict.OVERDUE,
            JobVerdict.ON_TIME,
        ]
        subjects.remove("nas")
        await clock.run(HOUR, 2)
        assert list(store.read(records.everything)) == [("daily", "pve1")]
    finally:
        released.set()


async def test_frequent_work_is_saved_hourly_and_also_counts_without_a_database(
    store, clock, nursery, monkeypatch
):
    often = evolve(DAILY, every=MINUTE, overdue_after=5 * MINUTE)
    saved = set()
    app_state = start(store, often)
    await app_state.background_jobs.report(often)
    nursery.start_soon(run_background_jobs, app_state)
    for _ in range(90):
        await clock.run(MINUTE)
        await app_state.background_jobs.report(often)
        saved.add(store.read(records.everything)["daily", ""])
    assert len(saved) == 2

    async def refuse(_):
        raise StoreUnavailable("the disk is full")

    with monkeypatch.context() as patch:
        patch.setattr(store, "write", refuse)
        await clock.run(DAY)
        await app_state.background_jobs.report(often)
        assert await verdict(app_state) is JobVerdict.ON_TIME
    await clock.run(MINUTE)
    assert store.read(records.everything)["daily", ""] == app_state.background_jobs.record(often)


@pytest.mark.parametrize(
    ("report", "error"), [({}, ""), ("off", "off"), ({"repository_errors": ["401"]}, "401")]
)
def test_the_attempts_of_schema_60_are_kept(tmp_path, report, error):
    at = now()
    with closing(connect(tmp_path / "provd.db")) as db:
        migrate(db, migrations()[:60])
        db.execute(
            """INSERT INTO hosts (hostname, mac, server_type, options, state, state_since, registered_at)
               VALUES ('pve1', '02:00:00:00:00:01', 'nuc', '{}', 'ready', :at, :at)""",
            {"at": timestamp(at)},
        )
        db.execute(
            "INSERT INTO snapshot_attempts VALUES (1, ?, ?, 2, 'off')", (timestamp(at), timestamp(at - DAY))
        )
        db.execute("INSERT INTO pending_updates VALUES (1, ?, ?)", (timestamp(at), json.dumps(report)))
        migrate(db, migrations())
        found = records.everything(db)
    assert found["snapshots", "pve1"] == Record(
        due_since=at - DAY, tried_at=at, succeeded_at=at - DAY, failures=2, error="off"
    )
    assert found["updates", "pve1"] == Record(due_since=at).after_attempt(at, error)
