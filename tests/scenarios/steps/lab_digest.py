"""Tells whether anything has changed in a lab."""

import hashlib
import os
from pathlib import Path


class LabDigest:
    def __init__(self, world, lockstep):
        self._directory = world.lab.directory
        self._log = str(world.log)
        self._lockstep = lockstep

    def take(self):
        """Return the child processes, and the files of the nodes and of provd with a hash of each."""
        return {*self._lockstep.describe(), *self._files(self._directory)}

    def _files(self, directory):
        with os.scandir(directory) as entries:
            for entry in entries:
                # SQLite's index changes with each reader.
                if entry.path != self._log and not entry.name.endswith("-shm"):
                    yield entry.path, entry.stat(follow_symlinks=False).st_mode, self._content(entry)
                if entry.is_dir(follow_symlinks=False):
                    yield from self._files(entry.path)

    def _content(self, entry):
        if entry.is_symlink():
            return os.readlink(entry.path)
        if not entry.is_file():
            return None
        status = entry.stat()
        # Disks are large, and closing a database would release the locks of SQLite.
        if status.st_size > 1 << 20 or ".db" in entry.name:
            return status.st_ino, status.st_size, status.st_ctime_ns
        return hashlib.md5(Path(entry.path).read_bytes()).digest()
