"""The guests of dead nodes that still need something, and what operators have ordered for them."""

from collections.abc import Iterable
from datetime import datetime

from provd.domain.cluster.cluster import Guest
from provd.domain.guests.guest_orders import Finding, GuestOrders, GuestTask
from provd.domain.hosts import HostId, OperationId
from provd.store import operations, unfinished_steps
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.json_columns import from_json, to_json


def of(db: Db, host_id: HostId, vmid: int | None = None) -> list[GuestTask]:
    """Return the host's guest tasks, sorted by guest ID. With `vmid`, only that of this guest."""
    query = "SELECT * FROM guest_tasks WHERE host_id = ? AND vmid = coalesce(?, vmid) ORDER BY vmid"
    return [
        GuestTask(
            vmid=row["vmid"],
            finding=from_json(row["finding"], Finding),
            checked_at=parse_timestamp(row["checked_at"]),
            came_without=tuple(row["came_without"].split()),
            is_provisional=bool(row["provisional"]),
        )
        for row in db.execute(query, (host_id, vmid))
    ]


def counts(db: Db) -> dict[HostId, int]:
    """Return the number of guest tasks per host. Hosts without any are left out."""
    rows = db.execute("SELECT host_id, count(*) FROM guest_tasks GROUP BY host_id")
    return {HostId(row[0]): row[1] for row in rows}


def put(db: Db, host_id: HostId, vmid: int, finding: Finding, at: datetime, *, provisional: bool) -> None:
    """Add a guest task, or update its finding. A task that is not provisional never becomes so again."""
    db.execute(
        """INSERT INTO guest_tasks (host_id, vmid, finding, checked_at, provisional) VALUES (?, ?, ?, ?, ?)
           ON CONFLICT DO UPDATE SET finding = excluded.finding, checked_at = excluded.checked_at,
                                     provisional = provisional AND excluded.provisional""",
        (host_id, vmid, to_json(finding), timestamp(at), provisional),
    )


def set_came_without(db: Db, host_id: HostId, vmid: int, keys: Iterable[str]) -> None:
    """Record the volumes whose data was missing from the backup or replica that brought the guest back."""
    query = "UPDATE guest_tasks SET came_without = ? WHERE host_id = ? AND vmid = ?"
    db.execute(query, (" ".join(keys), host_id, vmid))


def remove(db: Db, host_id: HostId, vmid: int) -> bool:
    """Delete a guest task, and return whether it existed."""
    query = "DELETE FROM guest_tasks WHERE host_id = ? AND vmid = ?"
    return db.execute(query, (host_id, vmid)).rowcount > 0


def drop_settled(db: Db, guests: Iterable[Guest], seen_at: datetime) -> None:
    """Delete the tasks of guests that run or were deleted. `guests` are all that the cluster had at
    `seen_at`.

    A restore takes a guest out of the cluster for a moment, so hosts with an operation are left alone. That
    restore can outlast its operation.
    """
    statuses = {guest.vmid: guest.status for guest in guests}
    rows = db.execute("SELECT host_id, vmid FROM guest_tasks WHERE checked_at < ?", (timestamp(seen_at),))
    for host_id, vmid in rows.fetchall():
        is_deleted = vmid not in statuses and not _has_unsettled_rescue(db, host_id)
        if (is_deleted or statuses.get(vmid) == "running") and operations.active_on(db, host_id) is None:
            remove(db, host_id, vmid)


def _has_unsettled_rescue(db: Db, host_id: HostId) -> bool:
    return unfinished_steps.SETTLE_RESCUE in unfinished_steps.steps(db, host_id)


def put_orders(db: Db, operation_id: OperationId, orders: GuestOrders) -> None:
    db.execute("INSERT INTO guest_orders VALUES (?, ?)", (operation_id, to_json(orders)))


def orders(db: Db, operation_id: OperationId) -> GuestOrders:
    """Return what the operator has ordered for the guests in this operation, which must have orders."""
    row = db.execute("SELECT orders FROM guest_orders WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["orders"], GuestOrders)
