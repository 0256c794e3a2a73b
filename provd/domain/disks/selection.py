"""The disks that one rebuild may erase, and what the machine has reported since they were chosen."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from enum import StrEnum

from attrs import Factory, evolve, frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.clearance import Clearance
from provd.domain.disks.contents import RUNNING_SYSTEM, in_words
from provd.domain.disks.kept import DiskObstacle, NewSystem
from provd.domain.disks.names import NameForm, form_of, is_emmc_or_sd, stable_names
from provd.domain.disks.recognition import find_again, is_called, stable_name
from provd.domain.disks.resolution import (
    MissingDisk,
    UnclearDisk,
    UnusableDisk,
    ambiguously_named,
    check_usable,
    resolve,
)
from provd.domain.errors import Conflict, Invalid
from provd.domain.provisioning.boot_mode import BootMode

DECISION_SECONDS = 4 * 3600.0
"""How much longer the installer is offered once provd has asked which disk to erase."""


@frozen
class DiskList:
    """All disks of a machine, with the kernel names of one boot."""

    disks: tuple[Disk, ...] = ()
    boot: str = ""
    """Identifies that boot. It is empty for a list from before the rebuild."""

    def key(self, disk: Disk) -> str:
        """Return the name by which an operator selects the disk.

        Without a stable name, it only fits this boot.
        """
        return stable_name(disk, self.disks) or f"{disk.device}@{self.boot}"

    def find(self, disk: Disk, earlier: DiskList) -> Disk | None:
        """Return this list's entry for a disk of the list `earlier`. None: it is missing, or unclear."""
        same_boot = bool(self.boot) and self.boot == earlier.boot
        return find_again(disk, earlier.disks, self.disks, same_boot=same_boot)

    def find_all(self, disks: Sequence[Disk], earlier: DiskList) -> tuple[Disk, ...]:
        """Return this list's entries for disks of the list `earlier`, without those that are missing."""
        return tuple(filter(None, (self.find(disk, earlier) for disk in disks)))

    def completed_by(self, earlier: DiskList) -> DiskList:
        """Return this list with each disk's size, kind and contents taken from the list `earlier`.

        The installer reports neither sizes nor what is in partitions.
        """
        known = {self.find(disk, earlier): disk for disk in earlier.disks}

        def completed(disk: Disk) -> Disk:
            """Return the disk with the details of its entry in the earlier list, if it has one."""
            if not (old := known.get(disk)):
                return disk
            return evolve(disk.with_contents_of(old), size=old.size, rotational=old.rotational)

        return DiskList(tuple(map(completed, self.disks)), self.boot)


class Listing(StrEnum):
    """Whether the machine lists its disks before its answer file, as the checks have shown it."""

    NONE = "none"
    EXPECTED = "expected"
    ORIGINAL = "original"
    """It lists none, and only serial numbers can select disks."""

    @classmethod
    def of(cls, mode: BootMode) -> Listing:
        if mode is BootMode.ORIGINAL:
            return cls.ORIGINAL
        return cls.EXPECTED if mode.has_relay else cls.NONE


class Pick(StrEnum):
    """Which disks the names of a plan may select."""

    NAMED = "named"
    NAMED_IF_BLANK = "named_if_blank"
    """The names are from before a change of hardware, so an operator has to select a disk with data."""
    ANY_BLANK = "any_blank"
    """Likewise, but if the names mean no blank disks, the only blank ones take their place."""


class ListState(StrEnum):
    """What the machine's last list says about its present boot."""

    OUTDATED = "outdated"
    """There is none, or the machine has booted again since."""
    CURRENT = "current"
    UNCONFIRMED = "unconfirmed"
    """It is current, but the installer wants its answer file without having listed the disks itself."""


