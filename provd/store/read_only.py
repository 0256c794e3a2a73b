"""Reads the database without creating or changing it. Of an old one, it reads a migrated copy."""

import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from provd.domain.errors import StoreError
from provd.store.database import BUSY_MILLISECONDS, Db, migrate, migrations, schema_version
from provd.system.small_files import exists

SQLITE_VERSION = sqlite3.sqlite_version


@contextmanager
def open_read_only(path: Path) -> Iterator[Db]:
    """Yield a read-only connection on which all queries see the same state. Raises `StoreError`."""
    try:
        path.stat()  # SQLite does not say why it cannot open a file.
        with_log = exists(path.with_name(f"{path.name}-wal"))
        # Without a write-ahead log nobody has it open, and `mode=ro` would leave an empty log behind.
        uri = f"{path.absolute().as_uri()}?{'mode=ro' if with_log else 'immutable=1'}"
        db = sqlite3.connect(uri, uri=True, isolation_level=None, timeout=BUSY_MILLISECONDS / 1000)
    except (OSError, sqlite3.Error) as exc:
        raise StoreError(f"cannot open the database {path}: {getattr(exc, 'strerror', exc)}") from exc
    with closing(db), closing(sqlite3.connect("", isolation_level=None)) as copy:
        db.row_factory = sqlite3.Row
        try:
            db.execute("PRAGMA trusted_schema = OFF")
            db.execute("BEGIN")
            db.execute("SELECT count(*) FROM sqlite_schema").fetchall()
        except sqlite3.Error as exc:
            raise StoreError(f"cannot read the database {path}: {exc}") from exc
        yield copy if _migrate_copy(db, copy) else db


def _migrate_copy(db: Db, copy: Db) -> bool:
    """Fill the temporary `copy` and migrate it, if the schema is old. Return whether that has succeeded.

    It keeps the number of its schema, which a report shows.
    """
    steps = migrations()
    if (version := schema_version(db)) >= len(steps):
        return False
    with suppress(sqlite3.Error, StoreError):  # That can be the fault which the owner wants to report.
        db.backup(copy)
        migrate(copy, steps)
        copy.execute(f"PRAGMA user_version = {version}")
        return True
    return False
