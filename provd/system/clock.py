"""The wall clock. Deadlines and pauses of the daemon use Trio's clock instead."""

import time as system_time
from contextvars import ContextVar
from datetime import UTC, datetime


class WallClock:
    """The clocks of this machine."""

    def time(self) -> float:
        """Return the seconds since 1970."""
        return system_time.time()

    def boot_seconds(self) -> float:
        """Return the seconds since the machine was started.

        On Linux, they include the time in which it slept.
        """
        return system_time.clock_gettime(getattr(system_time, "CLOCK_BOOTTIME", system_time.CLOCK_MONOTONIC))

    def sleep(self, seconds: float) -> None:
        system_time.sleep(seconds)


SYSTEM_CLOCK = WallClock()
CLOCK = ContextVar("clock", default=SYSTEM_CLOCK)


def time() -> float:
    """Return the seconds since 1970."""
    return CLOCK.get().time()


def now() -> datetime:
    """Return the current time in UTC."""
    return datetime.fromtimestamp(time(), UTC)


def boot_seconds() -> float:
    """Return the seconds since the machine was started. On Linux, they include the time in which it slept."""
    return CLOCK.get().boot_seconds()


def sleep(seconds: float) -> None:
    """Block the thread. For commands, which have no event loop."""
    CLOCK.get().sleep(seconds)
