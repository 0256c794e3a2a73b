"""The keys of POST requests that must not be executed twice."""

from datetime import datetime, timedelta

from provd.store.database import Db, timestamp

KEPT = timedelta(days=1)


def claim(db: Db, key: str, request: str, at: datetime) -> str | None:
    """Reserve `key` for this request and return None, or return the request that has it already.

    An empty text means that the earlier request is unknown. Keys expire after `KEPT`.
    """
    db.execute("DELETE FROM idempotency_keys WHERE received_at < ?", (timestamp(at - KEPT),))
    row = db.execute("SELECT request FROM idempotency_keys WHERE key = ?", (key,)).fetchone()
    if row is not None:
        earlier: str = row["request"]
        return earlier
    db.execute("INSERT INTO idempotency_keys VALUES (?, ?, ?)", (key, request, timestamp(at)))
    return None


def release(db: Db, key: str) -> None:
    """Delete a key, so that a request can use it again."""
    db.execute("DELETE FROM idempotency_keys WHERE key = ?", (key,))
