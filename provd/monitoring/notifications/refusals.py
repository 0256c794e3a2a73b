"""Keeps an event that a webhook always refuses from holding back the later ones."""

from collections.abc import Awaitable, Callable
from copy import copy

import trio
from attrs import Factory, frozen

from provd.domain.activity import Activity
from provd.monitoring.notifications.outbox import Batch, Outbox, Standing, identity
from provd.monitoring.notifications.webhook import EventRefused


@frozen(eq=False)
class Overtaker:
    """Offers each later event once. Only a webhook that takes one of them loses the refused ones."""

    outbox: Outbox
    deliver: Callable[[Batch], Awaitable[None]]
    _offered: set[str] = Factory(set)

    async def overtake(self, stuck: Batch, standing: Standing) -> list[Activity] | None:
        """Deliver an event after `stuck`, and return those before it that are dropped, or None if none goes.

        Raises `NotificationFailed` if the webhook does not answer.
        """
        ahead = copy(self.outbox)
        refused = [stuck]
        while True:
            await trio.lowlevel.checkpoint()
            ahead.remove(refused[-1])
            later = ahead.next(standing)
            if not later.lines and later.is_last:
                return None
            if later.lines and (key := identity(later.lines[0])) not in self._offered:
                if await self._is_accepted(later):
                    break
                self._offered.add(key)
            refused.append(later)
        # The webhook may just have been repaired.
        dropped = [batch.lines[0] for batch in refused if batch.lines and not await self._is_accepted(batch)]
        for batch in (*refused, later):
            self.outbox.remove(batch)
        self._offered.clear()
        return dropped

    async def _is_accepted(self, batch: Batch) -> bool:
        try:
            await self.deliver(batch)
        except EventRefused:
            return False
        return True
