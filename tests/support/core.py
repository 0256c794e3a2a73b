"""Chooses the core, which `deploy/test` and plain `pytest` run. Its tests get the mark `core`.

It has the named tests below, and the quick tests that are cheap: most that write no files, and some others.
"""

from pathlib import Path

from hypothesis import is_hypothesis_test

from support import tiers

NAMED = (
    "scenarios/rebuild/test_rebuild.py::test_a_machine_becomes_a_node",
    "scenarios/cluster/test_nodes.py::test_guests_move_away_and_come_back",
    "scenarios/updates/test_every_cluster.py::test_two_nodes_are_updated_while_no_watchdog_is_active",
    # Forecast, rescue, replacement and return.
    "scenarios/cases/test_recover.py::test_one_command_asks_for_each_consent_once",
    "scenarios/service/test_events.py::test_a_client_resumes_the_stream_after_a_restart[kill -9]",
    "scenarios/rebuild/test_kill.py::test_a_daemon_killed_in_every_state_finishes",
    "scenarios/rebuild/test_cancel.py::test_cancel_in_every_state[joining]",
    "package/host_os/restore/test_actions.py::test_a_data_disk_is_mounted_by_uuid_and_its_files_are_left_alone",
    # The daemon is a process of its own.
    "scenarios/service/test_cli.py::test_tokens_are_created_and_revoked_without_a_restart",
)
"""The whole IDs of its scenarios and other long tests. No other scenario is in the core."""
WITH_FILES = (
    "package/admin/self_backup/",
    "package/baremetal/pxe/",
    "package/cluster/",
    "package/config/",
    "package/host_os/apt/",
    "package/host_os/restore/",
    "package/host_os/test_running_services.py",
    "package/operations/",
    "package/provisioning/",
    "package/proxmox/commands/",
    "package/proxmox/read/",
    "package/proxmox/replies/",
    "package/recovery/failback/",
    "package/recovery/forecast/test_ways_back.py::test_only_a_copy_that_survives",
    "package/recovery/move/",
    "package/recovery/repair/",
    "package/recovery/replace/",
    "package/recovery/rescue/",
    "package/store/",
    "package/system/",
    "package/updates/",
    "package/web/baremetal/",
    "package/web/hosts/test_hosts.py",
    "package/web/http/",
    "package/web/test_app.py",
)
"""The beginnings of the IDs of quick tests that it has although they write files, such as a database."""
LEFT_OUT = (
    "package/baremetal/pxe/tftp/test_server.py::test_ten_thousand",
    "package/baremetal/pxe/tftp/test_server.py::test_two_hundred",
    "package/cli/test_advice.py",
    "package/cluster/dead_node/test_guests.py::test_a_storage_that_hangs",
    "package/cluster/guests/restore_volumes/test_single_disks.py",
    "package/cluster/test_monitor.py",
    "package/config/test_server_types.py::test_notices_changes",
    "components/contract/",
    "package/provisioning/preflight/test_advice_leads_on.py",
    "package/proxmox/read/test_stopped_corosync.py",
    "package/proxmox/read/test_traffic.py",
    "package/test_",
    "project/",
    "package/web/http/test_compression.py",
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
    path = file.relative_to(Path(__file__).parents[1])
    if any(test.startswith(f"{path}::") for test in NAMED):
        return False
    return tiers.is_long(str(path)) or str(path).startswith(LEFT_OUT)
