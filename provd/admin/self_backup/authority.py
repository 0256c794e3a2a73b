"""Keeps provd from changing any machine while it is locked out, or while its state is older than its backups.

Only evidence counts. A cluster that does not respond takes nothing away, because provd has to bring it back.
"""

from contextlib import suppress
from math import inf

import trio
from attrs import define, field

from provd.admin.self_backup import lockout
from provd.admin.self_backup.survival import OUTDATED_ADVICE
from provd.admin.self_backup.write import BackupWriter
from provd.domain.errors import StoreError
from provd.store.admin.authority import Authority

FRESH_SECONDS = 30.0
"""How long the result of a check is reused. A machine asks several times while it boots."""
SURVEY_SECONDS = 3.0
"""The time limit for learning which nodes are online.

After it, all nodes are searched for backups, so one that hangs does not use up the time of the check.
"""

LOCKED_OUT = (
    f"{lockout.MESSAGE} {lockout.ADVICE} Cancel its operations first. If no node runs any more, restart provd"
)
OUTDATED = f"provd has found backups of a newer state, so it changes no machine. {OUTDATED_ADVICE}".rstrip(
    "."
)


@define(eq=False)
class CheckedAuthority(Authority):
    """Decides whether provd may change machines, by checking for a lockout and for newer backups."""

    copies: BackupWriter
    _observed_at: float = field(init=False, default=-inf)
    _observed_with: object = field(init=False, default=None)
    """The credentials of the last check. New ones can show more."""
    _observing: trio.Lock = field(init=False, factory=trio.Lock)

    @property
    def refusal(self) -> str:
        """Why provd may change no machine (it is locked out or its state is outdated), or an empty text."""
        if self.copies.lockout.is_locked_out:
            return LOCKED_OUT
        return OUTDATED if self.copies.state.is_outdated else ""

    async def observe(self) -> None:
        """Update `refusal`: check for a lockout and, on first use of these credentials, for newer backups.

        A result is reused for `FRESH_SECONDS`.
        """
        async with self._observing:
            credentials = self.copies.lockout.access.credentials
            is_first = credentials != self._observed_with
            if not is_first and trio.current_time() < self._observed_at + FRESH_SECONDS:
                return
            async with trio.open_nursery() as nursery:
                nursery.start_soon(self.copies.lockout.observe)
                # The first request can come before `BackupWriter` has searched by itself.
                if is_first and self.copies.key is not None:
                    await self._search_copies()
            self._observed_at = trio.current_time()
            self._observed_with = credentials

    async def check_after_pause(self) -> None:
        """Update `refusal`, and search for newer backups even while backups are off.

        The state may be from before they were turned on.
        """
        await self.observe()
        if self.copies.key is None and self.copies.admin.key is not None and not self.refusal:
            await self._search_copies()

    async def _search_copies(self) -> None:
        """Search the nodes and the directory for backups newer than this state, within a time limit.

        Database errors are ignored.
        """
        with trio.move_on_after(lockout.SECONDS), suppress(StoreError):
            await self.copies.observe(SURVEY_SECONDS)

    async def save_copy(self) -> str:
        """Make a backup of provd now, if backups are on. Return why that failed, or an empty text."""
        try:
            return await self.copies.secure()
        except StoreError as exc:
            return str(exc)
