"""A disk of the API as people read it, in a plan and in a command."""

from collections.abc import Iterable, Sequence
from typing import ReadOnly, TypedDict

from provd.domain.text.wording import size


class _Disk(TypedDict):
    device: ReadOnly[str]
    model: ReadOnly[str]
    serial: ReadOnly[str]
    size: ReadOnly[int]
    usb: ReadOnly[bool]


class _InspectedDisk(TypedDict):
    contents: ReadOnly[Sequence[str] | None]
    unusable: ReadOnly[str]


def describe_contents(disk: _InspectedDisk) -> str:
    """Return what a disk holds as text: its contents, `blank` or `unknown`. It marks an unusable disk."""
    held = "unknown" if disk["contents"] is None else ", ".join(disk["contents"]) or "blank"
    return f"{held} ({disk['unusable']})" if disk["unusable"] else held


def describe_disk(disk: _Disk) -> str:
    """Return a disk's device name, followed by its model, serial number, size and `USB`, where they apply."""
    capacity = size(disk["size"]) if disk["size"] else ""
    about = ", ".join(filter(None, [disk["model"], disk["serial"], capacity, "USB" if disk["usb"] else ""]))
    return f"{disk['device']} ({about})" if about else disk["device"]


def erasure(hostname: str, disks: Iterable[_Disk], also: str = "") -> str:
    """Return the sentence that names the disks to erase. `also` is added to its end."""
    named = ", ".join(map(describe_disk, disks)) or "those that you select when it has reported them"
    return f"This erases disks of {hostname}: {named}{also}."
