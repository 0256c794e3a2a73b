"""Sorts each test into `quick`, `full` or a part of `deploy/test --soak`. It gets a mark of that name."""

import shutil
from pathlib import Path

import pytest

FOLDERS = ("browser", "cases", "compat", "endtoend", "firmware", "nodes", "service", "year")
FILES = (
    "baremetal/live_system/",
    "cluster/join/test_join.py",
    "cluster/leave/test_leave.py",
    "proxmox/test_admin.py",
    "homelabs/ordinary/test_lives.py",
    "homelabs/test_lives.py",
    "homelabs/test_seeds.py",
    "invariants/",
    "lab/test_existing_member.py",
    "lab/test_homelab.py",
    "lab/test_machine.py",
    "lab/test_members.py",
    "host_os/restore/test_actions.py",
    "host_os/restore/test_inventory.py",
    "host_os/restore/test_property.py",
    "test_install.py",
    "test_install_piped.py",
    "test_setup_packages.py",
    "host_os/next_boot/test_trial.py",
    "web/test_fuzz.py",
    "web/test_openapi.py",
)
"""Their tests start SSH servers, run scripts with hundreds of processes, or send thousands of requests."""
FIXTURES = {"sshd"}
"""They skip their tests without a program of the system."""
ONE_REBUILD = "tests/endtoend/rebuild/test_rebuild.py::test_a_machine_becomes_a_member"

SOAK = {
    "soak_browser": ("browser/",),
    "soak_debian": ("nodes/", "service/"),
    "soak_firmware": ("firmware/", "baremetal/live_system/test_guest.py"),
    "soak_fuzz": ("web/test_fuzz.py",),
    "soak_year": ("year/",),
}
"""The beginnings of the tests' IDs."""
NOT_SOAK = (
    "browser/test_first_hour.py",
    "browser/test_journey.py",
    "browser/test_live.py",
    "browser/test_safety.py",
    "firmware/test_rebuild.py::test_a_host_goes_from_rebuild_to_ready",
    "firmware/test_wipe.py",
    "nodes/test_judge.py",
    "nodes/test_rebuild.py::test_each_difference_was_announced[0-",
    "nodes/test_update.py",
    "nodes/test_versions.py",
    "service/test_service.py::test_package",
)
"""`deploy/test --full` keeps these, so that it tests each real component."""
TIERS = ("quick", "full", *SOAK)


def needs(*programs):
    """Skips a test without these programs. Each test can rely on git, curl, openssl and OpenSSH's client."""
    missing = [program for program in programs if shutil.which(program) is None]
    return pytest.mark.skipif(bool(missing), reason=f"missing: {', '.join(missing)}")


def tier_of(item):
    test = item.nodeid.removeprefix("tests/")
    for part, beginnings in SOAK.items():
        if test.startswith(beginnings) and not test.startswith(NOT_SOAK):
            return part
    return "full" if item.get_closest_marker("full") or _is_full(item) else "quick"


def unmatched(items, entries):
    """Return the entries with which the ID of none of these tests begins."""
    return [entry for entry in entries if not any(item.nodeid.startswith(f"tests/{entry}") for item in items)]


def _is_full(item):
    """A test that can be skipped needs root or something of the system, even if this machine has it."""
    path = item.path.relative_to(Path(__file__).parent)
    can_skip = item.get_closest_marker("skipif") is not None or not FIXTURES.isdisjoint(item.fixturenames)
    return (
        can_skip or str(path).startswith(FILES) or (path.parts[0] in FOLDERS and item.nodeid != ONE_REBUILD)
    )
