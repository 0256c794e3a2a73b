"""Schema 79 tied operations to their rollout only by time."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime

from package.store.raw_rows import insert
from provd.store.database import migrate, migrations, timestamp
from provd.store.updates.history import history


def at(minute):
    return timestamp(datetime(2025, 3, 1, 2, minute, tzinfo=UTC))


def test_earlier_runs_keep_their_nodes_and_their_order():
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        migrate(db, migrations()[:79])
        run = {"kind": "update", "started_by": "anna"}
        host = {"server_type": "nuc", "options": "{}", "state": "ready", "state_since": at(0)}
        insert(db, "renewals", **run, started_at=at(10), ended_at=at(20), restart_guests=0, window="")
        for number, name in enumerate(("renamed", "pve2"), 1):
            insert(db, "hosts", **host, hostname=name, mac=f"02:00:00:00:00:0{number}", registered_at=at(0))
            insert(db, "renewal_hosts", renewal_id=1, position=number, host_id=number, since_operation=1)
        for minute, number, name in ((0, 1, "pve1"), (10, 1, "pve1"), (15, None, "gone"), (30, 2, "pve2")):
            times = {"started_at": at(minute), "finished_at": at(minute + 1)}
            insert(db, "operations", **run, **times, host_id=number, hostname=name, outcome="done")
        insert(db, "scheduled_runs", opening="1", at=at(25), result="up_to_date", message="")
        migrate(db, migrations())
        assert [(run.key, len(run.attempts), run.not_reached) for run in history(db).runs] == [
            ("operation-4", 1, ()),
            ("window-1", 0, ()),
            ("rollout-1", 2, ("pve2",)),
            ("operation-1", 1, ()),
        ]
