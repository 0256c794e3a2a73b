"""The disks that one rebuild may erase, and what the machine has reported since they were chosen."""

from collections.abc import Sequence
from contextlib import suppress

from attrs import evolve, frozen

from provd.domain.disks.recognition import find_again, stable_name
from provd.domain.disks.resolution import MissingDisk, UnclearDisk, chosen_by_chance, resolve
from provd.domain.errors import Conflict, Invalid
from provd.domain.machines.hardware import Disk

DECISION_SECONDS = 4 * 3600.0
"""How much longer the installer is offered once provd has asked which disk to erase."""


@frozen
class DiskList:
    """All disks of a machine, with the kernel names of one boot."""

    disks: tuple[Disk, ...] = ()
    boot: str = ""
    """Identifies that boot. It is empty for a list from before the rebuild."""

    def key(self, disk: Disk) -> str:
        """How an operator selects the disk. Without a stable name, the key is only valid in this boot."""
        return stable_name(disk, self.disks) or f"{disk.device}@{self.boot}"

    def find(self, disk: Disk, earlier: "DiskList") -> Disk | None:
        same_boot = bool(self.boot) and self.boot == earlier.boot
        return find_again(disk, earlier.disks, self.disks, same_boot=same_boot)

    def completed_by(self, earlier: "DiskList") -> "DiskList":
        """The installer reports neither sizes nor what is in partitions."""
        known = {self.find(disk, earlier): disk for disk in earlier.disks}
        disks = (
            evolve(disk, size=old.size, rotational=old.rotational, contents=old.contents)
            if (old := known.get(disk))
            else disk
            for disk in self.disks
        )
        return DiskList(tuple(disks), self.boot)


@frozen(kw_only=True)
class DiskSelection:
    names: tuple[str, ...]
    """The disks as the plan named them when the rebuild started."""
    chosen: tuple[Disk, ...] = ()
    """Only an operator changes them. Empty: the names are resolved when the machine reports its disks."""
    chosen_from: DiskList = DiskList()
    expects_list: bool = False
    """The checks have promised that provd sees the disks before the installer gets its answer file."""
    only_blank: bool = False
    """The names are from before a change of hardware, so an operator has to select a disk with data."""
    seen: DiskList | None = None
    """The last list of the machine during this rebuild."""
    current: bool = False
    """The machine has not booted again since `seen`."""
    installer_disks: tuple[Disk, ...] | None = None
    """What the installer has listed in this boot. It counts once its machine is known to be the host."""
    asked: bool = False
    """provd has asked an operator at least once."""
    network_entries: tuple[int, ...] = ()
    """The UEFI entries for network boot that come before the disks, until the installer changes that."""

    @classmethod
    def shown(
        cls, names: Sequence[str], known: Sequence[Disk] | None, *, expects_list: bool = False
    ) -> "DiskSelection":
        """With the disks that `names` mean among those that are known before the rebuild."""
        selection = cls(names=tuple(names), expects_list=expects_list)
        with suppress(UnclearDisk):
            disks = tuple(known or ())
            return evolve(selection, chosen=resolve(names, disks), chosen_from=DiskList(disks))
        return selection

    def targets(self, found: DiskList) -> tuple[Disk, ...]:
        """The disks to erase, as `found` has them. Raises `UnclearDisk`."""
        if self.chosen:
            return tuple(self._find(disk, found) for disk in self.chosen)
        chosen = resolve(self.names, found.disks)
        if self.only_blank and (used := next((disk for disk in chosen if not disk.blank), None)):
            data = f"holds {', '.join(used.contents)}" if used.contents else "may hold data"
            raise UnclearDisk(f"{used.described} {data}")
        if doubtful := chosen_by_chance(self.names, chosen, found.disks):
            disk = doubtful[0]
            data = f"holds {', '.join(disk.contents)}" if disk.contents else "may hold data"
            raise UnclearDisk(
                f"{disk.described} {data}, and its name can belong to another disk at each boot"
            )
        return chosen

    def _find(self, disk: Disk, found: DiskList) -> Disk:
        if (same := found.find(disk, self.chosen_from)) is not None:
            return same
        if stable_name(disk, self.chosen_from.disks):
            raise MissingDisk(f"the disk that was {disk.described} is missing, or shares its serial number")
        raise UnclearDisk(f"the disk that was {disk.described} has no serial number of its own")

    @property
    def question(self) -> str:
        """Why an operator has to select the disks. It is empty if nobody has to."""
        try:
            if self.seen is not None:
                self.targets(self.seen)
        except UnclearDisk as exc:
            return str(exc)
        return ""

    @property
    def latest(self) -> DiskList:
        return self.seen or self.chosen_from

    @property
    def erased(self) -> tuple[Disk, ...]:
        """The disks of `latest` that the rebuild erases. There are none while a question is open."""
        if self.seen is None:
            return self.chosen
        return () if self.question else self.targets(self.seen)

    def after_list(self, found: DiskList) -> "DiskSelection":
        after = evolve(self, seen=found, current=True)
        if after.question:
            return evolve(after, asked=True)
        return after if self.chosen else evolve(after, chosen=after.erased, chosen_from=found)

    def after_answer_request(self, new_boot: str) -> "DiskSelection":
        """Use the installer's list. `new_boot` names this boot if the live system has not done so."""
        if self.installer_disks is None:
            return self
        if self.current:
            return self.after_list(DiskList(self.installer_disks, self.latest.boot).completed_by(self.latest))
        return self.after_list(DiskList(self.installer_disks, new_boot))

    def after_restart(self) -> "DiskSelection":
        return evolve(self, current=False, installer_disks=None)

    def decided(self, keys: Sequence[str]) -> "DiskSelection":
        """After an operator's answer. Raises `Conflict` and `Invalid`."""
        if not self.question:
            raise Conflict("the rebuild does not wait for a selection of disks")
        by_key = {self.latest.key(disk): disk for disk in self.latest.disks}
        if unknown := [key for key in keys if key not in by_key]:
            raise Invalid(f"the machine has no disk {unknown[0]!r}", "disks")
        count = len(self.names)
        if len(set(keys)) != count or len(keys) != count:
            raise Invalid("select one disk" if count == 1 else f"select {count} different disks", "disks")
        return evolve(self, chosen=tuple(by_key[key] for key in keys), chosen_from=self.latest)

    def installed(self, reported: tuple[Disk, ...]) -> DiskList:
        """The disks in the installer's report, with what is known about them."""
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
