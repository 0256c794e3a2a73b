"""Snapshots and leftovers belong to their host."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta

from provd.domain.cluster.config_backup import ClusterEntry, NodeFacts
from provd.domain.hosts import HostOptions, Mac
from provd.store import hosts, unfinished_steps
from provd.store.database import migrate, migrations, now
from provd.store.guests import guests_away
from provd.store.host_os import config_backup
from provd.system.keys import Seal

SEAL = Seal(bytes(32))

TWO_FAILED_REBUILDS = """
INSERT INTO hosts (id, hostname, mac, server_type, state, state_since, registered_at)
VALUES (1, 'pve3', '02:00:00:00:00:03', 'nuc', 'failed', :at, :at);
INSERT INTO operations (id, host_id, hostname, kind, started_by, started_at, outcome, finished_at)
VALUES (1, 1, 'pve3', 'rebuild', 'a', :at, 'failed', :at), (2, 1, 'pve3', 'rebuild', 'a', :at, 'failed', :at);
INSERT INTO departures VALUES (1, 'pve3', 9, 2, 1, 0, 'left', 'restart');
INSERT INTO moved_guests VALUES (1, 101);
INSERT INTO saved_settings VALUES (1, :at, :archive, NULL);
INSERT INTO profile_steps (operation_id, title, state, outcome) VALUES (1, 'stop Ceph', 'pxe_ready', 'done')
"""


def test_old_snapshots_are_deleted_unless_pinned(db):
    host = hosts.register(db, "pve3", Mac("02:00:00:00:00:03"), "nuc", HostOptions(), now())
    facts = NodeFacts(membership=ClusterEntry(nodeid=9, links={1: "10.0.1.3"}))
    ids = [config_backup.add(db, host.id, None, facts, now()) for _ in range(config_backup.KEPT + 4)]
    config_backup.pin(db, host.id, ids[0])
    db.execute("UPDATE snapshots SET seal_context = 'the only files' WHERE id = ?", (ids[1],))
    config_backup.prune(db)
    assert [row["id"] for row in db.execute("SELECT id FROM snapshots ORDER BY id")] == ids[:2] + ids[4:]
    assert config_backup.pinned(db, host.id).facts == facts
    hosts.remove(db, host.id)
    assert db.execute("SELECT * FROM snapshots").fetchall() == []


def test_one_snapshot_is_kept_for_each_week_and_month_and_some_before_a_loss(db):
    host = hosts.register(db, "pve3", Mac("02:00:00:00:00:03"), "nuc", HostOptions(), now())
    for day in range(365):
        new = config_backup.add(
            db, host.id, None, NodeFacts(), datetime(2025, 1, 1, tzinfo=UTC) + timedelta(day)
        )
        db.execute("UPDATE snapshots SET seal_context = 'files' WHERE id = ?", (new,))
        config_backup.set_changes(db, new, ["a change"])
        if 0 < day < 8:
            config_backup.set_lost(db, new, ["/etc/fstab"], new - 1)
        config_backup.prune(db)
    assert " ".join(f"{entry.taken_at:%m-%d}" for entry in config_backup.history(db, host.id)) == (
        "12-31 12-30 12-29 12-28 12-27 12-21 12-14 11-30 10-31 09-30 08-31 07-31 "
        "01-07 01-06 01-05 01-04 01-03"
    )


def test_the_update_moves_the_facts_of_failed_rebuilds_to_their_host():
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        migrate(db, migrations()[:30])
        values = {"at": now().isoformat(), "archive": SEAL.seal(b"files", "saved_settings/1")}
        for statement in TWO_FAILED_REBUILDS.split(";"):
            db.execute(statement, values)
        migrate(db, migrations())
        pinned = config_backup.pinned(db, 1)
        assert pinned.facts.membership == ClusterEntry(nodeid=9, votes=2)
        assert SEAL.open(*config_backup.sealed_archive(db, pinned.id)) == b"files"
        assert unfinished_steps.steps(db, 1) == {"return_guests", "end_maintenance", "start_ceph"}
        assert {vmid: away.may_restart for vmid, away in guests_away.of(db, 1).items()} == {101: True}
