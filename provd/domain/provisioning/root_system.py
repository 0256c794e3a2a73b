"""The file system and RAID of a new machine: what an operator can choose, and what provd proposes."""

from collections import Counter
from collections.abc import Sequence

from attrs import frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.inspection import Inspection
from provd.domain.provisioning.install_plan import RAIDS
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
    def on_one_disk(cls, filesystem: str) -> "RootSystem":
        return cls(filesystem, SINGLE if RAIDS[filesystem] else None, 1)

    @classmethod
    def mirrored(cls, filesystem: str) -> "RootSystem":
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


def choices(configured: RootSystem, inspection: Inspection) -> list[RootSystem]:
    """Return the layouts to offer: each file system on one disk, possible mirrors, and the configured one."""
    systems = []
    for filesystem, levels in RAIDS.items():
        systems.append(RootSystem.on_one_disk(filesystem))
        if MIRROR in levels and len(inspection.disks) > 1:
            systems.append(RootSystem.mirrored(filesystem))
    return systems if configured in systems else [*systems, configured]


def propose(configured: RootSystem, layouts: Sequence[Layout], inspection: Inspection) -> Proposal:
    """Propose the file system that most other nodes have, and blank disks for it.

    Any redundant RAID becomes a mirror. Without known layouts, the proposal is `configured`.
    """
    known = [layout for layout in layouts if layout.filesystem]
    if not known:
        return Proposal(configured, inspection.proposal(configured.count))
    [(filesystem, count)] = Counter(str(layout.filesystem) for layout in known).most_common(1)
    redundant = sum(layout.filesystem == filesystem and layout.raid not in (None, SINGLE) for layout in known)
    single = RootSystem.on_one_disk(filesystem)
    reason = f"{'The' if count == len(known) else 'Most'} other nodes use {filesystem}"
    if count * 2 <= len(known):
        reason = f"The other nodes differ, and some use {filesystem}"
    if redundant * 2 < count:
        return Proposal(single, inspection.proposal(1), f"{reason}.")
    reason += " on redundant disks"
    if pair := inspection.matching(2):
        return Proposal(RootSystem.mirrored(filesystem), pair, f"{reason}.")
    reason += ", but this machine has no two blank disks of the same kind and size."
    return Proposal(single, inspection.proposal(1), reason)
