"""The activity log, append-only. The event stream reads from it, so slow readers need no queue.

A report also reads a database that is not migrated yet, whose rows lack the column `alert_id`.
"""

import json
from collections.abc import Collection, Iterable, Mapping
from datetime import datetime, timedelta

from attrs import frozen

from provd.domain.activity import Activity, Event, Level, NewActivity
from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import BUILDS, Operation
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.rows import from_row

KEPT = timedelta(days=90)
"""How long rows are kept."""
MOST_KEPT = 1_000_000
"""The maximum number of rows, about 200 MB. Machines on the LAN can cause some rows, though not many at a
time.
"""


@frozen(kw_only=True)
class StateChange:
    """A state change of a host during a successful rebuild."""

    operation_id: OperationId
    server_type: str
    """The host's current server type. The type at that time is not recorded."""
    after: State
    at: datetime


def append(db: Db, new_activity: NewActivity, at: datetime) -> Activity:
    """Add a row to the log, with the current name of its host, and return it."""
    name = db.execute("SELECT hostname FROM hosts WHERE id = ?", (new_activity.host_id,)).fetchone()
    hostname = name["hostname"] if name is not None else ""
    cursor = db.execute(
        """INSERT INTO activity
                  (at, event, level, message, host_id, hostname, operation_id, before, after, concern)
           VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)""",
        (
            timestamp(at),
            new_activity.event,
            new_activity.level,
            new_activity.message,
            new_activity.host_id,
            hostname,
            new_activity.operation_id,
            new_activity.before,
            new_activity.after,
            new_activity.alert_id,
        ),
    )
    row = db.execute("SELECT * FROM activity WHERE id = ?", (cursor.lastrowid,)).fetchone()
    return from_row(row, Activity)


def after(
    db: Db,
    last_id: int,
    limit: int,
    *,
    host_id: HostId | None = None,
    operation_id: OperationId | None = None,
    until: int | None = None,
) -> list[Activity]:
    """Return at most `limit` rows with an id above `last_id` and up to `until`, oldest first."""
    where = {"id >": last_id, "id <=": until, "host_id =": host_id, "operation_id =": operation_id}
    return _select(db, where, "ORDER BY id", limit)


def with_events(db: Db, last_id: int, events: Iterable[str], limit: int) -> list[Activity]:
    """Return at most `limit` rows after `last_id` that have one of `events`, oldest first."""
    wanted = tuple(events)
    marks = ", ".join("?" * len(wanted))
    rows = db.execute(
        f"SELECT * FROM activity WHERE id > ? AND event IN ({marks}) ORDER BY id LIMIT ?",
        (last_id, *wanted, limit),
    )
    return [from_row(row, Activity) for row in rows]


def has(db: Db, event: Event, message: str) -> bool:
    """Whether any row has this event and message. Reads the whole log."""
    query = "SELECT 1 FROM activity WHERE event = ? AND message = ? LIMIT 1"
    return db.execute(query, (event, message)).fetchone() is not None


def has_in(db: Db, operation_id: OperationId, events: Collection[Event]) -> bool:
    """Whether the operation has a row with one of `events`."""
    marks = ", ".join("?" * len(events))
    query = f"SELECT 1 FROM activity WHERE operation_id = ? AND event IN ({marks}) LIMIT 1"
    return db.execute(query, (operation_id, *events)).fetchone() is not None


def bounds(db: Db) -> tuple[int, int]:
    """Return the oldest kept id (the next id if the log is empty) and the last assigned id (0: none)."""
    row = db.execute(
        """SELECT (SELECT min(id) FROM activity) AS oldest,
                  coalesce((SELECT seq FROM sqlite_sequence WHERE name = 'activity'), 0) AS newest"""
    ).fetchone()
    return (row["oldest"] or row["newest"] + 1, row["newest"])


def has_gap(db: Db, last_id: int) -> bool:
    """Whether rows after `last_id` were deleted."""
    _, newest = bounds(db)
    query = "SELECT count(*) FROM activity WHERE id > ? AND id <= ?"
    kept: int = db.execute(query, (last_id, newest)).fetchone()[0]
    return kept < newest - last_id


