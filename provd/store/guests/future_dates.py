"""Remembers the backups and replicas whose date was in the future, because that date passes."""

from contextlib import suppress
from datetime import datetime

from attrs import Factory, frozen

from provd.domain.errors import StoreError
from provd.domain.guests.copy_time import ANY_TIME, TOLERANCE, TimeRange
from provd.store.database import Db, Store, now, timestamp
from provd.store.monitoring import node_readings


def _everything(db: Db) -> frozenset[tuple[int, str]]:
    return frozenset(map(tuple, db.execute("SELECT vmid, dated_at FROM future_dates")))


@frozen
class FutureDates:
    """The dates that a wrong clock has given to copies. Without a store, it remembers none."""

    _store: Store | None = None
    _started_at: datetime = Factory(now)

    def offline_since(self, node: str) -> datetime | None:
        """Return since when provd has seen this node offline without a break, or None."""
        reading = self._store.read_cached(node_readings.everyone).get(node.lower()) if self._store else None
        since = reading.offline_since if reading is not None else None
        return since and max(since, self._started_at)

    async def range_of(
        self, vmid: int, at: datetime, known: TimeRange | None, stopped_at: datetime | None
    ) -> TimeRange | None:
        """Return the possible times of a guest's copy that is dated `at`: any, if that is or was the future.

        So is a date after `stopped_at`, when the guest was known to be down. Otherwise it is the `known`
        range. That also counts if it has a start, which no passing time changes.
        """
        row = (vmid, timestamp(at))
        is_future = at > min(stopped_at or now(), now()) + TOLERANCE and (
            known is None or known.earliest == ANY_TIME
        )
        is_stored = self._store is not None and row in self._store.read_cached(_everything)
        if is_future and not is_stored and self._store is not None:
            with suppress(StoreError):  # A full disk must not prevent a plan.
                await self._store.write(
                    lambda db: db.execute("INSERT OR IGNORE INTO future_dates VALUES (?, ?)", row).rowcount
                )
        return TimeRange(ANY_TIME, known.latest if known else at) if is_future or is_stored else known
