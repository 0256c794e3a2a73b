"""The one rule for where a guest of a dead node gets its data: its own disks, a replica or a backup.

The forecast, the rescue, the replacement and the next step of a recovery all call `rank_sources`.
"""

import math
from collections.abc import Collection, Iterator, Sequence
from datetime import datetime, timedelta
from enum import Enum, StrEnum

from attrs import evolve, frozen

from provd.domain.guests.condition import GONE, Backup, GuestCondition, Replica, split_volumes
from provd.domain.guests.copy_time import is_order_in_doubt

FRESH = timedelta(hours=26)
"""A guest with a backup or replica younger than this does not wait for a server that may have newer data."""


class Source(StrEnum):
    SHARED = "shared"
    """Its own disks: on shared storage, or where an earlier rescue has put them."""
    REPLICA = "replica"
    BACKUP = "backup"


class RankReason(Enum):
    """Why a source has its rank. The value ends a sentence about that source."""

    CHOSEN = "was chosen"
    ONLY = "is the only kind of source that provd has found"
    MOST_COMPLETE = "has the most volumes"
    NEWEST = "has the newest data"
    NOT_CHOSEN = "was not chosen"
    LESS_COMPLETE = "has fewer volumes than another source"
    OLDER = "is no newer than another source"
    UNORDERED = "may not have the newest data"
    """Another source may be newer, so the owner has to choose."""


class Doubt(Enum):
    """Why a source may not have the guest's best data. The value says so to the owner."""

    BACKUP_CHOSEN = "You have chosen a backup."
    NEWER_BACKUP = "Its backup is newer than its replica."
    FULLER_BACKUP = "Its backup has a volume that its replica lacks."
    NEWER_REPLICA = "Its replica is newer than its backup."
    FULLER_REPLICA = "Its replica has a volume that its backup lacks."
    OWN_DISK = "Its node may still have newer data than its replica."
    UNREAD = "A backup or replica that provd could not read may be newer."
    UNORDERED = "provd cannot tell whether its backup or its replica is newer."
    UNORDERED_BACKUPS = "provd cannot tell which of its backups is the newest."


_FOR_THE_BACKUP = frozenset({Doubt.BACKUP_CHOSEN, Doubt.NEWER_BACKUP, Doubt.FULLER_BACKUP, Doubt.UNORDERED})
_BEHIND_THE_REPLICA = frozenset({Doubt.NEWER_REPLICA, Doubt.UNORDERED})
ORDER_DOUBTS = frozenset({Doubt.UNORDERED, Doubt.UNORDERED_BACKUPS})


@frozen(kw_only=True)
class RankedSource:
    """One source of a guest's data, with the reason for its rank and the doubts about it."""

    kind: Source
    at: datetime | None = None
    """The time of its data. None for the guest's own disks, and for an awaited backup."""
    earliest: datetime | None = None
    """The earliest possible time of a backup whose time is uncertain."""
    restored: tuple[str, ...] = ()
    """The keys of the volumes that are restored from it."""
    lacks: tuple[str, ...] = ()
    """The keys of the volumes that the guest would lose."""
    reason: RankReason = RankReason.ONLY
    doubts: tuple[Doubt, ...] = ()

    @property
    def is_awaited(self) -> bool:
        """Whether this stands for a backup that provd can only pick once its server is back."""
        return self.kind is Source.BACKUP and self.at is None

    def is_old(self, now: datetime) -> bool:
        return self.at is not None and now - self.at >= FRESH

    @property
    def is_order_in_doubt(self) -> bool:
        """Whether provd cannot tell if another backup or the replica is newer."""
        return not ORDER_DOUBTS.isdisjoint(self.doubts)

    def is_outdated(self, now: datetime) -> bool:
        """Whether this is a backup that is or may be old, and the replica has newer data of its volumes."""
        return Doubt.NEWER_REPLICA in self.doubts and evolve(self, at=self.earliest or self.at).is_old(now)

    def sort_key(self, lost: Collection[str]) -> tuple[int, float]:
        """Return a key by which fewer `lost` volumes come first, and then newer data."""
        return len(lost), -self.at.timestamp() if self.at is not None else -math.inf


