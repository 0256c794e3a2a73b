"""Plans in the background what a reboot would do to the guests of a node. No operation relies on it."""

from collections.abc import Awaitable, Callable, Hashable, Iterable, Mapping
from contextlib import suppress

import trio
from attrs import define, field, frozen

from provd.cluster.drain.plan import GuestPlan
from provd.domain.errors import NotFound
from provd.domain.failures import NoPlan
from provd.domain.hosts import HostId
from provd.proxmox.read.cache import one_dry_run
from provd.updates.pending import AT_ONCE

KEEP_SECONDS = 600.0
"""How long a plan stays valid. provd does not notice when the owner changes the settings of a guest."""
RETRY_SECONDS = 60.0
"""How long a failure is kept before the plan is tried again."""
PLAN_SECONDS = 120.0


@frozen
class _Preview:
    """A cached plan or the text of its failure, with the situation that it was made for and its expiry."""

    plan: GuestPlan | NoPlan
    situation: Hashable
    expires: float


@define(eq=False)
class RestartPreviews:
    """A cache of what a reboot would do to the guests of each node.

    It asks nodes only while plans are wanted.
    """

    plan: Callable[[HostId], Awaitable[GuestPlan | NoPlan]]
    notify: Callable[[], None]
    """Is called whenever a plan has been made or has failed."""
    _known: dict[HostId, _Preview] = field(init=False, factory=dict)
    _wanted: dict[HostId, Hashable] = field(init=False, factory=dict)
    _wake: trio.Event = field(init=False, factory=trio.Event)

    def want(self, host_ids: Iterable[HostId], situation: Hashable) -> Mapping[HostId, GuestPlan | NoPlan]:
        """Return the cached plans of these hosts, and have the missing ones made in the background.

        A plan counts only for an equal `situation`, which stands for the state of the cluster. A text instead
        of a plan says why it failed. Each call replaces the requests of the previous one.
        """
        plans = {}
        self._wanted = {}
        for host_id in host_ids:
            if (known := self._valid(host_id, situation)) is not None:
                plans[host_id] = known.plan
            else:
                self._wanted[host_id] = situation
                self._wake.set()
        return plans

    async def serve(self) -> None:
        """Make the plans that `want` has requested, a few at a time, until cancelled."""
        while True:
            await self._wake.wait()
            self._wake = trio.Event()
            limit = trio.CapacityLimiter(AT_ONCE)
            with one_dry_run():
                async with trio.open_nursery() as nursery:
                    for host_id, situation in self._wanted.items():
                        nursery.start_soon(self._make, host_id, situation, limit)

    async def _make(self, host_id: HostId, situation: Hashable, limit: trio.CapacityLimiter) -> None:
        """Make and cache the plan of one host, and call `notify`. A failure is cached for a shorter time.

        It does nothing if the plan is not wanted any more, or is cached already.
        """
        async with limit:
            if self._wanted.get(host_id) != situation or self._valid(host_id, situation):
                return
            plan: GuestPlan | NoPlan = NoPlan("provd could not finish its check, and will try again.")
            try:
                with suppress(NotFound), trio.move_on_after(PLAN_SECONDS):  # It can be removed meanwhile.
                    plan = await self.plan(host_id)
            finally:
                seconds = RETRY_SECONDS if isinstance(plan, NoPlan) else KEEP_SECONDS
                self._known[host_id] = _Preview(plan, situation, trio.current_time() + seconds)
                self.notify()

    def _valid(self, host_id: HostId, situation: Hashable) -> _Preview | None:
        """Return the host's cached preview, or None unless it is for this situation and has not expired."""
        known = self._known.get(host_id)
        return (
            known if known and known.situation == situation and trio.current_time() < known.expires else None
        )
