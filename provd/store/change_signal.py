"""Signals that data has changed. Waiting tasks then read it again; the signal carries no data.

Get the next event *before* reading, and wait for it only if there was nothing to do:

    changed = signal.next()
    rows = read()
    if not rows:
        await changed.wait()

So no change between reading and waiting is missed, readers can be slow, and no queue is needed.
"""

import trio


class ChangeSignal:
    def __init__(self, *others: ChangeSignal) -> None:
        """Create a signal that also notifies when one of `others` does."""
        self._changed = trio.Event()
        self.count = 0
        """How often it has notified."""
        self._followers: list[ChangeSignal] = []
        for other in others:
            other._followers.append(self)

    def next(self) -> trio.Event:
        """Return the event that the next `notify` sets."""
        return self._changed

    def notify(self) -> None:
        """Wake all tasks that wait for this signal, or for one that follows it."""
        self.count += 1
        self._changed.set()
        self._changed = trio.Event()
        for follower in self._followers:
            follower.notify()
