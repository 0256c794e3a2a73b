"""Reads the holds of the guests that are off until their host is installed, mostly with a final backup."""

from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.hosts import HostId
from provd.store import holds
from provd.store.database import Db
from provd.store.json_columns import from_json

KIND = "final_backup"


def of(db: Db, host_id: HostId) -> dict[int, BackedUpGuest]:
    """Return the host's guests that have to come back, by ID, in the order in which they start."""
    found = reversed(holds.select(db, host_id=host_id, kind=KIND))
    return {int(hold.subject): from_json(hold.original, BackedUpGuest) for hold in found}


def vmids(db: Db) -> frozenset[int]:
    """Return the IDs of the guests that have to come back, of all hosts."""
    return frozenset(int(hold.subject) for hold in holds.select(db, kind=KIND))
