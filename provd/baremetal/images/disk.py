"""Helpers to write large files safely: locks, free space, fsync. They block: call them in a worker thread."""

import errno
import fcntl
import os
import shutil
import stat
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

from provd.domain.errors import NotFound, Refused

SPARE_BYTES = 64 << 20
"""Free space to keep for the database and the journal."""


@contextmanager
def open_source(path: Path) -> Iterator[BinaryIO]:
    """Open a regular file; never blocks on a FIFO. Raises `NotFound` or `Refused`."""
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except FileNotFoundError as exc:
        raise NotFound(f"file not found: {path}") from exc
    except OSError as exc:
        raise Refused(f"provd cannot read {path}: {(exc.strerror or str(exc)).lower()}") from exc
    if not stat.S_ISREG(os.fstat(descriptor).st_mode):
        os.close(descriptor)
        raise Refused(f"{path} is not a regular file")
    with open(descriptor, "rb") as file:
        yield file


@contextmanager
def locked(path: Path, *, wait_seconds: float = 0) -> Iterator[bool]:
    """Lock a directory. Yields False if it is still locked by another process after `wait_seconds`."""
    descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        deadline = time.monotonic() + wait_seconds
        while not (free := _lock(descriptor)) and time.monotonic() < deadline:
            time.sleep(0.01)
        yield free
    finally:
        os.close(descriptor)


def _lock(descriptor: int) -> bool:
    """Try to take an exclusive `flock` without waiting. Returns False if it is locked already."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def require_free_space(path: Path, size: int) -> None:
    """Raise `Refused` unless `size` more bytes and a reserve fit on the file system of `path`."""
    free = shutil.disk_usage(path).free
    if free < size + SPARE_BYTES:
        raise Refused(
            f"not enough free space in {path.parent}: {(size + SPARE_BYTES) >> 20} MiB needed, "
            f"{free >> 20} MiB available. Remove unused images, or free some space"
        )


def sync(file: BinaryIO) -> None:
    """Flush the file and force its data to disk."""
    file.flush()
    os.fdatasync(file.fileno())


def age(path: Path) -> float:
    """Return the seconds since the last write to a directory or to a file directly in it."""
    newest = max(file.stat().st_mtime for file in (path, *path.iterdir()))
    return time.time() - newest


def explain(exc: OSError) -> Refused:
    """Convert an `OSError` of the disk to a `Refused` with a message for the user."""
    if exc.errno == errno.ENOSPC:
        return Refused("the disk is full. Free some space and retry: the import resumes where it stopped")
    return Refused(f"{exc.filename or 'the disk'}: {(exc.strerror or str(exc)).lower()}")
