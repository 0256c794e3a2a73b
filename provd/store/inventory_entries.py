"""What provd knows about the entry of each host in an inventory with described requests."""

import json
from collections.abc import Mapping
from enum import StrEnum

from attrs import frozen

from provd.domain.hosts import HostId
from provd.store.database import Db


class Origin(StrEnum):
    """Where an entry comes from."""

    SENT = "sent"
    """provd has sent a request to create it, or was about to, and does not know the result."""
    CREATED = "created"
    FOUND = "found"
    """It existed already, so provd never removes it."""


@frozen(kw_only=True)
class Entry:
    """The entry of a host in the inventory."""

    service: str
    """The URL at which entries are created. The ID means nothing anywhere else."""
    origin: Origin
    id: str | int | None = None
    values: Mapping[str, str | int]
    """The values of the host with which the entry was created or last found."""


def get(db: Db, host_id: HostId) -> Entry | None:
    row = db.execute("SELECT * FROM inventory_entries WHERE host_id = ?", (host_id,)).fetchone()
    if row is None:
        return None
    return Entry(
        service=row["service"],
        origin=Origin(row["origin"]),
        id=json.loads(row["entry_id"]),
        values=json.loads(row["host_values"]),
    )


def put(db: Db, host_id: HostId, entry: Entry | None) -> None:
    """Save the host's entry, or forget it with None. It does nothing for a host that was removed."""
    db.execute("DELETE FROM inventory_entries WHERE host_id = ?", (host_id,))
    if entry is not None:
        db.execute(
            """INSERT INTO inventory_entries (host_id, service, origin, entry_id, host_values)
               SELECT id, ?, ?, ?, ? FROM hosts WHERE id = ?""",
            (entry.service, entry.origin, json.dumps(entry.id), json.dumps(dict(entry.values)), host_id),
        )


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
