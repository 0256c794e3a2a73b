"""The settings that administrators have changed in provd, one row for each key."""

import json
import sqlite3
from contextlib import closing
from pathlib import Path

from attrs import frozen

from provd.store.database import Db


@frozen
class StoredSetting:
    key: str
    value: object
    """The value, with *** in place of each secret."""
    sealed: bytes | None = None
    """The whole value, encrypted, if it has secrets."""


def seal_context(key: str) -> str:
    """Return the context that binds a setting's encrypted value to its key."""
    return f"settings/{key}"


def everything(db: Db) -> list[StoredSetting]:
    rows = db.execute("SELECT key, value, sealed FROM settings ORDER BY key")
    return [StoredSetting(key, json.loads(value), sealed) for key, value, sealed in rows]


def put(db: Db, setting: StoredSetting) -> None:
    db.execute(
        "INSERT OR REPLACE INTO settings (key, value, sealed) VALUES (?, ?, ?)",
        (setting.key, json.dumps(setting.value), setting.sealed),
    )


def remove(db: Db, key: str) -> bool:
    """Delete a setting, and return whether it was stored."""
    return db.execute("DELETE FROM settings WHERE key = ?", (key,)).rowcount > 0


def peek(path: Path) -> list[StoredSetting]:
    """Read the settings without creating, migrating or locking the database.

    A database that is missing, old or damaged has none. Whoever opens it next reports what is wrong.
    """
    try:
        with closing(sqlite3.connect(f"{path.absolute().as_uri()}?mode=rw", uri=True)) as db:
            return everything(db)
    except sqlite3.Error:
        return []
