"""Decides how the volumes of a rescued guest get onto their original storages."""

import re
import shlex
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence

from attrs import Factory, evolve, frozen

from provd.cluster.rescued_guests.devices import HomeNode
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.guests.migration import Migration, Room
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.recovery.old_volume_names import endangers, is_template, stem
from provd.proxmox.read.guest_config import GuestConfig, Volume
from provd.proxmox.read.guests import StorageDefinition, StoredGuest


@frozen
class Route:
    """The changes of storage that a guest's volumes go through on their way back to its node."""

    hops: dict[str, str] = Factory(dict)
    """By key, the storages to which volumes move first, because they cannot migrate from their own."""
    mapped: dict[str, str] = Factory(dict)
    """The target storage for each storage that the migration changes."""
    shares: frozenset[str] = frozenset()
    """The keys of the bind mounts that come along."""

    def end_of(self, volume: Volume) -> str:
        """Return the storage on which the volume is after the migration."""
        start = self.hops.get(volume.key, volume.storage)
        return self.mapped.get(start, start)


def origins(guest: RescuedGuest, stored: StoredGuest, home: HomeNode) -> dict[str, str]:
    """Return the original storage of each restored volume by its key, if that storage still works."""
    keys = {disk.key for disk in stored.disks if disk.storage} - dict(guest.left).keys()
    old = GuestConfig(guest.settings, False).volumes() if guest.data_at is not None else ()
    return {
        volume.key: volume.storage
        for volume in old
        if volume.key in keys and _takes(home, volume.storage, stored)
    }


def moves(guest: RescuedGuest, stored: StoredGuest, home: HomeNode, route: Route) -> dict[str, str]:
    """Return by key the original storage of each volume that the route leaves on another one."""
    reached = {disk.key: route.end_of(disk) for disk in stored.disks}
    return {key: name for key, name in origins(guest, stored, home).items() if reached[key] != name}


def route_migration(
    migration: Migration,
    guest: RescuedGuest,
    stored: StoredGuest,
    home: HomeNode,
    jobs: Sequence[ReplicationJob],
    room: Room,
) -> tuple[Migration, Route]:
    """Adapt a guest's migration to the storages of its original node, and return it with its volumes' route.

    It assumes that a disabled job to that node is gone. If no route works, the migration gets an obstacle.
    """
    binds = unmarked_mounts(guest, stored)
    shares = frozenset(key for key, path in binds.items() if (stored.node, path) in home.shares)
    if shares and shares == migration.only_mounts:
        migration = evolve(migration, obstacle="")
    if migration.obstacle and (advice := _how_to_share(migration, stored, home)):
        migration = evolve(migration, obstacle=f"{migration.obstacle}. {advice}")
    to_home = [job for job in jobs if job.target == home.node]
    if migration.obstacle or any(not job.disabled for job in to_home):
        return migration, Route(shares=shares)
    if migration.runs and len(jobs) > len(to_home):
        migration = evolve(migration, shutdown=migration.shutdown or "it is replicated to another node")
    is_live = migration.runs and not migration.shutdown
    wanted = origins(guest, stored, home)
    route = Route()
    changed = {}
    copied = Counter[str]()
    for storage, volumes in _local(stored, home):
        names = [
            *(wanted[volume.key] for volume in volumes if volume.key in wanted),
            storage.storage,
            *home.listed,
        ]
        usable = [home.storages[name] for name in names if _takes(home, name, stored)]
        size = sum(volume.size for volume in volumes)
        fit = (
            other
            for other in usable
            if all(_can_migrate(volume, storage, other, is_live) for volume in volumes)
        )
        if (target := next((other.storage for other in fit if not other.is_shared), None)) is None:
            both = (
                other.storage
                for other in usable
                if room.get((stored.node, other.storage), 0) > size + copied[other.storage]
            )
            if (target := next(both, None)) is None or _is_fixed(stored, volumes):
                return evolve(migration, obstacle=_why_no_route(stored, volumes, home)), Route()
            route.hops.update(dict.fromkeys((volume.key for volume in volumes), target))
        elif target != storage.storage:
            route.mapped[storage.storage] = target
        if stale := _stale_cloud_init(volumes, home.listed[target]):
            advice = f"each start writes it anew, so run `pvesm free {stale}` on {home.node}"
            return evolve(migration, obstacle=f"its old cloud-init drive is in the way: {advice}"), Route()
        copied[target] += size
        changed[storage.storage] = target
    if route != Route() or to_home:
        migration = evolve(migration, nodes=migration.nodes | {home.node}, refused={})
    needs = evolve(
        migration.needs, storages=frozenset(changed.get(name, name) for name in migration.needs.storages)
    )
    return evolve(migration, needs=needs, copied=copied, replicas=frozenset()), evolve(route, shares=shares)


def unmarked_mounts(guest: RescuedGuest, stored: StoredGuest) -> dict[str, str]:
    """Return by key the bind mounts without a `shared` option that a container had before its rescue."""
    old = {volume.name for volume in GuestConfig(guest.settings, False).volumes() if not volume.storage}
    mounts = (disk for disk in stored.disks if stored.kind == "lxc" and disk.name in old)
    return {mount.key: mount.name for mount in mounts if "shared" not in stored.config.options(mount.key)}