@frozen
class Ranking:
    """The sources of a guest's data, the best first."""

    sources: Sequence[RankedSource]

    def of(self, kind: Source) -> RankedSource | None:
        return next((source for source in self.sources if source.kind is kind), None)

    @property
    def replica_supersedes_backup(self) -> bool:
        """Whether there is a replica, and no backup is chosen, newer, or has a volume that it lacks."""
        replica = self.of(Source.REPLICA)
        return replica is not None and _FOR_THE_BACKUP.isdisjoint(replica.doubts)

    @property
    def newer_replica_timestamp(self) -> int:
        """Return the replica's time if it may have newer data of a volume that the backup restores, or 0."""
        backup = self.of(Source.BACKUP)
        replica = self.of(Source.REPLICA)
        if backup is None or replica is None or replica.at is None:
            return 0
        return int(replica.at.timestamp()) if _BEHIND_THE_REPLICA & {*backup.doubts} else 0

    def doubts_against_restore(self, now: datetime) -> list[Doubt]:
        """Return why a replacement should not restore the backup. Unread copies only count if that is old."""
        if (backup := self.of(Source.BACKUP)) is None:
            return []
        return [doubt for doubt in backup.doubts if doubt is not Doubt.UNREAD or backup.is_old(now)]

    def may_have_newer_data(self, now: datetime) -> bool:
        """Whether the backup may be older than another copy, or is old while other copies cannot be read."""
        newer = {Doubt.NEWER_REPLICA, Doubt.UNREAD, *ORDER_DOUBTS}
        return not newer.isdisjoint(self.doubts_against_restore(now))

    def needs_owner_for_backup(self, now: datetime) -> bool:
        """Whether a rescue restores the backup only if the owner names it: it is outdated, or in doubt."""
        backup = self.of(Source.BACKUP)
        return backup is not None and (backup.is_order_in_doubt or backup.is_outdated(now))


@frozen(kw_only=True)
class RescueTerms:
    """What a source has to meet for a rescue, which runs the guest on another node."""

    failed_at: datetime
    boot_disk: str
    backed_up: frozenset[str]
    """The keys of the volumes that a backup should have."""
    takes_old_replica: bool = False


def rank_sources(
    guest: GuestCondition, *, without: Collection[str] = (), rescue: RescueTerms | None = None
) -> Ranking:
    """Rank the sources of a guest's data: a chosen backup first, then the most complete, then the newest.

    The owner has accepted the loss of the volumes in `without`, so they do not count.

    For a `rescue`, it leaves out the sources from which the guest cannot boot on another node. If none of
    the others is good enough, it adds an awaited backup.
    """
    missing = tuple(volume.key for volume in guest.volumes if not volume.is_found)
    sources = [RankedSource(kind=Source.SHARED, lacks=missing)] if rescue is not None or not missing else []
    sources += _replica(guest, without)
    sources += _backup(guest, elsewhere=rescue is not None)
    if rescue is not None:
        sources = [source for source in sources if rescue.boot_disk not in source.lacks]
        if not any(_is_good_enough(source, guest, rescue) for source in sources):
            sources += _awaited_backup(guest, rescue)

    def key(source: RankedSource) -> tuple[bool, int, float]:
        is_chosen = guest.is_backup_chosen and source.kind is Source.BACKUP
        return not is_chosen, *source.sort_key(set(source.lacks).difference(without))

    if not sources:
        return Ranking(sources)
    best, *others = sorted(sources, key=key)
    reason = _reasons(key(best), key(others[0]))[0] if others else RankReason.ONLY
    has_equal = any(key(other)[:2] == key(best)[:2] and Doubt.UNORDERED in other.doubts for other in others)
    if best.is_order_in_doubt and (best.kind is Source.BACKUP or has_equal):
        reason = RankReason.UNORDERED
    ranked = (evolve(other, reason=_reasons(key(best), key(other))[1]) for other in others)
    return Ranking([evolve(best, reason=reason), *ranked])


def awaited_servers(guest: GuestCondition) -> tuple[int, ...]:
    """Return the IDs of the other guests that have to run first, because they serve its disks or backups."""
    servers = (*guest.disks_wait_for, *(() if _is_server_with_copy(guest) else guest.backups_wait_for))
    return tuple(dict.fromkeys(server.vmid for server in servers if server.vmid != guest.vmid))


def _is_server_with_copy(guest: GuestCondition) -> bool:
    return bool(guest.serves and (guest.backup or guest.replica))


def _reasons(better: Sequence[float], worse: Sequence[float]) -> tuple[RankReason, RankReason]:
    """Return the reasons for the ranks of two sources, from the first part in which their keys differ."""
    if better[0] != worse[0]:
        return RankReason.CHOSEN, RankReason.NOT_CHOSEN
    if better[1] != worse[1]:
        return RankReason.MOST_COMPLETE, RankReason.LESS_COMPLETE
    return RankReason.NEWEST, RankReason.OLDER


