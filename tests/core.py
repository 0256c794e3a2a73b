"""Chooses the core, which `deploy/test` and plain `pytest` run. Its tests get the mark `core`.

It has the named tests below, and the quick tests that are cheap: most that write no files, and some others.
"""

from pathlib import Path

from hypothesis import is_hypothesis_test

import tiers

NAMED = (
    "endtoend/rebuild/test_rebuild.py::test_a_machine_becomes_a_member",
    "endtoend/cluster/test_members.py::test_guests_move_away_and_come_back",
    "endtoend/updates/test_every_cluster.py::test_two_members_are_updated_while_no_watchdog_is_active",
    # Forecast, rescue, replacement and return.
    "cases/test_recover.py::test_one_command_asks_for_each_consent_once",
    "endtoend/service/test_events.py::test_a_client_resumes_the_stream_after_a_restart[kill -9]",
    "endtoend/rebuild/test_kill.py::test_a_daemon_killed_in_every_state_finishes",
    "endtoend/rebuild/test_cancel.py::test_cancel_in_every_state[joining]",
    "host_os/restore/test_actions.py::test_a_data_disk_is_mounted_by_uuid_and_its_files_are_left_alone",
    # The daemon is a process of its own.
    "endtoend/service/test_cli.py::test_tokens_are_created_and_revoked_without_a_restart",
)
"""The whole IDs of its scenarios and other long tests. No other scenario is in the core."""
WITH_FILES = (
    "admin/self_backup/",
    "baremetal/pxe/",
    "cluster/",
    "config/",
    "host_os/apt/",
    "host_os/restore/",
    "host_os/test_running_services.py",
    "operations/",
    "provisioning/",
    "proxmox/commands/",
    "proxmox/read/",
    "proxmox/replies/",
    "recovery/failback/",
    "recovery/forecast/test_ways_back.py::test_only_a_copy_that_survives",
    "recovery/move/",
    "recovery/repair/",
    "recovery/replace/",
    "recovery/rescue/",
    "store/",
    "system/",
    "updates/",
    "web/baremetal/",
    "web/hosts/test_hosts.py",
    "web/http/",
    "web/test_app.py",
)
"""The beginnings of the IDs of quick tests that it has although they write files, such as a database."""
LEFT_OUT = (
    "baremetal/pxe/tftp/test_server.py::test_ten_thousand",
    "baremetal/pxe/tftp/test_server.py::test_two_hundred",
    "cli/test_advice.py",
    "cluster/dead_node/test_guests.py::test_a_storage_that_hangs",
    "cluster/guests/restore_volumes/test_single_disks.py",
    "cluster/test_monitor.py",
    "config/test_server_types.py::test_notices_changes",
    "contract/",
    "lab/",
    "provisioning/preflight/test_advice_leads_on.py",
    "proxmox/read/test_stopped_corosync.py",
    "proxmox/read/test_traffic.py",
    "test_",
    "web/http/test_compression.py",
)
"""The beginnings of the IDs of quick tests that it lacks: slow ones, and those of lab and repository."""

MOST_WORKERS = 4
"""Each worker collects all tests, so more of them gain little."""
LAST_LINES = """\
These were the core tests. They leave out lint and types, most scenarios, the slower tests of rules, and the
tests with real firmware, browsers, SSH servers and Debian systems. To run those too: deploy/test --full"""


def includes(item):
    test = item.nodeid.removeprefix("tests/")
    if test in NAMED:
        return True
    is_scenario = item.get_closest_marker("scenario") or item.get_closest_marker("simulated")
    if is_scenario or tiers.tier_of(item) != "quick" or is_hypothesis_test(item.obj):
        return False
    is_cheap = "tmp_path_factory" not in item.fixturenames or test.startswith(WITH_FILES)
    return is_cheap and not test.startswith(LEFT_OUT)


def leaves_out(file):
    """Whether this is a file of tests without a test of the core, so that it need not be imported."""
    if not file.match("test_*.py"):
        return False
    path = file.relative_to(Path(__file__).parent)
    if any(test.startswith(f"{path}::") for test in NAMED):
        return False
    return path.parts[0] in tiers.FOLDERS or str(path).startswith(tiers.FILES + LEFT_OUT)
