"""The disks that an operation erases, and the result for each: the certificate of a wipe."""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from datetime import datetime
from enum import StrEnum
from typing import Annotated

from attrs import evolve, frozen
from cattrs import override

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.errors import Conflict, Invalid
from provd.domain.hosts import CLOCK_TOLERANCE


class DiskState(StrEnum):
    UNDECIDED = "undecided"
    """The operator does not know that the machine has it. Nothing is erased until the operator decides."""
    KEPT = "kept"
    WAITING = "waiting"
    ERASING = "erasing"
    VERIFYING = "verifying"
    ERASED = "erased"
    FAILED = "failed"
    MISSING = "missing"
    """It was to be erased, but the machine does not have it."""


CHOSEN = frozenset(DiskState) - {DiskState.UNDECIDED, DiskState.KEPT}
"""The states of the disks that were selected for erasure."""
FINAL_STATES = frozenset({DiskState.KEPT, DiskState.ERASED, DiskState.FAILED, DiskState.MISSING})


OVERWRITE = "overwrite"
SAMPLES = "201 samples, from the first to the last sector"
"""See provd/baremetal/live_system/guest/disks.sh."""


def verification(method: str) -> str:
    """Return a sentence on how the machine has verified that a disk erased with this method is empty."""
    if method == OVERWRITE:
        return f"All visible sectors were overwritten with zeros, and {SAMPLES}, were read back as zeros"
    return f"The firmware of the drive erased it, and {SAMPLES}, no longer had what was written there before"


@frozen(kw_only=True)
class WipedDisk:
    names: tuple[str, ...]
    """Any of them identifies the disk: serial number, WWN. The first one is for people and programs."""
    device: str
    """`/dev/sda`. It can change at each start of the machine."""
    model: str = ""
    serial: str = ""
    size: int = 0
    """In bytes. 0: unknown."""
    usb: bool = False
    state: DiskState
    percent: int = 0
    method: str = ""
    detail: str = ""
    """Why it failed, or what is unknown although it was erased."""
    started_at: datetime | None = None
    ended_at: datetime | None = None

    @classmethod
    def known(cls, disk: Disk, state: DiskState) -> WipedDisk:
        """Build the record of a disk that the machine reported earlier, in the given state."""
        names = tuple(filter(None, (disk.serial, disk.serial_id, disk.wwn, disk.wwn_id)))
        return cls(names=names, device=disk.device, model=disk.model, serial=disk.serial, state=state)

    @property
    def key(self) -> str:
        """The name by which an operator selects the disk: its first identifier, or else its device."""
        return self.names[0] if self.names else self.device

    @property
    def kernel_name(self) -> str:
        return self.device.removeprefix("/dev/")

    @property
    def described(self) -> str:
        """The device with model and serial number, like `/dev/sda (WDC WD40EFRX, serial WX1)`."""
        return Disk(device=self.device, model=self.model, serial=self.serial).described

    def after(self, state: DiskState, percent: int, text: str, at: datetime) -> WipedDisk:
        """Return the record after a progress report of the machine. A disk in a final state does not change.

        `text` is why it failed, or the method and perhaps a doubt.
        """
        if self.state in FINAL_STATES or (self.state, self.percent) == (state, percent):
            return self
        method, _, doubt = text.partition(": ")
        return evolve(
            self,
            state=state,
            percent=percent,
            method=self.method if state in (DiskState.WAITING, DiskState.FAILED) else method,
            detail=text if state is DiskState.FAILED else doubt,
            started_at=self.started_at or (at if state is not DiskState.WAITING else None),
            ended_at=at if state in FINAL_STATES else None,
        )