def _replica(guest: GuestCondition, without: Collection[str]) -> Iterator[RankedSource]:
    if (replica := guest.replica) is None:
        return
    backup = guest.backup
    missing = set(guest.replica_lacks).difference(without)
    doubts = {
        Doubt.BACKUP_CHOSEN: guest.is_backup_chosen,
        Doubt.NEWER_BACKUP: backup is not None and backup.at > replica.at and not _is_unordered(guest),
        Doubt.UNORDERED: _is_unordered(guest),
        Doubt.FULLER_BACKUP: backup is not None and not missing.isdisjoint(backup.holds),
        Doubt.OWN_DISK: _may_have_original(guest, replica),
        Doubt.UNREAD: _has_unread_copies(guest),
    }
    yield RankedSource(
        kind=Source.REPLICA,
        at=replica.at,
        lacks=guest.replica_lacks,
        doubts=tuple(doubt for doubt, applies in doubts.items() if applies),
    )


def _backup(guest: GuestCondition, *, elsewhere: bool) -> Iterator[RankedSource]:
    if (backup := guest.backup) is None:
        return
    split = split_volumes(guest, elsewhere=elsewhere)
    if elsewhere and (guest.restore_obstacle or split.doubtful or not split.restored):
        return
    replica = guest.replica
    has_replica = replica is not None and not replica.holds.isdisjoint(split.restored)
    is_older = replica is not None and replica.at > backup.at and not _is_unordered(guest)
    doubts = {
        Doubt.NEWER_REPLICA: has_replica and is_older,
        Doubt.UNORDERED: has_replica and _is_unordered(guest),
        Doubt.UNORDERED_BACKUPS: bool(guest.may_be_newer),
        Doubt.FULLER_REPLICA: replica is not None and not replica.holds.isdisjoint(split.lacking),
        Doubt.UNREAD: _has_unread_copies(guest),
    }
    yield RankedSource(
        kind=Source.BACKUP,
        at=backup.at,
        earliest=backup.time_range.earliest if backup.time_range is not None else None,
        restored=split.restored,
        lacks=split.lacking,
        doubts=tuple(doubt for doubt, applies in doubts.items() if applies),
    )


def _is_unordered(guest: GuestCondition) -> bool:
    """Whether the guest has a backup and a replica, and either may be the newer one."""
    if guest.backup is None or guest.replica is None:
        return False
    return is_order_in_doubt(guest.backup, guest.replica)


def _awaited_backup(guest: GuestCondition, rescue: RescueTerms) -> Iterator[RankedSource]:
    """Yield the backup that a stopped server may have. Only the configuration tells what it holds."""
    if not guest.backups_wait_for:
        return
    expected = evolve(guest, backup=Backup("", rescue.failed_at, rescue.backed_up), restore_obstacle="")
    for source in _backup(expected, elsewhere=True):
        if rescue.boot_disk not in source.lacks:
            yield evolve(source, at=None, doubts=())


def _is_good_enough(source: RankedSource, guest: GuestCondition, rescue: RescueTerms) -> bool:
    """Whether the source is recent and complete enough not to wait for a backup server that is down."""
    if source.kind is not Source.SHARED and _is_server_with_copy(guest):
        return True
    is_fresh = not source.is_old(rescue.failed_at)
    if source.kind is Source.BACKUP:
        return is_fresh
    # HA moves a guest to its replica before the server is back.
    is_recent_enough = is_fresh or rescue.takes_old_replica or guest.is_managed_by_ha
    # Data that no backup has, like a bind mount, is no reason to wait.
    return is_recent_enough and rescue.backed_up.isdisjoint(source.lacks)


def _has_unread_copies(guest: GuestCondition) -> bool:
    """Whether a copy may be out of reach.

    A server does not count the storages that need a stopped guest, because the two could wait for each other.
    Nor does it count the data disks of its dead node, which the replacement searches before the restore.
    """
    ignored = {*guest.unsearched_behind_server, *guest.unsearched_in_node} if guest.serves else set()
    return guest.has_unread_backup or not ignored.issuperset(guest.unsearched)


def _may_have_original(guest: GuestCondition, replica: Replica) -> bool:
    """Whether the node may still have the original of a volume in the replica, as in an offline pool."""
    return any(volume.key in replica.holds and volume.place not in GONE for volume in guest.volumes)
