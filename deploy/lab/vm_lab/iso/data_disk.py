"""The second disk of a machine, which no installation may change."""

import errno
import hashlib
import os
import random
from collections.abc import Iterable, Iterator
from pathlib import Path

SIZE = 16 << 30
"""Large enough for the installer to accept it. The file is sparse."""
BLOCK = 1 << 20


def write(file: Path) -> None:
    """Create the disk, with data where partition tables would be."""
    with file.open("wb") as disk:
        for offset, block in _original_blocks():
            disk.seek(offset)
            disk.write(block)


def is_unchanged(file: Path) -> bool:
    return file.stat().st_size == SIZE and _checksum(_read_blocks(file)) == _checksum(_original_blocks())


def _original_blocks() -> Iterator[tuple[int, bytes]]:
    for offset in (0, SIZE - BLOCK):
        yield offset, random.Random(offset).randbytes(BLOCK)


def _read_blocks(file: Path) -> Iterator[tuple[int, bytes]]:
    """Yield each block that is not all zeros, with its offset. Holes are not read."""
    with file.open("rb", buffering=0) as disk:
        offset = 0
        while True:
            try:
                offset = disk.seek(offset, os.SEEK_DATA) // BLOCK * BLOCK
            except OSError as error:
                if error.errno == errno.ENXIO:
                    return
                raise
            if (block := os.pread(disk.fileno(), BLOCK, offset)) != bytes(BLOCK):
                yield offset, block
            offset += BLOCK


def _checksum(blocks: Iterable[tuple[int, bytes]]) -> str:
    digest = hashlib.sha256()
    for offset, block in blocks:
        digest.update(offset.to_bytes(8) + block)
    return digest.hexdigest()
