"""What is on a disk."""

from collections.abc import Iterable

from attrs import frozen

ZFS = "zfs_member"
LVM = "LVM2_member"
LUKS = "crypto_LUKS"


@frozen
class Content:
    kind: str
    """The type that blkid(8) reports."""
    label: str = ""
    """Its label. That of a physical volume is the name of its volume group."""
    mount_point: str = ""
    """A mounted file system has it in place of its label."""

    def __str__(self) -> str:
        """Describe the content, like `ZFS pool tank` or `ext4 on /srv`."""
        name = f"on {self.mount_point}" if self.mount_point else self.label
        return f"{KINDS.get(self.kind, self.kind)} {name}".strip()


NOTHING = Content("")
PARTITIONS = Content("partitions")
UNKNOWN = Content("unknown")
RUNNING_SYSTEM = Content("running_system")
CEPH = Content("ceph_bluestore")
GUEST_VOLUMES = Content("guest_volumes")
"""The live system has found them in a volume group."""
MORE_VOLUMES = Content("more_volumes")
"""A volume group has more than an operating system needs."""
DATA_FILES = "data_files"
"""The kind for a file system that was last mounted beside a system's own. That directory is its label."""
KINDS = {
    ZFS: "ZFS pool",
    LVM: "volume group",
    LUKS: "encrypted data",
    "linux_raid_member": "RAID",
    UNKNOWN.kind: "unknown data",
    CEPH.kind: "a Ceph OSD",
    GUEST_VOLUMES.kind: "volumes of guests",
    MORE_VOLUMES.kind: "several volumes",
    DATA_FILES: "the files of",
    RUNNING_SYSTEM.kind: "the running system",
}


def content(kind: str, label: str) -> Content:
    """Return the content for a blkid type and label, recognizing Ceph OSDs.

    Ceph keeps most OSDs in volume groups of its own.
    """
    is_osd = kind == CEPH.kind or (kind == LVM and label.startswith("ceph-"))
    return CEPH if is_osd else Content(kind, label)


def is_proxmox(item: Content) -> bool:
    """Whether a Proxmox installer may have made this for its system, of any product. It labels no btrfs."""
    name = item.label.partition("-OLD-")[0]
    return name in {LVM: ("pve", "pbs", "pmg", "pdm"), ZFS: ("rpool",), "btrfs": ("",)}.get(item.kind, ())


def in_words(contents: Iterable[Content]) -> str:
    """Describe the contents of a disk, separated by commas."""
    return ", ".join(map(str, contents))


def may_have_zfs(contents: Iterable[Content] | None) -> bool:
    """Whether a disk may hold a ZFS pool: it has ZFS, encrypted or unknown data, or `contents` is None."""
    return contents is None or any(item.kind in (ZFS, LUKS, "unknown") for item in contents)


def installer_pools(contents: Iterable[Content] | None) -> set[str]:
    """Return which of the installer's names `pve` and `rpool` a volume group or pool here has.

    One that the installer has renamed later counts too.
    """
    names = {item.label.partition("-OLD-")[0] for item in contents or () if item.kind in (ZFS, LVM)}
    return names & {"pve", "rpool"}
