"""Checks that need the network, repeated while provd runs."""

from collections.abc import Awaitable, Callable, Sequence
from datetime import datetime, timedelta
from ipaddress import ip_address
from urllib.parse import urlsplit

import trio
from attrs import evolve

from provd.admin.doctor.addresses import check_clock_difference, check_url, is_ip_address, is_loopback_url
from provd.admin.doctor.clock import check_clock
from provd.admin.doctor.direct_https import update_direct_https
from provd.baremetal.pxe import interfaces
from provd.config.provisioning import Config
from provd.domain.checks import Check, Result, blocked, not_used, ok
from provd.store.database import now

KEY = "server.public_url"
REQUEST_SECONDS = 20.0
# The pause after a failed check, and after a successful one.
RETRY_SECONDS = 30.0
REPEAT_SECONDS = 3600.0

SETTLE_SECONDS = 0.5
"""The delay after a change of the network, because such changes come in bursts."""


class BackgroundChecks:
    """Checks the public URL and the clock periodically and for the doctor, and keeps the last results."""

    def __init__(self, config: Config, clock_difference: Callable[[], Awaitable[timedelta | None]]) -> None:
        """`clock_difference` returns how far the cluster's clock is ahead of ours, if known."""
        self._config = config
        self._url = config.server.public_url
        # For trying provd out on one machine.
        self._is_local = not config.pxe.enabled and is_loopback_url(self._url)
        # Behind some routers, a machine cannot reach itself by its public address.
        self._failure = Result.BLOCKED if _is_direct(config) else Result.WARNING
        self._clock_difference = clock_difference
        self.public_url = ok(KEY, f"Hosts use {self._url}.")
        self.clock = ok("clock", "The clock was not checked yet.")
        self.clock_compared_at: datetime | None = None
        """When `clock` was compared with the cluster, if it was."""
        self._url_pause = trio.CancelScope()
        self._clock_pause = trio.CancelScope()

    async def watch(self) -> None:
        """Repeat the checks of the public URL and the clock until cancelled."""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._watch_url)
            while True:
                self._clock_pause = trio.CancelScope()
                await self.update_clock()
                with self._clock_pause:
                    await trio.sleep_forever()

    async def _watch_url(self) -> None:
        """Check the public URL periodically, and whenever an address of this machine changes."""
        with interfaces.changes() as changed:
            while True:
                self._url_pause = trio.CancelScope()
                await self.update_public_url()
                await update_direct_https(self._config)
                with self._url_pause:
                    await changed()
                    await trio.sleep(SETTLE_SECONDS)

    async def update_public_url(self) -> Sequence[Check]:
        """Check now that provd responds at its public URL. Return the warnings that only the doctor shows.

        A failure is only a warning if a router or proxy may be in between.
        """
        checks: Sequence[Check] = [blocked(KEY, f"{self._url} did not respond in {REQUEST_SECONDS:.0f} s.")]
        with trio.move_on_after(REQUEST_SECONDS):
            checks = await check_url(KEY, self._url, None, running=True, health=True)
        *warnings, check = checks
        if self._is_local:
            return [evolve(check, result=Result.WARNING)]
        self.public_url = evolve(check, result=self._failure) if check.blocks else check
        self._url_pause.deadline = _next_time(self.public_url)
        return warnings

    async def update_clock(self) -> Sequence[Check]:
        """Compare the clock with the cluster's now. If that is unknown, check whether NTP synchronizes it.

        Return the check of NTP for the doctor, if it is not OK and has not decided the result.
        """
        difference = await self._clock_difference()
        self.clock_compared_at = now() if difference is not None else None
        ntp = check_clock()
        if difference is not None:
            self.clock = check_clock_difference(-difference.total_seconds(), "the cluster")
        elif self._is_local or ntp.result is Result.UNKNOWN:
            self.clock = not_used("clock", "there is no cluster to compare the clock with.")
        else:
            self.clock = ntp
        self._clock_pause.deadline = _next_time(self.clock)
        return [] if ntp.result is Result.OK or ntp is self.clock else [ntp]


def _next_time(check: Check) -> float:
    """Return when the check is repeated, on Trio's clock: late after an OK result, soon after any other."""
    return trio.current_time() + (REPEAT_SECONDS if check.result is Result.OK else RETRY_SECONDS)


def _is_direct(config: Config) -> bool:
    """Whether hosts reach the public URL as provd does, without a router or a proxy in between."""
    url = urlsplit(config.server.public_url)
    subnet = config.pxe.subnet
    if not config.pxe.enabled or subnet is None:
        return False
    on_lan = is_ip_address(url.hostname or "") and ip_address(url.hostname or "") in subnet
    is_own_port = url.scheme == "http" and (url.port or 80) == config.server.listen_port
    return is_loopback_url(config.server.public_url) or (on_lan and is_own_port)
