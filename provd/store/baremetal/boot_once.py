"""The programs that hosts PXE boot once. The start of an operation on a host deletes its row."""

from datetime import datetime

from provd.domain.baremetal.boot_once import BootOnce
from provd.domain.hosts import HostId
from provd.store.database import Db, timestamp
from provd.store.rows import from_row


def put(db: Db, boot: BootOnce) -> None:
    """Store a one-time boot, in place of an earlier one of the host."""
    db.execute(
        """INSERT OR REPLACE INTO boot_once (host_id, program, initrd, arguments, set_by, set_at, until)
           VALUES (?, ?, ?, ?, ?, ?, ?)""",
        (
            boot.host_id,
            boot.program,
            boot.initrd,
            boot.arguments,
            boot.set_by,
            timestamp(boot.set_at),
            timestamp(boot.until),
        ),
    )


def find(db: Db, host_id: HostId) -> BootOnce | None:
    row = db.execute("SELECT * FROM boot_once WHERE host_id = ?", (host_id,)).fetchone()
    return from_row(row, BootOnce) if row is not None else None


def everything(db: Db) -> list[BootOnce]:
    return [from_row(row, BootOnce) for row in db.execute("SELECT * FROM boot_once")]


def start(db: Db, host_id: HostId, at: datetime) -> None:
    """Record when the host has started its one-time boot."""
    db.execute("UPDATE boot_once SET started_at = ? WHERE host_id = ?", (timestamp(at), host_id))


def remove(db: Db, host_id: HostId) -> None:
    db.execute("DELETE FROM boot_once WHERE host_id = ?", (host_id,))
