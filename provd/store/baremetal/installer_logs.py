"""The log of the Proxmox installer for each of the latest rebuilds."""

from provd.domain.hosts import OperationId
from provd.store.database import Db

MOST_KEPT = 200
"""The number of logs to keep, about 12 MB."""


def of(db: Db, operation_id: OperationId) -> str:
    """Return the installer's log of an operation, or an empty text."""
    row = db.execute("SELECT log FROM installer_logs WHERE operation_id = ?", (operation_id,)).fetchone()
    return str(row["log"]) if row is not None else ""


def put(db: Db, operation_id: OperationId, log: str) -> None:
    """Store the installer's log of an operation, and delete the oldest logs above `MOST_KEPT`."""
    db.execute("INSERT OR REPLACE INTO installer_logs (operation_id, log) VALUES (?, ?)", (operation_id, log))
    db.execute(
        """DELETE FROM installer_logs WHERE operation_id IN
                  (SELECT operation_id FROM installer_logs ORDER BY operation_id DESC LIMIT -1 OFFSET ?)""",
        (MOST_KEPT,),
    )
