"""Refuses, or warns of, the restore of a backup that may not be the newest one."""

from attrs import evolve

from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed
from provd.domain.guests.condition import Backup, GuestCondition, split_volumes
from provd.domain.guests.data_sources import Doubt, Source, rank_sources
from provd.domain.operations import Kind
from provd.domain.recovery.replace import GuestRestore, ShownBackup
from provd.domain.text.wording import listed
from provd.operations.context import Context
from provd.store.database import now
from provd.store.guests import final_backup
from provd.store.recovery import replace


def planned_restore(context: Context, vmid: int) -> GuestRestore | None:
    """Return what the host's replacement has planned for a guest. A rescue has its own orders."""
    past = context.store.read(lambda db: replace.current(db, context.host_id))
    if past is None or context.operation.kind is Kind.RESCUE:
        return None
    return next((restore for restore in past.restores if restore.vmid == vmid), None)


def require_planned_age(context: Context, guest: GuestCondition, backup: Backup) -> None:
    """Raise `ClusterFailed` if the backup is older than the one that the plan of the replacement has shown.

    If the plan could show none, it raises if the guest may have newer data. A newer backup than the confirmed
    one is accepted, unless it lacks a volume of the replica. It also raises for a newer replica that the plan
    has not warned of, except against a final backup. The owner's own orders are not checked.
    """
    if (planned := planned_restore(context, guest.vmid)) is None:
        return
    if planned.shown is None or planned.shown.volume != backup.volume:
        _check_unshown_backup(context, guest, backup, planned.shown)
    if not _is_final_backup(context, guest.vmid, backup):
        _require_no_newer_replica(context, guest, backup, planned)


def _check_unshown_backup(
    context: Context, guest: GuestCondition, backup: Backup, shown: ShownBackup | None
) -> None:
    """Raise `ClusterFailed` if a backup that the plan has not shown may be worse than another source."""
    ranking = rank_sources(guest)
    if not guest.is_backup_chosen and (
        guest.may_be_newer or (shown is None and ranking.may_have_newer_data(now()))
    ):
        raise ClusterFailed(
            f"it may have newer data than {backup.volume}, which the plan has not shown. Check the "
            f"storages with `pvesm status`. Then `provd host guests {context.host.hostname}` shows "
            "its newest backup and its replica"
        )
    if not guest.is_backup_chosen and Doubt.FULLER_REPLICA in ranking.doubts_against_restore(now()):
        raise ClusterFailed(
            f"its replica has a volume that {backup.volume} lacks, which the plan has not shown. "
            f"`provd host guests {context.host.hostname}` offers both"
        )
    if shown is not None and backup.at.timestamp() < shown.timestamp:
        raise ClusterFailed(
            f"the plan had the backup {shown.volume}, but {context.node} can only use the "
            f"older {backup.volume}. Check the storages with `pvesm status`. Then "
            f"`provd host guests {context.host.hostname}` offers the newest backup within reach"
        )


def _require_no_newer_replica(
    context: Context, guest: GuestCondition, backup: Backup, planned: GuestRestore
) -> None:
    """Raise `ClusterFailed` for a newer replica that the owner has not declined, also if it is now gone."""
    shown = planned.shown
    guest = evolve(guest, backup=backup)
    is_certain = backup.time_range is None and (guest.replica is None or guest.replica.time_range is None)
    is_newer = f"{'is' if is_certain else 'may be'} newer than {backup.volume}"
    declined = shown.declined_replica if shown is not None else None
    if declined is not None and rank_sources(guest).newer_replica_timestamp > declined:
        raise ClusterFailed(
            f"its replica {is_newer}, and the plan has not warned of that. "
            f"`provd host guests {context.host.hostname}` offers that replica"
        )
    seen = planned.replica
    earliest = backup.time_range.earliest if backup.time_range and guest.replica is None else backup.at
    if (
        seen is not None
        and seen.timestamp > earliest.timestamp()
        and set(seen.volume_keys).intersection(split_volumes(guest).restored)
    ):
        raise ClusterFailed(
            f"{seen.node} had a replica that {is_newer}, but provd no longer finds it. "
            f"`provd host guests {context.host.hostname}` searches again, and offers what it finds"
        )


def _is_final_backup(context: Context, vmid: int, backup: Backup) -> bool:
    backed_up = context.store.read(lambda db: final_backup.of(db, context.host_id))
    return vmid in backed_up and backed_up[vmid].backup == backup.volume


async def warn_of_unread_storages(context: Context, guest: GuestCondition) -> None:
    """Warn of an old backup that no order names, if provd could not look everywhere for a newer one."""
    backup = rank_sources(guest).of(Source.BACKUP)
    if guest.unsearched and not guest.is_backup_chosen and backup is not None and backup.is_old(now()):
        message = (
            f"{guest.label} may have a newer backup or replica on {listed(guest.unsearched)}, "
            "where provd could not look. Check that before its backups are pruned"
        )
        await context.report(Event.GUEST_RESTORED, message, Level.WARNING)
