"""The names of old volumes, which a migration must not bring along.

If `volume_import` cannot allocate, it frees the name that it was asked for, although another volume has it:
in a directory (pve-storage 9.1), and on LVM before 9.0.14. ZFS and a template on LVM-thin choose a free name
first. The migration's own clean-up only frees what it has created.
"""

import re
from datetime import UTC, datetime


def endangers(arriving: str, old: str, storage_type: str) -> bool:
    """Whether a volume that migrates onto the storage of `old` could delete `old` through a name conflict.

    Its format can change on the way, so the extension does not count.
    """
    if storage_type == "zfspool" or (storage_type == "lvmthin" and is_template(old)):
        return False
    return stem(old) in (stem(arriving), re.sub("^base-", "vm-", stem(arriving)))


def is_template(volume: str) -> bool:
    """Whether the volume is the base image of a template."""
    return stem(volume).startswith("base-")


def file_of(volume: str) -> str:
    """Return the last part of a volume ID, without storage and directory."""
    return volume.partition(":")[2].rpartition("/")[2]


def without_base(volume: str) -> str:
    """Return the ID of a linked clone on ZFS or LVM-thin without its template."""
    return re.sub(r":base[^/]*/", ":", volume)


def stem(volume: str) -> str:
    """Return the volume's file name without the extension of its format."""
    return re.sub(r"\.(raw|qcow2|vmdk|subvol)$", "", file_of(volume))


def dated(volume: str, rescued_at: datetime) -> str:
    """Return the volume ID with the time of the rescue appended to its name, before the extension.

    Proxmox VE never chooses such a name, so finding it proves that the volume was renamed.
    """
    head, name, tail = volume.rpartition(stem(volume))
    return f"{head}{name}{_date(rescued_at)}{tail}"


def is_dated(volume: str, rescued_at: datetime) -> bool:
    """Whether the volume's name ends in the time of this rescue, so that provd has renamed it."""
    return stem(volume).endswith(_date(rescued_at))


def has_date(volume: str) -> bool:
    """Whether the volume's name ends in the time of any rescue."""
    return re.search(r"20[0-9]{12}$", stem(volume)) is not None


def _date(at: datetime) -> str:
    """Format the time in UTC as digits only, for the name of a volume.

    The Btrfs plugin only finds the snapshots of a volume whose name ends in `disk-` and digits.
    """
    return f"{at.astimezone(UTC):%Y%m%d%H%M%S}"
