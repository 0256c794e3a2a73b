"""Finds the disks that the names of a plan mean in one list of a machine's disks."""

from collections import Counter
from collections.abc import Iterable, Sequence

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import SYSTEM_DISK, NameForm, family, form_of, is_emmc_or_sd
from provd.domain.disks.recognition import is_called
from provd.domain.errors import CannotInstall


class UnclearDisk(CannotInstall):
    """provd would have to guess. The message is a sentence without a full stop."""


class MissingDisk(UnclearDisk):
    """No disk has the name."""


class UnusableDisk(UnclearDisk):
    """The installer would erase it, and fail then."""


def check_usable(names: Iterable[str]) -> None:
    """Raise `UnusableDisk` if one of the names is an eMMC or SD card.

    The installers 8.4 to 9.2 do not know the names of such partitions.
    """
    if card := next(filter(is_emmc_or_sd, names), None):
        raise UnusableDisk(f"the installer cannot install on {card}, which is an eMMC or SD card")


def resolve(names: Sequence[str], disks: Sequence[Disk]) -> tuple[Disk, ...]:
    """Return one disk for each serial number, link, kernel name or rule in `names`. Raises `UnclearDisk`."""
    by_form = {form: [name for name in names if form_of(name) is form] for form in NameForm}
    found = [_only(name, disks) for name in (*by_form[NameForm.SERIAL], *by_form[NameForm.LINK])]
    for kind in dict.fromkeys(map(family, by_form[NameForm.KERNEL])):
        wanted = [name for name in by_form[NameForm.KERNEL] if family(name) == kind]
        system = [disk for disk in disks if disk.system and family(disk.device) == kind and disk not in found]
        found += _by_kernel_names(wanted, system, disks)
    for rule, count in Counter(by_form[NameForm.RULE]).items():
        found += _by_rule(rule, count, [disk for disk in disks if disk not in found])
    if twice := [disk for disk in found if found.count(disk) > 1]:
        raise UnclearDisk(f"{twice[0].described} is named twice")
    check_usable(disk.device for disk in found)
    return tuple(found)


def ambiguously_named(names: Sequence[str], chosen: Sequence[Disk], disks: Sequence[Disk]) -> list[Disk]:
    """Return the disks chosen by kernel name that may have data, and could have another name in another boot.

    A USB drive always counts, because it may only be plugged in for a while.
    """
    shared = {family(disk.device) for disk in disks if disk not in chosen}
    return [
        disk
        for disk in chosen
        if disk.device in names
        and (disk.usb or family(disk.device) in shared)
        and not (disk.system or disk.blank)
    ]


def _only(name: str, disks: Sequence[Disk]) -> Disk:
    """Return the one disk with this name. Raises `MissingDisk` for none, and `UnclearDisk` for several."""
    found = [disk for disk in disks if name in disk.links] or [
        disk for disk in disks if is_called(disk, name)
    ]
    if not found:
        raise MissingDisk(f"the machine has no disk {name}")
    if len(found) > 1:
        raise UnclearDisk(f"{name} matches more than one disk")
    return found[0]


def _by_kernel_names(names: Sequence[str], system: Sequence[Disk], disks: Sequence[Disk]) -> list[Disk]:
    """Return the disks that these kernel names mean. Raises `UnclearDisk`.

    They mean the disks of the installed system, if those can have these names in another boot.
    """
    if len(system) == len(names) and {disk.device for disk in disks} >= set(names):
        return list(system)
    return [_only(name, disks) for name in names]


def _system_disks(count: int, internal: Sequence[Disk], disks: Sequence[Disk]) -> list[Disk]:
    """Return the disks of the installed system or, without one, all internal disks.

    Raises `UnclearDisk` unless there are exactly `count`, and none is a USB drive. So a machine whose system
    is on a USB drive keeps its internal disks.
    """
    found = [disk for disk in disks if disk.system] or list(internal)
    if len(found) < count:
        raise MissingDisk(f"the machine has too few disks for the rule “{SYSTEM_DISK}”")
    if len(found) > count or any(disk.usb for disk in found):
        raise UnclearDisk(
            "the machine has several disks, and provd does not know which one is for the system"
        )
    return found


def _by_rule(rule: str, count: int, disks: Sequence[Disk]) -> list[Disk]:
    """Return the first `count` disks by a rule like `smallest nvme`. Raises `UnclearDisk` for a tie or too
    few.

    `count` is how often the plan has the rule. A rule never selects a USB drive.
    """
    order, kind = rule.split()
    internal = [disk for disk in disks if not disk.usb and (kind != "nvme" or family(disk.device) == kind)]
    if rule == SYSTEM_DISK:
        return _system_disks(count, internal, disks)
    if not all(disk.size for disk in internal):
        raise UnclearDisk(f"the rule “{rule}” needs the sizes of the disks, which are unknown")
    fitting = [disk for disk in internal if kind in ("disk", "nvme", "hdd" if disk.rotational else "ssd")]
    ranked = sorted(
        fitting, key=lambda disk: (disk.size * (-1 if order == "largest" else 1), not disk.system)
    )
    if len(ranked) < count:
        raise MissingDisk(f"the machine has too few disks for the rule “{rule}”")
    last = ranked[count - 1]
    if any((disk.size, disk.system) == (last.size, last.system) for disk in ranked[count:]):
        raise UnclearDisk(f"the rule “{rule}” fits several disks of the same size")
    return ranked[:count]
