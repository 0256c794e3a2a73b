"""Tells the owner how to release a host's holds by hand, before provd forgets the host or cluster."""

from collections.abc import Iterator

from provd.domain.health import Contact, Reading
from provd.domain.hosts import Host
from provd.operations import holds
from provd.store import unfinished_steps
from provd.store.cluster import departures
from provd.store.database import Db
from provd.store.monitoring import node_readings


def commands_by_hand(db: Db, host: Host, *, stays: bool = True) -> Iterator[str]:
    """Return a sentence without a full stop for each command that undoes a change of provd, in their order.

    Unless the node `stays` in the cluster, only the changes of the whole cluster count.
    """
    return holds.commands(db, host.id, has_node=stays and not _has_left(db, host))


def _has_left(db: Db, host: Host) -> bool:
    """Whether the cluster no longer lists the node. Its last reading can be older than its departure."""
    if node_readings.everyone(db).get(host.hostname, Reading()).contact is Contact.UNLISTED:
        return True
    is_held = unfinished_steps.RELEASE_GUESTS in unfinished_steps.steps(db, host.id)
    return host.hostname in departures.gone(db) and departures.has_left(db, host.id) and not is_held
