"""What provd knows about the entry of each host in an inventory with described requests."""

import json
import sqlite3
from collections.abc import Mapping
from datetime import datetime
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.hosts import HostId
from provd.store import inventory_outbox
from provd.store.database import Db, parse_optional_timestamp, timestamp


class Origin(StrEnum):
    """Where an entry comes from."""

    ABSENT = "absent"
    """The owner has said that the host needs a new entry."""
    SENT = "sent"
    """provd has sent `create`, or was about to. The next search decides whether the entry is provd's."""
    UNKNOWN = "unknown"
    """The entry may exist. If it turns up, nothing proves that it is provd's."""
    CREATED = "created"
    """provd has proof that the entry is the result of its own `create`."""
    FOUND = "found"
    """The entry exists, but may be the owner's, so provd never removes it."""


@frozen(kw_only=True)
class Entry:
    """The entry of a host in the inventory."""

    service: str
    """The URL at which entries are created. The ID means nothing anywhere else. Empty: not known."""
    origin: Origin
    id: str | int | None = None
    values: Mapping[str, str | int]
    """The values of the host with which the entry was created, last updated or first found."""
    since: datetime | None = None
    """When it became `SENT` or `UNKNOWN`."""
    may_repeat: bool = False
    """Whether provd may send `create` once more if the entry does not turn up."""
    may_be_older: bool = False
    """Whether `create` did not get the status 201, and so may have updated an entry."""


def get(db: Db, host_id: HostId) -> Entry | None:
    row = db.execute("SELECT * FROM inventory_entries WHERE host_id = ?", (host_id,)).fetchone()
    return None if row is None else _from_row(row)


def of_service(db: Db, service: str) -> list[Entry]:
    """Return the entries at this service whose ID is known, the most recent host first."""
    rows = db.execute(
        "SELECT * FROM inventory_entries WHERE service = ? AND entry_id != 'null' ORDER BY host_id DESC",
        (service,),
    )
    return [_from_row(row) for row in rows]


def _from_row(row: sqlite3.Row) -> Entry:
    return Entry(
        service=row["service"],
        origin=Origin(row["origin"]),
        id=json.loads(row["entry_id"]),
        values=json.loads(row["host_values"]),
        since=parse_optional_timestamp(row["since"]),
        may_repeat=bool(row["may_repeat"]),
        may_be_older=bool(row["may_be_older"]),
    )


def put(db: Db, host_id: HostId, entry: Entry | None) -> None:
    """Save the host's entry, or forget it with None. It does nothing for a host that was removed."""
    db.execute("DELETE FROM inventory_entries WHERE host_id = ?", (host_id,))
    if entry is not None:
        db.execute(
            """INSERT INTO inventory_entries
                      (host_id, service, origin, entry_id, host_values, since, may_repeat, may_be_older)
               SELECT id, ?, ?, ?, ?, ?, ?, ? FROM hosts WHERE id = ?""",
            (
                entry.service,
                entry.origin,
                json.dumps(entry.id),
                json.dumps(dict(entry.values)),
                timestamp(entry.since) if entry.since else None,
                entry.may_repeat,
                entry.may_be_older,
                host_id,
            ),
        )


def doubt_pending(db: Db) -> None:
    """Record in a restored database that each pending `create` may have been sent after the backup."""
    for pending in inventory_outbox.everything(db):
        entry = get(db, pending.host_id)
        if entry is None or entry.origin is Origin.ABSENT:
            put(db, pending.host_id, Entry(service="", origin=Origin.UNKNOWN, values={}))
        else:
            put(db, pending.host_id, evolve(entry, may_repeat=False))


def other_hosts(db: Db, host_id: HostId, service: str, entry_id: str | int) -> dict[HostId, str]:
    """Return the names of the other hosts whose entry has this ID, as a number or as text."""
    rows = db.execute(
        """SELECT id, hostname, entry_id FROM inventory_entries JOIN hosts ON id = host_id
            WHERE service = ? AND id != ? AND entry_id != 'null'""",
        (service, host_id),
    )
    return {
        HostId(row["id"]): row["hostname"]
        for row in rows
        if str(json.loads(row["entry_id"])) == str(entry_id)
    }
