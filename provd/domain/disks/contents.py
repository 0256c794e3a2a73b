"""What is on a disk, in words."""

from collections.abc import Iterable, Iterator

from provd.domain.installation.install_plan import InstallPlan
from provd.domain.machines.hardware import Disk

RUNNING_SYSTEM = "the running system"
CEPH = "a Ceph OSD"
KINDS = {
    "zfs_member": "ZFS pool",
    "LVM2_member": "volume group",
    "linux_raid_member": "RAID",
    "crypto_LUKS": "encrypted data",
    "ceph_bluestore": CEPH,
    "unknown": "unknown data",
}
"""By the type that blkid(8) reports."""


def content(kind: str, label: str) -> str:
    """`ZFS pool tank`. The label of a physical volume is the name of its volume group."""
    if kind == "LVM2_member" and label.startswith("ceph-"):
        return CEPH
    return f"{KINDS.get(kind, kind)} {label}".strip()


def changes_to_kept(plan: InstallPlan, kept: Iterable[Disk]) -> Iterator[str]:
    """The installer renames a volume group or pool on any disk if the new system needs its name."""
    group = content("LVM2_member", plan.product)
    renamed = {"ext4": group, "xfs": group, "zfs": content("zfs_member", "rpool")}.get(plan.filesystem)
    for disk in kept:
        if renamed in (disk.contents or ()):
            yield (
                f"The installer renames the {renamed} on {disk.described}. Its data stays, but a system or "
                "storage that uses the old name stops working."
            )
        elif disk.system:
            yield (
                f"The old system stays on {disk.described}. The installer may rename its pool or volume "
                "group, and the firmware may boot it instead of the new one."
            )
