"""Which disks the owner must not select in the installer.

Source: `create_raid_disk_grid` and `get_device_desc` in `proxinstall`, and `unconfigured.sh` (pve-installer).
"""

from collections.abc import Iterator, Sequence
from typing import TypedDict

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import RUNNING_SYSTEM, in_words

GIB = 1 << 30
TIB = 1 << 40


class SparedDisk(TypedDict):
    model: str
    size: str
    """As the installer writes it."""
    serial: str
    system: bool
    """The old system is on it."""
    holds: str


def spared_disks(disks: Sequence[Disk]) -> list[SparedDisk]:
    """Return the sheet's rows for the disks that the owner must not select, with old system disks last.

    All disks are listed: one that a guest uses without a file system can look blank.
    """
    return [
        SparedDisk(
            model=disk.model or "unknown",
            size=_size(disk.size),
            serial=disk.serial_number or "unknown",
            system=disk.system,
            holds=_holds(disk),
        )
        for disk in sorted(disks, key=lambda disk: disk.system)
    ]


def _size(count: int) -> str:
    """Format a number of bytes in GiB or TiB, as the installer does. 0 gives `unknown`."""
    if not count:
        return "unknown"
    return f"{count / TIB:.2f} TiB" if count >= TIB else f"{count / GIB:.2f} GiB"


def _holds(disk: Disk) -> str:
    """Describe in words what the disk holds: the old system, other data, or unknown contents."""
    data = in_words(content for content in disk.contents or () if content != RUNNING_SYSTEM)
    if disk.system:
        return ", ".join(filter(None, ["the old system", data]))
    return data or "unknown contents"


def disk_advice(disks: Sequence[Disk], *, had_system: bool) -> Iterator[str]:
    """Yield the sheet's advice on how to select the right disk in the installer and spare the others."""
    if disks:
        yield (
            "Select only the new disk. The list lacks disks that were added later, and those behind a "
            "controller that is passed to a guest."
        )
    else:
        yield "provd does not know the disks of this machine. Select only a disk that you know to be empty."
    yield "For ZFS and btrfs, the installer selects ALL disks. Set each other one to `do not use`."
    yield (
        "The installer shows no serial numbers. Press Ctrl+Alt+F3 there, and run "
        "`lsblk -d -o NAME,MODEL,SIZE,SERIAL`. Alt+F4 leads back, in text mode Alt+F1. Or unplug the "
        "other disks, and connect them again before you go on in provd."
    )
    if had_system:
        yield "Take the old system disk out, and keep it: it can hold the only copy of a guest."
    yield (
        "If the installer asks to rename `pve` or `rpool`, a disk of an old system is still connected. "
        "Cancel, and take it out. If you agree, its data stays, but that system no longer starts."
    )
