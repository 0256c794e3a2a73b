"""Deprecated events. Each has a row of its own, before a row with one of the names that replaced it."""

from collections.abc import Mapping

from attrs import evolve

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.lifecycle import State
from provd.store import activity, hosts
from provd.store.database import Db

_ROWS: Mapping[Event, tuple[Event, str]] = {
    Event.HOST_POWER: (Event.HOST_WAKE, "the machine has to boot from the network"),
    Event.HOST_MEMORY_LOW: (Event.REBUILD_NOTE, "the installer may not start"),
    Event.JOIN_NEEDS_LOGIN: (Event.REBUILD_NOTE, "the operation waits for an operator"),
    Event.JOIN_STARTED: (Event.REBUILD_NOTE, "the host has the cluster's configuration"),
    Event.KEY_REMOVED: (Event.REBUILD_NOTE, "the temporary SSH key is no longer needed"),
    Event.KEY_REMAINS: (Event.REBUILD_NOTE, "the clean-up on the host is incomplete"),
    Event.CLUSTER_NODE_REMOVED: (Event.CLUSTER_LEAVE, "the host leaves the cluster"),
}


def deprecated_row(db: Db, new: NewActivity) -> NewActivity | None:
    """Return the row with a deprecated event to write before `new`, or None if it needs none.

    Only the first row with its event in an operation gets one.
    """
    if new.event not in _ROWS or new.host_id is None or new.operation_id is None:
        return None
    if activity.has_in(db, new.operation_id, [new.event]):
        return None
    event, message = _ROWS[new.event]
    if event is Event.HOST_WAKE:
        states = [host.state for host in hosts.some(db, [new.host_id])]
        if State.PXE_READY not in states:
            return None
    return evolve(new, event=event, message=message, level=Level.INFO)
