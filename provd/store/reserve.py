"""Keeps some disk space in reserve, so that provd can start on a full disk, and report it.

SQLite needs a few pages of disk space to open a database.
"""

import logging
import os
from contextlib import suppress
from pathlib import Path
from shutil import disk_usage

from provd.system.small_files import exists

log = logging.getLogger("provd.store")

FILE = "reserved-space"
RESERVED = 4 << 20
"""The size of the reserve, in bytes."""


def free_reserve(state_dir: Path) -> None:
    """Give the reserved space back if the disk is full."""
    with suppress(OSError):
        if disk_usage(state_dir).free < RESERVED:
            (state_dir / FILE).unlink()
            log.warning("the disk of %s is full: using the space that provd keeps in reserve", state_dir)


def fill_reserve(state_dir: Path) -> None:
    """Reserve the space again, if there is plenty."""
    with suppress(OSError):
        if not exists(state_dir / FILE) and disk_usage(state_dir).free > 50 * RESERVED:
            with (state_dir / FILE).open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, RESERVED)
