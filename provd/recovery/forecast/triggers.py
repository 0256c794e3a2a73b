"""When the forecast is due before its day has passed."""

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
"""Each early round within a day triples it, because a round wakes the disks with the backups."""
DAY = timedelta(days=1)

_CHANGES = (
    *(Event.OPERATION_DONE, Event.OPERATION_FAILED, Event.OPERATION_CANCELLED),
    *(Event.HOST_IMPORTED, Event.HOST_REMOVED, Event.CLUSTER_SERVERS_CHANGED),
    *(Event.IMAGE_IMPORTED, Event.IMAGE_REMOVED, Event.SETTINGS_CHANGED, Event.RECOVERY_CHANGED),
)
_CHANGE_NOTHING = (Kind.INSPECTION, Kind.SELFTEST)


@define(eq=False)
class Occasions:
    store: Store
    _early: list[datetime] = field(init=False, factory=list)

    def take(self, _subject: str, record: Record) -> bool:
        """Whether an early round begins now."""
        at = now()
        self._early = [one for one in self._early if abs(at - one) < DAY]
        if at - (record.tried_at or at) < FIRST_PAUSE * 3 ** len(self._early):
            return False
        if (
            is_wanted := bool(record.failures)
            or self._has_doubt(record, at)
            or self.store.read_cached(_has_changed)
        ):
            self._early.append(at)
        return is_wanted

    def _has_doubt(self, record: Record, at: datetime) -> bool:
        known, last = (
            self.store.read_cached(forecast.record).known,
            self.store.read_cached(forecast.everyone),
        )
        is_back = any(one.problem and not node_deferral(self.store, name) for name, one in last.items())
        return is_back or known is None or known.wants_confirmation(record.tried_at or at, at)


def homes(db: Db) -> dict[int, str]:
    return {one.vmid: one.node.lower() for one in known_guests.everyone(db)}


def _has_changed(db: Db) -> bool:
    last = forecast.record(db)
    return homes(db) != last.homes or any(
        one.operation_id is None or operations.get(db, one.operation_id).kind not in _CHANGE_NOTHING
        for one in activity.with_events(db, last.activity_id, _CHANGES, 100)
    )
