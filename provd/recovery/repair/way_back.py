"""Brings back the old system of a node whose rebuild has ended before the answer file.

A background job waits for that system, and starts a repair if nothing else has changed. Otherwise the owner
starts it.
"""

from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import frozen

from provd.cluster.ceph import steps as ceph
from provd.cluster.drain import shutdown
from provd.cluster.drain import steps as guests
from provd.cluster.drain.restart import restart_of
from provd.cluster.final_backup import restore as bring_back
from provd.cluster.guests.autostart import START_SECONDS
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.replication import steps as replication
from provd.cluster.way_back import old_system
from provd.cluster.way_back.enable import POLL_SECONDS, enable, is_about_to_reboot
from provd.cluster.way_back.old_system import System
from provd.cluster.way_back.record import other_node, update, what_changed
from provd.cluster.way_back.votes import keep_quorum
from provd.domain.activity import Event, Level
from provd.domain.background_jobs import BackgroundJob
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import ClusterFailed, Conflict, HostKeyMismatch
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import Fact, State
from provd.domain.operations import Kind, Operation
from provd.operations.context import Context, Services
from provd.operations.runner import Operations
from provd.operations.step import Situation, Step
from provd.recovery.repair.options import RepairOptions
from provd.recovery.replace.corosync_key import catch_up
from provd.store import hosts, operations, unfinished_steps
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.cluster import way_back
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.system.polling import Pauses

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


async def _old_system(context: Context, record: WayBack) -> System:
    """Take the membership lock, and read the old system. Raises `ClusterFailed`."""
    await context.services[MembershipLock].acquire(context.operation)
    system = System.parse(await context.ask(old_system.command()))
    if is_about_to_reboot(record, system):
        raise ClusterFailed(f"{context.node} is about to reboot.", advice=["Repair it when it is back."])
    return system


async def _return(context: Context) -> None:
    """Enable the old system, and wait until it is online and has started. Raises `ClusterFailed`."""
    record = context.store.read(lambda db: way_back.of(db, context.host_id))
    if record is not None and not record.is_back:
        system = await _old_system(context, record)
        if not context.plans(CATCH_UP.name) and (changed := await what_changed(context, record, system)):
            await update(context, obstacle=changed)
            raise ClusterFailed(f"provd does not bring {context.node} back, because {changed}.")
        await enable(context, record)
        await context.services[MembershipLock].release(context.operation)
    later = (shutdown.START_AGAIN.name, shutdown.RETURN_TO_HA.name)
    await context.include(*filter(context.has_unfinished, later))
    # With quorum, the node starts its `onboot` guests. The next steps must not start them at the same time.
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(START_SECONDS):
        while (await restart_of(context).progress()).starts_guests:
            await pauses.wait()


async def _catch_up(context: Context) -> None:
    """Protect the old system's volumes from replication, and give it corosync's present files."""
    admin, node = context.services.admin, context.node
    record = context.store.read(lambda db: way_back.of(db, context.host_id))
    if record is None or record.is_back or record.is_only_node:
        return
    system = await _old_system(context, record)
    entry = (await admin.cluster(None, avoid=node)).node(node)
    advice = [f"Switch it off, and run `provd host replace {context.host.hostname}`."]
    if entry is None:
        raise ClusterFailed(f"The cluster no longer lists {node}.", advice=advice)
    if entry.online:
        return
    other = await other_node(context)
    if not system.key_digest or system.key_digest not in (record.key_digest, other.key_digest):
        raise ClusterFailed(f"The system that answers as {node} is not its old one.", advice=advice)
    await replication.keep_old_disks(context)
    if (system.config_version, system.key_digest) != (other.config_version, other.key_digest):
        await catch_up(admin, node)


async def _mark_ready(context: Context) -> None:
    """Mark the failed host as ready. The steps before this one have verified its old system."""

    def write(change: Change) -> None:
        if hosts.get(change.db, context.host_id).state is State.FAILED:
            message = f"marked as ready by {context.operation.started_by}; its old system is in the cluster"
            change.fact(context.host_id, Fact.MARKED_READY, message)

    await context.fleet.change(write)


def _is_by_owner(situation: Situation) -> bool:
    return isinstance(situation.options, RepairOptions) and situation.options.only is None


