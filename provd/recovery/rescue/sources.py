"""Which nodes can read each source of a guest's data, and which servers must run first."""

from collections.abc import Collection, Sequence

from attrs import evolve, frozen

from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.guests.condition import GuestCondition, Place
from provd.domain.guests.data_sources import RankedSource, RescueTerms, Source, rank_sources
from provd.domain.guests.infrastructure_guests import GuestRole
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts


@frozen(kw_only=True)
class ReachableSource:
    """A source of a guest's data, with the nodes that can read it and the servers that it needs."""

    data: RankedSource
    backup: str = ""
    nodes: Collection[str] | None = None
    """None means all that have the storages of the guest's disks."""
    after: tuple[int, ...] = ()
    """The IDs of the servers that must run first."""

    @property
    def is_chosen_later(self) -> bool:
        """Whether this is an awaited backup that the owner has not named."""
        return self.data.is_awaited and not self.backup


def reachable_sources(
    facts: RescueFacts,
    affected: AffectedGuest,
    coming: Collection[int],
    whole: Collection[int],
    *,
    without: Collection[str] = (),
    takes_old_replica: bool = False,
) -> list[ReachableSource]:
    """Return the sources from which the guest can be rescued, the best first.

    The servers in `coming` run before it, and those in `whole` have all their disks and devices. With
    `takes_old_replica`, a replica's age does not count.
    """
    guest = affected.guest
    after = _awaited(guest.disks_wait_for, coming)
    is_cut_off = not after and any(volume.place is Place.UNREACHABLE for volume in guest.volumes)
    if guest.is_unfinished or is_cut_off:
        return []
    volumes = [
        evolve(volume, place=Place.SHARED) if volume.place is Place.UNREACHABLE else volume
        for volume in guest.volumes
    ]
    terms = RescueTerms(
        # A guest that is still on its node has no backup from after the failure, however late the rescue is.
        failed_at=facts.at if guest.has_moved else facts.down_since or facts.at,
        boot_disk=boot_disk(affected.stored),
        backed_up=frozenset(backed_up(affected.stored)),
        takes_old_replica=takes_old_replica,
    )
    ranked = rank_sources(evolve(guest, volumes=volumes), without=without, rescue=terms).sources
    # A server that lacks a disk may lack its backups, so only a guest without another source waits for it.
    servers = coming if all(data.is_awaited for data in ranked) else whole
    found = (
        _behind_servers(facts, guest, data, servers) if data.is_awaited else _readable(facts, affected, data)
        for data in ranked
    )
    return [evolve(source, after=tuple(sorted({*after, *source.after}))) for source in found if source]


def _readable(facts: RescueFacts, affected: AffectedGuest, data: RankedSource) -> ReachableSource:
    """Add to a source that needs no backup server the nodes that can read it."""
    if data.kind is Source.REPLICA and (replica := affected.guest.replica) is not None:
        return ReachableSource(data=data, nodes=[replica.node])
    if data.kind is Source.BACKUP and (backup := affected.guest.backup) is not None:
        holders = {listed.node for listed in affected.backups if listed.volume == backup.volume} - {""}
        storage = backup.volume.partition(":")[0]
        nodes = holders or [node for node in facts.survivors if facts.is_active(node, storage)]
        return ReachableSource(data=data, backup=backup.volume, nodes=nodes)
    return ReachableSource(data=data)


def _behind_servers(
    facts: RescueFacts, guest: GuestCondition, data: RankedSource, coming: Collection[int]
) -> ReachableSource | None:
    """Add to an awaited backup its servers and nodes. Returns None unless the `coming` guests serve one."""
    storages = []
    after = set[int]()
    for storage in guest.unsearched:
        needed = {
            server.vmid
            for server in (
                *facts.infrastructure_guests.of_storage(storage),
                *facts.infrastructure_guests.on_the_way_to(storage),
            )
        }
        if awaited := _awaited(
            [server for server in guest.backups_wait_for if server.vmid in needed], coming
        ):
            storages.append(storage)
            after.update(awaited)
    nodes = [
        node for node in facts.survivors if any(facts.is_configured(node, storage) for storage in storages)
    ]
    return ReachableSource(data=data, nodes=nodes, after=tuple(after)) if storages else None


def _awaited(servers: Sequence[GuestRole], coming: Collection[int]) -> list[int]:
    """Return the IDs of the `servers` that are coming, or none unless they cover every role.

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