def latest(
    db: Db,
    limit: int,
    *,
    host_id: HostId | None = None,
    operation_id: OperationId | None = None,
    before: int | None = None,
) -> list[Activity]:
    """Return the latest `limit` rows, newest first, optionally of one host or operation, or before an id."""
    where = {"id <": before, "host_id =": host_id, "operation_id =": operation_id}
    return _select(db, where, "ORDER BY id DESC", limit)


def state_change_rows(db: Db, operation_id: OperationId) -> list[Activity]:
    """Return the rows of an operation that changed its host's state, oldest first.

    They include those in which the node was released, left the cluster, or its host was removed.
    """
    rows = db.execute(
        """SELECT * FROM activity WHERE id IN
                  (SELECT id FROM activity INDEXED BY activity_state_changes
                    WHERE operation_id = ? AND before IS NOT after
                    UNION
                   SELECT id FROM activity INDEXED BY activity_by_event
                    WHERE operation_id = ? AND event IN (?, ?, ?))
            ORDER BY id""",
        (operation_id, operation_id, Event.CLUSTER_RELEASED, Event.CLUSTER_LEFT, Event.HOST_REMOVED),
    )
    return [from_row(row, Activity) for row in rows]


def state_before_failure(db: Db, host_id: HostId) -> State | None:
    """Return the state in which the host's last installation failed, or None if the log has no such row."""
    row = db.execute(
        """SELECT before FROM activity INDEXED BY activity_state_changes
            WHERE before IS NOT after AND after = ? AND operation_id =
                  (SELECT id FROM operations WHERE host_id = ? AND kind IN (SELECT value FROM json_each(?))
                    ORDER BY id DESC LIMIT 1)""",
        (State.FAILED, host_id, json.dumps(sorted(BUILDS))),
    ).fetchone()
    return State(row["before"]) if row is not None and row["before"] else None


def has_since(db: Db, operation: Operation, events: Collection[Event]) -> bool:
    """Whether the operation's host has got a row with one of `events` since the operation ended."""
    if operation.finished_at is None:
        return False
    row = db.execute(
        """SELECT 1 FROM activity WHERE host_id = ?1 AND event IN (SELECT value FROM json_each(?2))
              AND (at > ?3 OR at = ?3 AND operation_id IS NOT ?4) LIMIT 1""",
        (operation.host_id, json.dumps(list(events)), timestamp(operation.finished_at), operation.id),
    ).fetchone()
    return row is not None


def warnings_and_errors(db: Db, operation_id: OperationId, limit: int) -> list[Activity]:
    """Return the last `limit` warnings and errors of an operation, oldest first.

    Its `operation.*` events, such as its final row, are left out.
    """
    rows = db.execute(
        """SELECT * FROM activity
            WHERE operation_id = ? AND level <> ? AND event NOT LIKE 'operation.%'
            ORDER BY id DESC LIMIT ?""",
        (operation_id, Level.INFO, limit),
    )
    return [from_row(row, Activity) for row in rows][::-1]


def warnings(db: Db, depth: int, host_ids: Iterable[HostId]) -> dict[HostId, str]:
    """Return the last warning or error of each host since its last state change.

    Only its last `depth` rows are searched. Hosts without one are left out.
    """
    wanted = tuple(host_ids)
    marks = ", ".join("(?)" for _ in wanted)
    rows = db.execute(
        f"""WITH wanted (host_id) AS ({f"VALUES {marks}" if wanted else "SELECT NULL WHERE FALSE"})
            SELECT host_id, message FROM activity
             WHERE level <> ? AND id IN
                   (SELECT (SELECT id FROM (SELECT * FROM activity WHERE host_id = wanted.host_id
                                             ORDER BY id DESC LIMIT ?)
                             WHERE level <> ? OR before IS NOT after
                             ORDER BY id DESC LIMIT 1)
                      FROM wanted)""",
        (*wanted, Level.INFO, depth, Level.INFO),
    )
    return {HostId(row["host_id"]): row["message"] for row in rows}


