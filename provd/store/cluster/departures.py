"""Nodes that are leaving the cluster, and the lock for membership changes.

The lock is a row in `locks`. It survives a restart of the daemon, and a trigger releases it when the
operation ends.
"""

from datetime import datetime

from attrs import frozen

from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import Departure, Kind, Stage
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.rows import from_row

CLUSTER = "cluster"


def put(db: Db, operation_id: OperationId, departure: Departure) -> None:
    db.execute(
        """INSERT INTO departures (operation_id, node, nodeid, votes, drain, guests, keep_entry, stage)
           VALUES (?, ?, ?, ?, ?, ?, ?, ?)""",
        (
            operation_id,
            departure.node,
            departure.nodeid,
            departure.votes,
            departure.drain,
            departure.guests,
            departure.keep_entry,
            departure.stage,
        ),
    )


def of(db: Db, operation_id: OperationId) -> Departure | None:
    """Return how the operation's node leaves the cluster, or None if it has no such record."""
    row = db.execute("SELECT * FROM departures WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_row(row, Departure) if row is not None else None


def name_in_cluster(db: Db, operation_id: OperationId, hostname: str) -> str:
    """Return the name of the operation's host as the cluster spells it, or did before the host left.

    Host names are lower case. Falls back to `hostname`.
    """
    row = db.execute(
        """SELECT coalesce(
                  (SELECT node FROM departures WHERE operation_id = ?1),
                  (SELECT name FROM cluster_members WHERE lower(name) = ?2),
                  (SELECT node FROM departures JOIN operations ON id = operation_id
                    WHERE host_id = (SELECT host_id FROM operations WHERE id = ?1) AND lower(node) = ?2
                    ORDER BY id DESC LIMIT 1),
                  ?2)""",
        (operation_id, hostname),
    ).fetchone()
    return str(row[0])


def set_stage(db: Db, operation_id: OperationId, stage: Stage) -> None:
    db.execute("UPDATE departures SET stage = ? WHERE operation_id = ?", (stage, operation_id))


def released(db: Db) -> frozenset[str]:
    """Return the nodes that an operation may power off at any time, but has not removed yet."""
    rows = db.execute(
        """SELECT node FROM departures JOIN operations ON id = operation_id
            WHERE outcome IS NULL AND stage = ?""",
        (Stage.RELEASED,),
    )
    return frozenset(row["node"] for row in rows)


def returning(db: Db) -> frozenset[str]:
    """Return the nodes that have left the cluster, and whose running rebuild adds them again."""
    rows = db.execute(
        """SELECT node FROM departures JOIN operations ON id = operation_id
            WHERE outcome IS NULL AND stage = ? AND kind IS NOT ?""",
        (Stage.LEFT, Kind.DECOMMISSION),
    )
    return frozenset(row["node"] for row in rows)


def gone(db: Db) -> frozenset[str]:
    """Return the nodes that provd has removed or replaced, and that are not back yet, in lower case."""
    rows = db.execute(
        """SELECT lower(node) FROM departures
             JOIN operations ON operations.id = operation_id JOIN hosts ON hosts.id = host_id
            WHERE (stage = ? OR kind = ?)
              AND (outcome IS NULL OR state != ? AND hosts.id NOT IN (SELECT host_id FROM ways_back))""",
        (Stage.LEFT, Kind.REPLACE, State.READY),
    )
    return frozenset(row[0] for row in rows)


def has_left(db: Db, host_id: HostId) -> bool:
    """Whether an operation has taken the host out of its cluster, and none has joined it since."""
    row = db.execute(
        """WITH own AS (SELECT id FROM operations WHERE host_id = ?)
           SELECT 1 FROM departures WHERE stage = ? AND operation_id IN own AND operation_id >
                  (SELECT coalesce(max(operation_id), 0) FROM steps
                    WHERE name = 'join' AND outcome = 'done' AND operation_id IN own)""",
        (host_id, Stage.LEFT),
    ).fetchone()
    return row is not None


def changing(db: Db, *, except_for: OperationId | None = None) -> frozenset[str]:
    """Return the nodes that running operations other than `except_for` add, remove or keep offline.

    Such a node may go offline at any time. It is back or removed when its operation ends.
    """
    rows = db.execute(
        """SELECT node FROM departures JOIN operations ON id = operation_id
            WHERE outcome IS NULL AND ending IS NOT 'done' AND id IS NOT ?
              AND (stage = ? OR stage = ? AND keep_entry)
            UNION
           SELECT hostname FROM locks JOIN operations ON id = operation_id
            WHERE name = ? AND id IS NOT ?""",
        (except_for, Stage.RELEASED, Stage.LEFT, CLUSTER, except_for),
    )
    return frozenset(row["node"] for row in rows)


def affected(db: Db) -> frozenset[str]:
    """Return the nodes of `changing`, and those that running operations update, empty, fill or recover."""
    rows = db.execute(
        """SELECT node FROM departures JOIN operations ON id = operation_id
            WHERE outcome IS NULL AND stage = ?
            UNION
           SELECT hostname FROM operations WHERE outcome IS NULL AND kind IN (?, ?)""",
        (Stage.ASKED, Kind.RESCUE, Kind.FAILBACK),
    )
    return frozenset(row["node"] for row in rows) | changing(db)


@frozen(kw_only=True)
class LockHolder:
    """The operation that may change the cluster's membership now."""

    operation_id: OperationId
    hostname: str
    since: datetime


def lock_holder(db: Db) -> LockHolder | None:
    row = db.execute(
        """SELECT operation_id, hostname, taken_at
             FROM locks JOIN operations ON id = operation_id
            WHERE name = ?""",
        (CLUSTER,),
    ).fetchone()
    if row is None:
        return None
    return LockHolder(
        operation_id=OperationId(row["operation_id"]),
        hostname=row["hostname"],
        since=parse_timestamp(row["taken_at"]),
    )


def acquire_lock(db: Db, operation_id: OperationId, at: datetime) -> bool:
    """Try to take the membership lock. Return True if the operation holds it, also from before."""
    db.execute(
        "INSERT INTO locks (name, operation_id, taken_at) VALUES (?, ?, ?) ON CONFLICT (name) DO NOTHING",
        (CLUSTER, operation_id, timestamp(at)),
    )
    holder = lock_holder(db)
    return holder is not None and holder.operation_id == operation_id


def release_lock(db: Db, operation_id: OperationId) -> None:
    """Release the membership lock if this operation holds it."""
    db.execute("DELETE FROM locks WHERE name = ? AND operation_id = ?", (CLUSTER, operation_id))
