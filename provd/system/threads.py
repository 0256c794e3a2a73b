"""Threads that can block for ever, as on a share whose server is off.

A deadline cannot end a thread, only abandon it, and it keeps its place in its limiter. So none of them uses
Trio's shared limiter, which name lookups, files and subprocesses need.
"""

from collections.abc import Callable, Hashable
from weakref import WeakValueDictionary

import trio
from attrs import define, field


async def run_abandonable[T](work: Callable[[], T], limiter: trio.CapacityLimiter) -> T:
    """Run `work` in a thread, and return its result. A cancellation returns at once, and abandons the thread.

    `limiter` bounds the threads that stay behind.
    """
    return await trio.to_thread.run_sync(work, abandon_on_cancel=True, limiter=limiter)


@define(eq=False)
class Lane:
    """Runs one thread at a time, so no second attempt starts while the first is stuck."""

    _limiter: trio.CapacityLimiter = field(init=False, factory=lambda: trio.CapacityLimiter(1))
    _was_given_up: bool = field(init=False, default=False)

    @property
    def is_stuck(self) -> bool:
        """Whether a thread is still running although its caller, or one that waited for it, was cancelled."""
        return self._was_given_up and self._limiter.borrowed_tokens > 0

    async def run[T](self, work: Callable[[], T]) -> T:
        """Run `work` in a thread once the lane's previous thread has ended, and return its result.

        The caller sets the deadline. A cancellation abandons the thread.
        """

        def begin() -> T:
            """Clear the mark of an earlier cancellation, and run the work."""
            self._was_given_up = False
            return work()

        try:
            return await run_abandonable(begin, self._limiter)
        except trio.Cancelled:
            self._was_given_up = True
            raise


_LANES = trio.lowlevel.RunVar[WeakValueDictionary[Hashable, Lane]]("lanes")


def lane(subject: Hashable) -> Lane:
    """Return the shared `Lane` for something that can hang, and create it if there is none.

    It exists for as long as a task or a thread uses it.
    """
    _LANES.set(lanes := _LANES.get(WeakValueDictionary[Hashable, Lane]()))
    return lanes.setdefault(subject, Lane())
