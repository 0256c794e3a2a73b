"""The last attempt and the last success of each background job and subject."""

from provd.domain.background_jobs import Record
from provd.store.database import Db, timestamp
from provd.store.rows import from_row

Key = tuple[str, str]
"""The name of a background job, and a subject."""


def everything(db: Db) -> dict[Key, Record]:
    return {
        (row["duty"], row["subject"]): from_row(row, Record) for row in db.execute("SELECT * FROM duties")
    }


def find(db: Db, key: Key) -> Record | None:
    row = db.execute("SELECT * FROM duties WHERE duty = ? AND subject = ?", key).fetchone()
    return from_row(row, Record) if row is not None else None


def put(db: Db, key: Key, record: Record) -> None:
    times = (record.due_since, record.tried_at, record.succeeded_at, record.late_since)
    db.execute(
        "INSERT OR REPLACE INTO duties VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
        (*key, *(timestamp(at) if at else None for at in times), record.failures, record.error),
    )


def delete(db: Db, key: Key) -> None:
    db.execute("DELETE FROM duties WHERE duty = ? AND subject = ?", key)
