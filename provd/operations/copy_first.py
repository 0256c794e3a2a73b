"""Saves a backup of provd before a step that cannot be undone, so that a recovered provd knows of it."""

import trio

from provd.domain.activity import Event, Level
from provd.operations.context import Context

SECONDS = 60.0
"""How long a step waits for the backup."""
URGENT_SECONDS = 15.0
"""The same limit for an urgent operation: guests are down, and so may be every place for a backup."""


async def copy_first(context: Context, title: str, *, is_urgent: bool) -> None:
    """Save a backup of provd before the irreversible step `title`, unless the host is a test machine.

    If that fails or takes too long, it logs a warning, and the step goes on. Raises `Superseded` if provd may
    not change machines, which the attempt may have found out.
    """
    if context.host.is_test:
        return
    authority = context.app_state.authority
    seconds = URGENT_SECONDS if is_urgent else SECONDS
    problem = f"it took more than {seconds:.0f} s"
    with trio.move_on_after(seconds):
        problem = await authority.save_copy()
    await authority.require()
    if problem:
        message = f"“{title}” begins without a new backup of provd: {problem}"
        await context.report(Event.OPERATION_NOT_COPIED, message, Level.WARNING)
