"""The result of a finished operation stands above its steps and log."""

import pytest
from attrs import evolve

from package.web.page_lab import Page, active, end, host_in, html, planned_host_in
from package.web.stored_cluster import open_cluster
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import Reason
from provd.domain.lifecycle import State
from provd.domain.operations import TRAITS, UNEXPLAINED, Kind, Outcome
from provd.domain.steps import StepRow
from provd.operations.sequence import NOT_ALL_STEPS
from provd.store import operations, steps, unfinished_steps
from provd.web.operations.aftermath import Aftermath
from provd.web.operations.operation_status import progress
from provd.web.operations.result import result_of


@pytest.mark.parametrize(
    ("state", "shown"), [(State.READY, ["result"]), (State.FAILED, ["failure"]), (State.INSTALLING, [])]
)
async def test_the_result_comes_first(parts, state, shown):
    await host_in(parts, state)
    ids = Page(await html(parts, "/ops/1")).all("id")
    assert [name for name in ids if name in ("result", "failure", "steps", "log")] == [*shown, "steps", "log"]


async def test_no_kind_reports_a_plain_success_after_a_problem(parts):
    await planned_host_in(parts, State.READY)
    rebuild = parts.store.read(lambda db: operations.get(db, 1))
    failed = evolve(parts.sequencer.rows(rebuild)[0], outcome=Outcome.FAILED, detail="no room")
    for kind in Kind:
        done = evolve(rebuild, kind=kind, reason=Reason(""))
        title = TRAITS[kind].done.format(host="pve1")
        assert result_of(done, [], [], Aftermath()).title == title
        for operation, rows in ((done, [failed]), (evolve(done, reason=Reason("no room")), [])):
            result = result_of(operation, rows, [], Aftermath())
            assert result.title == f"{title}, with problems"
            assert "no room" in result.problems[0].lower()


async def test_an_update_says_what_it_has_changed(tmp_path):
    async with open_cluster(tmp_path, 1) as parts:
        ids = Page(await html(parts, "/ops/1")).all("id")
    assert ids.index("result") < ids.index("update-result") < ids.index("steps")


async def log(parts, event, message, level=Level.WARNING):
    activity = NewActivity(event=event, message=message, level=level, host_id=1, operation_id=1)
    await parts.app_state.note(activity)


def result(parts):
    return progress(parts, parts.store.read(lambda db: operations.get(db, 1)))["result"]


async def finish(parts, reason=UNEXPLAINED):
    [operation] = active(parts)
    await parts.app_state.change(lambda change: end(change, operation, Outcome.DONE, reason))


async def test_lists_each_lasting_warning_once(parts):
    await host_in(parts, State.JOINING)
    differences = ["It lacks vmbr1.", "It has another time zone."]
    await log(parts, Event.BOOT_MISSING_HOP, "did not download iPXE")
    await log(parts, Event.HOST_HARDWARE_CHANGED, "16 GiB less memory")
    await log(parts, Event.PROFILE_APPLIED, "set the time", Level.INFO)
    for sentence in differences:
        await log(parts, Event.HOST_DIFFERS, sentence)
    await finish(parts, Reason(" ".join(differences)))
    assert result(parts).title == "pve1 is ready, with warnings"
    assert result(parts).problems == ["16 GiB less memory", *differences]


async def test_the_warning_about_the_inventory_ends_with_the_registration(parts):
    await host_in(parts, State.JOINING)
    await finish(parts)
    for error in ("no route", "status 500"):
        await log(parts, Event.INVENTORY_PENDING, error)
    assert result(parts).problems == ["status 500"]
    await log(parts, Event.INVENTORY_TOLD, "pve1 is in the inventory", Level.INFO)
    assert (result(parts).title, result(parts).problems) == ("pve1 is ready", [])


async def test_a_later_operation_leaves_only_the_findings_current(parts):
    host = await host_in(parts, State.JOINING)
    await log(parts, Event.HOST_HARDWARE_CHANGED, "16 GiB less memory")
    await log(parts, Event.PROFILE_APPLIED, "reboot pve1")
    await finish(parts)
    await parts.app_state.change(
        lambda change: operations.open_(change.db, host, Kind.REBOOT, "me", change.at)
    )
    assert "is ready" not in result(parts).title
    assert (result(parts).problems, result(parts).earlier) == (["16 GiB less memory"], ["reboot pve1"])


async def test_a_failed_step_is_a_problem_until_it_is_resolved(parts):
    host = await host_in(parts, State.JOINING)
    row = StepRow(name="profile", title="Apply its profile", phase=State.FIRST_BOOT)

    def fail(change):
        steps.put(change.db, 1, [row])
        steps.start_next(change.db, 1, change.at)
        steps.end_current(change.db, 1, Outcome.FAILED, "no room", change.at)
        unfinished_steps.put_failure(change.db, host.id, row.name, f"“{row.title}” failed: no room.")

    await parts.app_state.change(fail)
    await log(parts, Event.PROFILE_FAILED, "packages failed: no room. Make some")
    await finish(parts, Reason(f"{NOT_ALL_STEPS}: {row.title}", evidence=["no room"]))
    assert result(parts).problems == [f"“{row.title}” failed: no room"]
    assert Page(await html(parts, "/ops/1")).text.count("” failed: no room") == 1
    await parts.store.write(lambda db: unfinished_steps.resolve(db, host.id, row.name))
    assert (result(parts).title, result(parts).problems) == ("pve1 is ready", [])


async def test_idle_steps_are_hidden(parts, monkeypatch):
    await host_in(parts, State.READY)
    rows = [
        StepRow(name=name, title=f"Step {name}", phase=State.FIRST_BOOT, outcome=Outcome.DONE, idle=idle)
        for name, idle in (("network", True), ("profile", False))
    ]
    monkeypatch.setattr(steps, "of", lambda *_: rows)
    text = Page(await html(parts, "/ops/1")).text
    assert "Step profile" in text
    assert "Step network" not in text


async def test_paused_replication_is_only_a_warning_of_a_removal(parts):
    await host_in(parts, State.JOINING)
    await log(parts, Event.CLUSTER_REPLICATION, "run pvesr delete")
    await finish(parts)
    assert result(parts).problems == []
    await parts.store.write(lambda db: db.execute("UPDATE operations SET kind = ?", (Kind.DECOMMISSION,)))
    assert result(parts).problems == ["run pvesr delete"]
