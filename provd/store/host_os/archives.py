"""The archives of rebuilds. They have their own SQLite file, which is in no backup and shrinks again.

The file refers to hosts and operations by ID and time, because the IDs repeat after a restore.
"""

import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import datetime
from pathlib import Path

from provd.domain.cluster.config_backup import RETENTION, Archive
from provd.domain.errors import StoreDamaged, StoreError, StoreUnavailable
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.store.database import Db, Store, explain, migrate, timestamp
from provd.store.rows import from_row
from provd.system.small_files import exists

SCHEMA = """\
CREATE TABLE chunks (id BLOB PRIMARY KEY, sealed BLOB NOT NULL) STRICT;
CREATE TABLE trees (id INTEGER PRIMARY KEY, key_id TEXT NOT NULL, sealed_root BLOB) STRICT;
CREATE TABLE tree_chunks (
    tree_id           INTEGER NOT NULL REFERENCES trees (id) ON DELETE CASCADE,
    chunk_id          BLOB NOT NULL,
    PRIMARY KEY (tree_id, chunk_id)
) STRICT, WITHOUT ROWID;
CREATE INDEX trees_by_chunk ON tree_chunks (chunk_id);
CREATE TABLE archives (
    id                INTEGER PRIMARY KEY AUTOINCREMENT,
    host_id           INTEGER NOT NULL,
    registered_at     TEXT NOT NULL,                -- of the host
    operation_id      INTEGER NOT NULL,
    started_at        TEXT NOT NULL,                -- of the operation
    taken_at          TEXT NOT NULL,
    tree_id           INTEGER NOT NULL REFERENCES trees (id),
    files             INTEGER NOT NULL,
    size              INTEGER NOT NULL
) STRICT;
"""
EXPIRIES = """\
CREATE TABLE IF NOT EXISTS expiries (
    archive_id        INTEGER PRIMARY KEY REFERENCES archives (id) ON DELETE CASCADE,
    expires_at        TEXT NOT NULL
) STRICT
"""
"""An archive without a row here may have the owner's data, and does not expire.

This is no migration: the file has no copy, and after a rollback, provd would call a newer schema damaged.
"""


@contextmanager
def open_archives(path: Path) -> Iterator[Store]:
    """Open the database of the archives, and create it if necessary. Close it soon, so that deleting it frees
    its space.

    Raises `StoreError`, but never `StoreUnavailable`, because nothing should wait for this file.
    """
    try:
        with closing(_open(path)) as store:
            yield store
    except StoreDamaged as exc:
        raise StoreError(f"{path} is damaged. Delete it, if you can do without its archives") from exc
    except StoreUnavailable as exc:
        raise StoreError(str(exc)) from exc


def _open(path: Path) -> Store:
    """Open the database of the archives. A new file gets the schema, and shrinks after deletions."""
    try:
        if not exists(path):
            for suffix in ("-wal", "-shm"):
                path.with_name(path.name + suffix).unlink(missing_ok=True)
            path.touch(mode=0o600)
        with closing(sqlite3.connect(path, isolation_level=None)) as db:
            if not path.stat().st_size:
                db.execute("PRAGMA auto_vacuum = FULL")
            migrate(db, [SCHEMA])
            db.execute(EXPIRIES)
        return Store(path, overwrites_deleted=False)
    except OSError as exc:
        raise StoreError(f"cannot open {path}: {exc.strerror}") from exc
    except sqlite3.Error as exc:
        raise explain(path, exc, "cannot be opened") or exc from exc


def read_unopened(path: Path) -> list[Archive] | None:
    """Return all archives without writing anything, so also on a full disk. None if that fails."""
    try:
        with closing(sqlite3.connect(f"{path.absolute().as_uri()}?mode=ro&immutable=1", uri=True)) as db:
            db.row_factory = sqlite3.Row
            return everything(db)
    except sqlite3.Error:
        return None


def has_any(path: Path) -> bool:
    return bool(read_unopened(path))


def add(
    db: Db,
    host: Host,
    operation: Operation,
    tree: int,
    files: int,
    size: int,
    at: datetime,
    *,
    expires: bool = False,
) -> None:
    """Record the archive that an operation has taken of a host. `tree` is the ID of its content."""
    owner = (host.id, timestamp(host.registered_at), operation.id, timestamp(operation.started_at))
    added = db.execute(
        "INSERT INTO archives VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?)",
        (*owner, timestamp(at), tree, files, size),
    )
    if expires:
        db.execute("INSERT INTO expiries VALUES (?, ?)", (added.lastrowid, timestamp(at + RETENTION)))


def remove(db: Db, archive_id: int) -> None:
    db.execute("DELETE FROM archives WHERE id = ?", (archive_id,))


def everything(db: Db) -> list[Archive]:
    """Return all archives, newest first."""
    return [
        from_row(row, Archive, tree=row["tree_id"])
        for row in db.execute("SELECT * FROM archives LEFT JOIN expiries ON archive_id = id ORDER BY id DESC")
    ]


def trees(db: Db) -> set[int]:
    """Return the IDs of the content trees that archives use."""
    return {archive.tree for archive in everything(db)}
