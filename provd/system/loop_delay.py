"""Measures how long Trio's event loop keeps its tasks waiting.

In each iteration, the loop waits for I/O and then runs one step of every task that is ready. An event that
arrives meanwhile waits until the end of the iteration, so its length is the longest delay. This sees every
blocking call, and costs nothing while provd is idle.
"""

from bisect import bisect_left
from collections.abc import Callable
from time import perf_counter

import trio

BOUNDS = (0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0)
"""The upper bounds of the histogram's buckets, in seconds."""


class LoopDelay(trio.abc.Instrument):
    """A Trio instrument that keeps a histogram of how long each iteration of the event loop runs tasks."""

    def __init__(self, clock: Callable[[], float] = perf_counter) -> None:
        self.counts = [0] * (len(BOUNDS) + 1)
        """The number of iterations by their length: up to each bound, and longer ones."""
        self.seconds = 0.0
        self._clock = clock
        self._began: float | None = None

    async def measure(self) -> None:
        """Record the iterations of the running event loop until cancelled."""
        trio.lowlevel.add_instrument(self)
        try:
            await trio.sleep_forever()
        finally:
            trio.lowlevel.remove_instrument(self)

    def after_io_wait(self, timeout: float) -> None:
        """Note the time at which the loop begins to run tasks."""
        self._began = self._clock()

    def before_io_wait(self, timeout: float) -> None:
        """Add the time that the loop has just spent running tasks to the histogram and the total."""
        if self._began is not None:
            passed = self._clock() - self._began
            self.counts[bisect_left(BOUNDS, passed)] += 1
            self.seconds += passed
