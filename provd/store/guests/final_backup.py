"""The guests that get a final backup before their host is installed, and come back afterwards.

Their records outlive an operation, as an unfinished step.
"""

from collections.abc import Iterable

from attrs import evolve

from provd.domain.cluster.cluster import Guest
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.hosts import HostId
from provd.store import operations, unfinished_steps
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def of(db: Db, host_id: HostId) -> dict[int, BackedUpGuest]:
    """Return the host's guests that have to come back, by ID, in the order in which they start."""
    rows = db.execute("SELECT vmid, record FROM sitters WHERE host_id = ? ORDER BY rowid DESC", (host_id,))
    return {row["vmid"]: from_json(row["record"], BackedUpGuest) for row in rows}


def vmids(db: Db) -> frozenset[int]:
    """Return the IDs of the guests that have to come back, of all hosts."""
    return frozenset(row["vmid"] for row in db.execute("SELECT vmid FROM sitters"))


def put(db: Db, host_id: HostId, backed_up_guest: BackedUpGuest) -> None:
    """Add or update a guest that has to come back, and update the host's unfinished step."""
    query = "INSERT INTO sitters VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET record = excluded.record"
    db.execute(query, (host_id, backed_up_guest.vmid, to_json(backed_up_guest)))
    _describe(db, host_id)


def remove(db: Db, host_id: HostId, guests: Iterable[int]) -> None:
    """Forget these guests, and update or resolve the host's unfinished step."""
    db.executemany("DELETE FROM sitters WHERE host_id = ? AND vmid = ?", [(host_id, vmid) for vmid in guests])
    _describe(db, host_id)


def forget_outdated(db: Db, guests: Iterable[Guest]) -> None:
    """Forget the final backup of each guest that runs again, unless its host has an active operation.

    Such a guest has newer data, so provd must not restore that backup.
    """
    running = {guest.vmid for guest in guests if guest.status == "running"}
    for (host_id,) in db.execute("SELECT DISTINCT host_id FROM sitters").fetchall():
        for record in of(db, host_id).values():
            if record.backup and record.vmid in running and operations.active_on(db, host_id) is None:
                put(db, host_id, evolve(record, backup=""))


def _describe(db: Db, host_id: HostId) -> None:
    """List the guests in the host's unfinished step `BRING_BACK`, or resolve it if none is left."""
    guests = of(db, host_id).values()
    names = [f"{guest.label} (from {guest.backup})" if guest.backup else guest.label for guest in guests]
    if names:
        message = f"These guests still have to come back: {', '.join(names)}."
        unfinished_steps.put(db, host_id, unfinished_steps.BRING_BACK, message)
    else:
        unfinished_steps.resolve(db, host_id, unfinished_steps.BRING_BACK)
