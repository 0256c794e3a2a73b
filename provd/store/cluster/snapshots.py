"""The snapshots of each host. They are deleted with it."""

import json
import sqlite3
from collections.abc import Sequence
from datetime import datetime

import cattrs

from provd.domain.cluster.snapshot import Attempt, NodeFacts, Snapshot
from provd.domain.errors import NotFound
from provd.domain.hosts import HostId, OperationId
from provd.store.database import Db, moment, optional_moment, timestamp
from provd.system.keys import Seal

KEPT = 5
"""How many snapshots of a host are kept: regular ones, those of rebuilds, and those without files.

A pinned one is extra.
"""


def add(db: Db, host_id: HostId, operation_id: OperationId | None, facts: NodeFacts, at: datetime) -> int:
    cursor = db.execute(
        "INSERT INTO snapshots (host_id, operation_id, taken_at, facts) VALUES (?, ?, ?, ?)",
        (host_id, operation_id, timestamp(at), _json(facts)),
    )
    return cursor.lastrowid or 0


def copy(db: Db, snapshot_id: int, operation_id: OperationId) -> int:
    """An operation gets its own copy, whose facts it can change. Raises `NotFound`."""
    cursor = db.execute(
        """INSERT INTO snapshots (host_id, operation_id, taken_at, facts, seal_context, sealed_archive)
           SELECT host_id, ?, taken_at, facts, seal_context, sealed_archive FROM snapshots WHERE id = ?""",
        (operation_id, snapshot_id),
    )
    if not cursor.rowcount:
        raise NotFound(f"snapshot {snapshot_id} was deleted")
    return cursor.lastrowid or 0


def prune(db: Db) -> None:
    db.execute(
        """DELETE FROM snapshots WHERE id IN (SELECT id FROM
             (SELECT id,
                     row_number() OVER (PARTITION BY host_id, seal_context IS NULL, changes IS NULL
                                        ORDER BY id DESC) AS age
                FROM snapshots WHERE NOT pinned) WHERE age > ?)""",
        (KEPT,),
    )


def set_facts(db: Db, snapshot_id: int, facts: NodeFacts) -> None:
    db.execute("UPDATE snapshots SET facts = ? WHERE id = ?", (_json(facts), snapshot_id))


def set_missing(db: Db, snapshot_id: int, missing: str) -> None:
    db.execute("UPDATE snapshots SET missing = ? WHERE id = ?", (missing, snapshot_id))


def set_changes(db: Db, snapshot_id: int, changes: Sequence[str]) -> None:
    db.execute("UPDATE snapshots SET changes = ? WHERE id = ?", (json.dumps(changes), snapshot_id))


def set_archive(db: Db, snapshot_id: int, content: bytes, seal: Seal) -> None:
    context = f"snapshots/{snapshot_id}"
    db.execute(
        "UPDATE snapshots SET seal_context = ?, sealed_archive = ? WHERE id = ?",
        (context, seal.seal(content, context), snapshot_id),
    )


def archive(db: Db, snapshot_id: int, seal: Seal) -> bytes:
    """The tar.gz file of a snapshot that has one. Raises `StoreError` if the sealing key was replaced."""
    row = db.execute("SELECT * FROM snapshots WHERE id = ?", (snapshot_id,)).fetchone()
    return seal.open(row["sealed_archive"], row["seal_context"])


def pin(db: Db, host_id: HostId, snapshot_id: int) -> None:
    unpin(db, host_id)
    db.execute("UPDATE snapshots SET pinned = 1 WHERE id = ?", (snapshot_id,))


def unpin(db: Db, host_id: HostId) -> None:
    db.execute("UPDATE snapshots SET pinned = 0 WHERE host_id = ? AND pinned", (host_id,))


def pinned(db: Db, host_id: HostId) -> Snapshot | None:
    return _newest(db, "host_id = ? AND pinned", host_id)


def latest(db: Db, host_id: HostId) -> Snapshot | None:
    """The newest one with files."""
    return _newest(db, "host_id = ? AND seal_context IS NOT NULL", host_id)


def latest_regular(db: Db, host_id: HostId) -> Snapshot | None:
    """Unlike that of a rebuild, it is never of a half-restored system."""
    return _newest(db, "host_id = ? AND changes IS NOT NULL", host_id)


def history(db: Db, host_id: HostId) -> list[Snapshot]:
    """Those with files, newest first."""
    return _select(db, "host_id = ? AND seal_context IS NOT NULL", host_id)


def last_attempt(db: Db, host_id: HostId) -> Attempt | None:
    row = db.execute("SELECT * FROM snapshot_attempts WHERE host_id = ?", (host_id,)).fetchone()
    if row is None:
        return None
    return Attempt(
        tried_at=moment(row["tried_at"]),
        succeeded_at=optional_moment(row["succeeded_at"]),
        failures=row["failures"],
        error=row["error"],
    )


def set_attempt(db: Db, host_id: HostId, attempt: Attempt) -> None:
    succeeded_at = timestamp(attempt.succeeded_at) if attempt.succeeded_at is not None else None
    db.execute(
        "INSERT OR REPLACE INTO snapshot_attempts VALUES (?, ?, ?, ?, ?)",
        (host_id, timestamp(attempt.tried_at), succeeded_at, attempt.failures, attempt.error),
    )


def taken_by(db: Db, operation_id: OperationId) -> Snapshot | None:
    return _newest(db, "operation_id = ?", operation_id)


def newest_by_host(db: Db) -> dict[str, int]:
    """The newest snapshot with files, by the name of each host."""
    rows = db.execute(
        """SELECT hostname, max(snapshots.id) AS id FROM snapshots JOIN hosts ON hosts.id = host_id
            WHERE seal_context IS NOT NULL GROUP BY host_id"""
    )
    return {row["hostname"]: row["id"] for row in rows}


def _newest(db: Db, condition: str, value: int) -> Snapshot | None:
    return next(iter(_select(db, condition, value)), None)


def _select(db: Db, condition: str, value: int) -> list[Snapshot]:
    rows = db.execute(
        f"""SELECT id, operation_id, taken_at, facts, seal_context, pinned, missing, changes FROM snapshots
             WHERE {condition} ORDER BY id DESC""",
        (value,),
    )
    return [_snapshot(row) for row in rows]


def _snapshot(row: sqlite3.Row) -> Snapshot:
    return Snapshot(
        id=row["id"],
        operation_id=row["operation_id"],
        taken_at=moment(row["taken_at"]),
        facts=cattrs.structure(json.loads(row["facts"]), NodeFacts),
        has_archive=row["seal_context"] is not None,
        pinned=bool(row["pinned"]),
        missing=row["missing"],
        changes=tuple(json.loads(row["changes"])) if row["changes"] is not None else None,
    )


def _json(facts: NodeFacts) -> str:
    return json.dumps(cattrs.unstructure(facts))
