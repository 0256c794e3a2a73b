"""What blkid finds on the disks of a machine, as `volume_on` of the live system reports it."""

from pathlib import Path

Volume = dict[str, object]

MIB = 1 << 20
BIOS_BOOT = "21686148-6449-6e6f-744e-656564454649"
EFI = "c12a7328-f81f-11d2-ba4b-00a0c93ec93b"
LINUX = "0fc63daf-8483-4772-8e79-3d69d8477de4"
WINDOWS = "ebd0a0a2-b9e5-4433-87c0-68b6b72699c7"
RECOVERY = "de94bba4-06d1-4d40-a16a-bfd50179d6ac"

_EFI_PARTITION: Volume = {"kind": "vfat", "partition_type": EFI, "size": 512 * MIB}
_ROOTS = {"zfs": ("zfs_member", "rpool"), "btrfs": ("btrfs", "")}


def of_system(filesystem: str, uuid: str, *, has_guests: bool) -> list[Volume]:
    """Return the volumes of a Proxmox system. Its partition table has the same UUID as its root volume."""
    kind, label = _ROOTS.get(filesystem, ("LVM2_member", "pve"))
    root: Volume = {"kind": kind, "label": label, "uuid": uuid, "partition_type": LINUX, "size": 1 << 37}
    return [
        {"kind": "partitions", "table": uuid},
        {"kind": "unknown", "partition_type": BIOS_BOOT, "size": MIB},
        _EFI_PARTITION,
        root if filesystem in _ROOTS else root | {"has_guests": has_guests, "logical_volumes": 5},
    ]


def of_data_disk(directory: Path) -> list[Volume]:
    """Return the volumes of a disk that `data_disks` has written."""
    if not (directory / "kind").exists():
        return [{"kind": "unknown"}] if directory.exists() else []
    kind, name = ((directory / file).read_text() for file in ("kind", "name"))
    if kind != "windows":
        return [{"kind": kind.replace("osd", "LVM2_member"), "label": name, "uuid": f"on-{directory.name}"}]
    return [
        {"kind": "partitions"},
        _EFI_PARTITION,
        {"kind": "ntfs", "label": name, "partition_type": WINDOWS, "size": 1 << 37},
        {"kind": "ntfs", "partition_type": RECOVERY, "size": 800 * MIB},
    ]
