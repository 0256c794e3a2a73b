"""What can happen to the database: a full disk, another process that holds it, a damaged page."""

import ctypes
import os
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import pytest
from attrs import frozen

MNT_DETACH = 2

libc = ctypes.CDLL(None, use_errno=True)


@frozen
class SmallDisk:
    """A file system of its own."""

    path: Path

    @contextmanager
    def full(self) -> Iterator[None]:
        """Not one byte more fits until the context ends."""
        filler = self.path / "filler"
        with filler.open("wb", buffering=0) as file:
            for size in (1 << 16, 1 << 12, 1):
                with suppress(OSError):
                    while True:
                        file.write(b"x" * size)
        yield
        filler.unlink()


@contextmanager
def small_disk(place: Path, size: int = 4 << 20) -> Iterator[SmallDisk]:
    """Mount a tmpfs of `size` bytes at `place`. Skips the test where nothing may be mounted."""
    place.mkdir(exist_ok=True)
    if libc.mount(b"provd-test", bytes(place), b"tmpfs", 0, f"size={size},mode=700".encode()):
        pytest.skip(f"a small disk cannot be mounted, which needs root: {os.strerror(ctypes.get_errno())}")
    try:
        yield SmallDisk(place)
    finally:
        libc.umount2(bytes(place), MNT_DETACH)


@contextmanager
def locked(database: Path) -> Iterator[None]:
    """Another connection is writing, and does not end."""
    with closing(sqlite3.connect(database, isolation_level=None)) as db:
        db.execute("BEGIN IMMEDIATE")
        yield


def damage(database: Path, table: str) -> None:
    """Overwrite the first page of `table`. Nobody may have the database open."""
    with closing(sqlite3.connect(database)) as db:
        db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
        (page,) = db.execute("SELECT rootpage FROM sqlite_schema WHERE name = ?", (table,)).fetchone()
        (size,) = db.execute("PRAGMA page_size").fetchone()
    with database.open("r+b") as file:
        file.seek((page - 1) * size)
        file.write(b"\xa5" * size)
