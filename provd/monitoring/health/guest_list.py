"""Keeps the list of guests current while the Overview is open, or a page or an alert names their places."""

from contextlib import suppress
from datetime import datetime, timedelta

import trio
from attrs import define, field, frozen

from provd.cluster import monitor
from provd.cluster.drain.away import follow_guests, misplaced
from provd.cluster.monitor import ClusterMonitor
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, StoreError
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.survey import read_guests
from provd.store.database import now
from provd.store.host_changes import AppState

EVERY = 10.0
"""Seconds between two reads. The nodes publish the state of their guests this often."""
READ_SECONDS = 20.0
CURRENT_FOR = timedelta(seconds=monitor.EVERY + monitor.SURVEY_SECONDS)


@frozen
class Listing:
    """The guests of the cluster at one time."""

    at: datetime
    guests: tuple[Guest, ...]

    def is_current(self, at: datetime) -> bool:
        """Whether the list is still recent enough to count as current at this time."""
        return abs(at - self.at) <= CURRENT_FOR


@define(eq=False)
class GuestList:
    """Reads the list of guests on demand, between the surveys of the cluster."""

    app_state: AppState
    connection: ClusterConnection
    monitor: ClusterMonitor
    _read: Listing | None = field(init=False, default=None)
    _wanted: trio.Event = field(init=False, factory=trio.Event)

    @property
    def latest(self) -> Listing | None:
        """The most recent list of guests, from its own read or the last survey, or None if there is none."""
        listings = [self._read] if self._read is not None and self.monitor.can_check else []
        survey = self.monitor.last.survey if self.monitor.last is not None else None
        if survey is not None and survey.guests is not None:
            listings.append(Listing(survey.at, survey.guests))
        at = now()
        return min(listings, key=lambda listing: abs(at - listing.at), default=None)

    @property
    def current(self) -> Listing | None:
        """The most recent list of guests, or None if it is too old to describe the present."""
        return listing if (listing := self.latest) is not None and listing.is_current(now()) else None

    def want(self) -> None:
        """Ask for a new list, without waiting for it."""
        self._wanted.set()

    async def serve(self) -> None:
        """Read the list of guests on request, at most every `EVERY` seconds, until cancelled."""
        while True:
            await self._wanted.wait()
            self._wanted = trio.Event()
            await self.read()
            await trio.sleep(EVERY)

    async def read(self) -> None:
        """Read the guest list if the cluster has quorum, and refresh open pages if it changed or was old.

        It also corrects where provd has recorded the guests that it has migrated away.
        After a failure, the last list stays and grows old. The watch of the nodes reports the cause.
        """
        if not self.monitor.can_check:
            return
        with trio.move_on_after(READ_SECONDS), suppress(ClusterFailed, StoreError):
            reached = await self.connection.reach()
            if reached.status.is_of_cluster and reached.status.quorate:
                before = self.current
                self._read = new = Listing(now(), await read_guests(reached.api))
                if before is None or set(before.guests) != set(new.guests):
                    self.app_state.page_signal.notify()
                if self.app_state.store.read(lambda db: any(misplaced(db, new.guests, new.at))):
                    await self.app_state.change(lambda change: follow_guests(change, new.guests, new.at))
