"""Decides when the forecast runs earlier than its daily schedule."""

from datetime import datetime, timedelta

from attrs import define, field

from provd.domain.activity import Event
from provd.domain.background_jobs import Record
from provd.domain.operations import Kind
from provd.store import activity, operations
from provd.store.background_jobs.deferrals import node_deferral
from provd.store.database import Db, Store, now
from provd.store.guests import known_guests
from provd.store.recovery import forecast

FIRST_PAUSE = timedelta(minutes=10)
"""The least pause before an early run.

Each early run within a day triples it, because a run wakes the disks with the backups.
"""
DAY = timedelta(days=1)

_CHANGES = (
    Event.OPERATION_DONE,
    Event.OPERATION_FAILED,
    Event.OPERATION_CANCELLED,
    Event.HOST_IMPORTED,
    Event.HOST_REMOVED,
    Event.INFRASTRUCTURE_GUESTS_CHANGED,
    Event.CLUSTER_REPLICATION,
    Event.IMAGE_IMPORTED,
    Event.IMAGE_REMOVED,
    Event.SETTINGS_CHANGED,
    Event.RECOVERY_CHANGED,
)
_CHANGE_NOTHING = (Kind.INSPECTION, Kind.SELFTEST)


@define(eq=False)
class EarlyRunTrigger:
    """Decides when to run the forecast early, and limits how often that happens."""

    store: Store
    _early: list[datetime] = field(init=False, factory=list)

    def take(self, _subject: str, record: Record) -> bool:
        """Whether to run the forecast early now, after a failure, a doubt or a change. A yes is counted.

        Each early run within a day lengthens the pause before the next.
        """
        at = now()
        self._early = [began for began in self._early if abs(at - began) < DAY]
        if at - (record.tried_at or at) < FIRST_PAUSE * 3 ** len(self._early):
            return False
        has_failed = bool(record.failures)
        is_wanted = has_failed or self._has_doubt(record, at) or self.store.read_cached(_has_changed)
        if is_wanted:
            self._early.append(at)
        return is_wanted

    def _has_doubt(self, record: Record, at: datetime) -> bool:
        """Whether to repeat the forecast because a skipped node is back or a suspected gap needs a check.

        That is also so if there is no earlier result to compare with.
        """
        known = self.store.read_cached(forecast.record).known
        last = self.store.read_cached(forecast.everyone)
        is_back = any(result.problem and not node_deferral(self.store, name) for name, result in last.items())
        return is_back or known is None or known.wants_confirmation(record.tried_at or at, at)


def homes(db: Db) -> dict[int, str]:
    """Return the lower-case name of each known guest's node, by guest ID."""
    return {guest.vmid: guest.node.lower() for guest in known_guests.everyone(db)}


def _has_changed(db: Db) -> bool:
    """Whether guests have come, gone or moved, or a relevant event was logged, since the last forecast."""
    last = forecast.record(db)
    return homes(db) != last.homes or any(
        entry.operation_id is None or operations.get(db, entry.operation_id).kind not in _CHANGE_NOTHING
        for entry in activity.with_events(db, last.activity_id, _CHANGES, 100)
    )
