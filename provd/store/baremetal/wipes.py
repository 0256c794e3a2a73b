"""What operations have erased, or will erase."""

from collections.abc import Callable

from provd.domain.baremetal.wipe import Wipe
from provd.domain.hosts import HostId, OperationId
from provd.store import operations
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, wipe: Wipe) -> None:
    db.execute(
        "INSERT OR REPLACE INTO wipes (operation_id, record) VALUES (?, ?)",
        (operation_id, to_json(wipe)),
    )


def find(db: Db, operation_id: OperationId) -> Wipe | None:
    """Return the operation's wipe, or None if it erases no disks except for an installation."""
    row = db.execute("SELECT record FROM wipes WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["record"], Wipe) if row is not None else None


def get(db: Db, operation_id: OperationId) -> Wipe:
    wipe = find(db, operation_id)
    assert wipe is not None, "written when the operation starts"
    return wipe


def update(db: Db, operation_id: OperationId, step: Callable[[Wipe], Wipe]) -> Wipe:
    """Apply `step` to the operation's wipe, then store and return the result."""
    wipe = step(get(db, operation_id))
    put(db, operation_id, wipe)
    return wipe


def is_erasing(db: Db, host_id: HostId) -> bool:
    """Whether the host's active operation has given the order to erase disks."""
    operation = operations.active_on(db, host_id)
    wipe = find(db, operation.id) if operation is not None else None
    return wipe is not None and wipe.ordered_at is not None


def with_certificate(db: Db, limit: int, host_id: HostId | None = None) -> list[OperationId]:
    """Return the latest operations that have ordered disks erased, newest first, optionally of one host."""
    rows = db.execute(
        """SELECT operation_id FROM wipes JOIN operations ON id = operation_id
            WHERE record ->> 'ordered_at' IS NOT NULL AND (?1 IS NULL OR host_id = ?1)
            ORDER BY operation_id DESC LIMIT ?2""",
        (host_id, limit),
    )
    return [OperationId(row["operation_id"]) for row in rows]
