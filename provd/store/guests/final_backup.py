"""The guests of a host that sit out its installation. They outlive an operation, with their leftover."""

from collections.abc import Iterable

from attrs import evolve

from provd.domain.cluster.cluster import Guest
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.hosts import HostId
from provd.store import operations, unfinished_steps
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def of(db: Db, host_id: HostId) -> dict[int, BackedUpGuest]:
    """In the order in which they start."""
    rows = db.execute("SELECT vmid, record FROM sitters WHERE host_id = ? ORDER BY rowid DESC", (host_id,))
    return {row["vmid"]: from_json(row["record"], BackedUpGuest) for row in rows}


def vmids(db: Db) -> frozenset[int]:
    """Of all hosts."""
    return frozenset(row["vmid"] for row in db.execute("SELECT vmid FROM sitters"))


def put(db: Db, host_id: HostId, backed_up_guest: BackedUpGuest) -> None:
    query = "INSERT INTO sitters VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET record = excluded.record"
    db.execute(query, (host_id, backed_up_guest.vmid, to_json(backed_up_guest)))
    _describe(db, host_id)


def remove(db: Db, host_id: HostId, guests: Iterable[int]) -> None:
    db.executemany("DELETE FROM sitters WHERE host_id = ? AND vmid = ?", [(host_id, one) for one in guests])
    _describe(db, host_id)


def forget_outdated(db: Db, guests: Iterable[Guest]) -> None:
    """A guest that runs again has newer data than its final backup, so provd must not restore that."""
    running = {one.vmid for one in guests if one.status == "running"}
    for (host_id,) in db.execute("SELECT DISTINCT host_id FROM sitters").fetchall():
        for one in of(db, host_id).values():
            if one.backup and one.vmid in running and operations.active_on(db, host_id) is None:
                put(db, host_id, evolve(one, backup=""))


def _describe(db: Db, host_id: HostId) -> None:
    if names := [one.label + (one.backup and f" (from {one.backup})") for one in of(db, host_id).values()]:
        message = f"These guests still have to come back: {', '.join(names)}."
        unfinished_steps.put(db, host_id, unfinished_steps.BRING_BACK, message)
    else:
        unfinished_steps.resolve(db, host_id, unfinished_steps.BRING_BACK)
