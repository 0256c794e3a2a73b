"""Threads that can block for ever, as on a share whose server is off.

A deadline cannot end a thread, only abandon it, and it keeps its place in its limiter. So none of them uses
Trio's shared limiter, which name lookups, files and subprocesses need.
"""

from collections.abc import Callable, Hashable
from typing import TypeVar
from weakref import WeakValueDictionary

import trio
from attrs import define, field

T = TypeVar("T")


async def run_abandonable(work: Callable[[], T], limiter: trio.CapacityLimiter) -> T:
    """A cancellation returns at once. `limiter` bounds the threads that stay behind."""
    return await trio.to_thread.run_sync(work, abandon_on_cancel=True, limiter=limiter)


@define(eq=False)
class Lane:
    """Runs one thread at a time, so no second attempt starts while the first is stuck."""

    _limiter: trio.CapacityLimiter = field(init=False, factory=lambda: trio.CapacityLimiter(1))
    _was_given_up: bool = field(init=False, default=False)

    @property
    def is_stuck(self) -> bool:
        """Its thread has outlasted the deadline of a caller."""
        return self._was_given_up and self._limiter.borrowed_tokens > 0

    async def run(self, work: Callable[[], T]) -> T:
        """It waits for its turn. The caller sets the deadline."""

        def begin() -> T:
            self._was_given_up = False
            return work()

        try:
            return await run_abandonable(begin, self._limiter)
        except trio.Cancelled:
            self._was_given_up = True
            raise


_LANES = trio.lowlevel.RunVar[WeakValueDictionary[Hashable, Lane]]("lanes")


def lane(subject: Hashable) -> Lane:
    """The lane of something that can hang. It exists for as long as a task or a thread uses it."""
    _LANES.set(lanes := _LANES.get(WeakValueDictionary[Hashable, Lane]()))
    return lanes.setdefault(subject, Lane())
