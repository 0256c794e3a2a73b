"""Builds the commands that restore some volumes of a backup.

Proxmox VE always restores all of them (qemu-server 9.2, pve-container 6.1). The spare ones are freed.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from importlib.resources import files
from math import ceil
from pathlib import PurePosixPath

from attrs import evolve, field, frozen

from provd.cluster.guests.restore_volumes import sizes
from provd.cluster.guests.restore_volumes.slots import is_cloud_init
from provd.domain.errors import ClusterFailed
from provd.domain.guests.condition import Backup, SavedVolume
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
    """Its key in the backup."""
    storage: str
    needs: int
    """The bytes that it can take on its storage."""
    is_temporary: bool = False
    size: int = 0
    """Its size in bytes, or 0 for no limit. This and the next fields are only set for a container."""
    path: str = ""
    may_grow: bool = False
    """Whether it may be enlarged, because its former size does not tell how much space its files need."""
    is_guessed: bool = False
    """Whether its size is a guess, because it had no limit."""
    most_data: int | None = None
    """On thin storage, the bytes that all volumes of the backup can take together, if that is known."""


@frozen(kw_only=True)
class Recipe:
    """The command line of a restore, and what becomes of each volume that it creates."""

    words: Sequence[str]
    storages: Collection[str]
    """All storages that it writes to."""
    taken: Mapping[str, str]
    """The key in the backup, for each of today's keys that gets a new volume."""
    spare: Sequence[str]
    """The keys in the backup whose volumes are freed after the restore."""
    moves: Mapping[str, str] = field(factory=dict)
    """The storage to which a disk goes afterwards, by its key in the backup."""
    allocations: Sequence[Allocation] = ()

    @property
    def temporary(self) -> list[Allocation]:
        """The volumes that the restore creates only temporarily."""
        return [volume for volume in self.allocations if volume.is_temporary]

    def needs(self, storage: str) -> int:
        """Return the most bytes that the restore can take on this storage."""
        volumes = [volume for volume in self.allocations if volume.storage == storage]
        limits = [volume.most_data for volume in volumes if volume.most_data]
        return min([sum(volume.needs for volume in volumes), *limits])


def for_container(
    guest: StoredGuest,
    backup: Backup,
    storages: Mapping[str, str],
    *,
    defined: Mapping[str, StorageDefinition] = frozendict(),
    free: Mapping[str, int] = frozendict(),
    spare_on: Mapping[str, str] = frozendict(),
    enlarged: Mapping[str, int] = frozendict(),
) -> Recipe:
    """Return the `pct restore` recipe for the keys in `storages`.

    Each mount point in the archive gets a new volume, or its files would fill the root disk. `spare_on` and
    `enlarged` have other storages and sizes, by the key in the backup.
    """
    wanted = [saved for saved in backup.volumes if saved.slot in storages]
    spare = [saved for saved in backup.volumes if saved.is_held and saved not in wanted]
    skipped = [saved for saved in spare if ".tar" in backup.volume and _can_skip(saved, wanted)]
    places = _places(guest, wanted, spare, storages) | {
        saved.key: storages[wanted[0].slot] for saved in skipped
    }
    places = places | dict(spare_on)
    allocations = []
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
        patterns = " ".join(f"'--exclude=.{saved.path.rstrip('/')}/*'" for saved in skipped)
        words = ["env", f"TAR_OPTIONS=--anchored {patterns}", *words]
    return Recipe(
        words=words,
        storages=set(places.values()),
        taken={saved.slot: saved.key for saved in wanted},
        spare=[saved.key for saved in spare],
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
    """Return the size and needed space of the new volume for one mount point of a container's backup."""
    is_temporary = saved.slot not in restored
    is_thin = storage.type in sizes.THIN_TYPES
    today = next((disk for disk in guest.disks if disk.key == saved.slot and disk.storage), None)
    volume = today or Volume(saved.slot, "", saved.size, shared=False)
    expected = sizes.expected_size(volume, backup, storage)
    most = sizes.most_data(backup)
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
    """Whether a mount point's files can be excluded when the archive is unpacked.

    Its path must be plain, and must not contain a wanted mount point or the files below /etc and /usr that
    Proxmox VE itself reads.
    """
    needed = ["/etc/vzdump", "/usr/lib", *(saved.path for saved in wanted)]
    is_plain = re.fullmatch(r"(/[\w .@+-]+)+/?", volume.path) is not None
    return is_plain and not any(PurePosixPath("/", path).is_relative_to(volume.path) for path in needed)


def for_machine(
    guest: StoredGuest, backup: Backup, storages: Mapping[str, str], present: Collection[str]
) -> Recipe:
    """Return the `qm create --archive` recipe for the keys in `storages`. Raises `ClusterFailed`.

    The disks go to the storages that they had in the backup, or all to one. `present` are the volumes on the
    node. A cloud-init drive among them has the name that the new one needs.
    """
    wanted = [disk for disk in backup.volumes if disk.slot in storages]
    spare = [disk for disk in backup.volumes if disk.is_held and disk not in wanted]
    drives = [disk for disk in backup.volumes if disk.is_cloud_init]
    places = _places(guest, wanted, spare, storages)
    blocked = {
        name.partition(":")[0]: name for name in present if drives and f"vm-{guest.vmid}-cloudinit" in name
    }
    largest_first = sorted((*wanted, *spare), key=lambda disk: -disk.size)
    usable = [places[disk.key] for disk in largest_first if places[disk.key] not in blocked]
    if not usable:
        raise ClusterFailed(
            f"its cloud-init drive is in the way. Each start writes that anew, so run "
            f"`pvesm free {blocked[places[wanted[0].key]]}` on {guest.node}, and repeat the restore"
        )
    words = ["qm", "create", str(guest.vmid), "--archive", backup.volume, *_INERT]
    moves = {}
    is_as_saved = all(places[disk.key] == disk.storage for disk in largest_first)
    first_places = places
    if not is_as_saved or any(drive.storage not in usable for drive in drives):
        words += ["--storage", usable[0]]
        first_places = dict.fromkeys(places, usable[0])
        moves = {disk.key: places[disk.key] for disk in wanted if places[disk.key] != usable[0]}
    taken = {disk.slot: disk.key for disk in wanted}
    lost = [
        volume.key
        for volume in guest.config.volumes()
        if is_cloud_init(volume) and volume.name not in present
    ]
    taken |= {key: drive.key for key, drive in zip(lost, drives, strict=False)}
    return Recipe(
        words=words,
        storages=set(places.values()),
        taken=taken,
        spare=[disk.key for disk in (*spare, *drives) if disk.key not in taken.values()],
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
    """Return the storage to which each wanted and spare volume is restored, by its key in the backup.

    A spare copy goes beside the volume that has survived, unless that is a device or an iSCSI LUN.
    """
    known = {disk.key: disk.storage for disk in guest.disks if _ALLOCATED.search(disk.name)} | dict(storages)
    default = storages[max(wanted, key=lambda saved: saved.size).slot]
    return {
        saved.key: known.get(saved.slot)
        or (saved.storage if saved.storage in known.values() else "")
        or default
        for saved in (*wanted, *spare)
    }
