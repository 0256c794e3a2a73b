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
    hops: dict[str, str] = Factory(dict)
    """By key, the storages to which volumes move first, because they cannot migrate from their own."""
    mapped: dict[str, str] = Factory(dict)
    """The storages that the migration changes."""
    shares: frozenset[str] = frozenset()
    """The keys of the bind mounts that come along."""

    def end_of(self, volume: Volume) -> str:
        start = self.hops.get(volume.key, volume.storage)
        return self.mapped.get(start, start)


def origins(guest: RescuedGuest, stored: StoredGuest, home: HomeNode) -> dict[str, str]:
    """By key, the original storage of each restored volume, if that storage still works."""
    keys = {one.key for one in stored.disks if one.storage} - dict(guest.left).keys()
    old = GuestConfig(guest.settings, False).volumes() if guest.data_at is not None else ()
    return {one.key: one.storage for one in old if one.key in keys and _takes(home, one.storage, stored)}


def moves(guest: RescuedGuest, stored: StoredGuest, home: HomeNode, route: Route) -> dict[str, str]:
    """Those of `origins` that the route does not reach."""
    reached = {one.key: route.end_of(one) for one in stored.disks}
    return {key: name for key, name in origins(guest, stored, home).items() if reached[key] != name}


def routed(
    one: Migration,
    guest: RescuedGuest,
    stored: StoredGuest,
    home: HomeNode,
    jobs: Sequence[ReplicationJob],
    room: Room,
) -> tuple[Migration, Route]:
    """Its migration without a disabled job to its node, and the storages that change on the way."""
    binds = unmarked_mounts(guest, stored)
    shares = frozenset(key for key, path in binds.items() if (stored.node, path) in home.shares)
    if shares and shares == one.only_mounts:
        one = evolve(one, obstacle="")
    if one.obstacle and (advice := _how_to_share(one, stored, home)):
        one = evolve(one, obstacle=f"{one.obstacle}. {advice}")
    to_home = [job for job in jobs if job.target == home.node]
    if one.obstacle or any(not job.disabled for job in to_home):
        return one, Route(shares=shares)
    if one.runs and len(jobs) > len(to_home):
        one = evolve(one, shutdown=one.shutdown or "it is replicated to another node")
    is_live, wanted = one.runs and not one.shutdown, origins(guest, stored, home)
    route, changed, copied = Route(), {}, Counter[str]()
    for storage, volumes in _local(stored, home):
        names = [*(wanted[it.key] for it in volumes if it.key in wanted), storage.storage, *home.listed]
        usable = [home.storages[name] for name in names if _takes(home, name, stored)]
        size = sum(it.size for it in volumes)
        fit = (it for it in usable if all(_travels(volume, storage, it, is_live) for volume in volumes))
        if (target := next((it.storage for it in fit if not it.is_shared), None)) is None:
            both = (
                it.storage
                for it in usable
                if room.get((stored.node, it.storage), 0) > size + copied[it.storage]
            )
            if (target := next(both, None)) is None or _is_fixed(stored, volumes):
                return evolve(one, obstacle=_no_way(stored, volumes, home)), Route()
            route.hops.update(dict.fromkeys((it.key for it in volumes), target))
        elif target != storage.storage:
            route.mapped[storage.storage] = target
        if stale := _stale_cloud_init(volumes, home.listed[target]):
            advice = f"each start writes it anew, so run `pvesm free {stale}` on {home.node}"
            return evolve(one, obstacle=f"its old cloud-init drive is in the way: {advice}"), Route()
        copied[target] += size
        changed[storage.storage] = target
    if route != Route() or to_home:
        one = evolve(one, nodes=one.nodes | {home.node}, refused={})
    needs = evolve(one.needs, storages=frozenset(changed.get(it, it) for it in one.needs.storages))
    return evolve(one, needs=needs, copied=copied, replicas=frozenset()), evolve(route, shares=shares)


def unmarked_mounts(guest: RescuedGuest, stored: StoredGuest) -> dict[str, str]:
    """By key, the bind mounts that it already had at home, and of which the owner has not set `shared`."""
    old = {one.name for one in GuestConfig(guest.settings, False).volumes() if not one.storage}
    mounts = (one for one in stored.disks if stored.kind == "lxc" and one.name in old)
    return {one.key: one.name for one in mounts if "shared" not in stored.config.options(one.key)}


