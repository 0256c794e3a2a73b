"""Keeps an event that a webhook always refuses from holding back the later ones."""

from collections import Counter
from collections.abc import Awaitable, Callable
from copy import copy

import trio
from attrs import Factory, define

from provd.domain.activity import Activity
from provd.monitoring.notifications.outbox import Batch, Outbox, Standing, identity
from provd.monitoring.notifications.webhook import EventRefused

MOST_OVERTAKEN = 3
"""An event is dropped if the webhook still refuses it after taking so many later ones, one at a time."""


@define(eq=False)
class Overtaker:
    """Delivers later events past a refused one, which stays first in the outbox."""

    outbox: Outbox
    deliver: Callable[[Batch], Awaitable[None]]
    refusals: int = 1
    """How many events the webhook has refused in the last attempt."""
    _delivered: set[str] = Factory(set)
    _overtaken: Counter[str] = Factory(Counter)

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
            del self._overtaken[key]

    async def overtake(self, stuck: Batch, standing: Standing) -> bool:
        """Deliver the oldest event after `stuck` that the webhook takes, and return whether there is one.

        Each call offers them all in order, so a webhook that recovers gets them in order. Raises
        `NotificationFailed` if it does not answer.
        """
        ahead = copy(self.outbox)
        refused = [later := stuck]
        while True:
            await trio.lowlevel.checkpoint()
            ahead.remove(later)
            later = ahead.next(standing)
            if not later.lines and later.is_last:
                self.refusals = len(refused)
                return False
            if later.lines and not self.is_delivered(later):
                try:
                    await self.deliver(later)
                except EventRefused:
                    refused.append(later)
                else:
                    self._delivered.add(_key(later.lines[0]))
                    self._overtaken.update(_key(batch.lines[0]) for batch in refused)
                    return True


def _key(line: Activity) -> str:
    """Return `identity` with the host, because one change can log the same words for several."""
    return f"{identity(line)} {line.host_id}"
