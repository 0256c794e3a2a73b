"""The file system and RAID of a new machine: what an operator can choose, and what provd proposes."""

from collections import Counter
from collections.abc import Sequence

from attrs import evolve, frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.inspection import Inspection, have_similar_sizes
from provd.domain.disks.contents import in_words
from provd.domain.disks.names import SYSTEM_DISK
from provd.domain.disks.resolution import UnclearDisk, resolve
from provd.domain.provisioning.install_plan import RAIDS, InstallPlan
from provd.domain.provisioning.layout import Layout

# The installer's RAID levels for one disk and for a mirror.
SINGLE = "raid0"
MIRROR = "raid1"


@frozen
class RootSystem:
    filesystem: str
    raid: str | None
    count: int
    """The number of its disks."""

    @classmethod
    def of(cls, plan: InstallPlan) -> RootSystem:
        """Return the system of a plan, on at least as many disks as its RAID level needs."""
        fewest = RAIDS.get(plan.filesystem, {}).get(plan.raid or "", 1)
        return cls(plan.filesystem, plan.raid, max(len(plan.disks), fewest))

    @classmethod
    def on_one_disk(cls, filesystem: str) -> RootSystem:
        return cls(filesystem, SINGLE if RAIDS[filesystem] else None, 1)

    @classmethod
    def mirrored(cls, filesystem: str) -> RootSystem:
        return cls(filesystem, MIRROR, 2)

    @property
    def label(self) -> str:
        """The layout as people read it, like `ZFS mirror on 2 disks`."""
        name = "ZFS" if self.filesystem == "zfs" else self.filesystem
        if self.count == 1:
            return f"{name} on one disk"
        return f"{name} {'mirror' if self.raid == MIRROR else self.raid} on {self.count} disks"


@frozen
class Proposal:
    system: RootSystem
    disks: Sequence[Disk]
    """The blank disks to install on. Empty: an operator has to choose."""
    reason: str = ""
    """Sentences about the other nodes. Empty: `system` is the configured one."""
    obstacle: str = ""
    """Why the configured disks are not proposed, as a clause."""


def choices(configured: RootSystem, inspection: Inspection) -> list[RootSystem]:
    """Return the layouts to offer: each file system on one disk, possible mirrors, and the configured one."""
    systems = []
    for filesystem, levels in RAIDS.items():
        systems.append(RootSystem.on_one_disk(filesystem))
        if MIRROR in levels and len(inspection.disks) > 1:
            systems.append(RootSystem.mirrored(filesystem))
    return systems if configured in systems else [*systems, configured]


def propose(
    configured: RootSystem, names: Sequence[str], layouts: Sequence[Layout], inspection: Inspection
) -> Proposal:
    """Propose the file system that most other nodes have, and blank disks for it, first those with `names`.

    Any redundant RAID becomes a mirror. Without known layouts, the proposal is `configured`. No other disk
    takes the place of a named one that is missing or has data.
    """
    try:
        named = _blank_named(names, inspection)
    except UnclearDisk as exc:
        return evolve(propose(configured, (), layouts, inspection), disks=(), obstacle=str(exc))
    known = [layout for layout in layouts if layout.filesystem]
    if not known:
        disks = _completed(named, configured.count, inspection) or named
        return Proposal(configured, disks or inspection.proposal(configured.count))
    one_disk = named or inspection.proposal(1)
    [(filesystem, count)] = Counter(str(layout.filesystem) for layout in known).most_common(1)
    redundant = sum(layout.filesystem == filesystem and layout.raid not in (None, SINGLE) for layout in known)
    single = RootSystem.on_one_disk(filesystem)
    reason = f"{'The' if count == len(known) else 'Most'} other nodes use {filesystem}"
    if count * 2 <= len(known):
        reason = f"The other nodes differ, and some use {filesystem}"
    if redundant * 2 < count:
        return Proposal(single, one_disk, f"{reason}.")
    reason += " on redundant disks"
    if pair := _completed(named, 2, inspection):
        return Proposal(RootSystem.mirrored(filesystem), pair, f"{reason}.")
    reason += ", but this machine has no two blank disks of the same kind and size."
    return Proposal(single, one_disk, reason)


def _blank_named(names: Sequence[str], inspection: Inspection) -> Sequence[Disk]:
    """Return the disks that `names` mean. Raises `UnclearDisk` unless they are blank.

    The rule for machines of any kind leaves the choice to provd.
    """
    disks = resolve([name for name in names if name != SYSTEM_DISK], inspection.disks)
    for disk in disks:
        if not disk.blank:
            data = f"holds {in_words(disk.contents)}" if disk.contents else "may hold data"
            raise UnclearDisk(f"{disk.described} {data}")
        if disk.usb and disk.device in names:
            raise UnclearDisk(f"{disk.described} is a USB drive")
    return disks


def _completed(named: Sequence[Disk], count: int, inspection: Inspection) -> Sequence[Disk]:
    """Return `count` disks: the named ones, and blank ones of their kind and size. Empty: too few."""
    if not named:
        return inspection.matching(count)
    similar = [
        disk
        for disk in inspection.blank_disks
        if disk not in named
        and disk.rotational == named[0].rotational
        and have_similar_sizes(disk, named[0])
        and have_similar_sizes(named[0], disk)
    ]
    disks = (*named, *similar)[:count]
    return disks if len(disks) == count else ()
