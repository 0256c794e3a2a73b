"""Reports a restore or a backup that makes no progress."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import trio

from provd.cluster.guests.transfer_progress import STALLED_SECONDS, wait_for_progress, wait_until_stalled
from provd.domain.activity import Event, Level
from provd.domain.errors import ProvdError
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.proxmox.read.guests import Run


@asynccontextmanager
async def reporting_stall(
    context: Context, run: Run, probe: str, title: str, on_stall: Callable[[], Awaitable[None]] | None = None
) -> AsyncIterator[None]:
    """Show each stall of the transfer in this block as the operation's wait, for as long as it lasts.

    The first one also logs a warning, and calls `on_stall`. The transfer goes on: its storage may come back.
    """
    message = (
        f"provd has seen no progress of {title} for {duration(STALLED_SECONDS)}, and keeps waiting. "
        "Check its storages. To end it, stop its task in Proxmox VE."
    )

    async def report() -> None:
        stall = (context.operation.id, message)
        is_reported = False
        while True:
            progress = await wait_until_stalled(run, probe)
            context.app_state.stalls.append(stall)
            try:
                if not is_reported:
                    is_reported = True
                    context.app_state.note_soon(
                        context.activity(Event.OPERATION_STALLED, message, Level.WARNING)
                    )
                    if on_stall is not None:
                        await on_stall()
                await wait_for_progress(run, probe, progress)
            finally:
                context.app_state.stalls.remove(stall)

    failure = None
    async with trio.open_nursery() as nursery:
        nursery.start_soon(report)
        try:
            yield
        except ProvdError as exc:  # The nursery would wrap it in a group.
            failure = exc
        nursery.cancel_scope.cancel()
    if failure is not None:
        raise failure