CATCH_UP = Step(
    name="catch_up_old_system",
    title="Prepare its old system for today's cluster",
    do=_catch_up,
    when=lambda situation: (
        _is_by_owner(situation) and unfinished_steps.RETURN_OLD_SYSTEM in situation.unfinished
    ),
)
MARK_READY = Step(
    name="mark_ready",
    title="Mark it as ready",
    do=_mark_ready,
    when=lambda situation: _is_by_owner(situation) and situation.has_failed_early,
)
RETURN_OLD_SYSTEM = Step(
    name=unfinished_steps.RETURN_OLD_SYSTEM, title="Bring its old system back", do=_return
)

_UNDOING = frozenset(
    step.name
    for step in (
        RETURN_OLD_SYSTEM,
        ceph.START_CEPH,
        ceph.END_NOOUT,
        shutdown.START_AGAIN,
        replication.RESUME_REPLICATION,
        guests.END_MAINTENANCE,
        *bring_back.STEPS,
        guests.RETURN_GUESTS,
    )
)
"""The steps that undo what a rebuild does before its answer file."""


@frozen(eq=False)
class OldSystems:
    """The background job that keeps the quorum while an old system is disabled, and starts its return."""

    services: Services
    operations: Operations

    @property
    def scheduled_job(self) -> ScheduledJob:
        subjects = partial(self.services.store.read_cached, _waiting)
        return ScheduledJob(OLD_SYSTEMS, self._attend, subjects, pause=2, at_start=True)

    async def _attend(self, name: str) -> None:
        read, admin = self.services.store.read, self.services.admin
        host = read(lambda db: hosts.named(db, name))
        if (record := read(lambda db: way_back.of(db, host.id))) is None:
            return
        last = read(lambda db: _last_operation(db, host.id))
        if last.active and last.id != record.operation_id:
            return
        context = self.services.context(read(lambda db: operations.get(db, record.operation_id)))
        if not (record.is_only_node or record.is_back):
            with suppress(HostKeyMismatch):
                cluster = await admin.cluster(None, avoid=record.node)
                entry = cluster.node(record.node)
                if record.is_disabled and entry is not None and entry.online:
                    await update(context, is_disabled=False)
                await keep_quorum(admin, context, record, cluster)
        if last.active or record.obstacle:
            return
        if last.id != record.operation_id:
            await _leave_to_owner(context, f"{last.noun} {last.id} has come after its rebuild")
        else:
            await self._return_if_unchanged(context, record)

    async def _return_if_unchanged(self, context: Context, record: WayBack) -> None:
        try:
            system = await old_system.probe(self.services.admin, record.node)
        except HostKeyMismatch:
            await _leave_to_owner(context, "a system with another SSH host key has answered")
            return
        if system is None or is_about_to_reboot(record, system):
            return
        if not record.is_back and (changed := await what_changed(context, record, system)):
            await _leave_to_owner(context, changed)
            return

        def unless_overtaken(change: Change) -> Host:
            if _last_operation(change.db, context.host_id).id != record.operation_id:
                raise Conflict(f"another operation has begun on {record.node}")
            return hosts.get(change.db, context.host_id)

        await self.operations.start_on(unless_overtaken, Kind.REPAIR, "provd", RepairOptions(only=_UNDOING))


async def _leave_to_owner(context: Context, obstacle: str) -> None:
    def write(change: Change) -> None:
        way_back.update(change.db, context.host_id, obstacle=obstacle)
        if (record := way_back.of(change.db, context.host_id)) is not None and not record.is_back:
            change.note(context.activity(Event.HOST_OLD_SYSTEM_WAITS, record.message, Level.WARNING))

    await context.fleet.change(write)


def _last_operation(db: Db, host_id: HostId) -> Operation:
    [last] = operations.latest(db, 1, host_id=host_id)
    return last


def _waiting(db: Db) -> list[str]:
    """Return the hosts whose old system is away, or is back without all that its rebuild has taken."""
    return [
        hosts.get(db, host_id).hostname
        for host_id, record in way_back.everyone(db).items()
        if not record.is_back
        or (
            _last_operation(db, host_id).id == record.operation_id
            and unfinished_steps.steps(db, host_id) & _UNDOING
        )
    ]
