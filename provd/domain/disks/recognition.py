"""Recognizes a disk by its serial number and WWN, which udev, the kernel and Proxmox VE spell differently."""

import re
from collections.abc import Sequence

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import BY_ID, Form, form_of, parse_disk
from provd.domain.errors import Invalid

_PLACEHOLDER = re.compile(r"0*|f+|0?1234567(8(90?(a|ab|abc|abcd|abcde|abcdef)?)?)?|unknown|none")


def _plain(text: str) -> str:
    """One spelling of a serial number or WWN. It is empty for a placeholder."""
    plain = re.sub(r"[^0-9a-z]", "", re.sub(r"^(0x|naa\.|eui\.)", "", text.lower()))
    return "" if _PLACEHOLDER.fullmatch(plain) else plain


def _serial(disk: Disk) -> str:
    return _plain(disk.serial_number)


def _wwn(disk: Disk) -> str:
    return _plain(disk.wwn_id or disk.wwn)


def _identifiers(disk: Disk) -> set[str]:
    return {_serial(disk), _wwn(disk), _plain(disk.other_serial)} - {""}


def _own_identifiers(disk: Disk, among: Sequence[Disk]) -> set[str]:
    return {one for one in _identifiers(disk) if sum(one in _identifiers(other) for other in among) <= 1}


def is_unique(identifier: str, disk: Disk, among: Sequence[Disk]) -> bool:
    """Whether this serial number or WWN tells `disk` from the other disks of its machine."""
    return _plain(identifier) in _own_identifiers(disk, among)


def stable_name(disk: Disk, among: Sequence[Disk]) -> str:
    """A name that means this disk in every boot. It is empty if the disk has none."""
    for identifier in (disk.serial_number, disk.wwn_id or disk.wwn):
        for spelling in (identifier, _plain(identifier).upper()):
            if is_unique(spelling, disk, among) and _is_serial(spelling):
                return spelling
    return ""


def _is_serial(text: str) -> bool:
    try:
        return form_of(parse_disk(text)) is Form.SERIAL
    except Invalid:
        return False


def differ(one: Disk, other: Disk) -> bool:
    """Whether two reports are certainly about different disks."""
    if one.size and other.size and one.size != other.size:
        return True
    # Kernels choose between several kinds of WWN for an NVMe drive. These have different lengths.
    if len(_wwn(one)) == len(_wwn(other)) and _wwn(one) != _wwn(other):
        return True
    repeated = _serial(one) in _identifiers(other) or _serial(other) in _identifiers(one)
    return bool(_serial(one) and _serial(other)) and not repeated


def find_again(disk: Disk, before: Sequence[Disk], now: Sequence[Disk], *, same_boot: bool) -> Disk | None:
    """The disk in the list `now` that was `disk` in the list `before`. None: it is missing, or unclear."""
    own = _own_identifiers(disk, before)
    found = [one for one in now if own & _own_identifiers(one, now) and not differ(disk, one)]
    if not found and len(before) == len(now) == 1 and not own and not _identifiers(now[0]):
        found = [one for one in now if one.device == disk.device and not differ(disk, one)]
    if not found and same_boot and {one.device for one in before} == {one.device for one in now}:
        found = [one for one in now if one.device == disk.device and _may_be(disk, one)]
    return found[0] if len(found) == 1 else None


def _may_be(disk: Disk, later: Disk) -> bool:
    """The kernel has the serial number of a USB enclosure, while udev asks the drive in it."""
    return not differ(disk, later) or (disk.usb and later.usb and not disk.links and bool(later.links))


def is_called(disk: Disk, name: str) -> bool:
    """Whether the kernel name, link or serial number `name` fits this disk."""
    match form_of(name):
        case Form.LINK:
            return name in disk.links or _fits_link(disk, name.removeprefix(BY_ID))
        case Form.SERIAL:
            return _plain(name) in _identifiers(disk) or name == disk.serial_id
        case _:
            return name == disk.device


def _fits_link(disk: Disk, link: str) -> bool:
    """Without udev, a link is recognized by the serial number or WWN at its end."""
    bus, _, rest = link.partition("-")
    if rest == disk.serial_id:
        return True
    endings = [rest]
    if bus == "scsi":
        endings.append(rest[1:])  # The first character is the kind of identifier.
    elif bus == "usb":
        endings.append(rest.removesuffix("-0:0"))
    elif bus == "nvme":
        endings.append(rest.removesuffix("_1"))  # The number of any other namespace needs udev.
    parts = [ending.split("_") for ending in endings]
    return any(
        _plain("_".join(words[at:])) in _identifiers(disk) for words in parts for at in range(len(words))
    )
