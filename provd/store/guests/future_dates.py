"""Remembers the backups and replicas whose date was in the future, because that date passes."""

from contextlib import suppress
from datetime import datetime

from attrs import frozen

from provd.domain.errors import StoreError
from provd.domain.guests.copy_time import ANY_TIME, TOLERANCE, TimeRange
from provd.store.database import Db, Store, now, timestamp


def _everything(db: Db) -> frozenset[tuple[int, str]]:
    return frozenset(map(tuple, db.execute("SELECT vmid, dated_at FROM future_dates")))


@frozen
class FutureDates:
    """The dates that a wrong clock has given to copies. Without a store, it remembers none."""

    _store: Store | None = None

    async def range_of(self, vmid: int, at: datetime, known: TimeRange | None = None) -> TimeRange | None:
        """Return the possible times of a guest's copy that is dated `at`: any, if that is or was the future.

        Otherwise it is the `known` range. That also counts if it has a start, which no passing time changes.
        """
        row = (vmid, timestamp(at))
        is_future = at > now() + TOLERANCE and (known is None or known.earliest == ANY_TIME)
        is_stored = self._store is not None and row in self._store.read_cached(_everything)
        if is_future and not is_stored and self._store is not None:
            with suppress(StoreError):  # A full disk must not prevent a plan.
                await self._store.write(
                    lambda db: db.execute("INSERT OR IGNORE INTO future_dates VALUES (?, ?)", row).rowcount
                )
        return TimeRange(ANY_TIME, known.latest if known else at) if is_future or is_stored else known
