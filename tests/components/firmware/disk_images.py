"""Disk images with data for virtual machines."""

from pathlib import Path

SIZE = 4 << 20
DATA = b"A secret of the last owner.\n"


def make_disk(path: Path) -> Path:
    """Full of data."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes((DATA * (SIZE // len(DATA) + 1))[:SIZE])
    return path
