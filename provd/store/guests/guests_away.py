"""Reads the holds of the guests that provd has moved off their host, and that have to return."""

from attrs import frozen

from provd.domain.hosts import HostId
from provd.store import holds
from provd.store.database import Db
from provd.store.json_columns import from_json

KIND = "guest_away"


@frozen
class Away:
    node: str
    """Where the guest is. Empty: its migration has not ended."""
    may_restart: bool
    """Whether it may restart to move back."""


def of(db: Db, host_id: HostId | None) -> dict[int, Away]:
    """Return the guests of the host, or of all hosts, in the order of their IDs."""
    found = holds.select(db, host_id=host_id, kind=KIND)
    found.sort(key=lambda hold: int(hold.subject))
    return {int(hold.subject): from_json(hold.original, Away) for hold in found}


def home_of(db: Db, vmid: int) -> HostId | None:
    """Return the host to which a guest has to return, or None if provd has not moved it away."""
    row = db.execute("SELECT host_id FROM holds WHERE kind = ? AND subject = ?", (KIND, str(vmid))).fetchone()
    return HostId(row["host_id"]) if row is not None else None


def in_transit(db: Db) -> frozenset[int]:
    """Return the guests whose migration has not ended."""
    return frozenset(vmid for vmid, away in of(db, None).items() if not away.node)
