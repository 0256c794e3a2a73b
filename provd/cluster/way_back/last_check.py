"""The last checks of quorum and data, right before a node's disks are erased."""

from functools import partial

import trio

from provd.cluster.dead_node.power_check import votes_to_lower
from provd.cluster.ok_to_stop.unavailable import Away, without
from provd.cluster.way_back.record import erased_guests, is_only_node, own_record
from provd.domain.cluster.old_system import OldSystem
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import CannotInstall, ClusterFailed
from provd.domain.text.wording import listed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.read import backups
from provd.store.database import now
from provd.store.guests import final_backup
from provd.system.polling import Pauses

SECONDS = 45.0
"""The installer waits 60 s for its answer file meanwhile, so a slow node cannot get `deadlines.read`."""
POLL_SECONDS = 2.0
ENABLED_AGAIN = "Somebody has enabled the old system of {} again."


def require_not_enabled(context: OperationContext) -> None:
    """Raise `CannotInstall` if provd has seen the old system enabled after this rebuild had disabled it."""
    if (record := own_record(context)) is not None and not record.state.allows_rebuild:
        raise CannotInstall(ENABLED_AGAIN.format(context.node))


def require_watched(context: OperationContext, record: WayBack | None) -> None:
    """Raise `CannotInstall` if the old system is in use, or a guest may have run since its final backup."""
    require_not_enabled(context)
    if erased_guests(context) and not (
        record is not None and record.state is OldSystem.DISABLED and record.is_watched(now())
    ):
        raise CannotInstall(
            f"provd has lost sight of {context.node} for too long, so its guests may have run since their "
            "final backups."
        )


async def require_safe_to_erase(admin: ClusterAdmin, context: OperationContext) -> None:
    """Check that the cluster can still do without the old system of a node that is being rebuilt.

    Raises `CannotInstall` if it cannot, and `ClusterFailed` if that is not known in time.
    """
    record = own_record(context)
    if record is not None or context.must_leave:
        require_watched(context, record)
    if not context.must_leave or is_only_node(context):
        return
    problem = f"no response within {SECONDS:.0f} s"
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(SECONDS):
        while True:
            try:
                await _require_backups(admin, context)
                await _require_cluster(admin, context, record)
                return
            except ClusterFailed as exc:
                problem = str(exc)
            await pauses.wait()
    raise ClusterFailed(f"provd could not confirm that the cluster can do without {context.node}: {problem}")


async def _require_cluster(admin: ClusterAdmin, context: OperationContext, record: WayBack | None) -> None:
    node = context.node
    read_away = partial(context.store.read, partial(Away.read, except_for=context.operation.id))
    before = read_away()
    cluster = await admin.cluster(context.password, avoid=node)
    away = before | read_away()
    missing = without(cluster.offline, {node, *away.changing, *away.in_maintenance})
    if record is not None and (failed := missing.intersection(record.online)):
        raise CannotInstall(
            f"{listed(sorted(failed))} went offline while {node} booted, so the cluster may need the vote "
            f"and the data of {node}."
        )
    if not cluster.quorate:
        is_brief = bool(votes_to_lower(cluster, node) or away.changing)
        raise (ClusterFailed if is_brief else CannotInstall)(f"The cluster has no quorum without {node}.")
    if (entry := cluster.node(node)) is not None and entry.online:
        raise ClusterFailed("it still lists that node as online")


async def _require_backups(admin: ClusterAdmin, context: OperationContext) -> None:
    """Raise `CannotInstall` if a final backup is gone. Only the node itself could list its own storage."""
    plan = context.safeguards.final_backup_plan
    vmids = erased_guests(context)
    if plan is None or not vmids or plan.reader == context.node:
        return
    guests = context.store.read(lambda db: final_backup.of(db, context.host_id))
    wanted = {guests[vmid].backup for vmid in vmids}
    run = partial(admin.ask, plan.reader, seconds=SECONDS)
    for storage in {volume.partition(":")[0] for volume in wanted}:
        wanted -= {backup.volume for backup in await backups.list_backups(run, storage, vmids)}
    if wanted:
        raise CannotInstall(f"These final backups are gone: {listed(sorted(wanted))}.")
