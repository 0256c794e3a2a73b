"""The history of updates in the API, the commands and the notifications."""

from datetime import UTC, datetime, timedelta
from functools import partial

import click
import pytest
import trio
from click.testing import CliRunner

from package.web.page_lab import app_of, get, register
from provd.cli.client import Client
from provd.cli.operations import finish, show
from provd.cli.updates.history import history
from provd.domain.activity import Activity, Event
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import Reason
from provd.domain.operations import Kind, Outcome
from provd.domain.updates.observations import Observation, Observations, with_guests
from provd.domain.updates.packages import Package
from provd.domain.updates.results import GuestResult, Interruption, UpdateResult
from provd.domain.updates.schedule import Opening, RunResult, ScheduledRun
from provd.monitoring.notifications.messages import news_of
from provd.monitoring.notifications.update_results import with_result
from provd.store import hosts, operations
from provd.store.updates import history as update_history
from provd.store.updates import results, rollouts, schedule
from provd.web.http import server

HISTORY = "/api/cluster/updates/history"
RESULT = UpdateResult(
    packages=(Package("libold1", "2.0", ""), Package("openssl", "3.5.1", "3.5.4")),
    old_kernel="6.17.2",
    new_kernel="6.17.4",
    restarted=True,
    guests=(GuestResult(vmid=104, kind="qemu", name="files", interruption=Interruption.OFF, off_seconds=40),),
    kept_files=("/etc/issue",),
)
STAYED_OFF = ", but VM 104 (files) was not back at the end"
SAID = (
    "1 package updated, 1 removed; rebooted, kernel 6.17.2 → 6.17.4; VM 104 (files) was off for 40 s; "
    "1 configuration file kept"
)


def at(day, minute=0):
    return datetime(2025, 3, day, 2, minute, tzinfo=UTC)


def add(db, host, when, result=None, *, cause="", kind=Kind.UPDATE):
    number = operations.open_(db, host, kind, "anna", when).id
    outcome = Outcome.FAILED if cause else Outcome.DONE
    operations.close(db, number, outcome, Reason(cause), when + timedelta(minutes=5))
    if result:
        results.put(db, number, result)


def add_window(db, day, result, message):
    opening = Opening(name=str(day), opens_at=at(day), closes_at=at(day, 59))
    schedule.add_run(db, opening, ScheduledRun(at=at(day), result=result, message=message))


@pytest.fixture
async def parts(parts):
    """It has no log, as after its expiry. The first update is one of an earlier release."""
    one, two = [await register(parts, f"pve{number}", number) for number in (1, 2)]

    def write(db):
        start = partial(
            rollouts.start,
            db,
            [one.id, two.id],
            started_by="anna",
            restart_guests=False,
            window=None,
            kind=Kind.UPDATE,
        )
        add(db, one, at(1))
        add_window(db, 2, RunResult.NOT_STARTED, "the scheduled update did not start: pve2 is offline")
        start(at=at(3))
        add(db, one, at(3), RESULT, cause="apt failed")
        add(db, one, at(3, 10), UpdateResult(packages=()))
        add(db, two, at(3, 19), RESULT)
        rollouts.end(db, at(3, 24))
        add_window(db, 4, RunResult.RUNNING, "")
        start(at=at(4), closes_at=at(4, 59))
        rollouts.end(db, at(4, 59))
        schedule.end_run(db, RunResult.UNFINISHED, "its window has closed", at(4, 59))
        start(at=at(5))
        add(db, one, at(5), UpdateResult(packages=()), cause="no answer")
        rollouts.end(db, at(5, 6))
        add(db, two, at(6), kind=Kind.REBOOT)
        add(db, two, at(7), kind=Kind.REPAIR)

    await parts.store.write(write)
    return parts


async def view(parts, path):
    return await (await get(parts, path)).get_json()


async def test_lists_each_kind_of_run_page_by_page(parts):
    following = f"{HISTORY}?limit=4"
    runs = []
    while following:
        page = await view(parts, following)
        following = page["next"]
        runs = runs + page["runs"]
    assert [run["summary"] for run in runs] == [
        "reboot of pve2, 5 min, done",
        "pve1, 6 min, failed: pve1: no answer",
        "unfinished: its window has closed",
        "2 nodes, 24 min, done",
        "skipped: pve2 is offline",
        "pve1, 5 min, done",
    ]
    assert runs[1]["not_reached"] == ["pve2"]
    [old] = runs[-1]["attempts"]
    assert old["summary"] == "changes not recorded"
    assert old["packages"] is None
    assert old["guests"] is None
    assert (await get(parts, f"{HISTORY}?offset=-1")).status_code in (400, 422)
    assert (await get(parts, "/api/operations/7/result")).status_code == 404


async def rollout(parts, meanwhile, *, count=2, day=9):
    """It has the first `count` hosts, and updates pve1 on day 9. Returns the newest two summaries."""

    def write(db):
        one, two = hosts.everyone(db)
        options = {"started_by": "anna", "restart_guests": False, "window": None, "kind": Kind.UPDATE}
        rollouts.start(db, [one.id, two.id][:count], at=at(day), **options)
        add(db, one, at(9))
        meanwhile(db, two)
        rollouts.end(db, at(day, 20))

    await parts.store.write(write)
    return [run.summary for run in parts.store.read(update_history.history).runs[:2]]


