"""Firmware types by their number in DHCP option 93.

Sources: RFC 4578 §2.1 (its erratum 4624: real firmware swaps 7 and 9), RFC 5970 §3.3, and the IANA registry
"Processor Architecture Types". Only the number counts, not the text in option 60: a chained iPXE sends
`PXEClient` without an architecture.
"""

from collections.abc import Mapping, Sequence
from enum import StrEnum

from attrs import frozen


class Architecture(StrEnum):
    """The architecture of a firmware. The values are keys of `pxe.loaders`."""

    BIOS = "bios"
    X64 = "x64"
    ARM64 = "arm64"
    RISCV64 = "riscv64"
    LOONG64 = "loong64"


class Via(StrEnum):
    """How the firmware fetches its boot file."""

    TFTP = "tftp"
    HTTP = "http"


@frozen
class Firmware:
    architecture: Architecture
    via: Via

    def __str__(self) -> str:
        name = "BIOS" if self.architecture is Architecture.BIOS else f"UEFI {self.architecture}"
        return f"{name} by HTTP" if self.via is Via.HTTP else name


FIRMWARES: Mapping[int, Firmware] = {
    0: Firmware(Architecture.BIOS, Via.TFTP),
    7: Firmware(Architecture.X64, Via.TFTP),
    # "EFI byte code", which some x64 firmware sends.
    9: Firmware(Architecture.X64, Via.TFTP),
    11: Firmware(Architecture.ARM64, Via.TFTP),
    16: Firmware(Architecture.X64, Via.HTTP),
    17: Firmware(Architecture.X64, Via.HTTP),
    19: Firmware(Architecture.ARM64, Via.HTTP),
    27: Firmware(Architecture.RISCV64, Via.TFTP),
    28: Firmware(Architecture.RISCV64, Via.HTTP),
    39: Firmware(Architecture.LOONG64, Via.TFTP),
    40: Firmware(Architecture.LOONG64, Via.HTTP),
}
"""Architectures with iPXE builds. Others are reported, but get no reply."""


def firmware_of(numbers: Sequence[int]) -> Firmware | None:
    """Return the firmware type for the first known number in DHCP option 93, or None.

    The option is a list (RFC 4578 §2.1).
    """
    return next((FIRMWARES[number] for number in numbers if number in FIRMWARES), None)
