"""Lists and dismisses the unfinished steps of a host, and unpins its configuration backup after them."""

from collections.abc import Iterable

from provd.domain.activity import Event, NewActivity
from provd.domain.cluster.old_system import OldSystem
from provd.domain.errors import Conflict, NotFound, Reason
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import UnfinishedStep
from provd.domain.steps import StepRow
from provd.operations import holds
from provd.operations.registry import Registry
from provd.store import hosts, operations, steps, unfinished_steps
from provd.store.cluster import maintenance, way_back
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.store.host_os import config_backup


def unpin_if_restored(registry: Registry, db: Db, host_id: HostId) -> None:
    """Unpin the host's configuration backup if the host works and no restoring step is unfinished.

    Its next configuration backup then counts.
    """
    works = any(host.state in (State.READY, State.REGISTERED) for host in hosts.some(db, [host_id]))
    record = way_back.of(db, host_id)
    pinned = config_backup.pinned(db, host_id)
    if record is not None and pinned is not None and pinned.operation_id == record.operation_id:
        works |= record.is_back
    if works and not registry.restoring_steps & unfinished_steps.steps(db, host_id):
        config_backup.unpin(db, host_id)


def mark_steps_unfinished(db: Db, host_id: HostId, rows: Iterable[StepRow]) -> None:
    """List these steps as unfinished, unless they are listed already."""
    for row in rows:
        if row.name not in unfinished_steps.steps(db, host_id):
            unfinished_steps.put_failure(db, host_id, row.name, f"“{row.title}” was not completed.")


def failure_message(title: str, detail: str) -> str:
    """Return the sentence that reports a failed step in a list of unfinished steps."""
    return f"“{title}” failed: {detail.rstrip('.')}."


def record_result(db: Db, operation_id: OperationId, host_id: HostId) -> None:
    """Save with an ending operation which of its host's unfinished steps it has left.

    Those of earlier operations count only if it has tried them again. What a maintenance changes is intended,
    and so is replication that provd has paused to protect a volume. If the operation has removed its host,
    and the host's list with it, its own failed steps are the result.
    """
    failed = [row for row in steps.not_done(db, operation_id) if row.started]
    if not hosts.some(db, [host_id]):
        left = [
            UnfinishedStep(step=row.name, message=failure_message(row.title, row.detail)) for row in failed
        ]
        operations.set_unfinished_steps(db, operation_id, left)
        return
    own = {row.name for row in failed}
    if not maintenance.is_on(db, host_id):
        own |= unfinished_steps.listed_in(db, operation_id)
    left = [
        entry
        for entry in unfinished_steps.of(db, host_id)
        if entry.step in own and not unfinished_steps.is_paused_replication(entry.step)
    ]
    operations.set_unfinished_steps(db, operation_id, left)


def why_no_dismissal(db: Db, host: Host, unfinished: UnfinishedStep) -> Reason | None:
    """Return why the owner may not dismiss this unfinished step, or None if they may."""
    name = host.hostname
    for held in holds.of_host(db, host.id):
        if held.step == unfinished.step and (advice := held.kind.instead_of_dismissal):
            return Reason(
                f"provd has not seen that its change on {name} is undone.",
                advice=[unfinished.message, advice.format(host=name)],
            )
    record = way_back.of(db, host.id)
    is_disabled = record is not None and (record.state is OldSystem.DISABLED or record.state.is_halfway)
    if unfinished.step == unfinished_steps.RETURN_OLD_SYSTEM and is_disabled:
        return Reason(
            f"provd has not finished enabling the old system of {name}.",
            advice=[
                f"When it runs, run `provd host repair {name}`. Or replace or remove the host.",
                "If provd cannot log in to it, run `provd cluster check`.",
            ],
        )
    return None


def dismiss(registry: Registry, change: Change, host_id: HostId, step: str, by: str) -> None:
    """Remove an unfinished step that an operator has resolved or accepts, and log that.

    Raises `Conflict` if the host is busy or its old system is disabled, and `NotFound` without such a step.
    """
    host = hosts.get(change.db, host_id)
    busy = operations.busy(change.db, host)
    # An operation can wait for the owner to discard a protected volume.
    if busy is not None and not unfinished_steps.is_paused_replication(step):
        raise Conflict(busy)
    listed = {unfinished.step: unfinished for unfinished in unfinished_steps.of(change.db, host_id)}
    if step not in listed:
        raise NotFound(
            f"{host.hostname} has no unfinished step {step!r}. It has: {', '.join(listed) or 'none'}"
        )
    if (objection := why_no_dismissal(change.db, host, listed[step])) is not None:
        raise Conflict(objection.cause, advice=objection.advice)
    unfinished_steps.dismiss(change.db, host_id, step)
    if step == unfinished_steps.RETURN_OLD_SYSTEM:
        way_back.forget(change.db, host_id)
    if busy is None:  # A running operation still needs the configuration backup that it has pinned.
        unpin_if_restored(registry, change.db, host_id)
    message = f"{by} dismissed an unfinished step: {listed[step].message}"
    change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))
