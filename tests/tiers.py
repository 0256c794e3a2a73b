"""Which tests `deploy/test --quick` leaves out. They get the mark `full`."""

import shutil
from pathlib import Path

import pytest

FOLDERS = ("browser", "compat", "endtoend", "firmware", "live_system", "nodes", "service")
FIXTURES = {"sshd"}
"""They skip their tests without a program of the system."""
ONE_REBUILD = "tests/endtoend/rebuild/test_rebuild.py::test_a_machine_becomes_a_member"


def needs(*programs):
    """Skips a test without these programs. Each test can rely on git, curl, openssl and OpenSSH's client."""
    missing = [one for one in programs if shutil.which(one) is None]
    return pytest.mark.skipif(bool(missing), reason=f"missing: {', '.join(missing)}")


def is_full(item):
    """A test that can be skipped needs root or something of the system, even if this machine has it."""
    folder = item.path.relative_to(Path(__file__).parent).parts[0]
    can_skip = item.get_closest_marker("skipif") is not None or not FIXTURES.isdisjoint(item.fixturenames)
    return can_skip or (folder in FOLDERS and item.nodeid != ONE_REBUILD)
