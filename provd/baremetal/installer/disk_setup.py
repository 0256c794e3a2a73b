"""Tells the installer which disks to erase, by serial number wherever its answer file can say that.

The answer file has two ways. `disk-list` has kernel names like `sda`, which can mean another disk in each
boot. `filter` has one pattern for each udev property, and selects each disk that matches any of them. So each
disk of a RAID needs a property of its own: `{"ID_SERIAL_SHORT": "S1", "ID_SERIAL": "*S2*"}` is a mirror.
Source: the Proxmox installer 8.4 to 9.2, and udev's 60-persistent-storage.rules.
"""

import re
from collections.abc import Mapping, Sequence
from itertools import product

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import BY_ID, NameForm, family, form_of
from provd.domain.disks.recognition import is_placeholder, is_unique
from provd.domain.disks.resolution import UnclearDisk
from provd.domain.disks.selection import DiskSelection

PROPERTIES = ("ID_SERIAL_SHORT", "ID_SERIAL", "DEVLINKS", "ID_WWN_WITH_EXTENSION", "ID_WWN", "ID_SCSI_SERIAL")
"""The udev properties that can identify a disk.

Those with the serial number come first: the WWN of an NVMe drive can change with the kernel.
"""

MOST_UNSEEN_DISKS = 2
"""How many disks a filter can select if provd knows only their serial numbers."""

_UNCHANGED = re.compile(r"[A-Za-z0-9#+.:=@_-]+")
"""Characters that udev does not replace, and that are not special in a pattern."""

_COMPLETE_LINK = re.compile(r"((-0x|-eui\.|-3)([0-9a-f]{16}){1,2}|(_0x|-)[0-9a-f]{8}|-[0-9]+:[0-9]+)$")
"""Matches a link that ends with a number of fixed length, or a USB drive's LUN. In DEVLINKS, no pattern can
mark a link's end.
"""

Patterns = Mapping[str, str]


class InexpressibleDisks(UnclearDisk):
    """The disks are named by their serial numbers, but no filter matches exactly them."""


def disk_selector(selection: DiskSelection) -> dict[str, object]:
    """Return the answer file's key that selects the disks to erase: preferably `filter`, else `disk-list`.

    Raises `UnclearDisk` if neither can select exactly these disks.
    """
    if selection.question:
        raise UnclearDisk(selection.question)
    if selection.seen is None:  # Otherwise the machine's report has been checked for data.
        selection.check_data(selection.chosen)
    if pending := selection.pending:
        raise UnclearDisk(f"the live system has not erased {pending[0].described} yet. Reboot the machine")
    if selection.boots_original:
        return {"filter": _original_filter(selection)}
    if patterns := serial_filter(selection):
        return {"filter": patterns}
    return {"disk-list": _kernel_names(selection)}


def _kernel_names(selection: DiskSelection) -> list[str]:
    """Return the kernel names of the selected disks. Raises `UnclearDisk` if they could mean other disks."""
    devices = [disk.device for disk in selection.erased]
    if selection.current:  # The machine has reported them in this boot.
        return devices
    if selection.expects_list:
        raise UnclearDisk(
            "the machine did not report its disks in this boot. Reboot it, or name the disk by its serial "
            "number and rebuild the host"
        )
    if selection.chosen and len(selection.chosen) == len(selection.latest.disks):  # It has no others.
        return devices
    if not selection.chosen and all(form_of(name) is NameForm.KERNEL for name in selection.names):
        return list(selection.names)  # The owner has named them like that, and the checks have warned.
    names = ", ".join([disk.described for disk in selection.chosen] or selection.names)
    raise UnclearDisk(f"without the live system, the answer file cannot select exactly {names}")


def serial_filter(selection: DiskSelection) -> Patterns:
    """Return a udev filter that matches exactly the selected disks. Empty if there is no such filter."""
    if selection.chosen:
        return _combined([_filters_of_seen_disk(disk, selection.latest.disks) for disk in selection.erased])
    return _combined([_filters_of_name(name) for name in selection.names])


def _original_filter(selection: DiskSelection) -> Patterns:
    """Return the filter for the boot mode `original`, in which provd never sees the disks of this boot.

    Raises `UnclearDisk` unless each disk is named by a serial number that a filter can express.
    """
    if others := [name for name in selection.names if form_of(name) is not NameForm.SERIAL]:
        raise UnclearDisk(f"the boot mode original needs the serial number of each disk, not “{others[0]}”")
    if placeholders := [name for name in selection.names if is_placeholder(name)]:
        raise InexpressibleDisks(f"{placeholders[0]} is a placeholder, which several disks can have")
    if serial := _only_serial(selection):
        # virtio disks have it only in the second, and SAS disks only in the third.
        return dict.fromkeys(("ID_SERIAL_SHORT", "ID_SERIAL", "ID_SCSI_SERIAL"), serial)
    if not (patterns := serial_filter(selection)):
        names = ", ".join(selection.names)
        raise InexpressibleDisks(f"in the boot mode original, the answer file cannot select exactly {names}")
    return patterns


