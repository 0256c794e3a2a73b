"""Notes the state of the cluster around a node before its reboot, and compares it before its return."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from attrs import evolve, frozen

from provd.cluster.way_back import old_system
from provd.cluster.way_back.old_system import System
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.old_system import Observation
from provd.domain.cluster.way_back import WayBack, Workload
from provd.domain.errors import ClusterFailed
from provd.domain.text.wording import listed
from provd.operations.context import Context
from provd.proxmox.context import OperationContext
from provd.store import holds, unfinished_steps
from provd.store.cluster import way_back
from provd.store.guests import final_backup, guests_away
from provd.store.host_changes import Change


def own_record(context: OperationContext) -> WayBack | None:
    """Return the way back that this operation has recorded, or None."""
    record = context.store.read(lambda db: way_back.of(db, context.host_id))
    return record if record is not None and record.operation_id == context.operation.id else None


def is_only_node(context: OperationContext) -> bool:
    """Whether this operation has a way back for a node that is its whole cluster."""
    return (record := own_record(context)) is not None and record.is_only_node


async def update(context: OperationContext, *observations: Observation, **fields: Any) -> None:
    await context.app_state.change(
        lambda change: way_back.update(change.db, context.host_id, *observations, **fields)
    )


async def note_system(context: OperationContext, system: System) -> None:
    """Record the state that follows from what provd has just read on the old system."""
    record = context.store.read(lambda db: way_back.of(db, context.host_id))
    if record is not None and record.after(*system.observations(record)) != record:
        await update(context, *system.observations(record))


@frozen
class Observed:
    """A new way back, with the guests that still run on the node and so stop with its reboot."""

    record: WayBack | None = None
    running: Sequence[int] = ()

    def save(self, context: Context, change: Change) -> None:
        if self.record is not None:
            step = unfinished_steps.RETURN_OLD_SYSTEM
            way_back.put(change.db, context.host_id, self.record)
            holds.give_to_running_step(change.db, context.host_id, step, way_back.DISABLED)
            running = dict.fromkeys(map(str, self.running), "running")
            holds.put(change.db, context.host_id, step, way_back.STOPPED, running)


async def observe(context: Context, *, is_alone: bool = False) -> Observed:
    """Return the way back of a node that is about to reboot. Raises `ClusterFailed`.

    It is empty if provd could bring nothing back: it has no SSH key, or the node is offline already.
    """
    admin = context.services.admin
    node = context.node
    if admin.key is None:
        return Observed()
    cluster = await admin.cluster(context.password, avoid=context.avoided_node)
    online = tuple(other.name for other in cluster.without_node(node).nodes if other.online)
    earlier = context.store.read(lambda db: way_back.of(db, context.host_id))
    entry = cluster.node(node)
    is_online = entry is not None and entry.online
    if earlier is not None and not earlier.is_back:
        if is_online:
            earlier = earlier.after(Observation.SEEN_ONLINE)
        record = evolve(
            earlier.after(Observation.NEW_REBUILD),
            operation_id=context.operation.id,
            mark=context.run_name,
            is_only_node=is_alone,
            online=online,
            obstacle=earlier.obstacle or "it was not back from an earlier rebuild",
        )
        return Observed(record)
    if not is_online:
        return Observed()
    record = WayBack(
        operation_id=context.operation.id,
        node=node,
        mark=context.run_name,
        is_only_node=is_alone,
        has_qdevice=bool(cluster.qdevice_votes),
        online=online,
    )
    running = []
    with suppress(ClusterFailed):  # The operator may have overridden that they cannot be read.
        guests = await admin.guests(context.password, avoid=context.avoided_node)
        backed_up = context.store.read(lambda db: final_backup.of(db, context.host_id))
        own = (guest for guest in guests if guest.node == node and guest.vmid not in backed_up)
        running = [guest.vmid for guest in own if guest.status == "running"]
        record = evolve(record, workload=await _workload(context, guests))
    return Observed(record, running)


def erased_guests(context: OperationContext) -> list[int]:
    """Return the guests of which only their final backup outlives the installation."""
    plan = context.safeguards.final_backup_plan
    return [guest.vmid for guest in plan.guests or () if guest.erased] if plan is not None else []


async def _workload(context: Context, guests: Sequence[Guest], earlier: Workload | None = None) -> Workload:
    """Read the node's replication jobs, and the place of each guest that it has or provd has moved away.

    The guests of the `earlier` reading count too, because the owner can have dismissed their return.
    """
    moved = {int(place.split()[0]) for place in earlier.guests} if earlier is not None else set()
    moved.update(context.store.read(lambda db: guests_away.of(db, context.host_id)))
    jobs = await context.services.admin.replication_jobs(context.password, avoid=context.avoided_node)
    own = [guest for guest in guests if guest.node == context.node or guest.vmid in moved]
    return Workload(
        guests=tuple(f"{guest.vmid} {guest.node}" for guest in own),
        jobs=tuple(f"{job} {job.is_active}" for job in jobs if job.involves(context.node)),
    )


async def what_changed(context: Context, record: WayBack, system: System) -> str:
    """Return a clause about what forbids an automatic return of `system`, or "". Raises `ClusterFailed`."""
    admin = context.services.admin
    if record.obstacle:
        return record.obstacle
    if not system.is_same(record):
        return "its SSH host key has changed"
    if not record.is_only_node:
        other = await other_node(context)
        if {system.config_version, record.config_version or system.config_version} != {other.config_version}:
            return "the cluster's nodes or corosync.conf have changed"
        if {system.key_digest, record.key_digest or system.key_digest} != {other.key_digest}:
            return "the corosync key has changed"
    if record.workload is None:
        return "its guests and replication jobs were unknown before its reboot"
    guests = await admin.guests(context.password, avoid=context.avoided_node)
    present = await _workload(context, guests, record.workload)
    if names := _changed(record.workload.guests, present.guests):
        return f"these guests have moved, come or gone: {names}"
    if names := _changed(record.workload.jobs, present.jobs):
        return f"these replication jobs have changed: {names}"
    return ""


def _changed(before: Sequence[str], after: Sequence[str]) -> str:
    return listed(sorted({text.split()[0] for text in {*before} ^ {*after}})) if {*before} != {*after} else ""


async def other_node(context: Context) -> System:
    """Read the system of another node, if possible of one with quorum. Raises `ClusterFailed`."""
    return System.parse(await context.services.admin.run(old_system.command(), avoid=context.node))
