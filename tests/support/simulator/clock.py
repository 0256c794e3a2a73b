"""The simulated clock, for Trio, the lab, provd and the scripts of nodes."""

import heapq
import os
from datetime import UTC, datetime
from itertools import count
from math import inf
from tempfile import mkstemp

import trio

from provd.system.clock import WallClock

START = datetime(2026, 1, 5, 2, 30, tzinfo=UTC)
"""A Monday. Each simulation begins then, so code that reads the real clock fails in every run."""


class Clock(trio.abc.Clock):
    """Stands still unless it is advanced. Its timers are for threads and processes."""

    def __init__(self):
        self._seconds = 0.0
        self._timers = []
        self._order = count()
        self._file, name = mkstemp()  # Not every build of Python has `memfd_create`.
        os.unlink(name)
        self.path = f"/proc/{os.getpid()}/fd/{self._file}"
        """A file with the time, in the format of /proc/uptime."""
        self.advance(0)

    def start_clock(self):
        pass

    def current_time(self):
        return self._seconds

    def deadline_to_sleep_time(self, deadline):
        return 0 if deadline <= self._seconds else inf

    def time(self):
        return START.timestamp() + self._seconds

    def advance(self, seconds):
        self._seconds += seconds
        os.pwrite(self._file, b"%.3f 0\n" % self.time(), 0)

    def call_later(self, seconds, callback):
        heapq.heappush(self._timers, (self._seconds + seconds, next(self._order), callback))

    def seconds_to_next_timer(self):
        return self._timers[0][0] - self._seconds if self._timers else inf

    def fire_next_timer(self):
        heapq.heappop(self._timers)[2]()

    def close(self):
        os.close(self._file)


class MachineClock(WallClock):
    """The clock of provd's machine, which is `ahead` seconds ahead of the true time."""

    def __init__(self, clock):
        self._clock = clock
        self.ahead = 0.0

    def time(self):
        return self._clock.time() + self.ahead

    def boot_seconds(self):
        return 86400 + self._clock.current_time()
