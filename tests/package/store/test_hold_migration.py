"""Schema 92 forgot the hold on the guests of an only node with its answer file."""

import sqlite3
from contextlib import closing

import pytest

from package.store.raw_rows import insert
from provd.domain.cluster.way_back import hold_message
from provd.store import unfinished_steps
from provd.store.database import migrate, migrations, now, timestamp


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
