"""The files that start an installer: kernel, initrd, ISO, and initrd and ISO merged into one.

A prepared ISO reserves space for `auto-installer-mode.toml`, which has the answer URL. It is filled in while
the ISO is served, so a new URL needs no new ISO.

The installer's initrd looks for `/proxmox.iso` in the initrd before it searches disks (PVE 8.2 to 9.2). EFI
builds of iPXE since May 2021 can add it as a second initrd. `installer.img` already contains it and works
with every boot loader.
"""

import os
import stat
from collections.abc import Mapping
from hashlib import blake2b
from pathlib import Path

from attrs import frozen

from provd.baremetal.images.composite_file import CompositeFile, Extent, Part
from provd.baremetal.images.installer_mode import MODE_FILE_SIZE
from provd.baremetal.live_system import cpio
from provd.domain.errors import BadImage

KERNEL = "vmlinuz"
INITRD = "initrd.img"
ISO = "proxmox.iso"
MERGED = "installer.img"

LARGEST_ISO = 0xFFFF_FFFF
"""The largest ISO in bytes. The size of a file in an initrd has 8 hexadecimal digits (cpio(5))."""


def installer_files(directory: Path, mode_offset: int, mode_file: bytes) -> Mapping[str, CompositeFile]:
    """Return kernel, initrd, ISO and merged initrd by name, without reading the files in `directory`.

    `mode_file` replaces the ISO's bytes at `mode_offset`. Raises `BadImage`.
    """
    kernel, initrd, iso = (find(directory / name) for name in (KERNEL, INITRD, ISO))
    if len(mode_file) != MODE_FILE_SIZE:
        raise BadImage(f"the mode file must have {MODE_FILE_SIZE} bytes, not {len(mode_file)}")
    if not 0 <= mode_offset <= iso.size - MODE_FILE_SIZE:
        raise BadImage(f"{iso.path} is truncated: the mode file is missing. Import the image again")
    if iso.size > LARGEST_ISO:
        raise BadImage(f"{iso.path} is too large: {iso.size} bytes, the limit is 4 GiB")

    behind = mode_offset + MODE_FILE_SIZE
    disc: tuple[Part, ...] = (
        Extent(iso.path, 0, mode_offset),
        mode_file,
        Extent(iso.path, behind, iso.size - behind),
    )
    # The kernel ignores archives that are not aligned to 4 bytes (init/initramfs.c).
    head = cpio.padding(initrd.size) + cpio.header(cpio.file(ISO, b""), iso.size)
    tail = cpio.padding(iso.size) + cpio.archive(())
    return {
        KERNEL: CompositeFile((kernel.whole,), etag(KERNEL, kernel)),
        INITRD: CompositeFile((initrd.whole,), etag(INITRD, initrd)),
        ISO: CompositeFile(disc, etag(ISO, iso, mode_file)),
        MERGED: CompositeFile((initrd.whole, head, *disc, tail), etag(MERGED, initrd, iso, mode_file)),
    }


@frozen
class FileStat:
    """Size and modification time of a file."""

    path: Path
    size: int
    changed: int
    """Modification time in nanoseconds."""

    @property
    def whole(self) -> Extent:
        """The extent that covers the whole file."""
        return Extent(self.path, 0, self.size)


def find(path: Path) -> FileStat:
    """Return size and modification time of a file.

    Raises `BadImage` if it is missing, empty or not regular.
    """
    try:
        status = os.stat(path)
    except OSError as exc:
        raise BadImage(f"cannot read {path}: {(exc.strerror or str(exc)).lower()}") from exc
    if not stat.S_ISREG(status.st_mode) or not status.st_size:
        raise BadImage(f"{path} is empty or not a file. Import the image again")
    return FileStat(path, status.st_size, status.st_mtime_ns)


def etag(name: str, *sources: FileStat | bytes) -> str:
    """Return an HTTP ETag that changes whenever a source may have changed.

    For a file it uses size and time, because an ISO is too large to hash.
    """
    digest = blake2b(name.encode(), digest_size=16)
    for source in sources:
        known = f" {source.size} {source.changed}".encode() if isinstance(source, FileStat) else source
        digest.update(known)
    return f'"{digest.hexdigest()}"'
