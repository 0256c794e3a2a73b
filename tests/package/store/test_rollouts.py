"""A rollout stops at a node that was rebuilt with failed steps."""

import pytest

from provd.domain.errors import Reason
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Kind, Outcome
from provd.domain.steps import StepRow
from provd.domain.updates.rollout import Finish, Pause, Rebuild, next_step
from provd.store import hosts, operations, steps, unfinished_steps
from provd.store.database import migrations, now, statements
from provd.store.updates import rollouts


def renew_first(db, *, nodes=2, network=Outcome.DONE, kind=Kind.REBUILD):
    known = [
        hosts.register(db, f"pve{n}", Mac(f"02:00:00:00:00:0{n}"), "nuc", HostOptions(), now())
        for n in range(1, nodes + 1)
    ]
    rollouts.start(
        db,
        [host.id for host in known],
        started_by="a test",
        restart_guests=False,
        window=None,
        at=now(),
        kind=kind,
    )
    operation = operations.open_(db, known[0], kind, "a test", now())
    steps.put(db, operation.id, [StepRow(name="network", title="network", phase="", outcome=network)])
    if network is not Outcome.DONE:
        unfinished_steps.put_failure(db, known[0].id, "network", "It failed.")
    operations.close(db, operation.id, Outcome.DONE, Reason(), now())


def step(db):
    return next_step(rollouts.latest(db), now())


def test_continues_after_a_repair(db):
    renew_first(db, network=Outcome.FAILED)
    unfinished_steps.resolve(db, 1, "network")
    assert step(db).rollout_node.hostname == "pve2"


@pytest.mark.parametrize("kind", [Kind.REBUILD, Kind.PROFILE])
@pytest.mark.parametrize("outcome", [Outcome.FAILED, Outcome.CANCELLED, None])
def test_pauses_and_resumes_with_the_next_node(db, kind, outcome):
    renew_first(db, network=outcome, kind=kind)
    assert "pve1 is done, but these steps failed: network." in step(db).reason
    rollouts.pause(db, step(db))
    rollouts.resume(db)
    assert step(db).rollout_node.hostname == "pve2"


def test_continues_if_all_steps_succeeded(db):
    renew_first(db)
    assert isinstance(step(db), Rebuild)


def test_the_end_of_another_pause_accepts_no_failure(db):
    renew_first(db, network=Outcome.FAILED)
    rollouts.pause(db, "paused by an operator")
    rollouts.resume(db)
    assert isinstance(step(db), Pause)


def test_is_not_complete_after_a_failure_on_the_last_node(db):
    renew_first(db, nodes=1, network=Outcome.FAILED)
    rollouts.pause(db, step(db))
    rollouts.resume(db)
    assert step(db) == Finish()


def test_a_pause_can_be_reworded(db):
    renew_first(db, network=Outcome.FAILED)
    rollouts.pause(db, Pause("other words", step(db).operation_id))
    rollouts.resume(db)
    assert isinstance(step(db), Rebuild)


@pytest.mark.parametrize(
    ("reason", "following"),
    [
        ("pve1 is done, but these steps failed: network. Correct that before you resume", Rebuild),
        ("anna paused it", Pause),
    ],
)
def test_a_pause_of_release_0_6_keeps_its_meaning(db, reason, following):
    renew_first(db, network=Outcome.FAILED)
    rollouts.pause(db, reason)
    for column in ("accepted_troubles", "paused_for_troubles", "paused_for_operation"):
        db.execute(f"ALTER TABLE renewals DROP COLUMN {column}")
    for statement in statements(
        next(migration for migration in migrations() if "paused_for_operation" in migration)
    ):
        db.execute(statement)
    rollouts.resume(db)
    assert isinstance(step(db), following)


def attempt(db, kind, outcome, *done):
    operation = operations.open_(db, hosts.get(db, 1), kind, "a test", now())
    steps.put(
        db, operation.id, [StepRow(name=name, title=name, phase="", outcome=Outcome.DONE) for name in done]
    )
    operations.close(db, operation.id, outcome, Reason(), now())


def test_cancelled_attempts_stay_unverified_until_the_owner_has_seen_a_result(db):
    renew_first(db, kind=Kind.UPDATE)
    for outcome, done, count in [
        (Outcome.CANCELLED, "install_updates", 1),
        (Outcome.CANCELLED, "check_updates", 2),
        (Outcome.FAILED, "check_updates", 0),
        (Outcome.CANCELLED, "verify_member", 0),
        (Outcome.CANCELLED, "install_updates", 1),
    ]:
        attempt(db, Kind.UPDATE, outcome, done)
        assert len(rollouts.unverified(db, 1)) == count
    rollouts.end(db, now())
    assert rollouts.unverified(db, 1) == []
