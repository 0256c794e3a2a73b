"""Builds the commands that restore some volumes of a backup.

Proxmox VE always restores all of them (qemu-server 9.2, pve-container 6.1). The spare ones are freed.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from importlib.resources import files
from math import ceil
from pathlib import PurePosixPath
from types import MappingProxyType

from attrs import evolve, field, frozen

from provd.cluster.guests.restore_volumes import sizes
from provd.cluster.guests.restore_volumes.slots import is_cloud_init
from provd.domain.errors import ClusterFailed
from provd.domain.guests.recovery_options import Backup, SavedVolume
from provd.proxmox.read.guest_config import Volume, is_true
from provd.proxmox.read.guests import StorageDefinition, StoredGuest

# Nothing starts the guest before it has its own configuration again.
_INERT = ("--lock", "create", "--onboot", "0", "--protection", "0", "--description", "provd-restore")
_EMPTY_BYTES = 64 << 20
_ALLOCATED = re.compile(r"[:/](vm|subvol|base|basevol)-\d+-")
_SINGLE_DISKS = files(__package__).joinpath("single_disks.sh").read_text()
_HAS_SINGLE_DISKS = re.compile(r":backup/vm/|\.vma(\.\w+)?$")


@frozen(kw_only=True)
class Allocation:
    """A volume that a recipe creates."""

    key: str
    """In the backup."""
    storage: str
    needs: int
    """The bytes that it can take on its storage."""
    is_temporary: bool = False
    size: int = 0
    """This and the next fields are only set for a container. 0 means no limit."""
    path: str = ""
    may_grow: bool = False
    """Its former size does not tell how much space its files need."""
    is_guessed: bool = False
    """It had no limit."""
    most_data: int | None = None
    """On thin storage, the bytes that all volumes of the backup can take together, if that is known."""


@frozen(kw_only=True)
class Recipe:
    words: Sequence[str]
    storages: Collection[str]
    """All that it writes to."""
    taken: Mapping[str, str]
    """The key in the backup, for each of today's keys that gets a new volume."""
    spare: Sequence[str]
    """Keys in the backup."""
    moves: Mapping[str, str] = field(factory=dict)
    """The storage to which a disk goes afterwards, by its key in the backup."""
    allocations: Sequence[Allocation] = ()

    @property
    def temporary(self) -> list[Allocation]:
        return [volume for volume in self.allocations if volume.is_temporary]

    def needs(self, storage: str) -> int:
        volumes = [volume for volume in self.allocations if volume.storage == storage]
        limits = [volume.most_data for volume in volumes if volume.most_data]
        return min([sum(volume.needs for volume in volumes), *limits])


def for_container(
    guest: StoredGuest,
    backup: Backup,
    storages: Mapping[str, str],
    *,
    defined: Mapping[str, StorageDefinition] = MappingProxyType({}),
    free: Mapping[str, int] = MappingProxyType({}),
    spare_on: Mapping[str, str] = MappingProxyType({}),
    enlarged: Mapping[str, int] = MappingProxyType({}),
) -> Recipe:
    """Each mount point in the archive gets a new volume, or its files would fill the root disk.

    `spare_on` and `enlarged` have other storages and sizes, by the key in the backup.
    """
    wanted = [one for one in backup.volumes if one.slot in storages]
    spare = [one for one in backup.volumes if one.is_held and one not in wanted]
    skipped = [one for one in spare if ".tar" in backup.volume and _can_skip(one, wanted)]
    places = _places(guest, wanted, spare, storages) | {one.key: storages[wanted[0].slot] for one in skipped}
    places, allocations = places | dict(spare_on), []
    words = ["pct", "restore", str(guest.vmid), backup.volume, *_INERT]
    words += ["--unprivileged", str(int(is_true(guest.config.settings.get("unprivileged"))))]
    for saved in (*wanted, *spare):
        place = places[saved.key]
        if saved in skipped:
            new = Allocation(key=saved.key, storage=place, needs=0, size=_EMPTY_BYTES, path=saved.path)
        else:
            storage = defined.get(place, StorageDefinition(storage=place))
            new = _mount_point(guest, backup, saved, storage, restored=storages)
        if new.is_guessed and new.may_grow and new.most_data and saved.is_held:
            # Any volume can have all the data. A size beyond the free space would only cost metadata.
            new = evolve(new, size=max(new.size, min(new.most_data, free.get(place, new.most_data))))
        if size := enlarged.get(saved.key):
            new = evolve(new, size=size, needs=size)
        allocations.append(new)
        options = {"mp": saved.path, "acl": guest.config.options(saved.slot).get("acl", "")}
        rest = "".join(f",{name}={value}" for name, value in options.items() if value)
        words += [f"--{saved.key}", f"{place}:{ceil(new.size / sizes.MIB) / 1024}{rest}"]
    if skipped:
        patterns = " ".join(f"'--exclude=.{one.path.rstrip('/')}/*'" for one in skipped)
        words = ["env", f"TAR_OPTIONS=--anchored {patterns}", *words]
    return Recipe(
        words=words,
        storages=set(places.values()),
        taken={one.slot: one.key for one in wanted},
        spare=[one.key for one in spare],
        allocations=allocations,
    )


