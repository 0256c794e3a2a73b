"""Time that passes only while all tasks and threads wait, so that a busy machine changes nothing."""

import time
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import trio
from trio.testing import wait_all_tasks_blocked

from provd.cluster.status import survey
from provd.store import database, run_marker
from timeouts import TIMEOUT

START = datetime(2026, 1, 5, 2, 30, tzinfo=UTC)
"""A Monday."""
HOUR, DAY = timedelta(hours=1), timedelta(days=1)


class Clock:
    def __init__(self, mock_clock, patch):
        self.error = timedelta()
        """How far the clock of provd's machine is ahead."""
        self.hanging = []
        """The events for which threads wait in a simulated fault."""
        self._trio = mock_clock
        self._limiters = {trio.to_thread.current_default_thread_limiter()}
        run_sync = trio.to_thread.run_sync

        async def in_thread(*arguments, limiter=None, **options):
            if limiter is not None:
                self._limiters.add(limiter)
            return await run_sync(*arguments, limiter=limiter, **options)

        class ProvdsDatetime(datetime):
            fromisoformat = datetime.fromisoformat
            now = staticmethod(lambda zone: (self.now + self.error).astimezone(zone))

        patch.setattr(trio.to_thread, "run_sync", in_thread)
        patch.setattr(database, "datetime", ProvdsDatetime)
        patch.setattr(survey, "datetime", ProvdsDatetime)
        patch.setattr(run_marker, "time", SimpleNamespace(time=lambda: database.now().timestamp()))
        patch.setattr(run_marker, "boot_seconds", mock_clock.current_time)

    @property
    def now(self):
        """The true time, which the cluster has."""
        return START + timedelta(seconds=self._trio.current_time())

    @property
    def threads(self):
        """Those that run or hang. Each has a token of a limiter until its end, also if it is abandoned."""
        borrowers = (one for limiter in self._limiters for one in limiter.statistics().borrowers)
        return sum(not isinstance(one, trio.lowlevel.Task) for one in borrowers)

    async def settle(self):
        """Wait until nothing can happen unless time passes."""
        deadline = time.monotonic() + TIMEOUT
        await wait_all_tasks_blocked()
        while self.threads > len(self.hanging):
            assert time.monotonic() < deadline, "a thread does not end"
            await wait_all_tasks_blocked(0.005)

    async def skip(self, seconds):
        """Each timer that ends meanwhile fires once."""
        await self.settle()
        self._trio.jump(seconds)
        await self.settle()

    async def until(self, is_done):
        """Let up to an hour pass, in small steps."""
        deadline = self.now + HOUR
        await self.settle()
        while not is_done():
            assert self.now < deadline, "it has not ended within an hour"
            await self.skip(5)

    async def finish(self, work):
        """The result of work that may need time."""
        results = []

        async def run():
            results.append(await work())

        async with trio.open_nursery() as nursery:
            nursery.start_soon(run)
            await self.until(lambda: results)
        return results[0]