def last_row_before_end(db: Db, operation_id: OperationId) -> list[Activity]:
    """Return the last row before the operation ended or its host failed, as a list of at most one."""
    rows = db.execute(
        """SELECT * FROM activity
            WHERE operation_id = ? AND event NOT LIKE 'operation.%' AND after IS NOT ?
            ORDER BY id DESC LIMIT 1""",
        (operation_id, State.FAILED),
    )
    return [from_row(row, Activity) for row in rows]


def count_and_first_id(db: Db, operation_id: OperationId) -> tuple[int, int]:
    """Return the number of rows of an operation, and the id of the first (0: none)."""
    row = db.execute(
        "SELECT count(*) AS lines, coalesce(min(id), 0) AS first FROM activity WHERE operation_id = ?",
        (operation_id,),
    ).fetchone()
    return row["lines"], row["first"]


def state_changes(db: Db, rebuilds: int) -> list[StateChange]:
    """Return the state changes of the latest `rebuilds` successful rebuilds, by operation and time."""
    rows = db.execute(
        """WITH done AS (SELECT id, host_id FROM operations
                          WHERE kind = 'rebuild' AND outcome = 'done' AND host_id IS NOT NULL
                          ORDER BY id DESC LIMIT ?)
           SELECT a.operation_id, a.after, a.at, h.server_type
             FROM done JOIN activity AS a ON a.operation_id = done.id JOIN hosts AS h ON h.id = done.host_id
            WHERE a.after IS NOT NULL AND a.before IS NOT a.after
            ORDER BY a.operation_id, a.id""",
        (rebuilds,),
    )
    return [from_row(row, StateChange) for row in rows]


def milestones(db: Db, operation_id: OperationId, events: Iterable[str]) -> list[Activity]:
    """Return the rows of an operation that have one of `events`, oldest first."""
    wanted = tuple(events)
    marks = ", ".join("?" * len(wanted))
    # "+id" makes SQLite use the index. Otherwise it reads all rows of the operation.
    rows = db.execute(
        f"SELECT * FROM activity WHERE operation_id = ? AND event IN ({marks}) ORDER BY +id",
        (operation_id, *wanted),
    )
    return [from_row(row, Activity) for row in rows]


def prune(db: Db, at: datetime) -> None:
    """Delete rows older than `KEPT`, or above `MOST_KEPT`. Ids are never reused: slow readers notice the gap.

    Counts only days that have rows, so that a wrong clock deletes one day at most, not the whole log.
    """
    db.execute("DELETE FROM activity WHERE id <= (SELECT max(id) FROM activity) - ?", (MOST_KEPT,))
    oldest = db.execute("SELECT at FROM activity ORDER BY id LIMIT 1").fetchone()
    if oldest is None or parse_timestamp(oldest["at"]) >= at - KEPT:
        return
    db.execute(
        """DELETE FROM activity WHERE at <
                  (SELECT min(day) FROM (SELECT DISTINCT substr(at, 1, 10) AS day FROM activity
                                          ORDER BY day DESC LIMIT ?))""",
        (KEPT.days,),
    )


def _select(db: Db, where: Mapping[str, int | None], order: str, limit: int) -> list[Activity]:
    """Return the rows that meet each condition whose value is not None.

    The query has only those conditions, so that SQLite can use an index.
    """
    given = {condition: value for condition, value in where.items() if value is not None}
    conditions = f"WHERE {' AND '.join(f'{condition} ?' for condition in given)}" if given else ""
    rows = db.execute(f"SELECT * FROM activity {conditions} {order} LIMIT ?", (*given.values(), limit))
    return [from_row(row, Activity) for row in rows]


def is_untouched(db: Db, host_id: HostId) -> bool:
    """Whether the host was registered, and never installed or a cluster node."""
    # In a WHERE clause, newer SQLite makes the first EXISTS a join, and reads the host's whole history.
    row = db.execute(
        """SELECT EXISTS (SELECT 1 FROM activity WHERE host_id = ?1 AND before = 'registered')
              AND NOT EXISTS (SELECT 1 FROM activity WHERE host_id = ?1 AND after IN ('installing', 'ready'))
              AND NOT EXISTS (SELECT 1 FROM operations JOIN departures ON id = operation_id
                               WHERE host_id = ?1)""",
        (host_id,),
    ).fetchone()
    return bool(row[0])
