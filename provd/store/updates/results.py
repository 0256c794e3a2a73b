"""The result of each update and reboot."""

import json
from collections.abc import Collection

from attrs import evolve

from provd.domain.hosts import HostId, OperationId
from provd.domain.updates.observations import Observations
from provd.domain.updates.results import UpdateResult
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, result: UpdateResult, looks: Observations | None = None) -> None:
    """Store an operation's result, with the observations needed to complete it.

    Without `looks`, the result is final.
    """
    db.execute(
        "INSERT OR REPLACE INTO update_results (operation_id, result, looks) VALUES (?, ?, ?)",
        (operation_id, to_json(result), to_json(looks) if looks else None),
    )


def of(db: Db, operation_id: OperationId) -> UpdateResult:
    """Return the result of an operation, or an empty one if none is stored."""
    return of_each(db, [operation_id])[operation_id]


def of_each(db: Db, ids: Collection[OperationId]) -> dict[OperationId, UpdateResult]:
    """Return the result of each operation, and an empty one where none is stored."""
    rows = db.execute(
        """SELECT operation_id, result FROM update_results
            WHERE operation_id IN (SELECT value FROM json_each(?))""",
        (json.dumps(list(ids)),),
    )
    stored = {row["operation_id"]: from_json(row["result"], UpdateResult) for row in rows}
    return dict.fromkeys(ids, UpdateResult()) | stored


def observations_of(db: Db, operation_id: OperationId) -> Observations | None:
    """Return the observations stored with an operation's result, or None if it is final or missing."""
    row = db.execute("SELECT looks FROM update_results WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["looks"], Observations) if row and row["looks"] else None


def note_restart(db: Db, operation_id: OperationId, vmid: int) -> None:
    """Record that a guest returns with a restart, which the task log of its home does not show."""
    if (observed := observations_of(db, operation_id)) is not None:
        put(
            db,
            operation_id,
            of(db, operation_id),
            evolve(observed, may_restart=(*observed.may_restart, vmid)),
        )


def left_open(db: Db, host_id: HostId) -> list[OperationId]:
    """Return the host's ended operations whose result is not final, unless it was installed since."""
    rows = db.execute(
        """SELECT id FROM update_results CROSS JOIN operations AS one ON id = operation_id
            WHERE looks IS NOT NULL AND host_id = ?1 AND outcome IS NOT NULL AND NOT EXISTS
                  (SELECT * FROM operations WHERE host_id = ?1 AND id > one.id AND answered_at NOTNULL)""",
        (host_id,),
    )
    return [row["id"] for row in rows]


def changing(db: Db, package: str) -> set[OperationId]:
    """Return the operations that have changed a package with this text in its name."""
    rows = db.execute(
        """SELECT operation_id FROM update_results WHERE instr(result, ?1) AND EXISTS
                  (SELECT * FROM json_each(result, '$.packages')
                    WHERE instr(json_extract(value, '$.name'), ?1))""",
        (package.strip().lower(),),
    )
    return {row["operation_id"] for row in rows}


def count_unsearched(db: Db) -> int:
    """Count the ended updates that may have changed more packages than their result lists."""
    [count] = db.execute(
        """SELECT count(*) FROM operations LEFT JOIN update_results ON operation_id = id
            WHERE kind = 'update' AND outcome IS NOT NULL
              AND (json_extract(result, '$.packages') IS NULL OR json_extract(result, '$.is_partial'))
              AND NOT EXISTS (SELECT * FROM steps WHERE steps.operation_id = id
                                 AND name = 'install_updates' AND steps.started_at IS NULL)"""
    ).fetchone()
    return int(count)
