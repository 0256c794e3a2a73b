"""Disks as people have them, in the volumes that the live system reports."""

from attrs import evolve

from deploy.lab.machine.signatures import BIOS_BOOT, EFI, LINUX, MIB, RECOVERY, WINDOWS
from provd.baremetal.installer.reports import LiveDisk
from provd.domain.disks.volumes import Volume


def part(kind, label="", **more):
    defaults = {"uuid": f"{kind}-{label}", "partition_type": LINUX, "size": 100 << 30}
    return Volume(kind=kind, label=label, **(defaults | more))


def whole(kind, label="", **more):
    return part(kind, label, partition_type="", **more)


TABLE = Volume(kind="partitions", table="table")
ESP = part("vfat", partition_type=EFI, size=512 * MIB)
GRUB = part("unknown", uuid="", partition_type=BIOS_BOOT, size=MIB)
BOOT = part("ext4", uuid="boot", last_mount="/boot", size=1024 * MIB)
ROOT = part("ext4", last_mount="/")
SWAP = part("swap")
C_DRIVE = part("ntfs", "Windows", partition_type=WINDOWS)
RESERVED = part("unknown", uuid="", partition_type="e3c9e316-0b5c-4db8-817d-f92df00215ae", size=16 * MIB)
RESCUE = part("ntfs", "Recovery", partition_type=RECOVERY, size=15 << 30)
SYSTEM_RESERVED = part("ntfs", "System Reserved", partition_type="0x7", is_active=True, size=500 * MIB)
PVE = part("LVM2_member", "pve", logical_volumes=5)

OTHER_SYSTEMS = {
    "Windows": (TABLE, ESP, RESERVED, C_DRIVE, RESCUE),
    "BitLocker": (TABLE, ESP, RESERVED, part("BitLocker", partition_type=WINDOWS), RESCUE),
    "Windows with BIOS": (TABLE, SYSTEM_RESERVED, evolve(C_DRIVE, partition_type="0x7")),
    "Debian": (TABLE, ESP, ROOT, SWAP),
    "Ubuntu with BIOS": (TABLE, GRUB, ROOT),
    "Ubuntu on LVM": (TABLE, ESP, BOOT, part("LVM2_member", "ubuntu-vg", logical_volumes=1)),
    "Windows without recovery": (TABLE, ESP, RESERVED, C_DRIVE),
    "Fedora": (TABLE, ESP, BOOT, part("btrfs", "fedora")),
    "TrueNAS": (TABLE, GRUB, ESP, part("zfs_member", "boot-pool")),
}
OLD_PVE = (TABLE, GRUB, ESP, PVE)
WITH_GUESTS = (TABLE, GRUB, ESP, evolve(PVE, has_guests=True))
ROOT_POOL = (TABLE, GRUB, ESP, part("zfs_member", "rpool"))
ON_BTRFS = (TABLE, GRUB, ESP, part("btrfs"))
TANK = (TABLE, part("zfs_member", "tank"))

# Each with words that the question has to contain.
PROXMOX_SYSTEMS = {
    "without guests": (OLD_PVE, "has not read"),
    "with guests": (WITH_GUESTS, "volumes of guests"),
    "on ZFS": (ROOT_POOL, "cannot look for guests"),
    "on btrfs": (ON_BTRFS, "cannot look for guests"),
    "renamed": ((TABLE, GRUB, ESP, evolve(PVE, label="pve-OLD-1F")), "pve-OLD-1F"),
    "backup server": ((TABLE, GRUB, ESP, part("LVM2_member", "pbs", logical_volumes=1)), "pbs"),
    "mail gateway": ((TABLE, GRUB, ESP, part("LVM2_member", "pmg", logical_volumes=1)), "pmg"),
}
DATA = {
    "pool": (TANK, "ZFS pool tank"),
    "OSD": ((whole("LVM2_member", "ceph-4f"),), "a Ceph OSD"),
    "raw OSD": ((whole("ceph_bluestore"),), "a Ceph OSD"),
    "volume group": ((whole("LVM2_member", "vmdata"),), "volume group vmdata"),
    "RAID": ((TABLE, part("linux_raid_member", "nas:2")), "RAID nas:2"),
    "ESXi": ((TABLE, ESP, part("VMFS_volume_member")), "VMFS"),
    "encrypted": ((whole("crypto_LUKS"),), "encrypted data"),
    "XFS": ((TABLE, part("xfs", uuid="small", size=1024 * MIB), part("xfs")), "xfs"),
    "btrfs": ((TABLE, part("btrfs")), "btrfs"),
    "NTFS": ((TABLE, RESERVED, part("ntfs", "Photos", partition_type=WINDOWS)), "ntfs Photos"),
    "NTFS with a boot flag": ((TABLE, part("ntfs", "USB", partition_type="0x7", is_active=True)), "ntfs USB"),
    "exFAT from a Mac": ((TABLE, ESP, part("exfat", "Films", partition_type=WINDOWS)), "exfat Films"),
    "ext4": ((TABLE, part("ext4", last_mount="/backup")), "/backup"),
    "ext4 of a container": ((TABLE, ROOT), "ext4"),
    "ext4 in place of a system": ((TABLE, ESP, part("ext4", last_mount="/tank")), "/tank"),
    "NTFS from a Mac": ((TABLE, ESP, part("ntfs", "Films", partition_type=WINDOWS)), "ntfs Films"),
    "XFS in place of a system": ((TABLE, GRUB, ESP, part("xfs")), "xfs"),
    "encrypted Linux": ((TABLE, ESP, BOOT, part("crypto_LUKS")), "encrypted data"),
    "no signature": ((whole("unknown", uuid=""),), "unknown data"),
    "empty partitions": ((TABLE,), "partitions"),
    "Windows with D:": ((*OTHER_SYSTEMS["Windows"], evolve(C_DRIVE, uuid="d")), "ntfs"),
    "Windows with VeraCrypt": ((*OTHER_SYSTEMS["Windows"], part("unknown", uuid="")), "unknown data"),
    "Debian with /home": ((TABLE, ESP, ROOT, part("ext4", last_mount="/home")), "/home"),
    "Debian with a pool": ((TABLE, ESP, ROOT, part("zfs_member", "tank")), "tank"),
    "Debian with guests": ((TABLE, BOOT, part("LVM2_member", "vg0", has_guests=True)), "volumes of guests"),
    "Ubuntu with more volumes": ((TABLE, BOOT, part("LVM2_member", "vg", logical_volumes=2)), "several"),
    "group behind GRUB": ((TABLE, GRUB, part("LVM2_member", "vg", logical_volumes=1)), "volume group vg"),
}


def nvme(volumes):
    about = {"model": "SSD", "serial": "S6B0001", "wwid": "", "size": 500 << 30, "usb": False}
    return LiveDisk(device="/dev/nvme0n1", volumes=volumes, **about).disk
