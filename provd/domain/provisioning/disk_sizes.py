"""Fits the sizes of an old system to the disk of the new one. All sizes are in GiB.

The installer takes sizes as limits, so the measured ones would leave a larger disk unused. Source of its
defaults: `partition_bootable_disk` and `create_lvm_volumes` of the Proxmox installer 9.2.
"""

from attrs import evolve, frozen

from provd.domain.disks.names import NameForm, form_of
from provd.domain.disks.recognition import is_called
from provd.domain.disks.selection import DiskSelection, Pick
from provd.domain.provisioning.disk_options import DiskOptions, LvmOptions
from provd.domain.provisioning.layout import Layout

GIB = 1 << 30
LARGEST_ROOT = 96.0
LARGEST_RESERVE = 16.0
"""What the installer leaves free in the volume group of a large disk."""
ROUNDING = 1.0
"""Sizes that differ by less count as equal."""


@frozen
class NewDisk:
    size: float
    """That of the smallest system disk. 0 if it is unknown, because the installer reports none."""
    is_other: bool
    """Whether its name shows that it is not the disk of the old system."""

    @classmethod
    def selected(cls, selection: DiskSelection, old: Layout) -> NewDisk:
        if disks := selection.chosen:
            is_old = all(any(is_called(disk, name) for name in old.disks) for disk in disks)
            return cls(min(disk.size for disk in disks) / GIB, not is_old)
        serials = {name for name in selection.names if form_of(name) is NameForm.SERIAL}
        return cls(0, selection.pick is not Pick.NAMED or not serials <= set(old.disks))


def fitted(options: DiskOptions, old: Layout, disk: NewDisk) -> DiskOptions:
    """Return the measured `options` of the system `old` for the new disk.

    The same disk keeps them. On a larger one, what the owner has left free stays free, and the added space
    goes to the thin pool or the file system. `maxroot` can be more than the installer gives.
    """
    before = old.disk_size / GIB
    if not (before and disk.size) and not disk.is_other:
        return options
    before_or_least = before or options.hdsize or _least_disk(options)
    if disk.size and disk.size < before_or_least + ROUNDING:
        is_smaller = disk.size < before_or_least - ROUNDING
        if is_smaller and isinstance(options, LvmOptions) and (options.swapsize or 0) > disk.size / 8:
            return evolve(options, swapsize=None)
        return options
    if options.hdsize and not (before and disk.size):  # What the owner has left free is unknown.
        return options
    hdsize = round(options.hdsize + disk.size - before, 2) if options.hdsize else None
    if not isinstance(options, LvmOptions) or options.maxroot is None:
        return evolve(options, hdsize=hdsize)
    space = _space(options.hdsize or before_or_least, before_or_least)
    new_space = _space(hdsize or disk.size, disk.size) if disk.size else 0
    volumes = _grown(options, space, new_space, is_measured=bool(before))
    return evolve(volumes, hdsize=hdsize)


def _grown(old: LvmOptions, space: float, new_space: float, *, is_measured: bool) -> LvmOptions:
    """Return the volumes of a volume group that grows from `space` to `new_space`, which is 0 if unknown."""
    root, swap, pool = old.maxroot or 0, old.swapsize or 0, old.maxvz or 0
    free = max(space - root - swap - pool, 0)
    if not pool:
        # Much free space means that the owner has had volumes of their own there.
        is_filled = free < LARGEST_RESERVE + ROUNDING if is_measured else root > LARGEST_ROOT
        return evolve(old, maxroot=round(max(new_space - swap - free, root), 2)) if is_filled else old
    usual = _usual_root(space - swap)
    is_usual = abs(root - usual) < ROUNDING
    if not new_space:
        reserve = round(free + max(root - usual, 0), 2)
        if reserve > LARGEST_RESERVE + ROUNDING:  # On a smaller disk, it would leave no room for the pool.
            return old
        return evolve(old, maxroot=None if is_usual else root, maxvz=None, minfree=reserve)
    if is_usual:
        root = max(root, _usual_root(new_space - swap))
    return evolve(old, maxroot=round(root, 2), maxvz=round(new_space - swap - root - free, 2))


def _space(used: float, disk: float) -> float:
    """Return the size of the system partition, if the partitions take `used` of the disk."""
    return used - (1 if disk > 100 else 0.5)


def _usual_root(rest: float) -> float:
    """Return the size that the installer gives the root volume by itself, out of the space beside swap."""
    return rest if rest < 12 else rest / 2 if rest < 48 else min(rest / 4 + 12, LARGEST_ROOT)


def _least_disk(options: DiskOptions) -> float:
    """Return the size of a disk that the installer would have filled with these volumes."""
    if not isinstance(options, LvmOptions):
        return 0
    used = (options.maxroot or 0) + (options.swapsize or 0) + (options.maxvz or 0)
    space = used + (0 if used <= 32 else min(used / 7, LARGEST_RESERVE))
    return space + (1 if space > 99 else 0.5)
