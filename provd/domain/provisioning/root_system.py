"""The file system and RAID of a new machine: what an operator can choose, and what provd proposes."""

from collections import Counter
from collections.abc import Sequence

from attrs import frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.inspection import Inspection
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.provisioning.layout import Layout

SINGLE, MIRROR = "raid0", "raid1"
"""The installer's RAID levels for one disk and for a mirror."""


@frozen
class RootSystem:
    filesystem: str
    raid: str | None
    count: int
    """Of its disks."""

    @classmethod
    def on_one_disk(cls, filesystem: str) -> "RootSystem":
        return cls(filesystem, SINGLE if RAIDS[filesystem] else None, 1)

    @classmethod
    def mirrored(cls, filesystem: str) -> "RootSystem":
        return cls(filesystem, MIRROR, 2)

    @property
    def label(self) -> str:
        name = "ZFS" if self.filesystem == "zfs" else self.filesystem
        if self.count == 1:
            return f"{name} on one disk"
        return f"{name} {'mirror' if self.raid == MIRROR else self.raid} on {self.count} disks"


@frozen
class Proposal:
    system: RootSystem
    disks: Sequence[Disk]
    """Only blank ones. Empty: an operator has to choose."""
    reason: str = ""
    """Sentences about the members. Empty: `system` is the configured one."""


def choices(configured: RootSystem, inspection: Inspection) -> list[RootSystem]:
    found = []
    for filesystem, levels in RAIDS.items():
        found.append(RootSystem.on_one_disk(filesystem))
        if MIRROR in levels and len(inspection.disks) > 1:
            found.append(RootSystem.mirrored(filesystem))
    return found if configured in found else [*found, configured]


def propose(configured: RootSystem, members: Sequence[Layout], inspection: Inspection) -> Proposal:
    """What most of `members` have, with a mirror for any redundant RAID. Without them, `configured`."""
    known = [one for one in members if one.filesystem]
    if not known:
        return Proposal(configured, inspection.proposal(configured.count))
    [(filesystem, count)] = Counter(str(one.filesystem) for one in known).most_common(1)
    redundant = sum(one.filesystem == filesystem and one.raid not in (None, SINGLE) for one in known)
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
