"""Lets provd's wall time follow Trio's mock clock."""

from datetime import UTC, datetime, timedelta

import pytest
import trio
from trio.testing import wait_all_tasks_blocked

from provd.system.clock import SYSTEM_CLOCK


class Clock(trio.abc.Clock):
    """pytest-trio runs a test with the clock that is among its arguments."""

    def __init__(self, mock_clock):
        self.start = datetime.now(UTC)
        self._trio = mock_clock

    def start_clock(self):
        self._trio.start_clock()

    def current_time(self):
        return self._trio.current_time()

    def deadline_to_sleep_time(self, deadline):
        return self._trio.deadline_to_sleep_time(deadline)

    def now(self):
        return self.start + timedelta(seconds=self._trio.current_time())

    async def run(self, span, steps=1):
        """In each step, the timers that end fire once."""
        for _ in range(steps):
            await wait_all_tasks_blocked()
            self._trio.jump(span.total_seconds() / steps)
        await wait_all_tasks_blocked()


@pytest.fixture
def clock(mock_clock, monkeypatch):
    """The work of threads runs in the event loop, so no time passes meanwhile. It still needs a token."""
    clock = Clock(mock_clock)

    async def run_here(work, *arguments, limiter=None, **_):
        async with limiter or trio.to_thread.current_default_thread_limiter():
            return work(*arguments)

    monkeypatch.setattr(SYSTEM_CLOCK, "time", lambda: clock.now().timestamp())
    monkeypatch.setattr(trio.to_thread, "run_sync", run_here)
    monkeypatch.setattr(trio.from_thread, "check_cancelled", lambda: None)
    return clock
