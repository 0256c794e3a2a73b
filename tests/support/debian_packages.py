"""Programs of Debian packages that the tests do not install."""

from pathlib import Path

import pytest

from deploy.lab.vm_guest.packages import CannotFetch, default_cache, files_for_hosts, unpacked


def files_of(package: str) -> Path:
    """The directory with the unpacked files. Skips the test if the package cannot be downloaded."""
    try:
        return unpacked(package, default_cache())
    except CannotFetch as exc:
        pytest.skip(str(exc))


def live_programs() -> Path:
    """The real programs of the live system. Skips the test if they cannot be downloaded."""
    try:
        return files_for_hosts(default_cache()) / "live"
    except CannotFetch as exc:
        pytest.skip(str(exc))
