"""The disks that each rebuild may erase."""

import json

from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import HostId, OperationId
from provd.store import operations
from provd.store.database import Db
from provd.store.machines.hardware import PARSER, to_json


def put(db: Db, operation_id: OperationId, selection: DiskSelection) -> None:
    db.execute(
        "INSERT OR REPLACE INTO disk_selections (operation_id, record) VALUES (?, ?)",
        (operation_id, to_json(selection)),
    )


def find(db: Db, operation_id: OperationId) -> DiskSelection | None:
    """None: the operation installs nothing, or provd 0.4.7 or older has started it."""
    row = db.execute("SELECT record FROM disk_selections WHERE operation_id = ?", (operation_id,)).fetchone()
    return PARSER.structure(json.loads(row["record"]), DiskSelection) if row is not None else None


def of_host(db: Db, host_id: HostId) -> DiskSelection | None:
    """That of the host's active operation."""
    operation = operations.active_on(db, host_id)
    return find(db, operation.id) if operation is not None else None


def of_failed_installations(db: Db, host_id: HostId) -> list[DiskSelection]:
    """Those that got their answer file, among the failed attempts directly before the active operation."""
    rows = db.execute(
        """SELECT id, answered_at FROM operations WHERE host_id = ?1 AND outcome IS NOT NULL AND id > (
               SELECT coalesce(max(id), 0) FROM operations WHERE host_id = ?1
               AND (outcome = 'done' OR id NOT IN (SELECT operation_id FROM disk_selections)))""",
        (host_id,),
    )
    return [found for row in rows.fetchall() if row["answered_at"] and (found := find(db, row["id"]))]


def is_asking(db: Db, host_id: HostId) -> bool:
    """Whether the host's rebuild waits until an operator selects its disks."""
    selection = of_host(db, host_id)
    return selection is not None and bool(selection.question)
