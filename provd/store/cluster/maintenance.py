"""Which members provd has emptied. It follows from their leftovers and steps."""

from provd.domain.hosts import HostId
from provd.store import leftovers, steps
from provd.store.database import Db

START, END, CONFIRM = "start_maintenance", "end_maintenance", "confirm_empty"
"""The names of steps."""


def is_on(db: Db, host_id: HostId) -> bool:
    """Whether an operator has put the host into maintenance. Only an operator ends it."""
    return END in leftovers.steps(db, host_id) and CONFIRM in steps.done_since(db, host_id, START)


def closed(db: Db) -> frozenset[str]:
    """The members that take no guests. HA only knows of them if it has a service."""
    rows = db.execute("SELECT hostname FROM leftovers JOIN hosts ON id = host_id WHERE step = ?", (END,))
    return frozenset(row["hostname"] for row in rows)


def may_be_off(db: Db) -> frozenset[str]:
    """The members that an operator can switch off at any time."""
    rows = db.execute("SELECT id, hostname FROM leftovers JOIN hosts ON id = host_id WHERE step = ?", (END,))
    return frozenset(row["hostname"] for row in rows.fetchall() if is_on(db, row["id"]))
