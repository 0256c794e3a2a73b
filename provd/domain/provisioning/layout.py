"""How a node was installed. A rebuild repeats it, unless the host or its server type says otherwise."""

from attrs import field, frozen

from provd.domain.provisioning.disk_options import (
    DEFAULT_BTRFS,
    DEFAULT_LVM,
    DEFAULT_ZFS,
    BtrfsOptions,
    LvmOptions,
    ZfsOptions,
)


@frozen(kw_only=True)
class Layout:
    """The disk layout and locale of an installed system.

    None stands for a value that is unknown, or that the installer does not accept.
    """

    domain: str | None = None
    timezone: str | None = None
    filesystem: str | None = None
    raid: str | None = None
    disks: tuple[str, ...] = ()
    """The disks of the system, by serial number if they have one."""
    lvm: LvmOptions = DEFAULT_LVM
    zfs: ZfsOptions = DEFAULT_ZFS
    btrfs: BtrfsOptions = DEFAULT_BTRFS
    obstacle: str = ""
    """Why the installer cannot repeat the file system or RAID."""
    differences: tuple[str, ...] = ()
    """Sentences about smaller things that the installer does in another way."""
    other_partitions: tuple[str, ...] = ()
    """The partitions that somebody has added to the disks of the system, with their sizes."""
    # These describe the state of the machine, so a change is not another layout.
    disk_size: int = field(default=0, eq=False)
    """The bytes of the smallest disk of the system. 0 if it is unknown, as from earlier releases."""
    bios: bool | None = field(default=None, eq=False)
    """It has booted without UEFI."""
    unhealthy: tuple[str, ...] = field(default=(), eq=False)
    """The devices of the root pool's disks that are out of use, or have errors."""
    is_encrypted: bool = field(default=False, eq=False)
    """ZFS encrypts its root pool."""
    is_raid_assumed: bool = field(default=False, eq=False)
    """The pool could not be read, so `raid` follows from the number of disks."""
