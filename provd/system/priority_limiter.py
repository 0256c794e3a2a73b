"""A limit for tasks that run at once, at which the most urgent one goes first."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import trio


class PriorityLimiter:
    """Like `trio.CapacityLimiter`, but a free place goes to the waiting task with the lowest rank."""

    def __init__(self, places: int) -> None:
        self._free = places
        self._waiting: dict[trio.Event, int] = {}

    @asynccontextmanager
    async def take(self, rank: int) -> AsyncIterator[None]:
        """Wait for a free place, and hold it during the block. The lowest `rank` goes first.

        The task is in the queue before its first checkpoint.
        """
        granted = trio.Event()
        self._waiting[granted] = rank
        self._grant()
        try:
            await granted.wait()
            yield
        finally:
            if granted.is_set():
                self._free += 1
                self._grant()
            else:
                del self._waiting[granted]

    def _grant(self) -> None:
        """Give a free place, if there is one, to the waiting task with the lowest rank."""
        if self._free and self._waiting:
            first = min(self._waiting, key=self._waiting.__getitem__)
            del self._waiting[first]
            self._free -= 1
            first.set()
