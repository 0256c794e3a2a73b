"""The processors for which Proxmox publishes installers."""

from collections.abc import Mapping
from enum import StrEnum


class Processor(StrEnum):
    """A processor architecture by its name in Debian, as in the names of ISOs."""

    AMD64 = "amd64"
    ARM64 = "arm64"

    @property
    def suffix(self) -> str:
        """What follows the release in the name of an ISO: `-arm64`, or nothing for amd64."""
        return "" if self is Processor.AMD64 else f"-{self}"


BY_UNAME: Mapping[str, Processor] = {"x86_64": Processor.AMD64, "aarch64": Processor.ARM64}
KERNEL_START = 1024


def processor_of_kernel(header: bytes) -> Processor | None:
    """Return the architecture of a Linux kernel image, or None if it is neither amd64 nor arm64.

    `header` has at least the first `KERNEL_START` bytes of the image.
    """
    if header[0x202:0x206] == b"HdrS":  # the x86 boot protocol
        return Processor.AMD64
    # A compressed kernel for arm64 lacks the magic number of its boot protocol, but both are EFI programs.
    coff = int.from_bytes(header[0x3C:0x40], "little")
    return (
        Processor.ARM64 if header.startswith(b"MZ") and header[coff : coff + 6] == b"PE\0\0\x64\xaa" else None
    )
