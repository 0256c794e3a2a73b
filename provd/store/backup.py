"""Copies the database to a file, also while provd uses it. The copy does not contain the sealing key."""

import sqlite3
from contextlib import closing
from pathlib import Path

from provd.domain.errors import StoreError
from provd.system.files import sync_path


def back_up(db: sqlite3.Connection, target: Path) -> None:
    """Replace `target` with a checked copy of the database that is flushed to disk. Raises `StoreError`."""
    new = target.with_name(f"{target.name}.new")
    try:
        new.unlink(missing_ok=True)
        new.touch(mode=0o600)
        db.execute("VACUUM INTO ?", (str(new),))  # one consistent snapshot, without deleted rows
        with closing(sqlite3.connect(new)) as copy:
            verdict = copy.execute("PRAGMA quick_check(1)").fetchone()[0]
        if verdict != "ok":
            raise StoreError(f"the database cannot be copied, because it is damaged: {verdict}")
        sync_path(new)
        new.replace(target)
        sync_path(target.parent)
    except (OSError, sqlite3.Error) as exc:
        raise StoreError(f"cannot write the backup {target}: {exc}") from exc
    finally:
        new.unlink(missing_ok=True)
