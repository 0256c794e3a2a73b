"""Saves a recovery copy before a step that cannot be undone, so that a recovered provd knows of it."""

import trio

from provd.domain.activity import Event, Level
from provd.operations.context import Context

SECONDS = 60.0
URGENT_SECONDS = 15.0
"""For an urgent operation: guests are down, and so may be every place for a copy."""


async def copy_first(context: Context, title: str, *, is_urgent: bool) -> None:
    """The step goes on without a copy. Raises `Superseded`, which the attempt may have found out."""
    if context.host.is_test:
        return
    authority = context.fleet.authority
    seconds = URGENT_SECONDS if is_urgent else SECONDS
    problem = f"it took more than {seconds:.0f} s"
    with trio.move_on_after(seconds):
        problem = await authority.save_copy()
    await authority.require()
    if problem:
        message = f"“{title}” begins without a new recovery copy: {problem}"
        await context.report(Event.OPERATION_NOT_COPIED, message, Level.WARNING)