def _how_to_share(one: Migration, stored: StoredGuest, home: HomeNode) -> str:
    """A rescue takes the bind mount of a share along, but Proxmox VE only migrates one that is marked."""
    words = []
    for disk in (it for it in stored.disks if stored.kind == "lxc" and not it.storage and not it.shared):
        parts = [it for it in stored.config.settings[disk.key].split(",") if not it.startswith("shared=")]
        words += [f"--{disk.key}", ",".join([*parts, "shared=1"])]
    if not words:
        return ""
    command = f"pct set {stored.vmid} {shlex.join(words)}" + f" && pct reboot {stored.vmid}" * one.runs
    return (
        f"Mount the same share there on {home.node}. If that is not enough, run `{command}` on {stored.node}"
    )


def in_the_way(
    stored: StoredGuest, home: HomeNode, route: Route, kept: Collection[str]
) -> tuple[list[str], str]:
    """Those of the `kept` volumes that need another name before the migration, and why that is impossible.

    Any other one can be the guest's own disk, on a share that is not marked as shared.
    """
    found: set[str] = set()
    for one in (one for _, volumes in _local(stored, home) for one in volumes):
        if (end := home.storages[route.end_of(one)]).is_shared:
            continue
        if end.storage not in home.listed:
            return (
                [],
                f"the storage {end.storage} does not answer on {home.node}{home.why_silent(end.storage)}",
            )
        for old in home.listed[end.storage].keys() & {*kept, *home.in_use}:
            # A volume that moves first can get any number.
            is_open = one.key in route.hops and re.fullmatch(rf"\w+-{stored.vmid}-disk-\d{{1,4}}", stem(old))
            if endangers(old if is_open else one.name, old, end.type) and not one.is_cdrom:
                found.add(old)
    for old in sorted(found):
        if old in home.in_use:
            advice = "move that disk to another storage, and delete its source"
            return [], f"a failed migration would delete {old}, which a guest on {home.node} uses: {advice}"
        if is_template(old):
            return [], not_renamed(old, home, "linked clones can depend on its name")
    return sorted(found), ""


def not_renamed(volume: str, home: HomeNode, why: str) -> str:
    return (
        f"a failed migration would delete the old {volume}, which provd cannot rename ({why}). "
        f"If you no longer need its data, run `pvesm free {volume}` on {home.node}"
    )


def _local(stored: StoredGuest, home: HomeNode) -> Iterator[tuple[StorageDefinition, list[Volume]]]:
    for storage in (one for one in home.storages.values() if not one.is_shared):
        if volumes := [one for one in stored.config.all_volumes() if one.storage == storage.storage]:
            yield storage, volumes


def _takes(home: HomeNode, name: str, stored: StoredGuest) -> bool:
    is_used = any(one.storage == name for one in stored.disks)
    return name in home.listed and (is_used or takes_disks_of(stored.kind, home.storages[name].content))


def _travels(volume: Volume, source: StorageDefinition, target: StorageDefinition, is_live: bool) -> bool:
    """Only QEMU converts a disk. Otherwise both storages need a common format (`storage_migrate`)."""
    is_mirrored = is_live and not volume.is_cdrom and not volume.key.startswith(("unused", "tpmstate"))
    if is_mirrored or source.type == target.type:
        return True
    return "zfspool" not in (source.type, target.type) and not volume.name.endswith((".qcow2", ".subvol"))


def _stale_cloud_init(volumes: Sequence[Volume], listed: Mapping[str, int]) -> str:
    """A migration gives each volume a new name if its own is taken, except this one."""
    names = [one.name.rpartition("vm-")[2].partition(".")[0] for one in volumes if "-cloudinit" in one.name]
    return next((one for one in listed for name in names if f"vm-{name}" in one), "")


def _is_fixed(stored: StoredGuest, volumes: Sequence[Volume]) -> bool:
    return stored.config.has_snapshots or any(one.key.startswith("unused") for one in volumes)


def _no_way(stored: StoredGuest, volumes: Sequence[Volume], home: HomeNode) -> str:
    content = "Container" if stored.kind == "lxc" else "Disk image"
    advice = f"allow the content “{content}” on a storage with enough space on both nodes, such as local"
    if _is_fixed(stored, volumes):
        advice = "remove its unused disks and snapshots, which cannot change their storage"
    return f"no working storage of {home.node} can receive {volumes[0].name}: {advice}"
