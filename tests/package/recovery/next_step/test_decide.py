"""Which step of a recovery comes next, and which guests it brings back."""

from datetime import UTC, datetime, timedelta

import pytest
from attrs import evolve

from provd.domain.guests.condition import Backup, GuestCondition, Place, Replica, VolumeCondition
from provd.domain.guests.guest_orders import GuestTask, finding_of
from provd.domain.guests.recovery_options import recovery_of
from provd.domain.operations import Kind, Operation, Outcome
from provd.recovery.next_step.decide import (
    NextStepRequest,
    NodePresence,
    RecoveryFacts,
    failed_step,
    next_step,
)
from provd.recovery.next_step.guests import why_not_recommended

NOW = datetime(2026, 2, 1, tzinfo=UTC)
DAY = timedelta(days=1)
BOTH = frozenset({"rootfs", "mp0"})
BACKUP = Backup("nas:a", NOW - DAY, BOTH)
OLD_REPLICA = Replica("pve2", NOW - 2 * DAY, BOTH)
NEW_PARTIAL_REPLICA = Replica("pve2", NOW, frozenset({"rootfs"}))
RUNNING = Operation(id=7, host_id=1, hostname="pve1", kind=Kind.RESCUE, started_by="me", started_at=NOW)
DOWN = RecoveryFacts(name="pve1", presence=NodePresence.OFFLINE)
BACK = RecoveryFacts(name="pve1", presence=NodePresence.ONLINE)


def task(place=Place.ABSENT, *, was_off=False, node="pve1", **found):
    volumes = [VolumeCondition(key, f"tank:{key}", place) for key in sorted(BOTH)]
    guest = GuestCondition(vmid=100, kind="lxc", node=node, is_node_online=True, volumes=volumes, **found)
    finding = evolve(finding_of(recovery_of(guest, NOW)), was_off=was_off)
    return GuestTask(vmid=100, finding=finding, checked_at=NOW, came_without=(), is_provisional=False)


def steps_of(facts):
    """Return the steps that an owner is offered who skips each one."""
    steps = []
    while (step := next_step(facts, NextStepRequest(skip=tuple(steps))).step) not in steps:
        steps.append(step)
    return " ".join(steps)


@pytest.mark.parametrize(
    ("facts", "steps"),
    [
        (DOWN, "rescue replace blocked"),
        (evolve(DOWN, needs_rescue=False), "replace blocked"),
        (evolve(DOWN, is_moving=True), "replace blocked"),
        (evolve(DOWN, presence=NodePresence.UNLISTED, can_rejoin=True), "rejoin replace blocked"),
        (evolve(DOWN, presence=NodePresence.SILENT), "find_node replace blocked"),
        (evolve(DOWN, presence=NodePresence.SILENT, has_other_nodes=False), "replace blocked"),
        (evolve(DOWN, presence=NodePresence.UNKNOWN), "blocked"),
        (evolve(DOWN, presence=NodePresence.UNLISTED, is_node=False), "blocked"),
        (evolve(DOWN, last_operation=RUNNING), "wait"),
        (BACK, "none"),
        (evolve(BACK, has_quorum=False), "blocked"),
        (evolve(BACK, has_failed=True), "blocked"),
        (evolve(BACK, tasks=[task(backup=BACKUP)], rescued=[101]), "guests return none"),
        (evolve(BACK, rescued=[101], cannot_return=[101]), "none"),
        (evolve(BACK, has_unfinished_steps=True, can_repair=True), "repair none"),
        (evolve(BACK, has_unfinished_steps=True, can_repair=True, tasks=[task()]), "none"),
    ],
)
def test_the_steps_follow_from_the_state_of_the_node(facts, steps):
    assert steps_of(facts) == steps


@pytest.mark.parametrize(
    ("guest", "orders"),
    [
        (task(replica=OLD_REPLICA, backup=BACKUP), [("restore", True)]),
        (task(replica=OLD_REPLICA), [("replica", True)]),
        (task(Place.PRESENT), [("start", True)]),
        (task(backup=BACKUP, was_off=True), [("restore", False)]),
        (task(backup=BACKUP, is_template=True), [("restore", False)]),
        (task(replica=OLD_REPLICA, was_off=True), []),
        (task(Place.PRESENT, was_off=True), []),
    ],
)
def test_a_guest_gets_its_best_data_and_only_starts_if_it_ran(guest, orders):
    found = next_step(evolve(BACK, tasks=[guest]), NextStepRequest())
    assert [(order.action, order.start) for order in found.orders] == orders


@pytest.mark.parametrize(
    ("guest", "with_old_volumes", "warning"),
    [
        (task(Place.SHARED, node="pve2"), [], "make sure that pve1 does not run it"),
        (task(backup=BACKUP, node="pve2"), [], "make sure that pve1 does not run it"),
        (task(Place.PRESENT), [100], "old volume may have newer data"),
        (task(Place.UNKNOWN, replica=OLD_REPLICA), [], "newer data than its replica"),
        (task(backup=BACKUP, unsearched=["pbs"]), [], "could not read may be newer"),
        (task(backup=BACKUP, replica=NEW_PARTIAL_REPLICA), [], "replica is newer"),
        (task(backup=evolve(BACKUP, holds=BOTH - {"mp0"}), replica=OLD_REPLICA), [], "that its backup lacks"),
        (task(Place.SHARED, node="pve2", start_obstacles=["No bridge."]), [], "pve1 does not run it"),
    ],
)
def test_no_guest_starts_that_may_run_elsewhere_or_have_newer_data(guest, with_old_volumes, warning):
    facts = evolve(BACK, tasks=[guest], with_old_volumes=with_old_volumes)
    assert next_step(facts, NextStepRequest(accept_missing=True)).orders == ()
    assert warning in why_not_recommended(guest, "pve1", with_old_volumes)


def test_a_guest_that_would_lack_data_needs_consent_and_can_be_skipped():
    facts = evolve(BACK, tasks=[task(replica=NEW_PARTIAL_REPLICA)])
    assert next_step(facts, NextStepRequest()).orders == ()
    [order] = next_step(facts, NextStepRequest(accept_missing=True)).orders
    assert order.without == ("mp0",)
    assert next_step(facts, NextStepRequest(accept_missing=True, skip_guests=(100,))).orders == ()


@pytest.mark.parametrize(
    ("facts", "matters"),
    [
        (evolve(DOWN, down_since=NOW - DAY), True),
        (evolve(DOWN, down_since=NOW + DAY), False),
        (evolve(BACK, tasks=[task()]), True),
        (BACK, False),
    ],
)
def test_a_failed_step_is_named_while_that_matters(facts, matters):
    failed = evolve(RUNNING, outcome=Outcome.FAILED, finished_at=NOW)
    assert failed_step(evolve(facts, last_operation=failed)) == (failed if matters else None)
