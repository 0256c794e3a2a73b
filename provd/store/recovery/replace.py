"""What the operator has decided for each replacement."""

from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Stage
from provd.domain.recovery.replace import FormerHost, Replacement
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json

LOCKED_OUT = "remove_dead"
"""The unfinished step of a node that the cluster still lists, although its old system lacks the corosync key.
"""


def put(db: Db, operation_id: OperationId, replacement: Replacement) -> None:
    query = "INSERT INTO replacements (operation_id, replacement) VALUES (?, ?)"
    db.execute(query, (operation_id, to_json(replacement)))


def set_former(db: Db, operation_id: OperationId, former: FormerHost) -> None:
    """Store what the host was before the replacement changed it."""
    db.execute("UPDATE replacements SET former = ? WHERE operation_id = ?", (to_json(former), operation_id))


def former(db: Db, operation_id: OperationId) -> FormerHost | None:
    """Return what the host was before the replacement changed it.

    None: the operation has not changed its host, or an earlier release has.
    """
    row = db.execute("SELECT former FROM replacements WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["former"], FormerHost) if row and row["former"] else None


def of_host(db: Db, host_id: HostId) -> list[Replacement]:
    """Return all replacements of the host, newest first."""
    rows = db.execute(
        """SELECT replacement FROM replacements JOIN operations ON id = operation_id
            WHERE host_id = ? ORDER BY id DESC""",
        (host_id,),
    )
    return [from_json(row["replacement"], Replacement) for row in rows]


def current(db: Db, host_id: HostId, *, after: int = 0) -> Replacement | None:
    """Return the host's last replacement, or None if a rebuild has erased or removed its system since.

    Only operations with a higher ID than `after` count.
    """
    row = db.execute(
        """SELECT replacement FROM operations
             LEFT JOIN replacements ON id = replacements.operation_id
             LEFT JOIN departures ON id = departures.operation_id
            WHERE host_id = ?
              AND (replacement IS NOT NULL OR (kind = ? AND (stage = ? OR stage = ? AND answered_at NOTNULL)))
              AND id > ? ORDER BY id DESC""",
        (host_id, Kind.REBUILD, Stage.LEFT, Stage.RELEASED, after),
    ).fetchone()
    return from_json(row[0], Replacement) if row and row[0] else None