def _how_to_share(migration: Migration, stored: StoredGuest, home: HomeNode) -> str:
    """Return advice on marking a container's bind mounts as shared, or an empty string if it has no others.

    A rescue takes the bind mount of a share along, but Proxmox VE only migrates one that is marked.
    """
    words = []
    for disk in (
        disk for disk in stored.disks if stored.kind == "lxc" and not disk.storage and not disk.shared
    ):
        parts = [
            part for part in stored.config.settings[disk.key].split(",") if not part.startswith("shared=")
        ]
        words += [f"--{disk.key}", ",".join([*parts, "shared=1"])]
    if not words:
        return ""
    command = f"pct set {stored.vmid} {shlex.join(words)}" + (
        f" && pct reboot {stored.vmid}" if migration.runs else ""
    )
    return (
        f"Mount the same share there on {home.node}. If that is not enough, run `{command}` on {stored.node}"
    )


def conflicting_volumes(
    stored: StoredGuest, home: HomeNode, route: Route, kept: Collection[str]
) -> tuple[list[str], str]:
    """Return the `kept` old volumes that need another name before the migration, and why that is impossible.

    The reason is empty if it is possible. Any other volume can be the guest's own disk, on a share that is
    not marked as shared.
    """
    endangered: set[str] = set()
    for volume in (volume for _, volumes in _local(stored, home) for volume in volumes):
        if (end := home.storages[route.end_of(volume)]).is_shared:
            continue
        if end.storage not in home.listed:
            return (
                [],
                f"the storage {end.storage} does not answer on {home.node}{home.why_silent(end.storage)}",
            )
        for old in home.listed[end.storage].keys() & {*kept, *home.in_use}:
            # A volume that moves first can get any number.
            is_open = volume.key in route.hops and re.fullmatch(
                rf"\w+-{stored.vmid}-disk-\d{{1,4}}", stem(old)
            )
            if endangers(old if is_open else volume.name, old, end.type) and not volume.is_cdrom:
                endangered.add(old)
    for old in sorted(endangered):
        if old in home.in_use:
            advice = "move that disk to another storage, and delete its source"
            return [], f"a failed migration would delete {old}, which a guest on {home.node} uses: {advice}"
        if is_template(old):
            return [], not_renamed(old, home, "linked clones can depend on its name")
    return sorted(endangered), ""


def not_renamed(volume: str, home: HomeNode, why: str) -> str:
    """Return the message for an old volume that blocks a migration because provd cannot rename it."""
    return (
        f"a failed migration would delete the old {volume}, which provd cannot rename ({why}). "
        f"If you no longer need its data, run `pvesm free {volume}` on {home.node}"
    )


def _local(stored: StoredGuest, home: HomeNode) -> Iterator[tuple[StorageDefinition, list[Volume]]]:
    """Yield each storage that is not shared and has volumes of the guest, with those volumes."""
    for storage in (storage for storage in home.storages.values() if not storage.is_shared):
        if volumes := [volume for volume in stored.config.all_volumes() if volume.storage == storage.storage]:
            yield storage, volumes


def _takes(home: HomeNode, name: str, stored: StoredGuest) -> bool:
    """Whether this storage answers on the node, and allows the guest's disks or already has one of them."""
    is_used = any(disk.storage == name for disk in stored.disks)
    return name in home.listed and (is_used or takes_disks_of(stored.kind, home.storages[name].content))


def _can_migrate(volume: Volume, source: StorageDefinition, target: StorageDefinition, is_live: bool) -> bool:
    """Whether a migration can copy the volume from the `source` storage to the `target` storage.

    Only QEMU converts a disk. Otherwise both storages need a common format (`storage_migrate`).
    """
    is_mirrored = is_live and not volume.is_cdrom and not volume.key.startswith(("unused", "tpmstate"))
    if is_mirrored or source.type == target.type:
        return True
    return "zfspool" not in (source.type, target.type) and not volume.name.endswith((".qcow2", ".subvol"))


def _stale_cloud_init(volumes: Sequence[Volume], listed: Mapping[str, int]) -> str:
    """Return the `listed` volume that has the name of the guest's cloud-init drive, or an empty string.

    A migration gives each volume a new name if its own is taken, except this one.
    """
    names = [
        volume.name.rpartition("vm-")[2].partition(".")[0]
        for volume in volumes
        if "-cloudinit" in volume.name
    ]
    return next((volume for volume in listed for name in names if f"vm-{name}" in volume), "")


def _is_fixed(stored: StoredGuest, volumes: Sequence[Volume]) -> bool:
    """Whether these volumes cannot change their storage, because of snapshots or an unused disk."""
    return stored.config.has_snapshots or any(volume.key.startswith("unused") for volume in volumes)


def _why_no_route(stored: StoredGuest, volumes: Sequence[Volume], home: HomeNode) -> str:
    """Return the message, with advice, that no storage of the node can receive these volumes."""
    content = "Container" if stored.kind == "lxc" else "Disk image"
    advice = f"allow the content “{content}” on a storage with enough space on both nodes, such as local"
    if _is_fixed(stored, volumes):
        advice = "remove its unused disks and snapshots, which cannot change their storage"
    return f"no working storage of {home.node} can receive {volumes[0].name}: {advice}"
