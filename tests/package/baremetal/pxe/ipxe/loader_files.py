"""Files that look like boot loaders."""

import struct

from provd.baremetal.pxe.ipxe.loaders import MACHINES
from provd.domain.baremetal.architectures import Architecture

DEBIAN_13 = "1.21.1+git20250501.dad20602+dfsg-1"
NUMBERS = {architecture: number for number, architecture in MACHINES.items()}


def program(
    architecture: Architecture = Architecture.X64, version: str = DEBIAN_13, *, signed: bool = False
) -> bytes:
    """The head of a UEFI program, with a banner as iPXE has it."""
    header = bytearray(512)
    header[:2] = b"MZ"
    struct.pack_into("<I", header, 0x3C, 0x80)
    struct.pack_into("<4sH", header, 0x80, b"PE\0\0", NUMBERS[architecture])
    struct.pack_into("<H", header, 0x98, 0x20B)
    struct.pack_into("<I", header, 0x98 + 108, 16)
    if signed:
        struct.pack_into("<II", header, 0x98 + 144, 0x200, 64)
    return bytes(header) + f"iPXE/%s\0{version}\0".encode()


def grub(version: str = "2.12") -> bytes:
    """The head of a UEFI program, with the SBAT entries of GRUB."""
    return program() + f"sbat,1,SBAT Version,sbat,1,url\ngrub,4,FSF,grub,{version},url\n".encode()