@frozen(kw_only=True)
class DiskSelection:
    names: tuple[str, ...]
    """The disks as the plan named them when the rebuild started."""
    chosen: tuple[Disk, ...] = ()
    """The disks to erase. Only an operator changes them.

    Empty: the names are resolved when the machine reports its disks.
    """
    chosen_from: DiskList = DiskList()
    listing: Listing = Listing.NONE
    pick: Pick = Pick.NAMED
    spared: tuple[str, ...] | None = ()
    """These disks of a dead node may have data, even if they look blank. None: any disk may."""
    spares_used: bool = False
    """provd cannot recognize the system disk of a dead node, so each disk that is not blank may be it."""
    moved_from: tuple[str, ...] = ()
    """The old system disks of a move. Not even an operator can select them."""
    seen: DiskList | None = None
    """The last list of the machine during this rebuild."""
    list_state: ListState = ListState.OUTDATED
    installer_disks: tuple[Disk, ...] | None = None
    """What the installer has listed in this boot. It counts once its machine is known to be the host."""
    asked: bool = False
    """provd has asked an operator at least once."""
    network_entries: tuple[int, ...] = ()
    """The UEFI entries for PXE boot that come before the disks, until the installer changes that."""
    by_operator: bool = False
    """An operator has selected `chosen` from the list of the machine."""
    system: NewSystem = Factory(NewSystem)
    """The new system, with which the kept disks must not conflict. It is set when the live system reports."""
    erase_too: tuple[Disk, ...] = ()
    """Obstacles in `chosen_from` that an operator has discarded, until they are reported as blank."""
    keep: tuple[Disk, ...] = ()
    """Obstacles in `chosen_from` that an operator has accepted."""
    clearance: Clearance | None = None
    """What may be erased without a question. None: whatever the names select, as in a replacement."""

    @classmethod
    def shown(
        cls, names: Sequence[str], known: Sequence[Disk] | None, listing: Listing = Listing.NONE
    ) -> DiskSelection:
        """Create a selection with the disks that `names` mean among those known before the rebuild.

        If that is unclear, no disk is chosen yet.
        """
        selection = cls(names=tuple(names), listing=listing)
        with suppress(UnclearDisk):
            disks = tuple(known or ())
            return evolve(selection, chosen=resolve(names, disks), chosen_from=DiskList(disks))
        return selection

    def targets(self, found: DiskList) -> tuple[Disk, ...]:
        """Return the disks to erase, as the list `found` has them. Raises `UnclearDisk`."""
        chosen = tuple(self._find(disk, found) for disk in self.chosen) or self._resolve(found)
        if self.chosen and self.is_provisional:
            self._check_complete(chosen, found)
        self.check_data(chosen)
        return chosen

    def check_data(self, targets: Sequence[Disk]) -> None:
        """Raise `UnclearDisk` if the owner has to decide about one of the disks to erase."""
        if self.clearance is None or self.by_operator:
            return
        shown = self.chosen or (None,) * len(targets)
        if objections := list(filter(None, map(self.clearance.objection, targets, shown, strict=True))):
            raise UnclearDisk("; ".join(objections))

    @property
    def expects_list(self) -> bool:
        return self.listing is Listing.EXPECTED

    @property
    def boots_original(self) -> bool:
        return self.listing is Listing.ORIGINAL

    @property
    def current(self) -> bool:
        """Whether the machine has not booted again since its last list."""
        return self.list_state is not ListState.OUTDATED

    @property
    def knows_kept_disks(self) -> bool:
        """Whether provd has just read the disks that stay, on the running system that it replaces.

        An old system on such a disk can keep the new one from booting.
        """
        return any(RUNNING_SYSTEM in (disk.contents or ()) for disk in self.chosen)

    @property
    def is_provisional(self) -> bool:
        """Whether a disk that provd has not seen could change what the names mean."""
        is_relative = any(form_of(name) in (NameForm.RULE, NameForm.KERNEL) for name in self.names)
        return is_relative and not self.by_operator and not all(disk.system for disk in self.chosen)

    def _check_complete(self, chosen: Sequence[Disk], found: DiskList) -> None:
        """Raise `UnclearDisk` if disks that provd had not seen could change the choice.

        The live system has fewer drivers than the installer, so it can miss a disk.
        """
        if self.list_state is ListState.UNCONFIRMED and (
            used := next((disk for disk in chosen if not disk.blank), None)
        ):
            raise UnclearDisk(
                f"{used.described} {_data(used)}, and the installer has not said whether there are more disks"
            )
        before = found.find_all(self.chosen_from.disks, self.chosen_from)
        if more := [disk.described for disk in found.disks if disk not in before and not disk.usb]:
            with suppress(UnclearDisk):
                if set(self._resolve(found)) == set(chosen):
                    return
            erased = "; ".join(disk.detailed for disk in chosen)
            raise UnclearDisk(f"provd had not seen {', '.join(more)} when it chose to erase {erased}")

    def _resolve(self, found: DiskList) -> tuple[Disk, ...]:
        """Return the disks that the plan's names mean in `found`.

        Raises `UnclearDisk` if they are ambiguous, or could erase data that an operator has to decide about.
        """
        if self.pick is not Pick.NAMED:
            return self._resolve_blank(found.disks)
        chosen = resolve(self.names, found.disks)
        if doubtful := ambiguously_named(self.names, chosen, found.disks):
            disk = doubtful[0]
            raise UnclearDisk(
                f"{disk.described} {_data(disk)}, and its name can belong to another disk at each boot"
            )
        for disk in chosen:
            is_spared = self._is_spared(disk) or (self.spares_used and not disk.blank)
            if is_spared and not _is_among(disk, stable_names(self.names)):
                raise UnclearDisk(f"{disk.described} {_data(disk)}, and the old system may have used it")
        return chosen

    def _resolve_blank(self, disks: Sequence[Disk]) -> tuple[Disk, ...]:
        """Return the named disks if they are blank and safe to erase, or raise `UnclearDisk`.

        With `ANY_BLANK`, other blank disks take their place if their number and sizes fit.
        """
        try:
            chosen = resolve(self.names, disks)
            problem = next(
                (f"{disk.described} {why}" for disk in chosen if (why := self._why_kept(disk))), ""
            )
        except UnclearDisk as exc:
            problem = str(exc)
            chosen = ()
        if not problem:
            return chosen
        if self.pick is not Pick.ANY_BLANK:
            raise UnclearDisk(problem)
        free = tuple(
            disk
            for disk in disks
            if disk.size and not is_emmc_or_sd(disk.device) and not self._why_kept(disk)
        )
        if len(free) != len(self.names):
            count = f"the system needs {len(self.names)} of the blank disks, and provd may take {len(free)}"
            raise UnclearDisk(f"{problem}; {count}" if chosen else count)
        # The installer refuses a mirror whose disks differ by more than a tenth.
        if min(disk.size for disk in free) < 0.9 * max(disk.size for disk in free):
            raise UnclearDisk("the blank disks differ in size")
        return free

    def _is_spared(self, disk: Disk) -> bool:
        """Whether the dead node may have had data on this disk, even if it looks blank."""
        return self.spared is None or _is_among(disk, self.spared)

    def _why_kept(self, disk: Disk) -> str:
        """Return why provd does not erase this disk without asking, like `is a USB drive`. Empty: it may."""
        if not disk.blank:
            return _data(disk)
        if self._is_spared(disk):
            return "looks blank, but the old system may have used it"
        return "is a USB drive" if disk.usb else ""

    @property
    def new_names(self) -> tuple[str, ...]:
        """The serial numbers of the disks that an operator or a replacement has put in place of `names`."""
        if not self.by_operator and self.pick is Pick.NAMED:
            return ()
        erased = self.erased
        among = self.latest.disks
        with suppress(UnclearDisk):
            if not self.by_operator and set(resolve(self.names, among)) == set(erased):
                return ()
        names = tuple(stable_name(disk, among) for disk in erased)
        return names if all(names) else ()

    def _find(self, disk: Disk, found: DiskList) -> Disk:
        """Return the entry in `found` for a chosen disk. Raises `UnclearDisk` if it cannot be recognized."""
        if (same := found.find(disk, self.chosen_from)) is not None:
            return same
        if stable_name(disk, self.chosen_from.disks):
            raise MissingDisk(f"the disk that was {disk.described} is missing, or shares its serial number")
        raise UnclearDisk(f"the disk that was {disk.described} has no serial number of its own")

    @property
    def question(self) -> str:
        """Why an operator has to select the disks. It is empty if nobody has to."""
        try:
            chosen = self.targets(self.seen) if self.seen is not None else ()
        except UnclearDisk as exc:
            return str(exc)
        if not (obstacles := self.obstacles):
            return ""
        erased = "; ".join(disk.detailed for disk in (*chosen, *self.pending))
        too = "; ".join(obstacle.disk.detailed for obstacle in obstacles)
        reasons = ". ".join(obstacle.reason for obstacle in obstacles)
        return f"{reasons}. The installation will erase {erased}. Decide whether to also erase {too}"

    @property
    def obstacles(self) -> list[DiskObstacle]:
        """The kept disks that may stop the new system from booting, and that no operator has decided about.

        There are none while the system disks are unclear.
        """
        if self.seen is None:
            return []
        try:
            erased = (*self.targets(self.seen), *self.pending)
        except UnclearDisk:
            return []
        accepted = self.seen.find_all(self.keep, self.chosen_from)
        kept = [disk for disk in self.seen.disks if disk not in erased]
        return [obstacle for obstacle in self.system.obstacles(erased, kept) if obstacle.disk not in accepted]

    @property
    def pending(self) -> tuple[Disk, ...]:
        """The disks of `latest` that the live system must erase before the installer gets its answer file."""
        return self.latest.find_all(self.erase_too, self.chosen_from)

    def needs_installer(self, found: DiskList) -> bool:
        """Whether an operator has selected a disk that only the installer lists, and `found` lacks."""
        missing = any(
            disk.contents is None and not found.find(disk, self.chosen_from) for disk in self.chosen
        )
        return self.by_operator and missing and not self.question and not self.erase_too

    @property
    def needs_restart(self) -> bool:
        """Whether the machine has to reboot after an operator's answer, because the installer already runs.

        The installer does not wait long for an operator.
        """
        return self.installer_disks is not None or self.list_state is ListState.UNCONFIRMED

    @property
    def latest(self) -> DiskList:
        """The machine's last disk list in this rebuild, or else the list from which they were chosen."""
        return self.seen or self.chosen_from

    @property
    def erased(self) -> tuple[Disk, ...]:
        """The disks of `latest` that the rebuild erases. There are none while a question is open."""
        if self.seen is None:
            return self.chosen
        return () if self.question else self.targets(self.seen)

    def after_list(self, found: DiskList) -> DiskSelection:
        """Return the selection after the machine has reported its disks.

        If they are clear and none were chosen, they are chosen now. An open question sets `asked`.
        """
        left = (
            disk for disk in self.erase_too if (now := found.find(disk, self.chosen_from)) and not now.blank
        )
        state = self.list_state if self.current else ListState.CURRENT
        after = evolve(self, seen=found, list_state=state, erase_too=tuple(left))
        if after.question:
            return evolve(after, asked=True)
        if self.chosen:
            return after
        return evolve(after, chosen=after.erased, chosen_from=found)

    def after_answer_request(self, new_boot: str) -> DiskSelection:
        """Return the selection after the installer requests its answer file, using the installer's disk list.

        `new_boot` names this boot if the live system has not done so.
        """
        listed = self.installer_disks
        if self.list_state is ListState.OUTDATED:
            return self if listed is None else self.after_list(DiskList(listed, new_boot))
        if listed is None:
            return evolve(self, list_state=ListState.UNCONFIRMED).after_list(self.latest)
        completed = DiskList(listed, self.latest.boot).completed_by(self.latest)
        return evolve(self, list_state=ListState.CURRENT).after_list(completed)

    def after_restart(self) -> DiskSelection:
        """Return the selection after the machine has rebooted, which makes its disk lists outdated."""
        return evolve(self, list_state=ListState.OUTDATED, installer_disks=None)

    def decided(
        self, keys: Sequence[str], erase_too: Sequence[str] = (), keep: Sequence[str] = ()
    ) -> DiskSelection:
        """Return the selection after an operator has chosen the system disks, and obstacles to erase or keep.

        Raises `Conflict` if no question is open, and `Invalid` for a bad choice.
        """
        if not self.question:
            raise Conflict("the rebuild does not wait for a selection of disks")
        by_key = {self.latest.key(disk): disk for disk in self.latest.disks}
        if unknown := [key for key in keys if key not in by_key]:
            raise Invalid(f"the machine has no disk {unknown[0]!r}", "disks")
        count = len(self.names)
        if len(set(keys)) != count or len(keys) != count:
            raise Invalid("select one disk" if count == 1 else f"select {count} different disks", "disks")
        for disk in filter(None, map(by_key.get, (*keys, *erase_too))):
            if _is_among(disk, self.moved_from):
                raise Invalid(f"a move never erases the old system disk, so keep {disk.described}", "disks")
        chosen = tuple(by_key[key] for key in keys)
        try:
            check_usable(disk.device for disk in chosen)
        except UnusableDisk as exc:
            raise Invalid(str(exc), "disks") from exc
        after = evolve(
            self,
            chosen=chosen,
            chosen_from=self.latest,
            by_operator=True,
            system=evolve(self.system, same_disks=False),
            erase_too=(),
            keep=(),
        )
        if self.obstacles and set(chosen) == set(self.targets(self.latest)):
            if not erase_too and not keep:
                raise Invalid(f"{self.question}: name it in erase_too or in keep", "erase_too")
            after = evolve(
                after, erase_too=self.pending, keep=self.latest.find_all(self.keep, self.chosen_from)
            )
        return after._with_obstacles_decided(erase_too, keep)

    def added_to(self, before: DiskSelection) -> list[Disk]:
        """Return the disks that this selection erases, and that `before` did not."""
        earlier = self.latest.find_all((*before.chosen, *before.erase_too), before.chosen_from)
        return [disk for disk in (*self.chosen, *self.erase_too) if disk not in earlier]

    def with_old_data(self, disks: Sequence[Disk]) -> list[Disk]:
        """Return the disks on which the old node may have had volumes.

        A replacement can bring a used disk along.
        """
        return [
            disk
            for disk in disks
            if not disk.blank and (not self.spared or disk.usb or self._is_spared(disk))
        ]

    @property
    def erased_unused(self) -> list[Disk]:
        """The disks that the rebuild erases, without those on which the node may have had volumes."""
        return [disk for disk in self.erased if not self.with_old_data([disk])]

    def _with_obstacles_decided(self, erase_too: Sequence[str], keep: Sequence[str]) -> DiskSelection:
        """Return the selection with the obstacle disks that have these keys marked to be erased or kept.

        Raises `Invalid` for a key that is no open obstacle, or is named twice.
        """
        undecided = {self.latest.key(obstacle.disk): obstacle.disk for obstacle in self.obstacles}

        def take(keys: Sequence[str], field: str) -> Iterator[Disk]:
            """Yield the obstacle disk for each key, and remove it from the undecided ones.

            Raises `Invalid`.
            """
            for key in keys:
                if key not in undecided:
                    raise Invalid(f"provd has not asked about {key[:80]!r}, or it is named twice", field)
                yield undecided.pop(key)

        return evolve(
            self,
            erase_too=(*self.erase_too, *take(erase_too, "erase_too")),
            keep=(*self.keep, *take(keep, "keep")),
        )

    def installed(self, reported: tuple[Disk, ...]) -> DiskList:
        """Return the disks in the installer's final report, completed with what is known about them."""
        return DiskList(reported, self.latest.boot if self.current else "").completed_by(self.latest)

    def is_confirmed_by(self, reported: tuple[Disk, ...]) -> bool:
        """Whether the installer has used exactly the selected disks."""
        found = self.installed(reported)
        used = {disk for disk in found.disks if disk.system}
        if self.chosen:
            return used == {found.find(disk, self.latest) for disk in self.erased}
        with suppress(UnclearDisk):
            named = resolve(self.names, [evolve(disk, system=False) for disk in found.disks])
            return {disk.device for disk in used} == {disk.device for disk in named}
        return False


def _is_among(disk: Disk, names: Sequence[str]) -> bool:
    """Whether one of the kernel names, links or serial numbers fits the disk."""
    return any(is_called(disk, name) for name in names)


def _data(disk: Disk) -> str:
    """Return a clause about the disk's data: `holds ZFS pool tank`, or `may hold data`."""
    return f"holds {in_words(disk.contents)}" if disk.contents else "may hold data"
