"""What must hold before the node of an operation leaves its cluster."""

from collections.abc import Iterable

from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.hosts import OperationId
from provd.domain.operations import Safeguards
from provd.store.database import Db
from provd.store.json_columns import from_json, set_from_json, set_to_json, to_json
from provd.store.rows import from_row


def put(db: Db, operation_id: OperationId, wanted: Safeguards) -> None:
    overridden = " ".join(wanted.overridden)
    discarded = " ".join(map(str, sorted(wanted.discarded)))
    unread = " ".join(wanted.unread)
    flags = (wanted.ceph, wanted.saved_settings, wanted.no_guests)
    db.execute(
        "INSERT INTO safeguards (operation_id, ceph, saved_settings, no_guests, overridden, given_up, unread,"
        " archive_room, unarchived) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
        (
            operation_id,
            *flags,
            overridden,
            discarded,
            unread,
            wanted.archive_room,
            set_to_json(wanted.unarchived),
        ),
    )
    if wanted.final_backup_plan is not None:
        query = "UPDATE safeguards SET sit_out = ? WHERE operation_id = ?"
        db.execute(query, (to_json(wanted.final_backup_plan), operation_id))


def set_stayed(db: Db, operation_id: OperationId, vmids: Iterable[int]) -> None:
    """Record the guests that were still on the node when it was found ok to stop."""
    stayed = " ".join(map(str, sorted(vmids)))
    db.execute("UPDATE safeguards SET stayed = ? WHERE operation_id = ?", (stayed, operation_id))


def of(db: Db, operation_id: OperationId) -> Safeguards:
    """Return the safeguards of an operation, or the defaults if none are stored."""
    row = db.execute("SELECT * FROM safeguards WHERE operation_id = ?", (operation_id,)).fetchone()
    if row is None:
        return Safeguards()
    return from_row(
        row,
        Safeguards,
        unarchived=set_from_json(row["unarchived"]),
        overridden=tuple(row["overridden"].split()),
        discarded=frozenset(map(int, row["given_up"].split())),
        final_backup_plan=from_json(row["sit_out"], FinalBackupPlan) if row["sit_out"] else None,
        unread=tuple((row["unread"] or "").split()),
        stayed=frozenset(map(int, row["stayed"].split())) if row["stayed"] is not None else None,
    )


def earlier_ceph_nodes(db: Db, operation_id: OperationId) -> list[str]:
    """Return the Ceph nodes whose rebuilds began before this operation and have not ended."""
    rows = db.execute(
        """SELECT hostname FROM safeguards JOIN operations ON id = operation_id
            WHERE ceph AND outcome IS NULL AND id < ? ORDER BY id""",
        (operation_id,),
    )
    return [row["hostname"] for row in rows]
