"""The history of a host's hardware: bounded, and also for hosts that were installed before."""

import json
import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta
from itertools import takewhile
from pathlib import Path

from attrs import evolve

from provd.domain.baremetal.hardware import Hardware
from provd.domain.hosts import HostId, HostOptions, Mac
from provd.store import hosts
from provd.store.baremetal import hardware
from provd.store.database import Db, migrate, migrations, open_store

THEN = datetime(2026, 3, 3, 12, tzinfo=UTC)
BOX = Hardware(identity="x", product="box", installer=(9, 2), links=(), memory_mib=32_000)


def test_one_entry_for_each_difference(tmp_path: Path) -> None:
    """With the first and last time. The oldest entries are deleted, and all of them with the host."""

    def write(db: Db) -> None:
        host = hosts.register(db, "nuc1", Mac("02:00:00:00:00:01"), "nuc", HostOptions(), THEN)
        hardware.keep(db, host.id, BOX, THEN)
        assert hardware.remember(db, host.id, THEN) == ""
        assert hardware.remember(db, host.id, THEN + timedelta(days=1)) == ""
        (entry,) = hardware.history(db, host.id)
        assert entry == hardware.HardwareRecord(hardware=BOX, first_at=THEN, last_at=THEN + timedelta(days=1))
        for number in range(1, 2 * hardware.HISTORY_KEPT):
            changed = evolve(BOX, memory_mib=32_000 - 1_008 * number)
            hardware.update(db, host.id, lambda _, changed=changed: changed, THEN)
            told = hardware.remember(db, host.id, THEN)
            since = 4 if number == 1 else 3
            assert told == f"hardware changed since {since} March 2026: 1 GiB less memory"
        entries = hardware.history(db, host.id)
        assert len(entries) == hardware.HISTORY_KEPT
        assert entries[0].hardware == changed
        hosts.remove(db, host.id)
        assert hardware.history(db, host.id) == []

    with open_store(tmp_path / "provd.db") as store:
        store.read(write)


def test_begins_with_the_last_installation(tmp_path: Path) -> None:
    """Of hosts that are ready when provd is updated."""
    path = tmp_path / "provd.db"
    earlier = list(takewhile(lambda migration: "hardware_history" not in migration, migrations()))
    with closing(sqlite3.connect(path, isolation_level=None)) as db:
        migrate(db, earlier)
        for number, state in enumerate(("ready", "installing"), start=1):
            db.execute(
                "INSERT INTO hosts (id, hostname, mac, server_type, options, state, state_since, "
                "registered_at, memory_mib) VALUES (?, ?, ?, 'nuc', '{}', ?, '', '', 32000)",
                (number, f"nuc{number}", f"02:00:00:00:00:0{number}", state),
            )
            report = json.dumps({"identity": "x", "product": "box", "installer": [9, 2], "links": []})
            db.execute("INSERT INTO hardware VALUES (?, ?, ?)", (number, THEN.isoformat(), report))
    with open_store(path) as store:
        first, second = (
            store.read(lambda db, number=number: hardware.history(db, HostId(number))) for number in (1, 2)
        )
    assert first == [hardware.HardwareRecord(hardware=BOX, first_at=THEN, last_at=THEN)]
    assert second == []
