"""Progress, speed and time left of a copy.

Thread-safe for one writer and many readers.
"""

import time
from math import exp

from attrs import define

SAMPLE_SECONDS = 0.25
SMOOTHING_SECONDS = 3.0
"""Shows a change of speed within seconds, but hides short interruptions."""


@define(eq=False)
class ImportProgress:
    done: int = 0
    total: int = 0
    rate: float = 0.0
    """Bytes per second, smoothed; 0 before the first measurement."""
    _sampled: tuple[float, int] | None = None

    def at(self, done: int, total: int, seconds: float | None = None) -> None:
        """Record that `done` of `total` bytes are copied. `seconds` is a monotonic time."""
        now = time.monotonic() if seconds is None else seconds
        self.done = done
        self.total = total
        if self._sampled is None or done < self._sampled[1]:
            self._sampled = (now, done)
            return
        since, before = self._sampled
        passed = now - since
        if passed < SAMPLE_SECONDS:
            return
        speed = (done - before) / passed
        weight = exp(-passed / SMOOTHING_SECONDS) if self.rate else 0.0
        self.rate = weight * self.rate + (1 - weight) * speed
        self._sampled = (now, done)

    @property
    def seconds_left(self) -> float | None:
        """The estimated seconds until the copy is complete, or None if there is no progress."""
        return (self.total - self.done) / self.rate if self.rate >= 1 else None
