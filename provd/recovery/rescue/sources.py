"""The copies from which a guest of a dead node can come, wherever it then runs."""

from collections.abc import Collection, Iterator, Sequence
from datetime import datetime, timedelta

from attrs import evolve, frozen

from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.guests.infrastructure_guests import Server
from provd.domain.guests.recovery_options import Backup, GuestCondition, Place, split_volumes
from provd.domain.recovery.rescue import Source
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts

FRESH = timedelta(hours=26)
"""A guest with a backup that is so new does not wait for a server that may have a newer one."""


@frozen(kw_only=True)
class Copy:
    source: Source
    at: datetime | None = None
    backup: str = ""
    restored: Sequence[str] = ()
    """The keys of volumes, like the next one."""
    lacks: Sequence[str] = ()
    nodes: Collection[str] | None = None
    """Those that can read it. None: all that have the storages of its disks."""
    after: tuple[int, ...] = ()

    @property
    def is_chosen_later(self) -> bool:
        return self.source is Source.BACKUP and not self.backup


def copies(
    facts: RescueFacts, one: AffectedGuest, coming: Collection[int], whole: Collection[int]
) -> list[Copy]:
    """The servers in `coming` run before it, and those in `whole` have all their disks and devices."""
    guest, after = one.guest, _awaited(one.guest.disks_wait_for, coming)
    if guest.is_unfinished or (not after and any(it.place is Place.UNREACHABLE for it in guest.volumes)):
        return []
    volumes = [
        evolve(it, place=Place.SHARED) if it.place is Place.UNREACHABLE else it for it in guest.volumes
    ]
    guest = evolve(guest, volumes=volumes)
    found = [it for it in _at_hand(facts, one, guest) if boot_disk(one.stored) not in it.lacks]
    if not any(_is_enough(it, one, facts.at) for it in found):
        later = _later(facts, one, guest, whole if found else coming)
        found += [it for it in later if boot_disk(one.stored) not in it.lacks]
    return [evolve(it, after=tuple(sorted({*after, *it.after}))) for it in found]


def _at_hand(facts: RescueFacts, one: AffectedGuest, guest: GuestCondition) -> Iterator[Copy]:
    yield Copy(source=Source.SHARED, lacks=[it.key for it in guest.volumes if not it.is_found])
    if (replica := guest.replica) is not None:
        yield Copy(source=Source.REPLICA, at=replica.at, lacks=guest.replica_lacks, nodes=[replica.node])
    if (backup := guest.backup) is not None and not guest.restore_obstacle:
        holders = {it.node for it in one.backups if it.volume == backup.volume} - {""}
        nodes = holders or [
            it for it in facts.survivors if facts.is_active(it, backup.volume.partition(":")[0])
        ]
        yield from (evolve(it, at=backup.at, backup=backup.volume) for it in _restore(guest, nodes))


def _is_enough(copy: Copy, one: AffectedGuest, at: datetime) -> bool:
    """What no backup has, like a bind mount, is no reason to pass over a fresh copy."""
    guest, is_fresh = one.guest, copy.at is None or at - copy.at < FRESH
    if copy.source is Source.BACKUP and copy.at is not None:
        return bool(guest.serves) or is_fresh
    # HA moves a guest to its replica before the server is back.
    is_as_good = (is_fresh or guest.is_managed_by_ha) and set(copy.lacks).isdisjoint(backed_up(one.stored))
    return not copy.lacks or is_as_good or (bool(guest.serves) and copy.source is Source.REPLICA)


def _later(
    facts: RescueFacts, one: AffectedGuest, guest: GuestCondition, coming: Collection[int]
) -> Iterator[Copy]:
    """Nobody can open this backup yet, so the configuration tells which volumes it should have."""
    storages, after = [], set[int]()
    for storage in guest.unsearched:
        needed = {
            it.vmid for it in (*facts.servers.of_storage(storage), *facts.servers.on_the_way_to(storage))
        }
        if awaited := _awaited([it for it in guest.backups_wait_for if it.vmid in needed], coming):
            storages.append(storage)
            after.update(awaited)
    if storages:
        expected = Backup("", facts.at, frozenset(backed_up(one.stored)))
        nodes = [node for node in facts.survivors if any(facts.is_configured(node, it) for it in storages)]
        yield from (evolve(it, after=tuple(after)) for it in _restore(evolve(guest, backup=expected), nodes))


def _restore(guest: GuestCondition, nodes: Collection[str]) -> Iterator[Copy]:
    work = split_volumes(guest, elsewhere=True)
    if work.restored and not work.doubtful:
        yield Copy(source=Source.BACKUP, restored=work.restored, lacks=work.lacking, nodes=nodes)


def _awaited(servers: Sequence[Server], coming: Collection[int]) -> list[int]:
    """Empty unless each job gets a server. One of two name servers is enough."""
    there = [one for one in servers if one.vmid in coming]
    is_enough = len({(it.role, it.storage, it.path) for it in there}) == len(
        {(it.role, it.storage, it.path) for it in servers}
    )
    return [one.vmid for one in there] if is_enough else []


def backed_up(guest: StoredGuest) -> list[str]:
    if guest.kind == "lxc":
        return [one.key for one in guest.disks if one.key == "rootfs" or (one.storage and one.backup)]
    return [one.key for one in guest.disks if is_true(guest.config.options(one.key).get("backup", "1"))]
