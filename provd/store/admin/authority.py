"""Whether this provd may arm, erase and switch machines. Every place that does so asks here.

`provd/admin/self_backup/authority.py` has the rule. The layers below it know only this interface.
"""

import trio

from provd.domain.errors import Superseded


class Authority:
    """The permission to change machines.

    This base class always grants it: without a recovery, nothing can supersede provd.
    """

    @property
    def refusal(self) -> str:
        """Why provd may not change machines, and what to do, as of the last check. Empty: it may."""
        return ""

    async def observe(self) -> None:
        """Check within seconds whether another provd has superseded this one, and update `refusal`."""
        await trio.lowlevel.checkpoint()

    async def check_after_pause(self) -> None:
        """Update `refusal` like `observe`, for a state that may predate turning on backups of provd."""
        await self.observe()

    async def save_copy(self) -> str:
        """Save a backup of provd, if those are on.

        Return why that failed, or an empty text. The caller sets the deadline.
        """
        await trio.lowlevel.checkpoint()
        return ""

    async def require(self) -> None:
        """Check again, and raise `Superseded` if provd may not change machines."""
        await self.observe()
        if refusal := self.refusal:
            raise Superseded(refusal)
