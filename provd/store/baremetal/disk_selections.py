"""The disks that each rebuild may erase."""

from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import HostId, OperationId
from provd.store import operations
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, selection: DiskSelection) -> None:
    db.execute(
        "INSERT OR REPLACE INTO disk_selections (operation_id, record) VALUES (?, ?)",
        (operation_id, to_json(selection)),
    )


def find(db: Db, operation_id: OperationId) -> DiskSelection | None:
    """Return the disks that an operation may erase, or None if it has recorded none."""
    row = db.execute("SELECT record FROM disk_selections WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["record"], DiskSelection) if row is not None else None


def of_host(db: Db, host_id: HostId) -> DiskSelection | None:
    """Return the disk selection of the host's active operation, or None."""
    operation = operations.active_on(db, host_id)
    return find(db, operation.id) if operation is not None else None


def of_failed_installations(db: Db, host_id: HostId) -> list[DiskSelection]:
    """Return the disk selections of the installations since the host was last ready or joining.

    Only those count that got their answer file, according to the activity log.
    """
    rows = db.execute(
        """SELECT DISTINCT operation_id FROM activity WHERE host_id = ?1 AND after = 'installing' AND id > (
               SELECT coalesce(max(id), 0) FROM activity
                WHERE host_id = ?1 AND (before IN ('joining', 'ready') OR after IN ('joining', 'ready')))""",
        (host_id,),
    )
    return [selection for (operation_id,) in rows.fetchall() if (selection := find(db, operation_id))]


def is_asking(db: Db, host_id: HostId) -> bool:
    """Whether the host's rebuild waits until an operator selects its disks."""
    selection = of_host(db, host_id)
    return selection is not None and bool(selection.question)