@frozen(kw_only=True)
class Wipe:
    disks: tuple[WipedDisk, ...]
    """At first the disks that the operator has seen, and later those that the machine reports."""
    offered_at: datetime | None = None
    offered_until: datetime | None = None
    """Until when the machine may boot the live system. None: it has to leave its cluster first."""
    machine: Identity | None = None
    """None: it does not run the live system yet."""
    boot: str = ""
    """Identifies the boot of the live system that reported `machine`."""
    ordered_at: datetime | None = None
    """When it was told to erase the disks. No other start of the live system is told that."""
    last_contact_at: Annotated[datetime | None, override(rename="heard_at")] = None
    interrupted: bool = False
    """The machine was rebooted before all disks were erased."""
    provd: str = ""
    """The version of provd."""

    def is_offered(self, at: datetime) -> bool:
        """Whether the machine may boot the live system. A clock that is behind `offered_at` is wrong."""
        if self.ordered_at is not None or self.offered_at is None or self.offered_until is None:
            return False
        return self.offered_at - CLOCK_TOLERANCE <= at < self.offered_until

    def in_state(self, *states: DiskState) -> Sequence[WipedDisk]:
        return [disk for disk in self.disks if disk.state in states]

    @property
    def needs_decision(self) -> bool:
        """Whether provd waits until an operator selects the disks."""
        if self.machine is None or self.ordered_at is not None:
            return False
        return bool(self.in_state(DiskState.UNDECIDED)) or not self.in_state(DiskState.WAITING)

    def described(self, *states: DiskState) -> str:
        """Describe the disks in these states, like `/dev/sda (WDC WD40EFRX, serial WX1), /dev/sdb`."""
        return ", ".join(disk.described for disk in self.in_state(*states))

    @property
    def is_over(self) -> bool:
        """Whether the erasure was ordered, and each disk is erased, kept, failed or missing."""
        return self.ordered_at is not None and all(disk.state in FINAL_STATES for disk in self.disks)

    def met(self, machine: Identity, boot: str, found: Sequence[WipedDisk]) -> Wipe:
        """Return the wipe after the machine has reported its disks, keeping the operator's decisions.

        A new disk is undecided, or kept if it is a USB drive. A selected disk that is absent is missing.
        """
        disks = []
        missing = list(self.disks)
        for disk in found:
            known = next((old for old in missing if set(old.names) & set(disk.names)), None)
            if known is not None:
                missing.remove(known)
                # Only the live system can tell that it is a USB drive. So the operator did not know it yet.
                is_news = disk.usb and not known.usb and known.state is DiskState.WAITING
                undecided = is_news or known.state is DiskState.MISSING
                disks.append(evolve(disk, state=DiskState.UNDECIDED if undecided else known.state))
            else:
                disks.append(evolve(disk, state=DiskState.KEPT if disk.usb else DiskState.UNDECIDED))
        lost = [evolve(old, state=DiskState.MISSING) for old in missing if old.state in CHOSEN]
        return evolve(self, disks=(*disks, *lost), machine=machine, boot=boot)

    def decided(self, erase: Collection[str]) -> Wipe:
        """Return the wipe with the disks in `erase` selected, and the others kept.

        Raises `Invalid` for an unknown key, and `Conflict` if the erasure has begun.
        """
        if self.ordered_at is not None:
            raise Conflict("the disks are being erased already")
        return evolve(self, disks=choose(self.disks, erase))


def choose(disks: Iterable[WipedDisk], erase: Collection[str]) -> tuple[WipedDisk, ...]:
    """Mark the disks whose keys are in `erase` for erasure and the others as kept, and drop missing ones.

    Raises `Invalid` if there is no disk with one of these keys, or nothing to erase.
    """
    present = [disk for disk in disks if disk.state is not DiskState.MISSING]
    if unknown := sorted(set(erase) - {disk.key for disk in present}):
        raise Invalid(f"the machine has no disk {unknown[0]!r}", "disks")
    if present and not erase:
        raise Invalid("select at least one disk", "disks")
    return tuple(
        evolve(disk, state=DiskState.WAITING if disk.key in erase else DiskState.KEPT) for disk in present
    )


def without_shared_names(disks: Sequence[WipedDisk]) -> list[WipedDisk]:
    """Return the disks without the identifiers that several of them have.

    Some manufacturers give many disks the same serial number.
    """
    times = Counter(name for disk in disks for name in set(disk.names))
    return [evolve(disk, names=tuple(name for name in disk.names if times[name] == 1)) for disk in disks]


def with_unique_names(disks: Sequence[WipedDisk], boot: str) -> list[WipedDisk]:
    """Return the disks with unique names.

    One without its own serial number gets a name for this boot only.
    """
    return [
        disk if disk.names else evolve(disk, names=(f"{disk.device}@{boot}",))
        for disk in without_shared_names(disks)
    ]