def _only_serial(selection: DiskSelection) -> str:
    """Return the serial number of the only selected disk, if provd may guess that udev has the same one.

    A wrong guess erases nothing, but the installer finds no disk. A running node has left its cluster by
    then, so provd does not guess for its system disk. Nor does it if it knows the udev properties.
    """
    if len(selection.names) != 1:
        return ""
    if not selection.chosen:
        return selection.names[0]
    disk = selection.chosen[0]
    may_guess = not disk.as_in_udev and not disk.system
    return (
        disk.serial_number
        if may_guess and _is_usable(disk.serial_number, disk, selection.latest.disks)
        else ""
    )


def _combined(options: Sequence[Sequence[Patterns]]) -> Patterns:
    """Choose one filter from each disk's options so that no udev property repeats, and merge them.

    Empty if that is impossible.
    """
    if len(options) > len(PROPERTIES):
        return {}
    for filters in product(*options):
        combined = {key: pattern for patterns in filters for key, pattern in patterns.items()}
        if len(combined) == sum(map(len, filters)):
            return combined
    return {}


def _filters_of_seen_disk(disk: Disk, among: Sequence[Disk]) -> list[Patterns]:
    """Return the alternative filters that match `disk` and no other disk of `among`, the best one first."""
    if not disk.as_in_udev:
        return []
    patterns = _serial_patterns(disk, among)
    for key, wwn in (("ID_WWN", disk.wwn), ("ID_WWN_WITH_EXTENSION", disk.wwn_id)):
        if _is_usable(wwn, disk, among) and all(wwn != other.wwn for other in among if other != disk):
            patterns[key] = wwn
    return [{key: patterns[key]} for key in PROPERTIES if key in patterns]


def _serial_patterns(disk: Disk, among: Sequence[Disk]) -> dict[str, str]:
    """Return a pattern for each udev property that contains the disk's serial number, and matches only it."""
    if not _is_usable(serial := disk.serial_number, disk, among):
        return {}
    patterns = {"ID_SERIAL_SHORT": serial} if disk.serial else {}
    is_part_of_another = any(
        serial in " ".join((other.model, other.serial, other.serial_id, other.wwn, *other.links))
        for other in among
        if other != disk
    )
    if allows_wildcards := len(serial) >= 6 and not is_part_of_another:
        patterns |= dict.fromkeys(("ID_SERIAL", "DEVLINKS"), f"*{serial}*")
    # The exact value is better, except for NVMe: only newer releases of udev append its namespace.
    if _UNCHANGED.fullmatch(disk.serial_id) and not (allows_wildcards and family(disk.device) == "nvme"):
        patterns["ID_SERIAL"] = disk.serial_id
    return patterns


def _is_usable(value: str, disk: Disk, among: Sequence[Disk]) -> bool:
    """Whether a serial number or WWN can stand in a pattern as it is, and only this disk has it."""
    return _UNCHANGED.fullmatch(value) is not None and is_unique(value, disk, among)


def _filters_of_name(name: str) -> list[Patterns]:
    """Return the alternative udev filters for a disk known only by its serial number or /dev/disk/by-id link.

    provd has never seen this disk, so its serial number can be the beginning of another one. Empty for a
    placeholder, and for any other kind of name.
    """
    if form_of(name) is NameForm.SERIAL and not is_placeholder(name):
        return [{"ID_SERIAL_SHORT": name}, {"ID_SERIAL": f"*_{name}", "DEVLINKS": f"*_{name}_1*"}]
    if form_of(name) is not NameForm.LINK:
        return []
    bus, _, rest = name.removeprefix(BY_ID).partition("-")
    if is_placeholder(rest):
        return []
    by_link: list[Patterns] = [{"DEVLINKS": f"*{name}*"}] if _COMPLETE_LINK.search(name) else []
    serial = rest.rpartition("_")[2]
    by_serial: list[Patterns] = [] if is_placeholder(serial) else [{"ID_SERIAL_SHORT": serial}]
    if bus == "wwn":
        return [{"ID_WWN_WITH_EXTENSION": rest}, *by_link]
    if bus == "nvme" and rest.startswith(("eui.", "nvme.", "uuid.")):
        return [{"ID_WWN": rest}, *by_link]
    if bus == "nvme":
        namespace = "" if re.search("_[0-9]{1,3}$", rest) else "_1"
        return [{"ID_SERIAL": rest + namespace}, {"DEVLINKS": f"*{name}{namespace}*"}]
    if bus == "ata":
        return [{"ID_SERIAL": rest}, *by_serial]
    if bus == "virtio" or (bus == "scsi" and rest.startswith("3")):
        return [{"ID_SERIAL": rest}, *by_link]
    return by_link or by_serial
