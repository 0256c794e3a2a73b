"""Which nodes provd has emptied. It follows from their steps, finished and unfinished."""

from datetime import datetime

from provd.domain.activity import Event, Level
from provd.domain.hosts import HostId
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.store import hosts, steps, unfinished_steps
from provd.store.database import Db, timestamp
from provd.store.recovery import move

# The names of steps.
START = "start_maintenance"
END = "end_maintenance"
CONFIRM = "confirm_empty"


def is_on(db: Db, host_id: HostId) -> bool:
    """Whether an operator has put the host into maintenance. Only an operator ends it."""
    unfinished = unfinished_steps.steps(db, host_id)
    if move.WAITS in unfinished:
        return waits_for_hardware(db, host_id)
    return END in unfinished and CONFIRM in steps.done_since(db, host_id, START)


def waits_for_hardware(db: Db, host_id: HostId) -> bool:
    """Whether the host waits for the new disk or machine of a prepared move.

    That counts as a maintenance, until a replacement takes the host.
    """
    states = (State.READY, State.REGISTERED)
    return move.WAITS in unfinished_steps.steps(db, host_id) and hosts.get(db, host_id).state in states


def closed_to_guests(db: Db) -> frozenset[str]:
    """Return the nodes that take no guests, because their maintenance has not ended.

    HA only knows of them if it has a service.
    """
    rows = db.execute("SELECT hostname FROM leftovers JOIN hosts ON id = host_id WHERE step = ?", (END,))
    return frozenset(row["hostname"] for row in rows)


def may_be_off(db: Db) -> frozenset[str]:
    """Return the nodes in maintenance, which an operator can switch off at any time."""
    query = "SELECT id, hostname FROM leftovers JOIN hosts ON id = host_id WHERE step IN (?, ?)"
    rows = db.execute(query, (END, move.WAITS))
    return frozenset(row["hostname"] for row in rows.fetchall() if is_on(db, row["id"]))


def warning_at_start(db: Db, hostname: str) -> str:
    """Return why provd has advised against switching the node off in its last maintenance, or else ""."""
    row = db.execute(
        """SELECT level, message FROM activity WHERE event = ?1 AND operation_id =
                  (SELECT iif(kind = ?3, id, NULL) FROM operations
                    WHERE hostname = ?2 AND kind IN (?3, ?4) ORDER BY id DESC LIMIT 1)
            ORDER BY id DESC LIMIT 1""",
        (Event.MAINTENANCE_DRAINED, hostname, Kind.MAINTENANCE, Kind.MOVE),
    ).fetchone()
    return str(row["message"]) if row is not None and row["level"] == Level.WARNING else ""


def deleted_guests(db: Db, host_id: HostId) -> list[str]:
    """Return the log's lines about the host's guests that were deleted since its last maintenance began."""
    rows = db.execute(
        """SELECT message FROM activity WHERE host_id = ?1 AND operation_id IS NULL AND event = ?2 AND id >
                  (SELECT id FROM activity WHERE host_id = ?1 AND event = ?3 ORDER BY id DESC LIMIT 1)
            ORDER BY id""",
        (host_id, Event.GUEST_STAYS, Event.MAINTENANCE_STARTED),
    )
    return [row["message"] for row in rows]


def ended_since(db: Db, moment: datetime) -> frozenset[str]:
    """Return the nodes whose HA maintenance provd has ended after that moment."""
    rows = db.execute(
        """SELECT operations.hostname FROM operations CROSS JOIN activity ON operation_id = operations.id
            WHERE (finished_at IS NULL OR finished_at > :moment) AND event = :event AND at > :moment""",
        {"moment": timestamp(moment), "event": Event.MAINTENANCE_ENDED},
    )
    return frozenset(row["hostname"] for row in rows)
