"""What the live system has found on a machine, without changing it."""

from collections.abc import Sequence
from datetime import datetime

from attrs import frozen

from provd.domain.baremetal.gpus import Gpu
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.disks.names import is_emmc_or_sd
from provd.domain.disks.recognition import stable_name
from provd.domain.hosts import CLOCK_TOLERANCE, StaticAddress


@frozen(kw_only=True)
class Inspection:
    offered_at: datetime
    offered_until: datetime
    """Until when the machine may boot the live system."""
    machine: Identity | None = None
    """The machine with its disks. None: it has not reported yet. Only the first report counts."""
    boot: str = ""
    """Identifies the boot of the live system that has sent the report."""
    memory_mib: int | None = None
    lease: StaticAddress | None = None
    """What it got by DHCP."""
    gpus: tuple[Gpu, ...] | None = None
    """None: unknown."""

    def is_offered(self, at: datetime) -> bool:
        """Whether the machine may boot the live system at `at`: it has not reported, and the offer is open.

        A clock that is behind `offered_at` is wrong.
        """
        return self.machine is None and self.offered_at - CLOCK_TOLERANCE <= at < self.offered_until

    @property
    def disks(self) -> Sequence[Disk]:
        return self.machine.disks if self.machine is not None else ()

    def key(self, disk: Disk) -> str:
        """Return the name by which an operator selects the disk, and a rebuild finds it again.

        That is its serial number or WWN if one is unique, or else its device.
        """
        return stable_name(disk, self.disks) or disk.device

    @property
    def blank_disks(self) -> Sequence[Disk]:
        """The blank internal disks that provd may propose: SSDs first, then the smallest.

        No eMMC or SD cards.
        """
        blank = (
            disk for disk in self.disks if disk.blank and not disk.usb and not is_emmc_or_sd(disk.device)
        )
        return sorted(blank, key=lambda disk: (disk.rotational, disk.size))

    def matching(self, count: int) -> Sequence[Disk]:
        """Return the smallest `count` blank disks of one kind and size, SSDs first.

        Empty: there are too few.
        """
        blank = self.blank_disks
        for start in range(len(blank) - count + 1):
            disks = blank[start : start + count]
            if disks[0].rotational == disks[-1].rotational and have_similar_sizes(disks[0], disks[-1]):
                return disks
        return ()

    def proposal(self, count: int) -> Sequence[Disk]:
        """Return `count` blank disks to install on: matching ones, or else the first ones. Empty: too few."""
        return self.matching(count) or (self.blank_disks[:count] if len(self.blank_disks) >= count else ())

    def candidates(self, count: int) -> Sequence[Disk]:
        """Return the proposed disks or else, if the machine has exactly `count` internal disks, those.

        The latter can have data. Empty: an operator has to choose.
        """
        internal = [disk for disk in self.disks if not disk.usb]
        has_no_choice = len(internal) == count and not any(is_emmc_or_sd(disk.device) for disk in internal)
        return self.proposal(count) or (internal if has_no_choice else ())


def have_similar_sizes(smaller: Disk, larger: Disk) -> bool:
    """Whether the sizes differ by at most a tenth, as the installer requires for a ZFS mirror or RAIDZ."""
    return smaller.size >= 0.9 * larger.size
