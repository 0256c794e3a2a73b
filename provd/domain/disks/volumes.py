"""What the live system finds on a disk and its partitions, and whether that is only an operating system."""

from collections.abc import Iterable, Iterator, Sequence
from enum import Enum, auto

from attrs import frozen

from provd.domain.disks.contents import (
    DATA_FILES,
    GUEST_VOLUMES,
    LUKS,
    LVM,
    MORE_VOLUMES,
    PARTITIONS,
    UNKNOWN,
    ZFS,
    Content,
    content,
    is_proxmox,
)

MIB = 1 << 20
LARGEST_BOOT_CODE = 32 * MIB
"""A smaller partition without a signature holds boot code, or is reserved by ZFS or Windows."""
LARGEST_BOOT_PARTITION = 2048 * MIB

# Partition types of GPT and MBR, as blkid(8) prints them.
_EFI = {"c12a7328-f81f-11d2-ba4b-00a0c93ec93b", "0xef"}
_BIOS_BOOT = {"21686148-6449-6e6f-744e-656564454649", "83bd6b9d-7f41-11dc-be0b-001560b84f0f"}
_WINDOWS_RECOVERY = {"de94bba4-06d1-4d40-a16a-bfd50179d6ac", "0x27"}
_EXTENDED = {"0x5", "0xf", "0x85"}

_EXT = {"ext2", "ext3", "ext4"}
_ROOTS = {"/", "/root", "/sysroot"}
"""Where a system or its initrd mounts the root file system."""
_SYSTEM_POOLS = {"boot-pool", "freenas-boot", "zroot", "pfSense"}
"""Those of TrueNAS, FreeBSD, OPNsense and pfSense."""


@frozen(kw_only=True)
class Volume:
    """A disk or partition that is not empty."""

    kind: str
    """The type that blkid reports, or else `partitions` or `unknown`."""
    label: str = ""
    """That of a physical volume is the name of its volume group."""
    uuid: str = ""
    size: int = 0
    """In bytes."""
    table: str = ""
    """The UUID of the partition table on it."""
    partition_type: str = ""
    """Empty: it is the whole disk."""
    is_active: bool = False
    """It has the boot flag of an MBR."""
    last_mount: str = ""
    """Where it was last mounted. Only ext2 to ext4 record that."""
    has_guests: bool = False
    """Its volume group has volumes of Proxmox VE's guests."""
    logical_volumes: int = 0
    """How many its volume group has, without swap."""


class _Role(Enum):
    BOOT_FILES = auto()
    BOOT_CODE = auto()
    """What a BIOS starts. It proves less than boot files: a former system disk keeps it."""
    HELPER = auto()
    SYSTEM = auto()
    SYSTEM_OR_DATA = auto()
    """It does not say what it is for."""
    DATA = auto()


def contents_of(volumes: Iterable[Volume]) -> tuple[Content, ...]:
    """Return what is on a disk with these volumes. It is blank without any."""
    found = dict.fromkeys(item for volume in volumes for item in _contents(volume))
    if len(found) > 1:
        found.pop(PARTITIONS, None)
    return tuple(found)


def is_other_system(volumes: Sequence[Volume]) -> bool:
    """Whether a disk has only a boot partition and one operating system, which is not from Proxmox."""
    roles = [_role(volume) for volume in volumes]
    used = [role for role in roles if role in (_Role.SYSTEM, _Role.SYSTEM_OR_DATA, _Role.DATA)]
    if _Role.BOOT_FILES in roles:
        return used in ([_Role.SYSTEM], [_Role.SYSTEM_OR_DATA])
    return _Role.BOOT_CODE in roles and used == [_Role.SYSTEM]


def identifies(kind: str) -> bool:
    """Whether the UUID of such a volume tells one system from the next. EFI and swap are formatted again."""
    return kind not in ("vfat", "swap")


def _contents(volume: Volume) -> Iterator[Content]:
    if _is_reserved(volume):
        return
    yield (item := content(volume.kind, volume.label))
    if volume.has_guests:
        yield GUEST_VOLUMES
    elif volume.logical_volumes > 1 and item.kind == LVM and not is_proxmox(item):
        yield MORE_VOLUMES
    if volume.last_mount not in ("", "/boot", *_ROOTS):
        yield Content(DATA_FILES, volume.last_mount)


def _is_reserved(volume: Volume) -> bool:
    return volume.kind == UNKNOWN.kind and bool(volume.partition_type) and volume.size < LARGEST_BOOT_CODE


def _role(volume: Volume) -> _Role:
    """Return what a volume is for. Whatever is not known to be a part of an operating system is data."""
    kind = volume.kind
    if _is_reserved(volume):
        return _Role.BOOT_CODE if volume.partition_type in _BIOS_BOOT else _Role.HELPER
    if kind == PARTITIONS.kind:
        return _Role.HELPER if volume.partition_type in ("", *_EXTENDED) else _Role.DATA
    item, *more = _contents(volume)
    if more or is_proxmox(item) or not volume.partition_type:
        return _Role.DATA
    if kind == "swap" or (kind == "ntfs" and volume.partition_type in _WINDOWS_RECOVERY):
        return _Role.HELPER
    if (kind == "vfat" and volume.partition_type in _EFI) or volume.last_mount == "/boot":
        return _Role.BOOT_FILES
    if kind == "ntfs" and volume.is_active and volume.size <= LARGEST_BOOT_PARTITION:
        return _Role.BOOT_CODE
    is_root = kind in _EXT and volume.last_mount in _ROOTS
    if is_root or kind in ("ntfs", "BitLocker") or (kind == ZFS and volume.label in _SYSTEM_POOLS):
        return _Role.SYSTEM
    return _Role.SYSTEM_OR_DATA if item.kind in (LVM, LUKS, "xfs", "btrfs") else _Role.DATA
