"""The last known cluster nodes. provd uses them if the configured node is offline."""

import json
from collections.abc import Collection, Iterable
from datetime import datetime

from attrs import frozen

from provd.store.database import Db, timestamp
from provd.store.rows import from_row


@frozen(kw_only=True)
class KnownNode:
    name: str
    address: str
    fingerprint: str
    """SHA-256 of its API certificate: upper-case pairs with colons."""
    ssh_host_keys: tuple[str, ...] = ()
    """Lines of `.pub` files, pinned at the first SSH contact; empty before that."""
    seen_at: datetime
    """When the cluster last listed it."""


def everyone(db: Db) -> tuple[KnownNode, ...]:
    """Return the known nodes, the most recently seen first."""
    rows = db.execute("SELECT * FROM cluster_members ORDER BY seen_at DESC, name")
    return tuple(
        from_row(row, KnownNode, ssh_host_keys=tuple(json.loads(row["ssh_host_keys"]))) for row in rows
    )


def remember(db: Db, seen: Iterable[KnownNode]) -> None:
    """Add or update nodes. Pinned host keys are kept. Names are case-insensitive."""
    db.executemany(
        """INSERT INTO cluster_members (name, address, fingerprint, seen_at) VALUES (?, ?, ?, ?)
           ON CONFLICT (name) DO UPDATE
              SET name = excluded.name, address = excluded.address, fingerprint = excluded.fingerprint,
                  seen_at = excluded.seen_at""",
        [(node.name, node.address, node.fingerprint, timestamp(node.seen_at)) for node in seen],
    )


def pin_host_keys(db: Db, name: str, keys: Collection[str]) -> None:
    db.execute("UPDATE cluster_members SET ssh_host_keys = ? WHERE name = ?", (json.dumps(list(keys)), name))


def forget(db: Db, names: Iterable[str]) -> int:
    """Delete these nodes, and return how many were deleted."""
    return db.executemany("DELETE FROM cluster_members WHERE name = ?", [(name,) for name in names]).rowcount
