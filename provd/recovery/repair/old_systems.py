"""The background job that waits for a node's old system after a failed rebuild or rehearsal.

It keeps the quorum meanwhile, and then starts a repair, unless something else has changed.
"""

from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import frozen

from provd.cluster.ceph import steps as ceph
from provd.cluster.final_backup import restore as bring_back
from provd.cluster.way_back import old_system
from provd.cluster.way_back.enable import is_about_to_reboot, record_return
from provd.cluster.way_back.record import note_system, update, what_changed
from provd.cluster.way_back.votes import keep_quorum
from provd.domain.activity import Event, Level
from provd.domain.background_jobs import BackgroundJob
from provd.domain.cluster.old_system import Observation, OldSystem
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import ClusterFailed, Conflict, HostKeyMismatch
from provd.domain.hosts import Host, HostId
from provd.domain.operations import BY_PROVD, Kind, Operation, Outcome
from provd.host_os.apt.run import update_progress
from provd.operations.context import Context, Services
from provd.operations.registry import Registry
from provd.operations.runner import Operations
from provd.operations.unfinished import unpin_if_restored
from provd.recovery.repair.options import RepairOptions
from provd.recovery.repair.way_back import RETURN_OLD_SYSTEM
from provd.store import hosts, operations, unfinished_steps
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.cluster import way_back
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.updates.after_rehearsal import AFTER_DRAIN, finished_after_reboot

