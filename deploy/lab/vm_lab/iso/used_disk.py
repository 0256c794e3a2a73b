"""A system disk that looks like somebody's data disk, so that provd has to ask before it erases it."""

import struct
from pathlib import Path
from uuid import uuid4

LABEL = "photos"
SECTOR = 512
BLOCK = 4096
START = 1 << 20
"""Where the partition begins, in bytes."""


def write(file: Path, size: int) -> None:
    """Create a sparse disk with one partition, which has only the superblock of an ext4 file system."""
    with file.open("wb") as disk:
        disk.truncate(size)
        disk.write(_partition_table(size - START))
        disk.seek(START + 1024)
        disk.write(_superblock(size - START))


def _partition_table(length: int) -> bytes:
    linux_partition = struct.pack("<4xB3xII", 0x83, START // SECTOR, length // SECTOR)
    return (bytes(446) + linux_partition).ljust(510, b"\0") + b"\x55\xaa"


def _superblock(length: int) -> bytes:
    """Return the fields that blkid reads (Documentation/filesystems/ext4/super.rst of Linux)."""
    block = bytearray(1024)
    struct.pack_into("<I", block, 0x04, length // BLOCK)
    struct.pack_into("<I", block, 0x18, (BLOCK // 1024).bit_length() - 1)
    struct.pack_into("<HH", block, 0x38, 0xEF53, 1)  # The magic number, and "cleanly unmounted".
    struct.pack_into("<I", block, 0x4C, 1)  # The revision.
    struct.pack_into("<I", block, 0x60, 0x42)  # Extents tell ext4 from ext2.
    struct.pack_into("16s16s", block, 0x68, uuid4().bytes, LABEL.encode())
    return bytes(block)