def _mount_point(
    guest: StoredGuest,
    backup: Backup,
    saved: SavedVolume,
    storage: StorageDefinition,
    *,
    restored: Collection[str],
) -> Allocation:
    is_temporary, is_thin = saved.slot not in restored, storage.type in sizes.THIN_TYPES
    today = next((disk for disk in guest.disks if disk.key == saved.slot and disk.storage), None)
    volume = today or Volume(saved.slot, "", saved.size, shared=False)
    expected, most = sizes.expected_size(volume, backup, storage), sizes.most_data(backup)
    if is_temporary and not volume.size:
        expected = max(expected, sizes.image_for(backup.size))
    needs = (
        max(expected, sizes.planned_space(volume, backup, storage, restored))
        if is_thin and most
        else expected
    )
    has_limit = bool(volume.size) or not sizes.stays_subvolume(volume, storage)
    # Its backup can also be from another type of storage.
    was_image = volume.size and volume.storage == saved.storage and not sizes.is_subvolume(volume)
    return Allocation(
        key=saved.key,
        storage=storage.storage,
        needs=needs if most is None or storage.type == "lvm" else min(needs, most),
        is_temporary=is_temporary,
        size=expected if has_limit else 0,
        path=saved.path,
        may_grow=has_limit and not was_image,
        is_guessed=not volume.size,
        most_data=most if is_thin else None,
    )


def _can_skip(volume: SavedVolume, wanted: Sequence[SavedVolume]) -> bool:
    """Proxmox VE itself reads files below /etc and /usr."""
    needed = ["/etc/vzdump", "/usr/lib", *(one.path for one in wanted)]
    is_plain = re.fullmatch(r"(/[\w .@+-]+)+/?", volume.path) is not None
    return is_plain and not any(PurePosixPath("/", one).is_relative_to(volume.path) for one in needed)


def for_machine(
    guest: StoredGuest, backup: Backup, storages: Mapping[str, str], present: Collection[str]
) -> Recipe:
    """The disks go to the storages that they had in the backup, or all to one. Raises `ClusterFailed`.

    `present` are the volumes on the node. A cloud-init drive among them has the name that the new one needs.
    """
    wanted = [one for one in backup.volumes if one.slot in storages]
    spare = [one for one in backup.volumes if one.is_held and one not in wanted]
    drives = [one for one in backup.volumes if one.is_cloud_init]
    places = _places(guest, wanted, spare, storages)
    blocked = {
        one.partition(":")[0]: one for one in present if drives and f"vm-{guest.vmid}-cloudinit" in one
    }
    largest_first = sorted((*wanted, *spare), key=lambda one: -one.size)
    usable = [places[one.key] for one in largest_first if places[one.key] not in blocked]
    if not usable:
        raise ClusterFailed(
            f"its cloud-init drive is in the way. Each start writes that anew, so run "
            f"`pvesm free {blocked[places[wanted[0].key]]}` on {guest.node}, and repeat the restore"
        )
    words, moves = ["qm", "create", str(guest.vmid), "--archive", backup.volume, *_INERT], {}
    is_as_saved = all(places[one.key] == one.storage for one in largest_first)
    first_places = places
    if not is_as_saved or any(one.storage not in usable for one in drives):
        words += ["--storage", usable[0]]
        first_places = dict.fromkeys(places, usable[0])
        moves = {one.key: places[one.key] for one in wanted if places[one.key] != usable[0]}
    taken = {one.slot: one.key for one in wanted}
    lost = [one.key for one in guest.config.volumes() if is_cloud_init(one) and one.name not in present]
    taken |= {key: one.key for key, one in zip(lost, drives, strict=False)}
    return Recipe(
        words=words,
        storages=set(places.values()),
        taken=taken,
        spare=[one.key for one in (*spare, *drives) if one.key not in taken.values()],
        moves=moves,
        allocations=[
            Allocation(
                key=disk.key,
                storage=first_places[disk.key],
                needs=disk.size,
                is_temporary=disk in spare or disk.key in moves,
            )
            for disk in largest_first
        ],
    )


def for_single_disks(
    guest: StoredGuest, backup: Backup, storages: Mapping[str, str], present: Collection[str]
) -> Recipe | None:
    """Return a recipe that writes only the lost disks of a VM, or None if the backup's format forbids it."""
    if not _HAS_SINGLE_DISKS.search(backup.volume):
        return None
    ordinary = for_machine(guest, backup, storages, present)
    occupied = {name.partition(":")[0] for name in present if f"vm-{guest.vmid}-cloudinit" in name}
    candidates = (*storages.values(), *sorted(ordinary.storages))
    for_cloud_init = next((storage for storage in candidates if storage not in occupied), "")
    places = {key: storages.get(slot, for_cloud_init) for slot, key in ordinary.taken.items()}
    return Recipe(
        words=[
            "sh",
            "-c",
            _SINGLE_DISKS,
            "provd",
            str(guest.vmid),
            backup.volume,
            *map("=".join, places.items()),
        ],
        storages=set(places.values()),
        taken=ordinary.taken,
        spare=(),
    )


def _places(
    guest: StoredGuest,
    wanted: Sequence[SavedVolume],
    spare: Sequence[SavedVolume],
    storages: Mapping[str, str],
) -> dict[str, str]:
    """A spare copy goes beside the volume that has survived, unless that is a device or an iSCSI LUN."""
    known = {one.key: one.storage for one in guest.disks if _ALLOCATED.search(one.name)} | dict(storages)
    default = storages[max(wanted, key=lambda one: one.size).slot]
    return {
        one.key: known.get(one.slot) or (one.storage if one.storage in known.values() else "") or default
        for one in (*wanted, *spare)
    }
