"""Reads the database without creating, migrating or changing it."""

import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from provd.domain.errors import StoreError
from provd.store.database import BUSY_MILLISECONDS, Db
from provd.store.rows import UnmigratedRow

SQLITE_VERSION = sqlite3.sqlite_version


@contextmanager
def open_read_only(path: Path) -> Iterator[Db]:
    """Yield a read-only connection on which all queries see the same state. Raises `StoreError`."""
    try:
        path.stat()  # SQLite does not say why it cannot open a file.
        with_log = path.with_name(f"{path.name}-wal").exists()
        # Without a write-ahead log nobody has it open, and `mode=ro` would leave an empty log behind.
        uri = f"{path.absolute().as_uri()}?{'mode=ro' if with_log else 'immutable=1'}"
        db = sqlite3.connect(uri, uri=True, isolation_level=None, timeout=BUSY_MILLISECONDS / 1000)
    except (OSError, sqlite3.Error) as exc:
        raise StoreError(f"cannot open the database {path}: {getattr(exc, 'strerror', exc)}") from exc
    with closing(db):
        db.row_factory = UnmigratedRow
        try:
            db.execute("PRAGMA trusted_schema = OFF")
            db.execute("BEGIN")
            db.execute("SELECT count(*) FROM sqlite_schema").fetchall()
        except sqlite3.Error as exc:
            raise StoreError(f"cannot read the database {path}: {exc}") from exc
        yield db
