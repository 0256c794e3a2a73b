"""Decides from one look at a disk whether an installation may erase it without a question."""

from attrs import frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import GUEST_VOLUMES, LVM, PARTITIONS, UNKNOWN, Content, in_words, is_proxmox
from provd.domain.disks.recognition import is_called

_BESIDE_A_SYSTEM = {PARTITIONS.kind, "vfat", "swap"}


@frozen(kw_only=True)
class Clearance:
    """What a plan has settled about the disks that it erases. By default, that is nothing."""

    saved: tuple[str, ...] = ()
    """The UUIDs of the volumes that provd has read on the running node, and whose losses it has checked."""
    own_tables: tuple[str, ...] = ()
    """The UUIDs of the partition tables that the host's last installer wrote, if it never became ready."""
    own_has_no_guests: bool = False
    """That installer left no system, or provd has logged in to it and found no guest."""
    serials: tuple[str, ...] = ()
    """The serial numbers and links that the owner has written."""
    knows_system: bool = False
    """A removed host or another one has had its system on this machine or these disks."""
    discards_system: bool = False
    """The owner gives up a system that provd has not read."""
    takes_unread: bool = False
    """The checks have dealt with disks that the live system does not read."""

    def objection(self, disk: Disk, shown: Disk | None = None) -> str:
        """Return why the owner has to decide about a disk, as a clause. Empty: it may be erased.

        `shown` is that disk in the plan, if it was there. The plan has passed, so the owner has given up what
        it showed. A serial number gives up no more than that, because commands and pages send it themselves.
        """
        was_read = shown is not None and shown.contents is not None
        was_system = shown is not None and shown.system
        is_named = not (was_read or was_system) and any(is_called(disk, name) for name in self.serials)
        if disk.contents is None:
            is_settled = self.takes_unread or was_read or is_named
            return "" if is_settled else f"provd has not read what is on {disk.described}"
        has_system = disk.has_other_system or bool(_proxmox_systems(disk))
        if (
            disk.blank
            or (disk.uuids and set(disk.uuids) <= set(self.saved))
            or self._is_own_attempt(disk)
            or ((disk.has_other_system or is_named) and not self.knows_system)
            or (shown is not None and not was_system and _is_as_shown(disk, shown))
            or (self.discards_system and has_system and (was_system or _has_only_system(disk)))
        ):
            return ""
        return _describe(disk, disk.contents, is_known=has_system and self.knows_system)

    def _is_own_attempt(self, disk: Disk) -> bool:
        """Whether the disk has only what the last installer wrote, and is known to have no guest."""
        systems = _proxmox_systems(disk)
        others = {item for item in disk.contents or () if item.kind not in _BESIDE_A_SYSTEM} - {*systems}
        if disk.table not in self.own_tables:
            return False
        # An installer that fails early leaves partitions without a signature.
        return others <= {UNKNOWN} if self.own_has_no_guests else disk.has_empty_pool and not others


def _proxmox_systems(disk: Disk) -> list[Content]:
    """Return the volumes of Proxmox systems on a disk. Without an EFI partition, a btrfs is data."""
    contents = disk.contents or ()
    has_efi = any(item.kind == "vfat" for item in contents)
    return [item for item in contents if is_proxmox(item) and (has_efi or item.kind != "btrfs")]


def _is_as_shown(disk: Disk, shown: Disk) -> bool:
    """Whether the disk has got nothing since the plan has shown its contents."""
    return (
        set(disk.contents or ()) <= set(shown.contents or ())
        and set(disk.uuids) <= set(shown.uuids)
        and disk.has_other_system == shown.has_other_system
    )


def _has_only_system(disk: Disk) -> bool:
    """Whether the disk has nothing but a system and its guests. An installer renames only a former system."""
    current = [item for item in _proxmox_systems(disk) if "-OLD-" not in item.label]
    return disk.has_other_system or all(
        item in (*current, GUEST_VOLUMES) or item.kind in _BESIDE_A_SYSTEM for item in disk.contents or ()
    )


def _describe(disk: Disk, contents: tuple[Content, ...], *, is_known: bool) -> str:
    """Return a clause about what a disk holds, like `/dev/sda (…) holds ZFS pool tank`."""
    data = [item for item in contents if item.kind not in _BESIDE_A_SYSTEM] or contents
    holds = f"{disk.described} holds {in_words(data)}"
    if is_known:
        return f"{holds}, probably the system of a removed host or of another one, with its files and backups"
    systems = _proxmox_systems(disk)
    if not systems or GUEST_VOLUMES in contents:
        return holds
    if all(item.kind == LVM for item in systems):
        return f"{holds}, a Proxmox system whose files and backups provd has not read"
    return f"{holds}, in which provd cannot look for guests"
