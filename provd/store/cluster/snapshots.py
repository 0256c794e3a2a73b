"""The snapshots of each host. They are deleted with it."""

import json
from datetime import datetime

import cattrs

from provd.domain.cluster.snapshot import NodeFacts, Snapshot
from provd.domain.hosts import HostId, OperationId
from provd.store.database import Db, moment, timestamp
from provd.system.keys import Seal

KEPT = 5
"""How many snapshots of a host are kept with their files, and how many without. A pinned one is extra."""


def add(db: Db, host_id: HostId, operation_id: OperationId | None, facts: NodeFacts, at: datetime) -> int:
    cursor = db.execute(
        "INSERT INTO snapshots (host_id, operation_id, taken_at, facts) VALUES (?, ?, ?, ?)",
        (host_id, operation_id, timestamp(at), _json(facts)),
    )
    return cursor.lastrowid or 0


def prune(db: Db) -> None:
    db.execute(
        """DELETE FROM snapshots WHERE id IN (SELECT id FROM
             (SELECT id,
                     row_number() OVER (PARTITION BY host_id, seal_context IS NULL ORDER BY id DESC) AS age
                FROM snapshots WHERE NOT pinned) WHERE age > ?)""",
        (KEPT,),
    )


def set_facts(db: Db, snapshot_id: int, facts: NodeFacts) -> None:
    db.execute("UPDATE snapshots SET facts = ? WHERE id = ?", (_json(facts), snapshot_id))


def set_missing(db: Db, snapshot_id: int, missing: str) -> None:
    db.execute("UPDATE snapshots SET missing = ? WHERE id = ?", (missing, snapshot_id))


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
    row = db.execute(
        f"""SELECT id, operation_id, taken_at, facts, seal_context, pinned, missing FROM snapshots
             WHERE {condition} ORDER BY id DESC LIMIT 1""",
        (value,),
    ).fetchone()
    if row is None:
        return None
    return Snapshot(
        id=row["id"],
        operation_id=row["operation_id"],
        taken_at=moment(row["taken_at"]),
        facts=cattrs.structure(json.loads(row["facts"]), NodeFacts),
        has_archive=row["seal_context"] is not None,
        pinned=bool(row["pinned"]),
        missing=row["missing"],
    )


def _json(facts: NodeFacts) -> str:
    return json.dumps(cattrs.unstructure(facts))
