"""The size that the volume of a container gets in a restore.

The size of a subvolume is a quota on compressed data, and 0 means no limit. Elsewhere, the same files have to
fit uncompressed into an ext4 image.
"""

import re
from collections.abc import Collection

from provd.domain.guests.condition import Backup
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StorageDefinition

MIB = 1 << 20
SMALLEST_GUESS = 4 << 30
THIN_TYPES = ("lvmthin", "rbd", "zfspool", "btrfs", "dir", "nfs")
"""The storage types on which the volume of a container only takes the space of its data."""
_ONLY_IMAGES = ("lvm", "lvmthin", "rbd")


def is_subvolume(volume: Volume) -> bool:
    return re.search(r"[:/](subvol|basevol)-\d+-", volume.name) is not None


def stays_subvolume(volume: Volume, storage: StorageDefinition) -> bool:
    """Whether a container's volume is a subvolume, and not an image, when it is restored to this storage."""
    is_as_before = is_subvolume(volume) and storage.storage == volume.storage
    return storage.type == "zfspool" or (is_as_before and storage.type not in _ONLY_IMAGES)


def image_for(data: int) -> int:
    """Return the size of an ext4 image for `data` bytes, with room for its metadata and reserved blocks."""
    return -(-data * 5 // 4 // MIB) * MIB


def most_data(backup: Backup) -> int | None:
    """Return the space that all files of a container's backup need, or None if that is unknown.

    Only a backup server lists their uncompressed size.
    """
    return image_for(backup.size) if ":backup/ct/" in backup.volume and backup.size >= MIB else None


def expected_size(volume: Volume, backup: Backup | None, storage: StorageDefinition) -> int:
    """Return the size in bytes with which the restore of a container's volume is first tried. It is never 0.

    If that is too small, the restore is repeated with more.
    """
    saved, data = (backup.volumes, backup.size) if backup else ((), 0)
    others = [other.size for other in saved if other.is_held and other.slot != volume.key]
    if backup is not None and volume.key not in backup.holds:
        data = 0
    if not volume.size:
        # Another volume without a limit can have nearly all of the data.
        return max(SMALLEST_GUESS, 0 if 0 in others else image_for(data - sum(others)))
    size = max([volume.size, *(old.size for old in saved if old.slot == volume.key)])
    if is_subvolume(volume) and not stays_subvolume(volume, storage) and not others:
        return max(size, image_for(data))
    return size


def planned_space(
    volume: Volume, backup: Backup | None, storage: StorageDefinition, restored: Collection[str]
) -> int:
    """Return the bytes that a volume counts for on its storage, if the keys in `restored` are restored.

    Nothing tells how volumes without a limit share their data, so it counts once, for the first mount point.
    If one of them is not restored, that one may have nearly all of it.
    """
    expected = expected_size(volume, backup, storage)
    if backup is None or volume.size:
        return expected
    held = [saved for saved in backup.volumes if saved.is_held]
    unlimited = {saved.slot for saved in held if not saved.size}
    if volume.key != min(unlimited, default="") or not unlimited.issubset(restored):
        return expected
    return max(expected, image_for(backup.size - sum(saved.size for saved in held)))
