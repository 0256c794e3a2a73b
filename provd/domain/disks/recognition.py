"""Recognizes a disk by its serial number and WWN, which udev, the kernel and Proxmox VE spell differently."""

import re
from collections.abc import Sequence

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import BY_ID, NameForm, form_of, parse_disk
from provd.domain.errors import Invalid

_PLACEHOLDER = re.compile(r"0*|f+|0?1234567(8(90?(a|ab|abc|abcd|abcde|abcdef)?)?)?|unknown|none")


def _plain(text: str) -> str:
    """Normalize a serial number or WWN for comparison. The result is empty for a placeholder."""
    plain = re.sub(r"[^0-9a-z]", "", re.sub(r"^(0x|naa\.|eui\.)", "", text.lower()))
    return "" if _PLACEHOLDER.fullmatch(plain) else plain


def is_placeholder(serial: str) -> bool:
    """Whether many disks have this in place of a serial number, like 0123456789ABCDEF."""
    return not _plain(serial)


def _serial(disk: Disk) -> str:
    """Return the disk's normalized serial number. Empty: it has none."""
    return _plain(disk.serial_number)


def _wwn(disk: Disk) -> str:
    """Return the disk's normalized WWN. Empty: it has none."""
    return _plain(disk.wwn_id or disk.wwn)


def _identifiers(disk: Disk) -> set[str]:
    return {_serial(disk), _wwn(disk), _plain(disk.other_serial)} - {""}


def _own_identifiers(disk: Disk, among: Sequence[Disk]) -> set[str]:
    """Return the serial numbers and WWN of the disk that no other disk in `among` has."""
    return {name for name in _identifiers(disk) if sum(name in _identifiers(other) for other in among) <= 1}


def is_unique(identifier: str, disk: Disk, among: Sequence[Disk]) -> bool:
    """Whether this serial number or WWN tells `disk` from the other disks of its machine."""
    return _plain(identifier) in _own_identifiers(disk, among)


def stable_name(disk: Disk, among: Sequence[Disk]) -> str:
    """Return a serial number or WWN that means only this disk, in every boot. Empty: it has none."""
    for identifier in (disk.serial_number, disk.wwn_id or disk.wwn):
        for spelling in (identifier, _plain(identifier).upper()):
            if is_unique(spelling, disk, among) and _is_serial(spelling):
                return spelling
    return ""


def _is_serial(text: str) -> bool:
    """Whether a plan would read this text as a serial number, and not as a path, link or rule."""
    try:
        return form_of(parse_disk(text)) is NameForm.SERIAL
    except Invalid:
        return False


def differ(disk: Disk, other: Disk) -> bool:
    """Whether two reports are certainly about different disks."""
    if disk.size and other.size and disk.size != other.size:
        return True
    # Kernels choose between several kinds of WWN for an NVMe drive. These have different lengths.
    if len(_wwn(disk)) == len(_wwn(other)) and _wwn(disk) != _wwn(other):
        return True
    repeated = _serial(disk) in _identifiers(other) or _serial(other) in _identifiers(disk)
    return bool(_serial(disk) and _serial(other)) and not repeated


def find_again(disk: Disk, before: Sequence[Disk], now: Sequence[Disk], *, same_boot: bool) -> Disk | None:
    """Return the disk in the list `now` that was `disk` in the list `before`. None: missing, or unclear."""
    own = _own_identifiers(disk, before)
    found = [later for later in now if own & _own_identifiers(later, now) and not differ(disk, later)]
    if not found and len(before) == len(now) == 1 and not own and not _identifiers(now[0]):
        found = [later for later in now if later.device == disk.device and not differ(disk, later)]
    if not found and same_boot and {earlier.device for earlier in before} == {later.device for later in now}:
        found = [later for later in now if later.device == disk.device and _may_be(disk, later)]
    return found[0] if len(found) == 1 else None


def _may_be(disk: Disk, later: Disk) -> bool:
    """Whether two reports may be about the same disk, allowing for another serial number on USB.

    The kernel has the serial number of a USB enclosure, while udev asks the drive in it.
    """
    return not differ(disk, later) or (disk.usb and later.usb and not disk.links and bool(later.links))


def is_called(disk: Disk, name: str) -> bool:
    """Whether the kernel name, link or serial number `name` fits this disk."""
    match form_of(name):
        case NameForm.LINK:
            return name in disk.links or _fits_link(disk, name.removeprefix(BY_ID))
        case NameForm.SERIAL:
            return _plain(name) in _identifiers(disk) or name == disk.serial_id
        case _:
            return name == disk.device


def _fits_link(disk: Disk, link: str) -> bool:
    """Whether a name in /dev/disk/by-id ends in the disk's serial number or WWN.

    This recognizes a link without udev.
    """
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
