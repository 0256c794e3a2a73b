"""The page of a failed or cancelled operation says each thing once, and no state that has passed."""

from functools import partial

import pytest

from package.web.page_lab import Page, active, end, get, host_in, html, planned_host_in
from provd.cluster.drain.away import GUESTS_AWAY, forget_guest, put_guest
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Reason
from provd.domain.lifecycle import Fact, State
from provd.domain.operations import BY_PROVD, Kind, Outcome
from provd.operation_registry import REGISTRY
from provd.operations.unfinished import dismiss
from provd.store import operations, unfinished_steps
from provd.store.database import now

LEFT = "The node is in maintenance."
STARTING = "An installer that is starting"
ADVICE = "Make the switch port an edge port."


async def stopped(parts, outcome=Outcome.FAILED, cause="no answer", name="pve1"):
    """Return a host whose rebuild has stopped in the installer, with its guest on another node."""
    host = await host_in(parts, State.PXE_BOOTED, name)
    [operation] = active(parts)

    def stop(change):
        unfinished_steps.put(change.db, host.id, "end_maintenance", LEFT)
        put_guest(change.db, host.id, 111, "pve2", may_restart=False)
        messages = [step.message for step in unfinished_steps.of(change.db, host.id)]
        end(change, operation, outcome, Reason(cause, messages, [ADVICE]))

    await parts.app_state.change(stop)
    return host


def repaired_by(actor):
    def repair(change, host):
        operation = operations.open_(change.db, host, Kind.REPAIR, actor, change.at)
        unfinished_steps.resolve(change.db, host.id, "end_maintenance")
        end(change, operation, Outcome.DONE)

    return repair


def dismissed(change, host):
    dismiss(REGISTRY, change, host.id, "end_maintenance", "me")


def marked_ready(change, host):
    unfinished_steps.resolve(change.db, host.id, "end_maintenance")
    change.fact(host.id, Fact.MARKED_READY, "marked as ready")


@pytest.mark.parametrize(
    ("event", "current"),
    [
        (lambda *_: None, {LEFT, STARTING, "What to do"}),
        (dismissed, {STARTING, "What to do"}),
        (repaired_by(BY_PROVD), {"What to do"}),
        (repaired_by("me"), set()),
        (marked_ready, set()),
    ],
)
async def test_shows_only_what_still_holds(parts, event, current):
    host = await stopped(parts)
    await parts.app_state.change(lambda change: event(change, host))
    text = Page(await html(parts, "/ops/1")).text
    shown = text.partition("State at the time")[0]
    assert {part for part in (LEFT, STARTING, "What to do") if part in shown} == current
    assert LEFT in text
    assert all(part in text for part in ("No answer", "No disk was touched.", ADVICE))
    stored = await (await get(parts, "/api/operations/1")).get_json()
    assert LEFT in stored["evidence"]


async def test_guests_that_another_operation_has_returned_are_not_away(parts):
    host = await stopped(parts)
    await parts.store.write(lambda db: forget_guest(db, host.id, 111))
    assert GUESTS_AWAY not in Page(await html(parts, "/ops/1")).text


async def test_a_cancellation_and_its_guests_are_named_once(parts):
    await stopped(parts, Outcome.CANCELLED, "cancelled by anna")
    text = Page(await html(parts, "/ops/1")).text
    assert "Cancelled" not in text
    assert text.count("cancelled by anna") == text.count("111 on pve2") == 1


async def test_a_host_name_keeps_its_case(parts):
    await stopped(parts, cause="attic did not answer", name="attic")
    assert "attic did not answer" in Page(await html(parts, "/ops/1")).text


@pytest.mark.parametrize("path", ["/", "/hosts/1", "/ops"])
async def test_no_other_page_repeats_a_resolved_step(parts, path):
    host = await stopped(parts)
    await parts.store.write(lambda db: unfinished_steps.resolve(db, host.id, "end_maintenance"))
    text = Page(await html(parts, path)).text
    assert "no answer" in text
    assert LEFT not in text


@pytest.mark.parametrize(("state", "is_folded"), [(State.PXE_READY, True), (State.JOINING, False)])
async def test_only_the_alternatives_for_a_stuck_boot_are_folded(parts, state, is_folded):
    await planned_host_in(parts, state)
    [operation] = active(parts)
    reason = Reason("no luck", advice=["First.", "Second.", "Try --rehearse.", "Keep its disks."])
    await parts.app_state.change(lambda change: end(change, operation, Outcome.FAILED, reason))
    shown, _, folded = Page(await html(parts, "/ops/1")).text.partition("If that does not help")
    assert all(advice in shown for advice in ("First.", "Keep its disks."))
    assert all(advice in (folded if is_folded else shown) for advice in ("Second.", "Try --rehearse."))


@pytest.mark.parametrize("path", ["/ops/1", "/hosts/1"])
async def test_a_change_of_the_host_does_not_hide_that_its_disk_was_erased(parts, path):
    erased = "It stopped at 2%, after it began to erase the selected disks of pve1."
    host = await host_in(parts, State.INSTALLING)
    [operation] = active(parts)
    await parts.app_state.change(
        lambda change: end(change, operation, Outcome.FAILED, Reason("no", [erased]))
    )
    await parts.app_state.note(
        NewActivity(event=Event.HOST_CONFIGURED, message="other disk", host_id=host.id)
    )
    assert erased in Page(await html(parts, path)).text.partition("State at the time")[0]


async def test_a_disk_stays_half_written_until_an_installation_succeeds(parts):
    host = await host_in(parts, State.INSTALLING)
    [operation] = active(parts)
    await parts.app_state.change(lambda change: end(change, operation, Outcome.CANCELLED))
    for outcome, holds in ((Outcome.CANCELLED, True), (Outcome.DONE, False)):
        again = await parts.store.write(lambda db: operations.open_(db, host, Kind.REBUILD, "me", now()))
        await parts.store.write(
            partial(operations.close, operation_id=again.id, outcome=outcome, reason=Reason("end"), at=now())
        )
        assert ("half written" in Page(await html(parts, "/ops/1")).text) == holds