OLD_SYSTEMS = BackgroundJob(
    name="old_systems",
    done="checked whether the old system of {subject} can come back",
    every=timedelta(seconds=10),
    overdue_after=timedelta(hours=1),
    of_nodes=True,
    advice="Make sure that provd can log in to the nodes.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)

WRITE_SECONDS = 10.0
MOST_REPAIRS = 3
"""How often provd tries the repair. A system that has just started may fail a read."""

_AFTER_REBUILD = AFTER_DRAIN | {
    step.name for step in (RETURN_OLD_SYSTEM, ceph.START_CEPH, bring_back.BRING_BACK)
}


@frozen(eq=False)
class OldSystems:
    services: Services
    operations: Operations

    @property
    def scheduled_job(self) -> ScheduledJob:
        subjects = partial(self.services.store.read_cached, waiting_hosts)
        return ScheduledJob(OLD_SYSTEMS, self._attend, subjects, pause=2, at_start=True)

    async def _attend(self, name: str) -> None:
        read = self.services.store.read
        host = read(lambda db: hosts.named(db, name))
        record, last = read(lambda db: (way_back.of(db, host.id), _last_operation(db, host.id)))
        if (rehearsal := read(lambda db: _open_rehearsal(db, host.id))) is not None:
            await self._after_rehearsal(self.services.context(rehearsal), last)
        elif record is not None and (last.id == record.operation_id or not last.active):
            context = self.services.context(read(lambda db: operations.get(db, record.operation_id)))
            is_online = record.is_only_node or record.is_back or await _keep_quorum(context, record)
            if read(lambda db: way_back.of(db, host.id)) is None:
                return
            if not last.active:
                await self._after_rebuild(context, record, last, is_online=is_online)
            elif last.paused:
                await _report_if_held(context, record)

    async def _after_rehearsal(self, context: Context, last: Operation) -> None:
        before = update_progress(context).before_restart
        with suppress(HostKeyMismatch):
            system = await old_system.probe(self.services.admin, context.node)
            if system is not None and before is not None and system.boot_id != before.boot_id:
                unfinished = context.store.read(partial(finished_after_reboot, rehearsal=context.operation))
                await self._repair(context, last, unfinished)

    async def _after_rebuild(
        self, context: Context, record: WayBack, last: Operation, *, is_online: bool
    ) -> None:
        try:
            system = await old_system.probe(self.services.admin, record.node)
        except HostKeyMismatch:
            if is_online and not record.is_only_node and context.was_paused:
                await _forget(context)
            else:  # It may only ask for the passphrase of a disk.
                if is_online and record.state.is_halfway and not record.is_only_node:  # Another system votes.
                    await update(context, Observation.SEEN_NORMAL)
                await _tell_owner(context, delay="a system with another SSH host key answers")
            return
        is_in_use = system is not None and is_online and not system.is_disabled
        if system is not None:
            await note_system(context, system)
        if system is not None and is_in_use and not system.is_same(record):
            await _forget(context)
        elif obstacle := record.obstacle or context.store.read(
            partial(_later_operation, context.host_id, record)
        ):
            if system is not None and is_in_use and not system.needs_enabling and not record.is_back:
                # The owner has enabled it. The rest waits for a repair.
                await context.app_state.change(partial(_accept_return, context, record))
            await _tell_owner(context, obstacle=obstacle)
        elif system is not None and not is_about_to_reboot(record, system):
            try:
                changed = "" if record.is_back else await what_changed(context, record, system)
            except ClusterFailed:
                if not record.is_only_node:
                    with trio.move_on_after(WRITE_SECONDS, shield=True):
                        await _tell_owner(context, delay="it cannot read the cluster through another node")
                raise
            if changed:
                await _tell_owner(context, obstacle=changed)
            else:
                await self._repair(context, last, _AFTER_REBUILD)

    async def _repair(self, context: Context, last: Operation, only: frozenset[str]) -> None:
        """Start a repair of these steps, unless another operation has come after `last`."""

        def begin(change: Change) -> Host:
            if _last_operation(change.db, context.host_id).id != last.id:
                raise Conflict(f"another operation has begun on {context.node}")
            way_back.update(change.db, context.host_id, delay="")
            return hosts.get(change.db, context.host_id)

        await self.operations.start_on(begin, Kind.REPAIR, BY_PROVD, RepairOptions(only=only))


async def _keep_quorum(context: Context, record: WayBack) -> bool:
    """Keep the quorum without the node, and return whether the others list it as online."""
    admin = context.services.admin
    try:
        cluster = await admin.cluster(None, avoid=record.node)
    except ClusterFailed:
        return False  # A cluster that does not answer has its own alert.
    if (entry := cluster.node(record.node)) is not None and entry.online:
        if record.state is OldSystem.DISABLED and not cluster.is_frozen:
            await update(context, Observation.SEEN_ONLINE)
        return True
    if entry is None and cluster.quorate and not cluster.is_standalone:
        await context.app_state.change(partial(_accept_removal, context))
    with suppress(HostKeyMismatch):
        await keep_quorum(admin, context, record, cluster)
    return False


async def _report_if_held(context: Context, record: WayBack) -> None:
    """Tell the owner once if the old system runs disabled, while its rebuild is paused."""
    with suppress(HostKeyMismatch):
        system = await old_system.probe(context.services.admin, record.node)
        if system is not None and not system.is_disabled:
            await note_system(context, system)
        elif system is not None:
            message = (
                f"{record.node} runs its old system, which starts no guest while its rebuild is paused. "
                f"To get it back, run `provd operation cancel {record.operation_id}`"
            )
            await context.app_state.note_once(
                context.activity(Event.HOST_OLD_SYSTEM_BOOTED, message, Level.WARNING)
            )


def _accept_return(context: Context, record: WayBack, change: Change) -> None:
    if operations.active_on(change.db, context.host_id) is None:
        record_return(context, record, change)
        unpin_if_restored(context.services[Registry], change.db, context.host_id)


def _accept_removal(context: Context, change: Change) -> None:
    """Drop the way back of a node that its owner has removed from the cluster."""
    if operations.active_on(change.db, context.host_id) is None:
        way_back.forget(change.db, context.host_id)
        message = (
            f"{context.node} was removed from the cluster, so its old system cannot come back. To install "
            f"it anew, copy what you need, and run `provd host rebuild {context.operation.hostname} --force`"
        )
        change.note(context.activity(Event.CLUSTER_LEFT, message, Level.WARNING))


async def _forget(context: Context) -> None:
    """Drop the way back of a node that works with a new system. It is from an old backup of provd."""
    await context.app_state.change(lambda change: way_back.forget(change.db, context.host_id))


async def _tell_owner(context: Context, **reason: str) -> None:
    """Store the `obstacle` or `delay` of the return, and log it if it is new."""
    before = context.store.read(lambda db: way_back.of(db, context.host_id))
    if before is None or all(getattr(before, name) == text for name, text in reason.items()):
        return

    def write(change: Change) -> None:
        way_back.update(change.db, context.host_id, **reason)
        if (record := way_back.of(change.db, context.host_id)) is not None and not record.is_back:
            change.note(context.activity(Event.HOST_OLD_SYSTEM_WAITS, record.message, Level.WARNING))

    await context.app_state.change(write)


def _last_operation(db: Db, host_id: HostId) -> Operation:
    [last] = operations.latest_that_count(db, 1, host_id)
    return last


def _allow_repair(later: Sequence[Operation]) -> bool:
    """Whether the operations since a rebuild or rehearsal are at most a few failed repairs of provd."""
    return len(later) < MOST_REPAIRS and all(
        operation.started_by == BY_PROVD and operation.outcome is Outcome.FAILED for operation in later
    )


def _later_operation(host_id: HostId, record: WayBack, db: Db) -> str:
    """Return a clause about an operation since the rebuild that ends the automatic return, or ""."""
    recent = operations.latest_that_count(db, MOST_REPAIRS, host_id)
    later = [operation for operation in recent if operation.id > record.operation_id]
    return "" if _allow_repair(later) else f"{later[0].noun} {later[0].id} has come after its rebuild"


def _open_rehearsal(db: Db, host_id: HostId) -> Operation | None:
    """Return the rehearsal that has ended while its node was away, if provd may still finish its steps."""
    recent = operations.latest_that_count(db, MOST_REPAIRS, host_id)
    rehearsal = next((operation for operation in recent if operation.kind is Kind.REHEARSAL), None)
    if rehearsal is None or rehearsal.active or not _allow_repair(recent[: recent.index(rehearsal)]):
        return None
    return rehearsal if finished_after_reboot(db, rehearsal) else None


def _is_left_by_rebuild(db: Db, host_id: HostId) -> bool:
    if (record := way_back.of(db, host_id)) is None:
        return False
    if not record.is_back:
        return True
    is_automatic = not (record.obstacle or _later_operation(host_id, record, db))
    return is_automatic and bool(unfinished_steps.steps(db, host_id) & _AFTER_REBUILD)


def waiting_hosts(db: Db) -> list[str]:
    """Return the hosts whose old system is away, or is back without all that its operation has taken."""
    return [
        hosts.get(db, host_id).hostname
        for host_id in unfinished_steps.hosts(db)
        if _is_left_by_rebuild(db, host_id) or _open_rehearsal(db, host_id)
    ]
