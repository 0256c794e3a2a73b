"""shim and GRUB for Secure Boot, from the Debian packages on the installer's ISO.

Firmware accepts shim, which Microsoft has signed. shim accepts only the GRUB and the kernel of its own
distribution. So the installer's kernel needs the shim of the same ISO.
"""

import tarfile
from collections.abc import Mapping
from contextlib import suppress
from io import BytesIO
from lzma import LZMAError
from typing import BinaryIO

from provd.baremetal.images.iso9660 import IsoVolume
from provd.domain.baremetal.boot_loaders import GRUB, SHIM
from provd.domain.errors import BadImage
from provd.domain.text.untrusted_json import one_line

PACKAGES = "/proxmox/packages"
SOURCES: Mapping[str, tuple[str, str]] = {
    SHIM: ("shim-signed_", "./usr/lib/shim/shimx64.efi.signed"),
    GRUB: ("grub-efi-amd64-signed_", "./usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed"),
}
"""The package that has each file, and its path there."""

LARGEST_PACKAGE = 16 << 20
LARGEST_MEMBER = 100 << 20
"""Of one unpacked file. The largest driver, amdgpu, has less than half."""
LARGEST_HEADER = 64 << 10
AR_MEMBER_HEADER = 60
"""The size of a member's header in an `ar` archive: the name in 16 bytes, the size in 10 bytes at 48
(deb(5)).
"""


class LimitedHeader(tarfile.TarInfo):
    """Refuses a long name or an extended header above `LARGEST_HEADER`, which `tarfile` would read whole."""

    def _proc_member(self, archive: tarfile.TarFile) -> object:
        if not self.isreg() and self.size > LARGEST_HEADER:
            raise BadImage(f"a package of the ISO has a header above the limit of {LARGEST_HEADER >> 10} KiB")
        return super()._proc_member(archive)  # type: ignore[misc]  # The method that subclasses extend.


def signed_loaders(volume: IsoVolume) -> dict[str, bytes]:
    """Extract signed shim and GRUB from the ISO's packages, by file name. Empty unless the ISO has both."""
    loaders = {}
    for name, (package, path) in SOURCES.items():
        for entry in volume.listing(PACKAGES):
            if entry.name.startswith(package):
                with suppress(BadImage, ValueError, KeyError, OSError, EOFError, LZMAError, tarfile.TarError):
                    loaders[name] = read_package(volume.read(entry, LARGEST_PACKAGE), path)
    return loaders if len(loaders) == len(SOURCES) else {}


def read_package(package: bytes, path: str) -> bytes:
    """Return the content of the file at `path` in a Debian package.

    Raises `KeyError` if there is no such file, and other errors if the package is damaged.
    """
    start, end = find_data_archive(BytesIO(package), 0, len(package))
    with tarfile.open(fileobj=BytesIO(package[start:end]), tarinfo=LimitedHeader) as files:
        if not (content := read_member(files, files.getmember(path))):
            raise KeyError(path)
        return content


def read_member(files: tarfile.TarFile, member: tarfile.TarInfo) -> bytes:
    """Return the content of a file in a package. Raises `BadImage` above `LARGEST_MEMBER`."""
    if member.size > LARGEST_MEMBER:
        raise BadImage(
            f"{one_line(member.name)} in a package of the ISO is too large: {member.size >> 20} MiB, "
            f"the limit is {LARGEST_MEMBER >> 20} MiB"
        )
    file = files.extractfile(member) if member.isfile() else None
    return file.read() if file is not None else b""


def find_data_archive(file: BinaryIO, start: int, size: int) -> tuple[int, int]:
    """Return the offsets of start and end of `data.tar` in the Debian package of `size` bytes at `start`.

    That archive has the package's files (deb(5)). Raises `tarfile.ReadError` if there is none.
    """
    at = start + len(b"!<arch>\n")
    end = start + size
    while at < end:
        file.seek(at)
        header = file.read(AR_MEMBER_HEADER)
        digits = header[48:58].strip()
        if not digits.isdigit():
            break
        at += AR_MEMBER_HEADER
        if header.startswith(b"data.tar"):
            return at, min(at + int(digits), end)
        at += int(digits) + int(digits) % 2
    raise tarfile.ReadError("it has no files")
