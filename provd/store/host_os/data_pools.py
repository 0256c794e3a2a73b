"""The data pools that each host has had, and the disks that the owner has confirmed for new ones."""

from collections.abc import Iterable

from provd.domain.disks.contents import Content
from provd.domain.hosts import HostId, OperationId
from provd.store.database import Db


def remember(db: Db, host_id: HostId, pool: Content) -> None:
    db.execute(
        "INSERT OR IGNORE INTO had_pools (host_id, kind, name) VALUES (?, ?, ?)",
        (host_id, pool.kind, pool.label),
    )


def had_by(db: Db, host_id: HostId) -> frozenset[Content]:
    rows = db.execute("SELECT kind, name FROM had_pools WHERE host_id = ?", (host_id,))
    return frozenset(Content(row["kind"], row["name"]) for row in rows)


def hand_over(db: Db, removed: HostId, host_id: HostId) -> None:
    db.execute("UPDATE OR IGNORE had_pools SET host_id = ? WHERE host_id = ?", (host_id, removed))


def confirm(db: Db, operation_id: OperationId, disks: Iterable[str]) -> None:
    """Let this operation create pools on these disks, if they are still blank."""
    db.executemany(
        "INSERT OR IGNORE INTO pool_disks (operation_id, disk) VALUES (?, ?)",
        [(operation_id, disk) for disk in disks],
    )


def confirmed(db: Db, operation_id: OperationId) -> set[str]:
    rows = db.execute("SELECT disk FROM pool_disks WHERE operation_id = ?", (operation_id,))
    return {row["disk"] for row in rows}
