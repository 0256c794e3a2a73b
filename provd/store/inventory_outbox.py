"""The outbox for the inventory: pending registrations with their next attempt, and delivered ones."""

from datetime import datetime

from attrs import frozen

from provd.domain.hosts import HostId, OperationId
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.rows import from_row


@frozen(kw_only=True)
class PendingRegistration:
    """A registration of a host that is not delivered to the inventory yet."""

    host_id: HostId
    hardware_id: str
    hostname: str
    ip: str
    mac: str
    server_type_id: str
    operation_id: OperationId | None
    attempts: int = 0
    next_try_at: datetime
    last_error: str = ""


@frozen
class Delivery:
    """A registration that the inventory has accepted."""

    hardware_id: str
    at: datetime


def put(db: Db, pending: PendingRegistration) -> None:
    """Add a registration. Replaces a pending one of the same host."""
    db.execute(
        """INSERT OR REPLACE INTO registrations
                  (host_id, hardware_id, hostname, ip, mac, server_type_id, operation_id,
                   attempts, next_try_at, last_error)
           VALUES (?, ?, ?, ?, ?, ?, ?, 0, ?, '')""",
        (
            pending.host_id,
            pending.hardware_id,
            pending.hostname,
            pending.ip,
            pending.mac,
            pending.server_type_id,
            pending.operation_id,
            timestamp(pending.next_try_at),
        ),
    )


def everything(db: Db) -> list[PendingRegistration]:
    """Return all pending registrations, sorted by their next attempt."""
    return [
        from_row(row, PendingRegistration)
        for row in db.execute("SELECT * FROM registrations ORDER BY next_try_at")
    ]


def of_host(db: Db, host_id: HostId) -> PendingRegistration | None:
    row = db.execute("SELECT * FROM registrations WHERE host_id = ?", (host_id,)).fetchone()
    return from_row(row, PendingRegistration) if row is not None else None


def delivered(db: Db, host_id: HostId) -> None:
    """Remove the host's registration from the outbox."""
    db.execute("DELETE FROM registrations WHERE host_id = ?", (host_id,))


def record_delivery(db: Db, pending: PendingRegistration, at: datetime) -> None:
    """Remove a registration from the outbox, and remember that the inventory has accepted it."""
    delivered(db, pending.host_id)
    db.execute(
        "INSERT OR REPLACE INTO inventory_deliveries VALUES (?, ?, ?)",
        (pending.host_id, pending.hardware_id, timestamp(at)),
    )


def last_delivery(db: Db, host_id: HostId) -> Delivery | None:
    """Return the host's last accepted registration, or None if provd knows of none."""
    row = db.execute("SELECT * FROM inventory_deliveries WHERE host_id = ?", (host_id,)).fetchone()
    return Delivery(row["hardware_id"], parse_timestamp(row["delivered_at"])) if row is not None else None


def retry_all(db: Db, at: datetime) -> None:
    """Retry all registrations now and reset their counters."""
    db.execute("UPDATE registrations SET attempts = 0, next_try_at = ?", (timestamp(at),))


def failed(db: Db, host_id: HostId, error: str, next_try_at: datetime) -> None:
    """Count a failed delivery of the host's registration, and schedule the next attempt."""
    db.execute(
        """UPDATE registrations SET attempts = attempts + 1, last_error = ?, next_try_at = ?
            WHERE host_id = ?""",
        (error, timestamp(next_try_at), host_id),
    )
