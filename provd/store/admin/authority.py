"""Whether this provd may arm, erase and switch machines. Every place that does so asks here.

`recovery/authority.py` has the rule. The layers below it know only this interface.
"""

import trio

from provd.domain.errors import Superseded


class Authority:
    """Without a recovery, nothing can supersede provd."""

    @property
    def refusal(self) -> str:
        """Why it may not, and what to do, as of the last look. Empty: it may."""
        return ""

    async def look(self) -> None:
        """Bring `refusal` up to date, within seconds."""
        await trio.lowlevel.checkpoint()

    async def check_after_pause(self) -> None:
        """Like `look`, for a state that may be from before recovery copies were turned on."""
        await self.look()

    async def save_copy(self) -> str:
        """Save a recovery copy, if they are on. Returns why that failed. The caller sets the deadline."""
        await trio.lowlevel.checkpoint()
        return ""

    async def require(self) -> None:
        """Raises `Superseded`."""
        await self.look()
        if refusal := self.refusal:
            raise Superseded(refusal)
