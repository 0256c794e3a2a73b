"""Notices that the old system of a node runs again while its move waits for the new hardware."""

from collections.abc import Iterator, Mapping

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.health import Contact
from provd.domain.hosts import HostId
from provd.domain.recovery.move import Move, prepare_again
from provd.monitoring.health.poll import Poll
from provd.store import hosts, unfinished_steps
from provd.store.cluster import maintenance
from provd.store.database import Db
from provd.store.recovery import move as moves

Waiting = Mapping[str, tuple[HostId, Move]]


def waiting_for_hardware(db: Db) -> Waiting:
    """Return the hosts that should be off as their move waits for new hardware, as ID and move by host name.

    Read this before the poll, whose answer can otherwise be from before the shutdown.
    """
    return {
        hosts.get(db, host_id).hostname: (host_id, move)
        for host_id in unfinished_steps.hosts(db)
        if (move := moves.of(db, host_id))
        and not move.has_run_again
        and maintenance.waits_for_hardware(db, host_id)
    }


def running_again(waiting: Waiting, found: Poll) -> Iterator[NewActivity]:
    """Yield a warning for each waiting host that the poll found running, which outdates its prepared move."""
    for name, (host_id, move) in waiting.items():
        if found.contact(name) in (Contact.ONLINE, Contact.CUT_OFF):
            yield NewActivity(
                event=Event.MOVE_OUTDATED,
                level=Level.WARNING,
                message=f"{name} runs again, so its prepared move is outdated. {prepare_again(name)}",
                host_id=host_id,
                operation_id=move.prepared_by,
            )
