"""What earlier schemas have stored about temporary changes and old systems."""

import json
import re
import sqlite3
from contextlib import closing

import pytest

from package.store.raw_rows import insert
from provd import operation_registry  # noqa: F401 (it defines the kinds of holds)
from provd.domain.cluster.way_back import hold_message
from provd.operations.holds import commands
from provd.store import holds, unfinished_steps
from provd.store.cluster import way_back
from provd.store.database import migrate, migrations, now, timestamp
from provd.store.guests import final_backup, guests_away


@pytest.mark.parametrize(
    ("is_answered", "event", "state", "is_held"),
    [
        (True, "host.broken_off", "failed", True),
        (True, "host.marked_ready", "ready", True),
        (True, "host.install_reported", "installed", False),
        (True, "host.taken_over", "first_boot", False),
        (True, "cluster.services_enabled", None, False),
        (False, "host.broken_off", "failed", False),
    ],
)
def test_a_forgotten_hold_is_listed_again(is_answered, event, state, is_held):
    """Schema 92 forgot the hold on the guests of an only node with its answer file."""
    at = timestamp(now())
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        migrate(db, migrations()[:92])
        host = {"server_type": "nuc", "options": "{}", "state": "ready", "mac": "02:00:00:00:00:01"}
        insert(db, "hosts", **host, hostname="pve1", state_since=at, registered_at=at)
        times = {"started_at": at, "finished_at": at, "answered_at": at if is_answered else None}
        rebuild = {"kind": "rebuild", "started_by": "anna", "outcome": "failed"}
        insert(db, "operations", **rebuild, **times, host_id=1, hostname="pve1")
        insert(db, "steps", operation_id=1, position=0, name="save_cluster", title="", phase="", planned=1)
        line = {"at": at, "level": "info", "message": "", "host_id": 1, "operation_id": 1}
        insert(db, "activity", **line, event="rebuild.way_back")
        insert(db, "activity", **line, event=event, after=state)
        migrate(db, migrations())
        assert [step.message for step in unfinished_steps.of(db, 1)] == [hold_message("pve1")] * is_held


def test_the_records_of_each_feature_become_holds():
    at = timestamp(now())
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        migrate(db, migrations()[:95])
        host = {"server_type": "nuc", "options": "{}", "state": "ready", "mac": "02:00:00:00:00:01"}
        insert(db, "hosts", **host, hostname="pve1", state_since=at, registered_at=at)
        insert(db, "operations", kind="rebuild", started_by="anna", started_at=at, host_id=1, hostname="pve1")
        step = {"operation_id": 1, "title": "", "phase": "", "planned": 1}
        insert(db, "steps", **step, position=0, name="leave_ha", started_at=at)
        insert(db, "steps", **step, position=1, name="release", started_at=at)
        insert(db, "steps", **step, position=2, name="hold_ceph")
        for name in (
            "return_to_ha",
            "arm_ha",
            "end_noout",
            "end_maintenance",
            "start_ceph",
            "return_old_system",
        ):
            insert(db, "leftovers", host_id=1, step=name, message="As before.")
        for name, subject in (("return_to_ha", "vm:100"), ("return_to_ha", "ct:101"), ("start_again", "102")):
            insert(db, "owed_guests", host_id=1, step=name, name=subject)
        insert(db, "sitters", host_id=1, vmid=101, record='{"vmid": 101, "kind": "lxc", "ran": false}')
        insert(db, "sitters", host_id=1, vmid=100, record='{"vmid": 100, "kind": "qemu", "ran": true}')
        insert(db, "suspended_jobs", host_id=1, job="103-0")
        insert(db, "guests_away", host_id=1, vmid=103, node="pve2", may_restart=1)
        insert(db, "temporary_options", vmid=101, key="mp0", name="backup", value="0", original="1")
        record = {
            "operation_id": 1,
            "node": "pve1",
            "is_disabled": True,
            "running": [104],
            "ignored": ["vm:104"],
        }
        insert(db, "ways_back", host_id=1, record=json.dumps(record))
        rescued = {"vmid": 105, "kind": "qemu", "name": "", "at": at, "settings": {}}
        rescued["owed"] = {"services": [["vm:105", "stopped"]], "clients": [106], "job": None}
        insert(db, "rescued_guests", host_id=1, vmid=105, record=json.dumps(rescued))

        migrate(db, migrations())

        assert way_back.of(db, 1).state == "disabled"
        assert list(final_backup.of(db, 1)) == [100, 101]
        assert guests_away.of(db, 1) == {103: guests_away.Away("pve2", may_restart=True)}
        undone_by = {(hold.subject, hold.taken_in) for hold in holds.select(db) if hold.operation_id == 1}
        assert undone_by == {("vm:100", "leave_ha"), ("ct:101", "leave_ha"), ("pve1", "release")}
        messages = {entry.step: entry.message for entry in unfinished_steps.of(db, 1)}
        assert messages["arm_ha"] == "As before."
        assert messages["finish_return_105"] == "Guest 106 may be off. HA ignores vm:105."
        advice = " ".join(commands(db, 1, has_node=True))
        assert re.findall(r"ha-manager set (\S+) --state (\w+)", advice) == [
            ("vm:105", "stopped"),
            ("vm:104", "started"),
            ("ct:101", "stopped"),
            ("vm:100", "started"),
        ]
        assert sorted(re.findall(r"--vms (\S+)`", advice)) == ["100", "102", "104"]
        for part in ("arm-ha", "noout pve1", "disable pve1", "pveceph", "enable 103-0", "backup=0 in mp0"):
            assert part in advice


@pytest.mark.parametrize(
    ("flags", "is_active", "state"),
    [
        ({"is_untouched": True}, True, "untouched"),
        ({"is_half_enabled": True}, True, "disabling"),
        ({}, True, "disabling"),
        ({"is_disabled": True}, True, "disabled"),
        ({"is_disabled": True, "is_untouched": True}, True, "disabled"),
        ({"is_half_enabled": True}, False, "enabling"),
        ({"is_half_enabled": True, "was_seen_enabled": True}, True, "enabling"),
        ({"was_seen_enabled": True}, True, "in_use"),
        ({"rebooted_at": "2027-01-01T00:00:00+00:00"}, False, "in_use"),
        ({"rebooted_at": "2020-01-01T00:00:00+00:00"}, True, "disabling"),
        ({"is_back": True, "was_seen_enabled": True}, False, "back"),
    ],
)
def test_the_flags_of_a_way_back_become_one_state(flags, is_active, state):
    at = timestamp(now())
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        migrate(db, migrations()[:95])
        host = {"server_type": "nuc", "options": "{}", "state": "ready", "mac": "02:00:00:00:00:01"}
        insert(db, "hosts", **host, hostname="pve1", state_since=at, registered_at=at)
        end = {} if is_active else {"outcome": "failed", "finished_at": at}
        insert(
            db,
            "operations",
            kind="rebuild",
            started_by="anna",
            started_at=at,
            host_id=1,
            hostname="pve1",
            **end,
        )
        insert(db, "ways_back", host_id=1, record=json.dumps({"operation_id": 1, "node": "pve1", **flags}))
        migrate(db, migrations())
        assert way_back.of(db, 1).state == state
