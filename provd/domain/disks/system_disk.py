"""Tells the mounts and devices of the system disk from those of data disks."""

import re
from collections.abc import Collection

SYSTEM_MOUNTS = frozenset({"/", "/boot", "/boot/efi", "/usr", "/var", "/proc"})
"""The mount points for which a new system has its own file systems."""


def is_system_device(source: str, system_devices: Collection[str], root_pool: str) -> bool:
    """Whether the source of a mount is on the system disk.

    It is if it is one of `system_devices`, in the ZFS root pool, or in the LVM volume group `pve`.
    """
    name = re.sub(r"/dev/disk/by-(\w+)/", lambda by: f"{by[1].upper()}=", source.replace('"', ""))
    in_pool = bool(root_pool) and name.removeprefix("/dev/zvol/").split("/")[0] == root_pool
    return in_pool or name in system_devices or bool(re.match(r"/dev/pve/|/dev/mapper/pve-(?!-)", name))
