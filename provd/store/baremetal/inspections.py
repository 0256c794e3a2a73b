"""What inspections have found."""

from provd.domain.baremetal.inspection import Inspection
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Operation
from provd.store import operations
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, inspection: Inspection) -> None:
    db.execute(
        "INSERT OR REPLACE INTO inspections (operation_id, record) VALUES (?, ?)",
        (operation_id, to_json(inspection)),
    )


def find(db: Db, operation_id: OperationId) -> Inspection | None:
    """Return what an inspection has found, or None for another kind of operation."""
    row = db.execute("SELECT record FROM inspections WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["record"], Inspection) if row is not None else None


def get(db: Db, operation_id: OperationId) -> Inspection:
    inspection = find(db, operation_id)
    assert inspection is not None, "written when the operation starts"
    return inspection


def latest(db: Db, host_id: HostId) -> OperationId | None:
    """Return the ID of the host's last inspection, or None."""
    row = db.execute(
        """SELECT max(id) FROM inspections CROSS JOIN operations ON id = operation_id
            WHERE host_id = ?""",
        (host_id,),
    ).fetchone()
    return OperationId(row[0]) if row[0] is not None else None


def current(db: Db, host_id: HostId) -> tuple[Operation, Inspection] | None:
    """Return the host's last operation and its findings, if that is an inspection.

    Any other operation but a rehearsal may have changed the disks.
    """
    operation = operations.last_effective(db, host_id)
    if operation is not None and (inspection := find(db, operation.id)) is not None:
        return operation, inspection
    return None


def open_hosts(db: Db) -> frozenset[HostId]:
    """Return the hosts whose last operation is an inspection that runs or has succeeded."""
    rows = db.execute(
        """SELECT host_id FROM inspections CROSS JOIN operations AS o ON id = operation_id
            WHERE coalesce(outcome, 'done') = 'done'
              AND id = (SELECT max(id) FROM operations WHERE host_id = o.host_id AND kind != 'rehearsal')"""
    )
    return frozenset(HostId(row["host_id"]) for row in rows)
