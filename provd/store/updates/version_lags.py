"""The older packages that provd has reported for a host, and which of them its owner has accepted."""

from collections.abc import Iterable

from provd.domain.hosts import HostId, OperationId
from provd.domain.updates.versions import Lag
from provd.store.database import Db


def put(db: Db, operation_id: OperationId, behind: Iterable[Lag]) -> None:
    """Record the packages that an operation has found to be older on its host than on other nodes."""
    db.executemany(
        "INSERT OR IGNORE INTO lags (operation_id, name, has, wanted) VALUES (?, ?, ?, ?)",
        [(operation_id, lag.name, lag.has, lag.wanted) for lag in behind],
    )


def accept(db: Db, host_id: HostId) -> None:
    """Mark all older packages reported for the host as accepted by its owner."""
    db.execute(
        "UPDATE lags SET is_accepted = 1 WHERE operation_id IN (SELECT id FROM operations WHERE host_id = ?)",
        (host_id,),
    )


def accepted(db: Db, host_id: HostId, since: OperationId | None) -> frozenset[Lag]:
    """Return the host's accepted older packages, from the operation `since` on. None means all operations."""
    rows = db.execute(
        """SELECT name, has, wanted FROM lags JOIN operations ON id = operation_id
            WHERE is_accepted AND host_id = ? AND id >= ?""",
        (host_id, since or 0),
    )
    return frozenset(Lag(*row) for row in rows)


def wanted(db: Db, host_id: HostId, since: OperationId | None) -> dict[str, str]:
    """Return the wanted version of each older package of the host, from the operation `since` on."""
    rows = db.execute(
        """SELECT name, wanted FROM lags JOIN operations ON id = operation_id
            WHERE host_id = ? AND id >= ? ORDER BY id""",
        (host_id, since or 0),
    )
    return {row["name"]: row["wanted"] for row in rows}
