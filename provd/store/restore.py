"""Replaces the database with a backup. All of its operations are paused, so that it arms no host."""

import sqlite3
from collections.abc import Sequence
from contextlib import closing
from itertools import count
from pathlib import Path

from provd.domain.activity import Event, NewActivity
from provd.domain.errors import StoreError
from provd.domain.operations import Operation
from provd.store import activity
from provd.store.admin import auth, takeover
from provd.store.backup import back_up
from provd.store.database import connect, migrate, migrations, now, transaction
from provd.system.files import sync_path
from provd.system.small_files import exists

REASON = "the database was restored from a backup"

KEPT = "provd.before-restore.db"
"""The file name of the replaced database. Those of earlier restores get a number."""


def restore(backup: Path, database: Path, *, original: Path | None = None) -> Sequence[Operation]:
    """Replace `database` with a migrated copy of `backup`, and return its operations, which are paused.

    provd must not run. Everyone is signed out. Errors name `original` if `backup` is its copy. Raises
    `StoreError`. In that case `database` is unchanged.
    """
    new = database.with_name("provd.restored.db")
    try:
        with closing(sqlite3.connect(f"{backup.absolute().as_uri()}?mode=ro", uri=True)) as source:
            if not source.execute("SELECT 1 FROM sqlite_master WHERE name = 'operations'").fetchone():
                raise StoreError("it is not a database of provd")
            back_up(source, new)
        with closing(connect(new)) as db:
            migrate(db, migrations())
            with transaction(db):
                paused = takeover.pause_everything(db, REASON)
                auth.sign_out_everyone(db)
                news = f"the database was restored from {backup.name}; paused operations: {len(paused)}"
                activity.append(db, NewActivity(event=Event.DATABASE_RESTORED, message=news), now())
        if exists(database):
            _keep(database)
        new.replace(database)
        sync_path(database.parent)
    except (OSError, sqlite3.Error, StoreError) as exc:
        # The message around an error of SQLite names a temporary file.
        cause = exc.__cause__ if isinstance(exc.__cause__, sqlite3.Error) else exc
        raise StoreError(f"cannot restore {original or backup}: {cause}") from exc
    finally:
        for file in _files(new):
            file.unlink(missing_ok=True)
    return paused


def _keep(database: Path) -> None:
    """Link the current database to `KEPT`, and give an earlier file of that name a number.

    Its write-ahead log moves too, because it must not be applied to the new database.
    """
    kept = database.with_name(KEPT)
    older = next(path for n in count(1) if not exists(path := kept.with_suffix(f".{n}.db")))
    for file, target in zip(_files(kept), _files(older), strict=True):
        if exists(file):
            file.replace(target)
    kept.hardlink_to(database)
    for log, kept_log in zip(_files(database)[1:], _files(kept)[1:], strict=True):
        if exists(log):
            log.replace(kept_log)


def _files(database: Path) -> list[Path]:
    """Return the paths of a database, its write-ahead log and its shared-memory file."""
    return [database.with_name(f"{database.name}{suffix}") for suffix in ("", "-wal", "-shm")]
