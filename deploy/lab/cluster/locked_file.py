"""A JSON file that several processes read and change, one at a time.

The lock is a separate file, because the JSON file is replaced as a whole.
"""

import errno
import fcntl
import json
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO, Any

from deploy.lab.runtime import SIMULATOR


def replace_file(path: Path, content: bytes, mode: int = 0o644) -> None:
    """Write the file atomically."""
    draft = path.with_name(f".{path.name}.{os.getpid()}")
    draft.write_bytes(content)
    draft.chmod(mode)
    draft.replace(path)
    if simulator := SIMULATOR.get():
        simulator.note_change()


def read_file(path: Path | str) -> bytes:
    """Like `path.read_bytes()`, with fewer system calls."""
    with open(path, "rb", buffering=0) as file:
        return file.readall()


def read_document(path: Path) -> dict[str, Any]:
    """The current content. Needs no lock, because the file is replaced atomically."""
    document: dict[str, Any] = json.loads(read_file(path))
    return document


def write_document(path: Path, document: dict[str, Any]) -> None:
    replace_file(path, json.dumps(document).encode(), 0o600)


@contextmanager
def exclusive(path: Path) -> Iterator[None]:
    """Hold the lock. Blocks the thread, so the block must not await."""
    with path.with_suffix(".lock").open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX)
        except OSError as error:
            if error.errno != errno.EOPNOTSUPP:
                raise
            _poll_for_lock(lock)  # In a virtual machine: virtiofsd refuses to wait.
        yield


def _poll_for_lock(lock: IO[str]) -> None:
    while True:
        with suppress(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return
        time.sleep(0.02)
