"""Notes the state of the cluster around a node before its reboot, and compares it before its return."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from attrs import evolve

from provd.cluster.way_back import old_system
from provd.cluster.way_back.old_system import System
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.way_back import WayBack, Workload
from provd.domain.errors import ClusterFailed, HostKeyMismatch
from provd.domain.text.wording import listed
from provd.operations.context import Context
from provd.proxmox.context import OperationContext
from provd.store import unfinished_steps
from provd.store.cluster import way_back
from provd.store.database import Db
from provd.store.host_changes import Change


def own_record(context: OperationContext) -> WayBack | None:
    """Return the way back that this operation has recorded, or None."""
    record = context.store.read(lambda db: way_back.of(db, context.host_id))
    return record if record is not None and record.operation_id == context.operation.id else None


async def update(context: OperationContext, **fields: Any) -> None:
    await context.app_state.change(lambda change: way_back.update(change.db, context.host_id, **fields))


async def note_system(context: OperationContext, system: System) -> None:
    """Record how far somebody has enabled the old system. Once it was seen enabled, it may run guests."""

    def changed(db: Db) -> WayBack | None:
        if (record := way_back.of(db, context.host_id)) is None:
            return None
        is_disabled = record.is_disabled and system.is_disabled
        seen = evolve(
            record,
            is_disabled=is_disabled,
            is_half_enabled=system.needs_enabling and not is_disabled,
            was_seen_enabled=record.was_seen_enabled or is_disabled != record.is_disabled,
        )
        return seen if seen != record else None

    def write(change: Change) -> None:
        if (seen := changed(change.db)) is not None:
            way_back.put(change.db, context.host_id, seen)

    if context.store.read(changed) is not None:
        await context.app_state.change(write)


async def observe(context: Context, *, is_only_node: bool = False) -> WayBack | None:
    """Return the way back of a node that is about to reboot. Raises `ClusterFailed`.

    None if provd could bring nothing back: it has no SSH key, or the node is offline already.
    """
    admin = context.services.admin
    node = context.node
    if admin.key is None:
        return None
    cluster = await admin.cluster(context.password, avoid=context.avoided_node)
    online = tuple(other.name for other in cluster.without_node(node).nodes if other.online)
    earlier = context.store.read(lambda db: way_back.of(db, context.host_id))
    entry = cluster.node(node)
    if earlier is not None and not earlier.is_back:
        if earlier.is_disabled and entry is not None and entry.online:
            earlier = evolve(earlier, is_disabled=False, is_half_enabled=True)
        obstacle = earlier.obstacle or "it was not back from an earlier rebuild"
        return evolve(
            earlier,
            operation_id=context.operation.id,
            online=online,
            obstacle=obstacle,
            is_untouched=True,
            was_seen_enabled=False,
        )
    if entry is None or not (entry.online or await _runs_disabled(context)):
        return None
    record = WayBack(
        operation_id=context.operation.id,
        node=node,
        is_only_node=is_only_node,
        has_qdevice=bool(cluster.qdevice_votes),
        online=online,
        is_untouched=True,
    )
    with suppress(ClusterFailed):  # The operator may have overridden that they cannot be read.
        guests = await admin.guests(context.password, avoid=context.avoided_node)
        running = {guest.vmid for guest in guests if guest.node == node and guest.status == "running"}
        record = evolve(record, running=tuple(sorted(running)))
        record = evolve(record, workload=await _workload(context, guests))
    return record


async def _runs_disabled(context: Context) -> bool:
    """Whether the node answers with disabled services. An upgrade can interrupt the removal of 0.8.0."""
    with suppress(HostKeyMismatch):
        system = await old_system.probe(context.services.admin, context.node)
        return system is not None and system.is_disabled
    return False


def save(context: Context, record: WayBack | None, change: Change) -> None:
    """Store the result of `observe`."""
    if record is not None:
        way_back.put(change.db, context.host_id, record)


def erased_guests(context: OperationContext) -> list[int]:
    """Return the guests of which only their final backup outlives the installation."""
    plan = context.safeguards.final_backup_plan
    return [guest.vmid for guest in plan.guests or () if guest.erased] if plan is not None else []


async def _workload(context: Context, guests: Sequence[Guest], earlier: Workload | None = None) -> Workload:
    """Read the node's replication jobs, and the place of each guest that it has or provd has moved away.

    The guests of the `earlier` reading count too, because the owner can have dismissed their return.
    """
    moved = {int(place.split()[0]) for place in earlier.guests} if earlier is not None else set()
    moved.update(context.store.read(lambda db: unfinished_steps.guests(db, context.host_id)))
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