@pytest.mark.parametrize(
    ("drop", "why"), [(rollouts.leave_out, "pve2 was left out"), (hosts.remove, "it ended before pve2")]
)
async def test_a_rollout_that_has_lost_a_node_is_not_done(parts, drop, why):
    said, _ = await rollout(parts, lambda db, two: drop(db, two.id))
    assert said == f"pve1, 20 min, unfinished: {why}"


def with_files(before, after):
    """The result of pve2, whose guest has these states. None: the cluster does not answer."""
    guest = partial(Guest, vmid=104, kind="qemu", node="pve2", name="files")
    look = Observation(boot_id="1", kernel="6.17.2", tasks=())
    ran = (guest(status=before),) if before == "running" else ()
    looks = Observations(node="pve2", run_name="1", first=look, last=look, guests=ran)
    return with_guests(UpdateResult(), looks, after and [guest(status=after)], kept_running=True)


@pytest.mark.parametrize(
    ("before", "after"),
    [("stopped", "stopped"), ("stopped", None), ("stopped", "running"), ("running", "running")],
)
async def test_a_guest_counts_as_off_until_a_retry_has_seen_it_run(parts, before, after):
    def twice(db, two):
        add(db, two, at(9, 6), with_files("running", "stopped"), cause="files is off")
        add(db, two, at(9, 12), with_files(before, after))

    said, _ = await rollout(parts, twice)
    assert said == "2 nodes, 20 min, done" + ("" if after == "running" else STAYED_OFF)


async def test_the_filter_does_not_hide_a_guest_of_another_node(parts):
    def differently(db, two):
        add(db, hosts.everyone(db)[0], at(9, 6), RESULT)
        add(db, two, at(9, 12), with_files("running", "stopped"))

    await rollout(parts, differently)
    run, _ = (await view(parts, f"{HISTORY}?package=ssl"))["runs"]
    assert len(run["attempts"]) == 1
    assert run["summary"].endswith(f"done{STAYED_OFF}")


@pytest.mark.parametrize(
    ("outcome", "state"), [(Outcome.DONE, "unfinished"), (Outcome.CANCELLED, "cancelled")]
)
async def test_a_rollout_that_ends_early_names_a_guest_that_stayed_off(parts, outcome, state):
    def without_pve2(db, _):
        number = operations.open_(db, hosts.everyone(db)[0], Kind.UPDATE, "anna", at(9, 6)).id
        results.put(db, number, with_files("running", "stopped"))
        operations.close(db, number, outcome, Reason(""), at(9, 7))

    said, _ = await rollout(parts, without_pve2)
    assert state in said
    assert said.endswith(STAYED_OFF)


async def test_the_update_of_another_node_is_no_part_of_a_rollout(parts):
    said = await rollout(parts, lambda db, two: add(db, two, at(9, 10), cause="no answer"), count=1)
    assert said == ["pve2, 5 min, failed: no answer", "pve1, 20 min, done"]


async def test_a_clock_that_was_ahead_changes_neither_the_runs_nor_their_order(parts):
    await parts.store.write(lambda db: add_window(db, 30, RunResult.NOT_STARTED, "the clock is wrong"))
    said = await rollout(parts, lambda db, two: add(db, two, at(9, 10)), day=20)
    assert said == ["2 nodes, 20 min, done", "skipped: the clock is wrong"]


async def test_the_filter_matches_names_and_says_what_it_cannot_see(parts):
    [run] = (await view(parts, f"{HISTORY}?package=SSL"))["runs"]
    assert [[package["name"] for package in attempt["packages"]] for attempt in run["attempts"]] == [
        ["openssl"]
    ] * 2
    for text in ("3.5", "%25", "files"):
        found = await view(parts, f"{HISTORY}?package={text}")
        assert found["runs"] == []
        assert "1 update are not recorded" in found["caveat"]


async def test_the_commands_show_the_result(parts, nursery, monkeypatch):
    [(_, port)] = await nursery.start(server.serve, app_of(parts), [server.listen("127.0.0.1:0")])
    client = Client.at(f"http://127.0.0.1:{port}", "", "")

    async def run(command, *words):
        return await trio.to_thread.run_sync(
            partial(CliRunner().invoke, command, words, obj=client, catch_exceptions=False)
        )

    assert f"pve2 (operation 4): {SAID}" in (await run(history)).output
    assert (await run(history, "--package", "libold")).output.count("removed 2.0") == 2
    assert "/etc/issue: kept your version" in (await run(show, "4")).output
    monkeypatch.setattr("provd.cli.wait.wait", lambda client, ended, output: ended)
    failed = await view(parts, "/api/operations/2")
    waited = await run(click.Command("update", callback=partial(finish, client, failed, True, "text")))
    assert waited.exit_code == 1
    assert "openssl: 3.5.1 → 3.5.4" in waited.output


async def test_notifications_have_the_same_words(parts, monkeypatch):
    def text(event, number=None):
        line = Activity(id=1, at=at(3, 24), event=event, message="the end", operation_id=number)
        return parts.store.read(lambda db: with_result(db, news_of(line, None, ""))).text

    assert text(Event.OPERATION_DONE, 4) == text(Event.OPERATION_FAILED, 2) == f"The end\n{SAID}."
    assert text(Event.OPERATION_DONE, 7) == "The end"
    assert text(Event.CLUSTER_ROLLOUT_DONE).endswith(f"\npve2: {SAID}.")
    monkeypatch.setattr("provd.monitoring.notifications.update_results.LONGEST_LIST", 150)
    assert text(Event.CLUSTER_ROLLOUT_DONE) == f"The end\npve1: failed; {SAID}.\nAnd 2 more."
