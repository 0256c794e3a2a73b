"""The steps of operations. The first planned step without an outcome is the one that runs."""

import json
from collections.abc import Iterable, Sequence
from datetime import datetime

from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Outcome
from provd.domain.steps import StepRow
from provd.store.database import Db, timestamp
from provd.store.rows import from_row


def put(db: Db, operation_id: OperationId, rows: Iterable[StepRow]) -> None:
    """Store the steps of an operation, in this order."""
    for position, row in enumerate(rows):
        times = [timestamp(at) if at else None for at in (row.started_at, row.ended_at)]
        db.execute(
            """INSERT INTO steps
                      (operation_id, position, name, title, phase, planned, outcome, started_at, ended_at)
               VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)""",
            (operation_id, position, row.name, row.title, row.phase, row.planned, row.outcome, *times),
        )


def include(db: Db, operation_id: OperationId, *names: str) -> None:
    """Add steps to the plan, if this kind of operation has them.

    Those that lie before the current step move directly behind it.
    """
    rows = db.execute(
        "SELECT * FROM steps WHERE operation_id = ? ORDER BY position", (operation_id,)
    ).fetchall()
    current = max((row["position"] for row in rows if row["started_at"]), default=-1)
    added = [row for row in rows if row["name"] in names and not row["planned"]]
    if late := [row for row in added if row["position"] < current]:
        rows.sort(key=lambda row: current + 0.5 if row in late else row["position"])
        db.executemany(
            "UPDATE steps SET position = ? WHERE operation_id = ? AND name = ?",
            [(position, operation_id, row["name"]) for position, row in enumerate(rows)],
        )
    db.executemany(
        "UPDATE steps SET planned = 1 WHERE operation_id = ? AND name = ?",
        [(operation_id, name) for name in names],
    )


def move(db: Db, operation_id: OperationId, names: Sequence[str], after: str) -> None:
    """Move these steps behind the step `after`, which has not ended, and into its phase.

    Those that have ended run again.
    """
    query = "SELECT name, phase FROM steps WHERE operation_id = ? ORDER BY position"
    phases = {row["name"]: row["phase"] for row in db.execute(query, (operation_id,))}
    others = [name for name in phases if name not in names]
    cut = others.index(after) + 1
    db.executemany(
        "UPDATE steps SET position = ? WHERE operation_id = ? AND name = ?",
        [(at, operation_id, name) for at, name in enumerate([*others[:cut], *names, *others[cut:]])],
    )
    db.executemany(
        """UPDATE steps SET phase = ?, started_at = NULL, ended_at = NULL, outcome = NULL, detail = '',
                  line = NULL, idle = 0 WHERE operation_id = ? AND name = ?""",
        [(phases[after], operation_id, name) for name in names],
    )


def start_next(db: Db, operation_id: OperationId, at: datetime) -> None:
    """Mark the first planned step without an outcome as started, unless it has started already."""
    db.execute(
        """UPDATE steps SET started_at = ?2, line = (SELECT max(id) FROM activity WHERE operation_id = ?1)
            WHERE operation_id = ?1 AND started_at IS NULL AND position =
                  (SELECT min(position) FROM steps
                    WHERE operation_id = ?1 AND planned AND outcome IS NULL)""",
        (operation_id, timestamp(at)),
    )


def end_current(db: Db, operation_id: OperationId, outcome: Outcome, detail: str, at: datetime) -> None:
    """Give the running step its outcome. Does nothing if no step runs."""
    db.execute(
        """UPDATE steps SET outcome = ?, detail = ?, ended_at = ?
            WHERE operation_id = ? AND started_at IS NOT NULL AND outcome IS NULL""",
        (outcome, detail, timestamp(at), operation_id),
    )


def set_idle(db: Db, operation_id: OperationId, name: str) -> None:
    """Record that this step had nothing to do, unless a warning or an error was logged since its start."""
    db.execute(
        """UPDATE steps SET idle = 1 WHERE operation_id = ?1 AND name = ?2 AND NOT EXISTS
                  (SELECT 1 FROM activity
                    WHERE operation_id = ?1 AND id > coalesce(steps.line, 0) AND level <> 'info')""",
        (operation_id, name),
    )


def set_undone(db: Db, operation_id: OperationId, name: str) -> None:
    """Record that the operation has undone this step."""
    db.execute("UPDATE steps SET undone = 1 WHERE operation_id = ? AND name = ?", (operation_id, name))


def of(db: Db, operation_id: OperationId) -> list[StepRow]:
    """Return the planned steps of an operation, in order."""
    query = "SELECT * FROM steps WHERE operation_id = ? AND planned ORDER BY position"
    return [from_row(row, StepRow) for row in db.execute(query, (operation_id,))]


def not_done(db: Db, operation_id: OperationId) -> list[StepRow]:
    """Return the planned steps of an operation that have not succeeded, whether they ran or not."""
    return [row for row in of(db, operation_id) if row.outcome is not Outcome.DONE]


def done_since(db: Db, host_id: HostId, *names: str) -> frozenset[str]:
    """Return the names of the steps that have succeeded on a host since one of `names` was last planned.

    That operation counts too. If none has planned one, all operations count.
    """
    rows = db.execute(
        """WITH own AS (SELECT steps.* FROM steps JOIN operations ON id = operation_id WHERE host_id = ?)
           SELECT name FROM own WHERE outcome = 'done' AND operation_id >=
                  (SELECT coalesce(max(operation_id), 0) FROM own
                    WHERE name IN (SELECT value FROM json_each(?)) AND planned)""",
        (host_id, json.dumps(names)),
    )
    return frozenset(row["name"] for row in rows)


def last_planned(db: Db, host_id: HostId, *names: str) -> OperationId | None:
    """Return the last operation on a host that planned one of these steps, or None."""
    [last_id] = db.execute(
        "SELECT max(id) FROM steps CROSS JOIN operations ON id = operation_id"
        " WHERE host_id = ? AND name IN (SELECT value FROM json_each(?)) AND planned",
        (host_id, json.dumps(names)),
    ).fetchone()
    return OperationId(last_id) if last_id is not None else None
