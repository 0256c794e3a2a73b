"""How far an operation has come with each guest."""

from attrs import evolve

from provd.domain.guests.guest_progress import GuestProgress, GuestStage
from provd.domain.hosts import OperationId
from provd.store import operations
from provd.store.database import Db
from provd.store.rows import from_row


def of(db: Db, operation_id: OperationId) -> list[GuestProgress]:
    """Return the progress of each guest, in the order of the operation's plan.

    Once the operation has ended, unfinished guests count as interrupted.
    """
    rows = db.execute("SELECT * FROM guest_progress WHERE operation_id = ? ORDER BY rowid", (operation_id,))
    guests = [from_row(row, GuestProgress) for row in rows]
    if not guests or operations.get(db, operation_id).active:
        return guests
    return [
        guest if guest.stage.has_ended else evolve(guest, stage=GuestStage.INTERRUPTED, detail="")
        for guest in guests
    ]


def put(db: Db, operation_id: OperationId, *guests: GuestProgress) -> None:
    """Add or update the progress of these guests."""
    for guest in guests:
        db.execute(
            """INSERT INTO guest_progress VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE
               SET stage = excluded.stage, node = excluded.node, detail = excluded.detail""",
            (operation_id, guest.vmid, guest.stage, guest.node, guest.detail),
        )


def receiving(db: Db, *, except_for: OperationId | None = None) -> frozenset[str]:
    """Return the nodes on which running operations still have to bring guests up, in lower case."""
    rows = db.execute(
        """SELECT lower(node) FROM guest_progress WHERE stage NOT IN (?, ?) AND node != ''
              AND operation_id IN (SELECT id FROM operations WHERE outcome IS NULL AND id IS NOT ?)""",
        (GuestStage.DONE, GuestStage.FAILED, except_for),
    )
    return frozenset(row[0] for row in rows)
