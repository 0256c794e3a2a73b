"""Sorts each test into `quick`, `full` or a part of `deploy/test --soak`. It gets a mark of that name."""

import shutil
from pathlib import Path

import pytest

FOLDERS = (
    "scenarios/",
    "components/browser/",
    "components/firmware/",
    "components/nodes/",
    "components/service/",
)
DRAWN = "scenarios/homelabs/"
"""Its generator and its judge have quick tests."""
FILES = (
    "package/baremetal/live_system/",
    "package/cluster/join/test_join.py",
    "package/cluster/leave/test_leave.py",
    "package/proxmox/test_admin.py",
    "scenarios/homelabs/ordinary/test_lives.py",
    "scenarios/homelabs/test_lives.py",
    "scenarios/homelabs/test_seeds.py",
    "scenarios/homelabs/test_unshown_sources.py",
    "support/invariants/",
    "project/lab/test_existing_node.py",
    "project/lab/test_guest_start.py",
    "project/lab/test_homelab.py",
    "project/lab/test_machine.py",
    "project/lab/test_nodes.py",
    "package/host_os/restore/test_actions.py",
    "package/host_os/restore/test_inventory.py",
    "package/host_os/restore/test_property.py",
    "project/test_install.py",
    "project/test_install_piped.py",
    "project/test_setup_packages.py",
    "package/host_os/next_boot/test_trial.py",
    "package/web/test_fuzz.py",
    "package/web/test_openapi.py",
)
"""Their tests start SSH servers, run scripts with hundreds of processes, or send thousands of requests."""
FIXTURES = {"sshd"}
"""They skip their tests without a program of the system."""
ONE_REBUILD = "tests/scenarios/rebuild/test_rebuild.py::test_a_machine_becomes_a_node"

SOAK = {
    "soak_browser": ("components/browser/",),
    "soak_debian": ("components/nodes/", "components/service/"),
    "soak_firmware": ("components/firmware/", "package/baremetal/live_system/test_guest.py"),
    "soak_fuzz": ("package/web/test_fuzz.py",),
    "soak_netbox": ("components/inventory/",),
    "soak_year": ("scenarios/year/",),
}
"""The beginnings of the tests' IDs."""
NOT_SOAK = (
    "components/browser/test_first_hour.py",
    "components/browser/test_journey.py",
    "components/browser/test_live.py",
    "components/browser/test_safety.py",
    "components/firmware/test_rebuild.py::test_a_host_goes_from_rebuild_to_ready",
    "components/firmware/test_wipe.py",
    "components/nodes/test_judge.py",
    "components/nodes/test_rebuild.py::test_each_difference_was_announced[0-",
    "components/nodes/test_update.py",
    "components/nodes/test_versions.py",
    "components/service/test_service.py::test_package",
)
"""`deploy/test --full` keeps these, so that it tests each real component."""
SOAK_SCENARIOS = frozenset(Path(__file__).with_name("soak_scenarios.txt").read_text().splitlines())
"""Slow scenarios whose branches of provd the full run takes without them. `branches.py` writes the list."""
TIERS = ("quick", "full", "soak_scenarios", *SOAK)


def needs(*programs):
    """Skips a test without these programs. Each test can rely on git, curl, openssl and OpenSSH's client."""
    missing = [program for program in programs if shutil.which(program) is None]
    return pytest.mark.skipif(bool(missing), reason=f"missing: {', '.join(missing)}")


def tier_of(item):
    test = item.nodeid.removeprefix("tests/")
    if test in SOAK_SCENARIOS:
        return "soak_scenarios"
    for part, beginnings in SOAK.items():
        if test.startswith(beginnings) and not test.startswith(NOT_SOAK):
            return part
    return "full" if item.get_closest_marker("full") or _is_full(item) else "quick"


def unmatched(items, entries):
    """Return the entries with which the ID of none of these tests begins."""
    return [entry for entry in entries if not any(item.nodeid.startswith(f"tests/{entry}") for item in items)]


def is_long(path):
    """Whether the file with this path below `tests/` has long tests."""
    return path.startswith(FILES) or (path.startswith(FOLDERS) and not path.startswith(DRAWN))


def _is_full(item):
    """A test that can be skipped needs root or something of the system, even if this machine has it."""
    path = item.path.relative_to(Path(__file__).parents[1])
    can_skip = item.get_closest_marker("skipif") is not None or not FIXTURES.isdisjoint(item.fixturenames)
    return can_skip or (is_long(str(path)) and item.nodeid != ONE_REBUILD)
