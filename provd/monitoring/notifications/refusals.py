"""Keeps an event that a webhook always refuses from holding back the later ones."""

from collections import Counter
from collections.abc import Awaitable, Callable
from copy import copy

import trio
from attrs import Factory, frozen

from provd.domain.activity import Activity
from provd.monitoring.notifications.outbox import Batch, Outbox, Standing, identity
from provd.monitoring.notifications.webhook import EventRefused

MOST_OFFERS = 10
"""How many later events one attempt offers."""
MOST_OVERTAKEN = 3
"""An event is dropped if the webhook still refuses it after taking so many later ones, one at a time."""


@frozen(eq=False)
class Overtaker:
    """Delivers later events past a refused one, which stays first in the outbox."""

    outbox: Outbox
    deliver: Callable[[Batch], Awaitable[None]]
    _delivered: set[str] = Factory(set)
    _overtaken: Counter[str] = Factory(Counter)
    _refused: set[str] = Factory(set)
    """The later events that are not offered again until all others have been."""

    def is_delivered(self, batch: Batch) -> bool:
        """Whether this batch has overtaken another one."""
        return bool(self._delivered) and _key(batch.lines[0]) in self._delivered

    def is_hopeless(self, stuck: Batch) -> bool:
        return self._overtaken[_key(stuck.lines[0])] >= MOST_OVERTAKEN

    def remove(self, batch: Batch) -> None:
        """Take the first batch out of the outbox."""
        self.outbox.remove(batch)
        for key in map(_key, batch.lines):
            self._delivered.discard(key)
            self._refused.discard(key)
            del self._overtaken[key]

    async def overtake(self, stuck: Batch, standing: Standing) -> bool:
        """Deliver the oldest event after `stuck` that the webhook takes, and return whether there is one.

        Raises `NotificationFailed` if the webhook does not answer.
        """
        ahead = copy(self.outbox)
        refused = [later := stuck]
        offers = 0
        while offers < MOST_OFFERS:
            await trio.lowlevel.checkpoint()
            ahead.remove(later)
            later = ahead.next(standing)
            if not later.lines and later.is_last:
                self._refused.clear()
                break
            if not later.lines or self.is_delivered(later):
                continue
            if (key := _key(later.lines[0])) not in self._refused:
                offers += 1
                try:
                    await self.deliver(later)
                except EventRefused:
                    self._refused.add(key)
                else:
                    self._delivered.add(key)
                    self._overtaken.update(_key(batch.lines[0]) for batch in refused)
                    return True
            refused.append(later)
        return False


def _key(line: Activity) -> str:
    """Return `identity` with the host, because one change can log the same words for several."""
    return f"{identity(line)} {line.host_id}"
