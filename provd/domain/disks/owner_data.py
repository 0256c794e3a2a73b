"""Tells the owner's data from an old operating system, by the signatures on a disk."""

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import CEPH, DATA_FILES, GUEST_VOLUMES, LUKS, LVM, ZFS, Content, in_words
from provd.domain.disks.pool_member import ROOT_POOL

UNREAD = Content("unread")
"""Stands for the contents of a disk that provd has not read."""
OWN_ROOT_POOL = Content(ZFS, ROOT_POOL)
"""The pool of a Proxmox system. It can hold guests, and the live system cannot look into it."""

_DATA = {CEPH.kind, GUEST_VOLUMES.kind, DATA_FILES, "VMFS", "VMFS_volume_member"}
_SYSTEM_POOLS = {"boot-pool", "freenas-boot", "bpool", "zroot", "pfSense"}
"""Those of TrueNAS, Ubuntu, FreeBSD, OPNsense and pfSense."""
_SYSTEM_GROUPS = {"pve", "pbs", "pdm"}
_CONTAINERS = {LVM, LUKS, "bcache"}
"""What holds an operating system if the disk can boot, and data otherwise."""
_BOOT_FILE_SYSTEMS = {"vfat", "ext2", "ext3", "ext4", "xfs"}


def owner_data(disk: Disk) -> tuple[Content, ...]:
    """Return the guest volumes, data pools and OSDs on a disk, or `UNREAD` if its contents are unknown."""
    if disk.contents is None:
        return (UNREAD,)
    kinds = {item.kind for item in disk.contents}
    can_boot = bool(kinds & _BOOT_FILE_SYSTEMS)

    def is_data(item: Content) -> bool:
        if item.kind == ZFS:
            return item.label not in _SYSTEM_POOLS
        if item.kind == "linux_raid_member":
            return "vfat" not in kinds
        if item.kind in ("xfs", "btrfs"):  # Unlike ext4, they do not say where they were mounted.
            return kinds == {item.kind}
        if item.kind in _CONTAINERS:
            return not can_boot and item.label.partition("-OLD-")[0] not in _SYSTEM_GROUPS
        return item.kind in _DATA

    return tuple(filter(is_data, disk.contents))


def holds(disk: Disk, data: tuple[Content, ...]) -> str:
    """Return a clause about the `data` on a disk, like `/dev/sda (…) holds ZFS pool tank`."""
    if UNREAD in data:
        return f"provd has not read what is on {disk.described}"
    doubt = ", in which provd cannot look for guests" if data == (OWN_ROOT_POOL,) else ""
    return f"{disk.described} holds {in_words(data)}{doubt}"
