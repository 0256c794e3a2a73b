"""What is on a disk, in words."""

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


def may_have_zfs(contents: tuple[str, ...] | None) -> bool:
    """None: they are unknown."""
    kinds = tuple(KINDS[kind] for kind in ("zfs_member", "crypto_LUKS", "unknown"))
    return contents is None or any(one.startswith(kinds) for one in contents)
