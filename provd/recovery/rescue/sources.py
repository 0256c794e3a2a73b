"""The copies from which a guest of a dead node can come, wherever it then runs."""

from collections.abc import Collection, Iterator, Sequence
from datetime import datetime

from attrs import evolve, frozen

from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.guests.infrastructure_guests import Server
from provd.domain.guests.newest_copy import FRESH
from provd.domain.guests.recovery_options import Backup, GuestCondition, Place, split_volumes
from provd.domain.recovery.rescue import Source
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts


@frozen(kw_only=True)
class Copy:
    """A source of a guest's data for a rescue: shared storage, a replica or a backup."""

    source: Source
    at: datetime | None = None
    backup: str = ""
    restored: Sequence[str] = ()
    """The keys of the volumes that are restored from the backup."""
    lacks: Sequence[str] = ()
    """The keys of the volumes that this copy does not have."""
    nodes: Collection[str] | None = None
    """The nodes that can read the copy. None means all that have the storages of the guest's disks."""
    after: tuple[int, ...] = ()
    """The IDs of the servers that must run first."""

    @property
    def is_chosen_later(self) -> bool:
        """Whether this stands for a backup that provd can only pick once its server is back."""
        return self.source is Source.BACKUP and not self.backup


def copies(
    facts: RescueFacts,
    affected: AffectedGuest,
    coming: Collection[int],
    whole: Collection[int],
    *,
    takes_old_replica: bool = False,
) -> list[Copy]:
    """Return the sources from which the guest can be rescued with its boot disk.

    The servers in `coming` run before it, and those in `whole` have all their disks and devices. Backups on a
    server that is still down count only if no reachable copy is good enough. With `takes_old_replica`, a
    replica's age does not count.
    """
    guest, after = affected.guest, _awaited(affected.guest.disks_wait_for, coming)
    if guest.is_unfinished or (
        not after and any(volume.place is Place.UNREACHABLE for volume in guest.volumes)
    ):
        return []
    volumes = [
        evolve(volume, place=Place.SHARED) if volume.place is Place.UNREACHABLE else volume
        for volume in guest.volumes
    ]
    guest = evolve(guest, volumes=volumes)
    found = [
        copy
        for copy in _reachable_copies(facts, affected, guest)
        if boot_disk(affected.stored) not in copy.lacks
    ]
    if not any(_is_enough(facts, affected, copy, takes_old_replica) for copy in found):
        later = _awaited_backups(facts, affected, guest, whole if found else coming)
        found += [copy for copy in later if boot_disk(affected.stored) not in copy.lacks]
    return [evolve(copy, after=tuple(sorted({*after, *copy.after}))) for copy in found]


def _reachable_copies(facts: RescueFacts, affected: AffectedGuest, guest: GuestCondition) -> Iterator[Copy]:
    """Yield the sources that need no backup server to return: shared disks, a replica and a backup."""
    yield Copy(source=Source.SHARED, lacks=[volume.key for volume in guest.volumes if not volume.is_found])
    if (replica := guest.replica) is not None:
        yield Copy(source=Source.REPLICA, at=replica.at, lacks=guest.replica_lacks, nodes=[replica.node])
    if (backup := guest.backup) is not None and not guest.restore_obstacle:
        holders = {listed.node for listed in affected.backups if listed.volume == backup.volume} - {""}
        nodes = holders or [
            node for node in facts.survivors if facts.is_active(node, backup.volume.partition(":")[0])
        ]
        yield from (evolve(copy, at=backup.at, backup=backup.volume) for copy in _restore(guest, nodes))


def _is_enough(facts: RescueFacts, affected: AffectedGuest, copy: Copy, takes_old_replica: bool) -> bool:
    """Whether this copy is recent and complete enough not to wait for a backup server that is down.

    Data that no backup has, like a bind mount, is no reason to pass over a recent copy.
    """
    guest = affected.guest
    # A guest that is still on its node has no backup from after the failure, however late the rescue starts.
    at = facts.at if guest.has_moved else facts.down_since or facts.at
    is_fresh = copy.at is None or at - copy.at < FRESH
    if copy.source is Source.BACKUP and copy.at is not None:
        return bool(guest.serves) or is_fresh
    # HA moves a guest to its replica before the server is back.
    is_as_good = (is_fresh or takes_old_replica or guest.is_managed_by_ha) and set(copy.lacks).isdisjoint(
        backed_up(affected.stored)
    )
    return is_as_good or (bool(guest.serves) and copy.source is Source.REPLICA)


def _awaited_backups(
    facts: RescueFacts, affected: AffectedGuest, guest: GuestCondition, coming: Collection[int]
) -> Iterator[Copy]:
    """Yield a placeholder for a backup on a storage whose server is among the `coming` guests.

    Nobody can open this backup yet, so the configuration tells which volumes it should have.
    """
    storages, after = [], set[int]()
    for storage in guest.unsearched:
        needed = {
            server.vmid
            for server in (*facts.servers.of_storage(storage), *facts.servers.on_the_way_to(storage))
        }
        if awaited := _awaited(
            [server for server in guest.backups_wait_for if server.vmid in needed], coming
        ):
            storages.append(storage)
            after.update(awaited)
    if storages:
        expected = Backup("", facts.at, frozenset(backed_up(affected.stored)))
        nodes = [
            node
            for node in facts.survivors
            if any(facts.is_configured(node, storage) for storage in storages)
        ]
        yield from (
            evolve(copy, after=tuple(after)) for copy in _restore(evolve(guest, backup=expected), nodes)
        )


def _restore(guest: GuestCondition, nodes: Collection[str]) -> Iterator[Copy]:
    """Yield the guest's backup as a source for `nodes`, if it restores a volume and none is in doubt."""
    work = split_volumes(guest, elsewhere=True)
    if work.restored and not work.doubtful:
        yield Copy(source=Source.BACKUP, restored=work.restored, lacks=work.lacking, nodes=nodes)


def _awaited(servers: Sequence[Server], coming: Collection[int]) -> list[int]:
    """Return the IDs of the `servers` that are coming, or an empty list unless they cover every role.

    One of two DNS servers is enough.
    """
    there = [server for server in servers if server.vmid in coming]
    covered = {(server.role, server.storage, server.path) for server in there}
    needed = {(server.role, server.storage, server.path) for server in servers}
    return [server.vmid for server in there] if len(covered) == len(needed) else []


def backed_up(guest: StoredGuest) -> list[str]:
    """Return the keys of the guest's disks that vzdump includes in a backup."""
    if guest.kind == "lxc":
        return [disk.key for disk in guest.disks if disk.key == "rootfs" or (disk.storage and disk.backup)]
    return [disk.key for disk in guest.disks if is_true(guest.config.options(disk.key).get("backup", "1"))]
