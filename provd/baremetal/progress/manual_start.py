"""Finds out from an operation's log whether provd still waits for someone to switch or reset the machine."""

from provd.baremetal.power.control import ACTION_NEEDED
from provd.baremetal.progress.observation import HOPS
from provd.domain.activity import Activity, Event
from provd.domain.hosts import Host
from provd.domain.lifecycle import ANSWERED, SETTLED
from provd.domain.operations import Operation
from provd.store import activity, steps
from provd.store.database import Store

_REQUESTS = (Event.HOST_POWER_OFF_NEEDED, Event.REHEARSAL_RESET_NEEDED)
_MAY_BE_REQUESTS = (Event.HOST_POWER, Event.OPERATION_WAITS)
_FULFILLED = (*HOPS, Event.HOST_RESTARTED, Event.CLUSTER_NODE_REMOVED, Event.CLUSTER_LEFT)
"""The events which show that the machine has started, or is off."""
_EVENTS = (*_REQUESTS, *_MAY_BE_REQUESTS, *_FULFILLED)


def open_request(store: Store, host: Host, operation: Operation) -> str:
    """Return what the operation has asked the owner to do at the machine. Empty if that has happened."""
    if host.state in ANSWERED or operation.cleaning_up:
        return ""
    rows = store.read_cached(activity.milestones, operation.id, _EVENTS)
    last = next((row for row in reversed(rows) if _is_request(row) or row.event in _FULFILLED), None)
    if last is None or not _is_request(last):
        return ""
    if host.state in SETTLED:
        # A node can come back without a PXE boot. The step that asks waits for it, or else the next one.
        later_steps = [row for row in store.read_cached(steps.of, operation.id) if (row.line or 0) >= last.id]
        if len(later_steps) > 1:
            return ""
    return last.message


def _is_request(row: Activity) -> bool:
    return row.event in _REQUESTS or (row.event in _MAY_BE_REQUESTS and ACTION_NEEDED in row.message)
