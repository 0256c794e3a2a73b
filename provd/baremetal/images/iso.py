"""Checks a Proxmox ISO and prepares it for unattended installation over the network.

The installer reads the answer URL from /auto-installer-mode.toml on the ISO. The prepared ISO has a
placeholder of `MODE_FILE_SIZE` bytes at a known offset, which is replaced while the image is served.
A new URL needs no new copy of the ISO.
"""

import re
from collections.abc import Mapping, Sequence
from typing import BinaryIO

from attrs import frozen

from provd.baremetal.images.installer_mode import MODE_FILE_SIZE, version_of
from provd.baremetal.images.iso9660 import IsoEntry, IsoVolume, Patch
from provd.domain.baremetal.processors import Processor, processor_of_kernel
from provd.domain.errors import BadImage
from provd.domain.provisioning.products import LABELS, UNSUPPORTED, Product, installer_release
from provd.domain.text.untrusted_json import one_line

KERNEL = "/boot/linux26"
INITRD = "/boot/initrd.img"
INFO = "/.cd-info"
UNATTENDED_MARK = "/auto-installer-capable"
"""Marks ISOs that support unattended installation, since PVE 8.2."""
MARKS = ("/proxmox", KERNEL, INITRD)

MODE_FILE = "auto-installer-mode.toml"
MODE_FILE_IDENTIFIER = b"AUTO_INSTALLER_MODE.TOML;1"
PLACEHOLDER = b"# provd lays its own content over this when it serves the image.\n".ljust(
    MODE_FILE_SIZE, b"\n"
)
"""The content of the mode file in a prepared ISO. It has no mode, so an installer that reads it by mistake
stops.

Imported images contain it, so it must never change.
"""

LARGEST_INFO = 4096
LARGEST_BOOT_FILE = 1 << 30
"""The largest kernel or initrd in bytes. They must fit into memory."""

INFO_LINE = re.compile(r"""([A-Z]+)=['"]?([^'"]*)['"]?\s*""")
WORD = re.compile(r"[0-9A-Za-z][0-9A-Za-z.+~_-]{0,39}")
RELEASE = re.compile(r"[0-9]{1,3}\.[0-9]{1,3}[0-9A-Za-z.+~-]{0,20}")


@frozen(kw_only=True)
class ProxmoxIso:
    """The properties of an ISO, and the changes that prepare it."""

    name: str
    """Name as in Proxmox downloads: "proxmox-ve_9.2-1"."""
    product: str
    """One of `Product`."""
    release: str
    """The release, such as `9.2-1`."""
    size: int
    """Size of the original file in bytes."""
    kernel: IsoEntry
    initrd: IsoEntry
    patches: Sequence[Patch]
    """The changes that prepare it. All are in the image or directly after its end."""
    mode_offset: int
    prepared_size: int


def inspect(file: BinaryIO) -> ProxmoxIso:
    """Read the properties of an ISO. Raises `BadImage` if provd cannot install from it."""
    volume = IsoVolume(file)
    info = _read_info(volume)
    product = info.get("PRODUCT", "")
    release = f"{info.get('RELEASE', '')}-{info.get('ISORELEASE', '')}"
    if product not in LABELS:
        called = one_line(info.get("PRODUCTLONG") or product or "an unknown product", 60)
        raise BadImage(f"the image contains {called}. provd installs {', '.join(LABELS.values())}")
    label = Product(product).label
    if not RELEASE.fullmatch(release):
        raise BadImage(f"the image has an invalid {label} release: {one_line(release, 60)}")
    if volume.find(UNATTENDED_MARK) is None or installer_release(product, version_of(release)) == UNSUPPORTED:
        raise BadImage(
            f"{label} {release} has no unattended installation that provd supports. Use a newer release"
        )
    for mark in MARKS:
        if volume.find(mark) is None:
            raise BadImage(f"the image has no {mark}. It is not an original Proxmox installer")
    patches, mode_offset = volume.plan_file(MODE_FILE, MODE_FILE_IDENTIFIER, PLACEHOLDER)
    iso_name = info.get("ISONAME", "")
    kernel = _boot_file(volume, KERNEL)
    processor = processor_of_kernel(next(volume.pieces(kernel))) or Processor.AMD64
    return ProxmoxIso(
        name=f"{iso_name if WORD.fullmatch(iso_name) else 'proxmox-ve'}_{release}{processor.suffix}",
        product=product,
        release=release,
        size=volume.file_size,
        kernel=kernel,
        initrd=_boot_file(volume, INITRD),
        patches=patches,
        mode_offset=mode_offset,
        prepared_size=max(patch.offset + len(patch.data) for patch in patches),
    )


def mode_file_offset(file: BinaryIO) -> int:
    """Return the offset of the mode file's placeholder in a prepared ISO, found by its path.

    Raises `BadImage` if it is not there.
    """
    volume = IsoVolume(file)
    entry = volume.find(MODE_FILE)
    if entry is None or volume.read(entry, MODE_FILE_SIZE) != PLACEHOLDER:
        raise BadImage(f"the prepared image has no /{MODE_FILE} from provd")
    return entry.offset


def patched(start: int, piece: bytes, patches: Sequence[Patch]) -> bytes:
    """Apply `patches` to `piece`, which starts at offset `start` of the image."""
    changed: bytearray | None = None
    for patch in patches:
        first = max(patch.offset, start)
        last = min(patch.offset + len(patch.data), start + len(piece))
        if first < last:
            changed = changed or bytearray(piece)
            changed[first - start : last - start] = patch.data[first - patch.offset : last - patch.offset]
    return piece if changed is None else bytes(changed)


def _boot_file(volume: IsoVolume, path: str) -> IsoEntry:
    """Return the ISO's entry for a kernel or initrd.

    Raises `BadImage` if it is missing, unusable or truncated.
    """
    entry = volume.find(path)
    if entry is None or entry.is_directory or entry.in_pieces or not 0 < entry.size <= LARGEST_BOOT_FILE:
        raise BadImage(f"{path} in the image is not bootable")
    if entry.offset + entry.size > volume.size:
        raise BadImage(f"{path} in the image is truncated. Download the image again")
    return entry


def _read_info(volume: IsoVolume) -> Mapping[str, str]:
    """Return the variables in the ISO's /.cd-info, such as PRODUCT and RELEASE. Raises `BadImage`."""
    entry = volume.find(INFO)
    if entry is None or entry.is_directory:
        raise BadImage("this ISO image is not from Proxmox")
    text = volume.read(entry, LARGEST_INFO).decode(errors="replace")
    lines = (INFO_LINE.fullmatch(line) for line in text.splitlines())
    return {line[1]: line[2] for line in lines if line}
