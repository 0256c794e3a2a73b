"""Migration from schema 2 to 3 during a running operation. It recreates the operations table."""

import sqlite3
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import pytest

from provd.domain.errors import Conflict, Reason
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Outcome
from provd.store import activity, hosts, images, operations
from provd.store.cluster import departures
from provd.store.database import Db, migrate, migrations, open_store, timestamp, transaction
from provd.store.operations import SealedKey

NOW = datetime(2026, 11, 22, 12, 0, 0, tzinfo=UTC)
BEFORE = 2
TABLES = ("hosts", "operations", "images", "activity", "registrations", "sightings")
SINCE = {"can_resume", "concern", "firmware", "ignored", "label", "token_hash", "evidence", "advice"}
SINCE |= {
    "armed_until",
    "unfinished_steps",
    "paused",
    "protected",
    "test_minutes",
    "ending",
    "layout",
    "address_used_at",
    "declared",
    "learned",
    "replaced_mac",
    "needs",
    "is_first_installation",
    "model",
}
"""Columns that later schemas have added or dropped."""

CONTENT = """
INSERT INTO hosts VALUES
    (4, 'nuc4', '02:00:00:00:00:04', 'nuc', '{}', 'installing', :at, :at, NULL, NULL, '[]', 16384),
    (5, 'nuc5', '02:00:00:00:00:05', 'nuc', '{}', 'ready', :at, :at, '192.0.2.5', 'dmi-5', '["ssh A"]', 1);
INSERT INTO operations (id, host_id, hostname, kind, started_by, started_at, outcome, detail, finished_at)
VALUES (10, 5, 'nuc5', 'rebuild', 'somebody', :at, 'done', '', :at),
       (11, NULL, 'gone', 'rebuild', 'somebody', :at, 'failed', 'it is gone', :at);
INSERT INTO operations
VALUES (17, 4, 'nuc4', 'rebuild', 'somebody', :at, NULL, '', NULL, 'ssh-ed25519 AAAA', x'00ff', x'01', x'02',
        :at, '192.0.2.9 x', 3, '02:00:00:00:00:04', 1);
INSERT INTO images VALUES
    (1, 'proxmox-ve_9.2-1', 'pve', '9.2-1', printf('%064d', 1), 7, 8, printf('%064d', 2), :at, 1);
INSERT INTO activity (at, event, level, message, host_id, hostname, operation_id)
VALUES (:at, 'host.answer_sent', 'info', 'on the way', 4, 'nuc4', 17);
INSERT INTO registrations
VALUES (5, 'dmi-5', 'nuc5', '192.0.2.5', '02:00:00:00:00:05', 'small', 10, 2, :at, 'no');
INSERT INTO sightings VALUES ('02:00:00:00:00:06', '192.0.2.6', 'dhcp', :at, :at, 1);
"""


def dump(db: Db) -> dict[str, list[tuple[object, ...]]]:
    found: dict[str, list[tuple[object, ...]]] = {}
    for table in TABLES:
        except_pauses = "WHERE event != 'operation.paused'" if table == "activity" else ""
        rows = db.execute(f"SELECT * FROM {table} {except_pauses}")
        kept = [place for place, (name, *_) in enumerate(rows.description) if name not in SINCE]
        found[table] = [tuple(row[place] for place in kept) for row in rows]
    return found


@pytest.fixture
def before(tmp_path: Path) -> dict[str, list[tuple[object, ...]]]:
    """The content of a schema 2 database at `provd.db`."""
    with closing(sqlite3.connect(tmp_path / "provd.db", isolation_level=None)) as db:
        migrate(db, migrations()[:BEFORE])
        with transaction(db):
            for statement in CONTENT.strip().split(";\n"):
                db.execute(statement, {"at": timestamp(NOW)})
        return dump(db)


@pytest.fixture
def db(before: object, tmp_path: Path) -> Iterator[Db]:
    """The same database after the migration."""
    with open_store(tmp_path / "provd.db") as store:
        yield store.read(lambda db: db)


def test_keeps_all_rows(before: dict[str, list[tuple[object, ...]]], db: Db) -> None:
    """Including operation secrets. All foreign keys are valid."""
    assert dump(db) == before
    assert all(before.values())
    assert db.execute("PRAGMA foreign_key_check").fetchall() == []
    assert [row[0] for row in db.execute("PRAGMA integrity_check")] == ["ok"]


def test_the_old_text_of_a_failure_is_its_cause(db: Db) -> None:
    """Evidence and advice were part of it."""
    assert operations.get(db, OperationId(11)).reason == Reason("it is gone")


def test_keeps_the_lock_of_the_active_operation(db: Db) -> None:
    """With its start time. There are no other locks."""
    assert operations.locks(db) == {"host/4": OperationId(17)}
    assert db.execute("SELECT taken_at FROM locks").fetchone()[0] == timestamp(NOW)
    with pytest.raises(Conflict, match="rebuild 17 has been running"):
        operations.open_(db, hosts.get(db, HostId(4)), Kind.REBUILD, "a test", NOW)
    with pytest.raises(sqlite3.IntegrityError):
        db.execute(
            """INSERT INTO operations (host_id, hostname, kind, started_by, started_at)
               VALUES (4, 'x', 'rebuild', 'x', 'x')"""
        )


def test_the_triggers_work_on_the_new_table(db: Db) -> None:
    """The end of the operation releases its locks and deletes its secrets."""
    operation = OperationId(17)
    assert operations.key(db, operation) == SealedKey(public_line="ssh-ed25519 AAAA", sealed=b"\x00\xff")
    assert departures.acquire_lock(db, operation, NOW)
    operations.close(db, operation, Outcome.FAILED, Reason("no"), NOW)
    assert operations.locks(db) == {}
    assert operations.key(db, operation) is None
    assert operations.answer(db, operation) is None
    assert operations.image_of(db, operation) == 1


@pytest.mark.parametrize("kind", list(Kind))
def test_accepts_new_kinds_of_operations(db: Db, kind: Kind) -> None:
    """Each locks its host. Ids continue."""
    operation = operations.open_(db, hosts.get(db, HostId(5)), kind, "a test", NOW)
    assert operation.kind == kind
    assert operation.id == 18
    assert operations.locks(db) == {"host/4": 17, "host/5": 18}


def test_a_host_can_still_be_removed(db: Db) -> None:
    """Its activity rows and operations are kept."""
    hosts.remove(db, HostId(5))
    assert operations.get(db, OperationId(10)).host_id is None
    assert [line.message for line in activity.latest(db, 9)][-1] == "on the way"
    default = images.default(db)
    assert default is not None
    assert default.name == "proxmox-ve_9.2-1"


def test_a_failed_migration_leaves_schema_2(
    before: dict[str, list[tuple[object, ...]]], tmp_path: Path
) -> None:
    """Whichever statement fails, the whole step is rolled back. The next start repeats it."""
    steps = migrations()
    with closing(sqlite3.connect(tmp_path / "provd.db", isolation_level=None)) as db:
        broken = [*steps[:BEFORE], steps[BEFORE] + "\nINSERT INTO nowhere VALUES (1);\n"]
        with pytest.raises(sqlite3.OperationalError, match="nowhere"):
            migrate(db, broken)
        assert db.execute("PRAGMA user_version").fetchone()[0] == BEFORE
        assert dump(db) == before
        migrate(db, steps)
        assert dump(db) == before
