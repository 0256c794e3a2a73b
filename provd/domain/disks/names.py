"""The ways to name a disk in a plan: kernel name, link in /dev/disk/by-id, serial number, or rule."""

import re
from collections.abc import Iterable
from enum import Enum, auto

from provd.domain.errors import Invalid

BY_ID = "/dev/disk/by-id/"

_KERNEL = r"(sd|hd|vd|xvd)[a-z]{1,3}|(nvme)[0-9]{1,3}n[0-9]{1,3}|(mmcblk)[0-9]{1,3}"
_PARTITION = re.compile(
    r"(/dev/)?((sd|hd|vd|xvd)[a-z]{1,3}[0-9]{1,3}|(nvme[0-9]+n|mmcblk)[0-9]+p[0-9]+)|.*-part[0-9]+"
)
_LINK = re.compile(r"[a-z0-9]+-[A-Za-z0-9#+.:=@_-]{1,240}")
_BUS = re.compile(r"(ata|nvme|scsi|wwn|usb|virtio|mmc)-.*")
_NO_DISK = re.compile(r"(dm|md|lvm)-.*")
_SERIAL = re.compile(r"[A-Za-z0-9][A-Za-z0-9#+.:=@_-]{2,127}")
SYSTEM_DISK = "system disk"
"""The rule for machines of any kind: the disk of the installed system, or the only disk."""
_RULE = re.compile(r"(smallest|largest|system(?=[ _-]+disk$))(?:[ _-]+(disk|nvme|ssd|hdd))?")


class NameForm(Enum):
    KERNEL = auto()
    """`/dev/sda`. Linux gives out these names in a different order at each boot."""
    LINK = auto()
    SERIAL = auto()
    RULE = auto()
    """`smallest nvme`"""


def parse_disk(text: str) -> str:
    """Return the canonical form of a disk's path, link, serial number or rule.

    Raises `Invalid` for anything that names no whole disk.
    """
    name = text.strip()
    if rule := _RULE.fullmatch(name.lower()):
        return f"{rule[1]} {rule[2] or 'disk'}"
    if _PARTITION.fullmatch(name):
        raise Invalid(f"{name[:80]!r} is a partition: the installer takes whole disks", "disk")
    if re.fullmatch(_KERNEL, name):
        raise Invalid(f"{name!r} is not a disk: write the whole path, like /dev/{name}", "disk")
    if name.startswith(BY_ID) or _BUS.fullmatch(name):
        link = name.removeprefix(BY_ID)
        if _NO_DISK.fullmatch(link):
            raise Invalid(
                f"{name[:80]!r} names a volume, which an installation removes: name its disk", "disk"
            )
        if _LINK.fullmatch(link):
            return BY_ID + link
    elif family(name) or _SERIAL.fullmatch(name):
        return name
    raise Invalid(
        f"{text[:80]!r} is not a disk: write its serial number, its link in /dev/disk/by-id, the whole path "
        "like /dev/nvme0n1, or a rule: smallest or largest, then disk, nvme, ssd or hdd; or system disk",
        "disk",
    )


def form_of(name: str) -> NameForm:
    """Return whether a canonical disk name is a kernel name, a link, a serial number or a rule."""
    if name.startswith("/"):
        return NameForm.LINK if name.startswith(BY_ID) else NameForm.KERNEL
    return NameForm.RULE if _RULE.fullmatch(name) else NameForm.SERIAL


def stable_names(names: Iterable[str]) -> tuple[str, ...]:
    """Return those of the names that mean one disk in each boot: serial numbers and links."""
    return tuple(name for name in names if form_of(name) in (NameForm.SERIAL, NameForm.LINK))


def is_emmc_or_sd(name: str) -> bool:
    """Whether a kernel name or link is that of an eMMC or SD card."""
    return family(name) == "mmcblk" or name.startswith(f"{BY_ID}mmc-")


def family(device: str) -> str:
    """Return the prefix of a kernel name, like `sd` for /dev/sda. Empty: it is no kernel name.

    Disks of one family can get each other's names.
    """
    found = re.fullmatch(f"/dev/(?:{_KERNEL})", device)
    return found[1] or found[2] or found[3] if found else ""


def whole_disk(path: str) -> str:
    """Return the link of the disk for that of a partition, and any other name as it is."""
    return re.sub(r"-part\d+$", "", path) if path.startswith(BY_ID) else path
