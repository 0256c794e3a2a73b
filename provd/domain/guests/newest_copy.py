"""Decides whether a guest may have newer data than the backup or replica that provd would use."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from attrs import evolve

from provd.domain.guests.recovery_options import GONE, GuestCondition, Replica, beats_replica, split_volumes

FRESH = timedelta(hours=26)
"""A guest with a backup or replica younger than this does not wait for a server that may have newer data."""


def better_replica(guest: GuestCondition, without: Sequence[str] = ()) -> Replica | None:
    """Return the guest's replica, unless its backup is chosen or preferred. Volumes in `without` are ignored.

    This is for a backup that the plan of a rescue could not read: it can turn out to be missing, or older.
    """
    guest = evolve(guest, volumes=[volume for volume in guest.volumes if volume.key not in without])
    return None if guest.is_backup_chosen or (guest.backup and beats_replica(guest)) else guest.replica


def is_replica_doubtful(guest: GuestCondition) -> bool:
    """Whether a backup or the guest's own disk is, or may be, better than its replica."""
    return _has_unread_copies(guest) or better_replica(guest) is None or _may_have_disk(guest)


def is_backup_doubtful(guest: GuestCondition) -> bool:
    """Whether the replica is newer than the guest's backup, or another copy could not be read."""
    return _has_unread_copies(guest) or _has_newer_replica(guest)


def may_have_newer_data(guest: GuestCondition, at: datetime) -> bool:
    """Whether the guest's backup is older than its replica, or is old while other copies cannot be read."""
    return _has_newer_replica(guest) or (has_old_backup(guest, at) and _has_unread_copies(guest))


def has_old_backup(guest: GuestCondition, at: datetime) -> bool:
    return guest.backup is not None and at - guest.backup.at >= FRESH


def _has_unread_copies(guest: GuestCondition) -> bool:
    """Whether a copy may be out of reach.

    A server does not count the storages that need a stopped guest, because the two could wait for each other.
    Nor does it count the data disks of its dead node, which the replacement searches before the restore.
    """
    excused = {*guest.unsearched_behind_server, *guest.unsearched_in_node} if guest.serves else set()
    return guest.has_unread_backup or not excused.issuperset(guest.unsearched)


def _has_newer_replica(guest: GuestCondition) -> bool:
    """Whether the replica has newer data of a volume that a restore would take from the backup."""
    replica, backup = guest.replica, guest.backup
    if replica is None or backup is None or replica.at <= backup.at:
        return False
    return not replica.holds.isdisjoint(split_volumes(guest).restored)


def _may_have_disk(guest: GuestCondition) -> bool:
    """Whether the node may still have the original of a volume in the replica, as in an offline pool."""
    replicated = guest.replica.holds if guest.replica is not None else ()
    return any(volume.key in replicated and volume.place not in GONE for volume in guest.volumes)
