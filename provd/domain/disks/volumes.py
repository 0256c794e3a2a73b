"""What the live system finds on a disk and its partitions, and whether that is only an operating system."""

from collections.abc import Iterable, Iterator, Sequence
from enum import Enum, auto

from attrs import frozen

from provd.domain.disks.contents import (
    DATA_FILES,
    GUEST_VOLUMES,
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
INSTALLED_VOLUMES = 5
"""The root volume, and the thin pool with its data, its metadata and their spare."""

# Partition types of GPT and MBR, as blkid(8) prints them.
_EFI = {"c12a7328-f81f-11d2-ba4b-00a0c93ec93b", "0xef"}
_BIOS_BOOT = {"21686148-6449-6e6f-744e-656564454649", "83bd6b9d-7f41-11dc-be0b-001560b84f0f"}
_WINDOWS_RESERVED = "e3c9e316-0b5c-4db8-817d-f92df00215ae"
_WINDOWS_RECOVERY = {"de94bba4-06d1-4d40-a16a-bfd50179d6ac", "0x27"}
_EXTENDED = {"0x5", "0xf", "0x85"}

_ROOTS = {"/", "/root", "/sysroot"}
"""Where a system or its initrd mounts the root file system."""
_SYSTEM_POOLS = {"boot-pool", "freenas-boot", "zroot", "pfSense"}
"""Those of TrueNAS, FreeBSD, OPNsense and pfSense."""


@frozen(kw_only=True)
class Volume:
    """A partition, or a disk that is not empty."""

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
    """What a partition does for an operating system."""

    EFI = auto()
    BIOS_BOOT = auto()
    LINUX_BOOT = auto()
    WINDOWS_BOOT = auto()
    WINDOWS_HELPER = auto()
    HELPER = auto()


def contents_of(volumes: Iterable[Volume]) -> tuple[Content, ...]:
    """Return what is on a disk with these volumes. It is blank without any."""
    found = dict.fromkeys(item for volume in volumes for item in _contents(volume))
    if len(found) > 1:
        found.pop(PARTITIONS, None)
    return tuple(found)


def is_other_system(volumes: Sequence[Volume]) -> bool:
    """Whether a disk has only one operating system, which is not from Proxmox, and what that needs to boot.

    An EFI partition alone proves nothing: a former system disk keeps it, and macOS puts one on each disk.
    """
    roles = set(map(_role, volumes))
    match [(volume, list(_contents(volume))) for volume in volumes if _role(volume) is None]:
        case [(system, [item])] if system.partition_type and not is_proxmox(item):
            if item.kind in ("ntfs", "BitLocker"):
                return _Role.WINDOWS_BOOT in roles or {_Role.EFI, _Role.WINDOWS_HELPER} <= roles
            if system.last_mount in _ROOTS or (item.kind == ZFS and item.label in _SYSTEM_POOLS):
                return not roles.isdisjoint({_Role.EFI, _Role.BIOS_BOOT, _Role.LINUX_BOOT})
            return item.kind in (LVM, "xfs", "btrfs") and _Role.LINUX_BOOT in roles
    return False


def has_empty_pool(volumes: Iterable[Volume]) -> bool:
    """Whether a disk has a group `pve` as the installer leaves it. Its guests would be in the thin pool."""
    return any(
        (volume.kind, volume.label, volume.logical_volumes) == (LVM, "pve", INSTALLED_VOLUMES)
        and not volume.has_guests
        for volume in volumes
    )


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


def _role(volume: Volume) -> _Role | None:
    """Return what a volume does beside the system. None: it is the system, or data."""
    kind = volume.kind
    if _is_reserved(volume) and volume.partition_type != _WINDOWS_RESERVED:
        return _Role.BIOS_BOOT if volume.partition_type in _BIOS_BOOT else _Role.HELPER
    if _is_reserved(volume) or (kind == "ntfs" and volume.partition_type in _WINDOWS_RECOVERY):
        return _Role.WINDOWS_HELPER
    if kind == "ntfs" and volume.is_active and volume.size <= LARGEST_BOOT_PARTITION:
        return _Role.WINDOWS_BOOT
    if kind == "vfat" and volume.partition_type in _EFI:
        return _Role.EFI
    if volume.last_mount == "/boot":
        return _Role.LINUX_BOOT
    is_table = kind == PARTITIONS.kind and volume.partition_type in ("", *_EXTENDED)
    return _Role.HELPER if is_table or kind == "swap" else None
