"""The keys of POST requests that must not be executed twice."""

from datetime import datetime, timedelta

from provd.store.database import Db, timestamp

KEPT = timedelta(days=1)


def claim(db: Db, key: str, request: str, at: datetime) -> str | None:
    """Returns the request that has claimed `key` before. None: this one has it now. Empty: unknown."""
    db.execute("DELETE FROM idempotency_keys WHERE received_at < ?", (timestamp(at - KEPT),))
    row = db.execute("SELECT request FROM idempotency_keys WHERE key = ?", (key,)).fetchone()
    if row is not None:
        earlier: str = row["request"]
        return earlier
    db.execute("INSERT INTO idempotency_keys VALUES (?, ?, ?)", (key, request, timestamp(at)))
    return None


def release(db: Db, key: str) -> None:
    db.execute("DELETE FROM idempotency_keys WHERE key = ?", (key,))
