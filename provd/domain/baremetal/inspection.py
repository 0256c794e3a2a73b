"""What the live system has found on a machine, without changing it."""

from collections.abc import Sequence
from datetime import datetime

from attrs import frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.disks.names import is_card
from provd.domain.disks.recognition import stable_name
from provd.domain.hosts import CLOCK_TOLERANCE, StaticAddress


@frozen(kw_only=True)
class Inspection:
    offered_at: datetime
    offered_until: datetime
    """When the machine may boot the live system."""
    machine: Identity | None = None
    """With its disks. None: it has not reported yet. Only the first report counts."""
    boot: str = ""
    """The start of the live system that has sent the report."""
    memory_mib: int | None = None
    lease: StaticAddress | None = None
    """What it got by DHCP."""

    def is_offered(self, at: datetime) -> bool:
        """A clock that is behind `offered_at` is wrong."""
        return self.machine is None and self.offered_at - CLOCK_TOLERANCE <= at < self.offered_until

    @property
    def disks(self) -> Sequence[Disk]:
        return self.machine.disks if self.machine is not None else ()

    def key(self, disk: Disk) -> str:
        """How an operator selects the disk, and how a rebuild finds it again."""
        return stable_name(disk, self.disks) or disk.device

    @property
    def blank_disks(self) -> Sequence[Disk]:
        """Those that provd may propose, the best first."""
        blank = (disk for disk in self.disks if disk.blank and not disk.usb and not is_card(disk.device))
        return sorted(blank, key=lambda one: (one.rotational, one.size))

    def matching(self, count: int) -> Sequence[Disk]:
        """The smallest blank disks of one kind and size. Empty: there are too few."""
        blank = self.blank_disks
        for start in range(len(blank) - count + 1):
            disks = blank[start : start + count]
            if disks[0].rotational == disks[-1].rotational and have_similar_sizes(disks[0], disks[-1]):
                return disks
        return ()

    def proposal(self, count: int) -> Sequence[Disk]:
        """Matching disks, or else the smallest blank ones. Empty: there are too few."""
        return self.matching(count) or (self.blank_disks[:count] if len(self.blank_disks) >= count else ())

    def candidates(self, count: int) -> Sequence[Disk]:
        """The proposal, or else all internal disks if there is no choice. Those can have data."""
        internal = [disk for disk in self.disks if not disk.usb]
        has_no_choice = len(internal) == count and not any(is_card(disk.device) for disk in internal)
        return self.proposal(count) or (internal if has_no_choice else ())


def have_similar_sizes(smaller: Disk, larger: Disk) -> bool:
    """Whether the installer puts them into one ZFS mirror or RAIDZ."""
    return smaller.size >= 0.9 * larger.size
