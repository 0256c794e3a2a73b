"""Whether a new system can boot beside the disks that are kept, and what its installer changes on them.

Source: `zfs_ask_existing_zpool_rename` and `ask_existing_vg_rename_or_abort` of the installer 8.4 to 9.2.
"""

import re
from collections.abc import Iterator, Sequence

from attrs import frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import LVM, NOTHING, ZFS, Content, content
from provd.domain.disks.pool_member import ROOT_POOL, PoolMember
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.products import Product

_POOL = content(ZFS, ROOT_POOL)
_SYSTEM_VOLUMES = {_POOL, *(content(LVM, product) for product in Product)}
_RENAMED = re.compile(r"-OLD-\w+$")


@frozen
class DiskObstacle:
    disk: Disk
    """A kept disk beside which the new system may not come up."""
    reason: str
    """Sentences without the last full stop."""


@frozen(kw_only=True)
class NewSystem:
    volume: Content = NOTHING
    """The pool or volume group that the installer creates. btrfs has none."""
    bios: bool | None = None
    """The machine boots without UEFI. None: unknown."""
    same_disks: bool = False
    """It replaces the system that the machine boots now on all its disks, so the boot order fits."""

    @classmethod
    def of(
        cls, plan: InstallPlan, bios: bool | None, erased: Sequence[Disk], known: Sequence[Disk]
    ) -> NewSystem:
        """Describe the system that the plan installs. `erased` are some of the `known` disks."""
        group = content(LVM, plan.product)
        volume = {"ext4": group, "xfs": group, "zfs": _POOL}.get(plan.filesystem, NOTHING)
        system = {disk for disk in known if disk.system}
        # The boot loader of another disk can start a root volume that has the name of its own.
        loses_group = volume != group and any(group in (disk.contents or ()) for disk in system)
        same_disks = bool(system) and system <= set(erased) and not loses_group
        return cls(volume=volume, bios=bios, same_disks=same_disks)

    def obstacles(self, erased: Sequence[Disk], kept: Sequence[Disk]) -> list[DiskObstacle]:
        """Return the kept disks beside which the new system may not boot, each with the reason."""
        reasons = ((disk, self._clash(disk, erased, kept) or self._boot_order(disk)) for disk in kept)
        return [DiskObstacle(disk, reason) for disk, reason in reasons if reason]

    def changes(self, erased: Sequence[Disk], kept: Sequence[Disk]) -> Iterator[str]:
        """Yield warnings about kept disks that do not stop the boot: a renamed volume, or an old system."""
        for disk in kept:
            if self._clash(disk, erased, kept):
                continue
            is_renamed = bool(_pool_members(disk)) if self.volume == _POOL else self._has_volume(disk)
            if is_renamed:
                yield (
                    f"The installer renames the {self.volume} on {disk.described}. Its data stays, but a "
                    "system or storage that uses the old name stops working."
                )
            if _has_old_system(disk):
                bios = (
                    "" if self.bios is False else " With BIOS, the new disk must be first in the boot order."
                )
                yield f"The old system stays on {disk.described}, and the firmware may boot it instead.{bios}"

    def _has_volume(self, disk: Disk) -> bool:
        """Whether the disk holds a pool or volume group with the name that the new system uses."""
        return self.volume in (disk.contents or ())

    def _clash(self, disk: Disk, erased: Sequence[Disk], kept: Sequence[Disk]) -> str:
        """Return why an old pool or volume group on this kept disk breaks the installation. Empty: it does
        not.

        The installer renames what has the name of its volume, but only if that is still complete.
        """
        if self.volume == _POOL:
            left = [member for kept_disk in kept for member in _pool_members(kept_disk)]
            if stuck := [member for member in _pool_members(disk) if not member.is_importable(left)]:
                holds = "holds" if any(member.pool for member in stuck) else "may hold"
                return (
                    f"{disk.described} {holds} the rest of an old {_POOL}. The installer cannot rename a "
                    "pool that lacks disks, and the new system does not boot beside another one of that name"
                )
        elif self._has_volume(disk) and (other := next(filter(self._has_volume, erased), None)):
            return (
                f"{disk.described} and {other.device} both hold a {self.volume}. If it is the same one, "
                f"its volumes are lost, and the installer fails after it has erased {other.device}"
            )
        return ""

    def _boot_order(self, disk: Disk) -> str:
        """Return a warning if the BIOS may boot an old system on this disk instead of the new one, or ""."""
        if not self.bios or self.same_disks or not _has_old_system(disk):
            return ""
        return (
            f"{disk.described} holds an old system, and the machine boots with BIOS. That starts the old "
            "system, unless the new disk is first in the firmware's boot order"
        )


def _pool_members(disk: Disk) -> list[PoolMember]:
    """Return the disk's members of a ZFS pool `rpool`, without detached ones.

    Without labels, a disk that may belong to such a pool gets one unknown member. That includes a system disk
    that has no volume group.
    """
    held = disk.contents or ()
    suspected = _POOL in held or (disk.system and not any(item.kind == LVM for item in held))
    unread = (PoolMember(),) if suspected else ()
    return [member for member in disk.root_pool or unread if not member.detached]


def _has_old_system(disk: Disk) -> bool:
    """Whether the disk is a system disk, or has a pool or volume group of the installer, even if renamed."""
    former = (Content(item.kind, _RENAMED.sub("", item.label)) for item in disk.contents or ())
    return disk.system or not _SYSTEM_VOLUMES.isdisjoint(former)
