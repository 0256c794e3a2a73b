"""Deletes the saved files that are no longer needed, and looks for damage in the others."""

from collections.abc import Awaitable, Callable
from datetime import datetime

import trio
from attrs import frozen

from provd.profile.saved.archives import Archives
from provd.profile.saved.snapshots import SnapshotFiles
from provd.store import hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import Db, now

CLEAN_SECONDS = 3600.0
VERIFY_SECONDS = 24 * 3600.0
LOOK_SECONDS = 1.0
"""The pause after a change, so that many changes cost one query."""


@frozen(eq=False)
class Upkeep:
    snapshots: SnapshotFiles
    archives: Archives
    change_signal: ChangeSignal
    clock_doubt: Callable[[], Awaitable[str]]

    async def clean(self) -> None:
        """Until cancelled: hourly, and when a host was removed or an operation has ended."""
        store = self.snapshots.store
        while True:
            seen = store.read(_owners)
            await self.snapshots.sweep()
            if self.archives.path.exists():
                await self.archives.clean(store, await confirmed_time(self.clock_doubt))
            with trio.move_on_after(CLEAN_SECONDS):
                await self._until_one_is_gone(seen)

    async def verify(self) -> None:
        """Until cancelled. Nothing else reads the snapshots of a dead member before they are needed."""
        while True:
            await self.snapshots.convert()
            await self.snapshots.verify()
            await trio.sleep(VERIFY_SECONDS)

    async def _until_one_is_gone(self, seen: set[tuple[str, int]]) -> None:
        while True:
            changed, present = self.change_signal.next(), self.snapshots.store.read(_owners)
            if seen - present:
                return
            seen = present
            await changed.wait()
            await trio.sleep(LOOK_SECONDS)


async def confirmed_time(clock_doubt: Callable[[], Awaitable[str]]) -> datetime | None:
    """The time by which things may be deleted, if there is one. The clock can be set while provd asks."""
    before = now()
    return None if await clock_doubt() else min(before, now())


def _owners(db: Db) -> set[tuple[str, int]]:
    running = {("operation", one.id) for one in operations.active(db)}
    return {("host", one.id) for one in hosts.everyone(db)} | running
