"""Removes the old kernels of a node whose present boot is verified. A failure is only a warning."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

import trio

from provd.domain.activity import Event, Level
from provd.domain.errors import OutsideFailed, UpdateFailed
from provd.domain.operations import Outcome
from provd.domain.steps import Idle
from provd.domain.updates.kernels import Kernel
from provd.domain.updates.packages import Updates
from provd.host_os.kernels import remove
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store import steps
from provd.updates.checks import NodeChecks
from provd.updates.steps.packages import read_updates

REMOVE_SECONDS = 1800.0


def _last_report(context: Context) -> Updates:
    """Return the node's updates from its stored report, or empty ones if there is no usable report.

    Only the stored report knows the previous kernel.
    """
    last = context.services[NodeChecks].pending.last(context.host)
    return last.updates if last is not None and isinstance(last.updates, Updates) else Updates()


def _names(kernels: Sequence[Kernel]) -> str:
    return ", ".join(kernel.release for kernel in kernels)


async def _remove(context: Context) -> str:
    """Remove the node's old kernels unless an earlier step has failed, and return a text about the result.

    If the removal fails or takes too long, that is only logged as a warning.
    """
    rows = context.store.read(lambda db: steps.of(db, context.operation.id))
    if any(row.outcome is Outcome.FAILED for row in rows):
        return "all stay, because a step has failed"
    if not _last_report(context).old_kernels:
        return Idle("there are none")
    try:
        with trio.fail_after(REMOVE_SECONDS):
            return await _remove_and_verify(context)
    except (OutsideFailed, trio.TooSlowError) as exc:
        why = str(exc).rstrip(".") or "dpkg still runs"
    with suppress(UpdateFailed):  # The pages show what dpkg has left.
        await read_updates(context, refresh=False)
    message = f"provd could not remove the old kernels of {context.node}: {why}. {remove.FINISH_REMOVAL}"
    await context.report(Event.UPDATE_NOTE, message, Level.WARNING)
    return message


async def _remove_and_verify(context: Context) -> str:
    """Purge the old kernels, or wait for a purge that has begun, and return the releases that are gone.

    Raises `UpdateFailed` if one of them is still installed.
    """
    name = f"{context.run_name}-kernels"
    if not await remove.wait(context.ask, name):
        updates = await read_updates(context, refresh=False)
        await remove.begin(context.ask, name, updates.kernel, _last_report(context).old_kernels)
        await remove.wait(context.ask, name)
    chosen = _last_report(context).old_kernels
    installed = {kernel.release for kernel in (await read_updates(context, refresh=False)).kernels}
    if stayed := [kernel for kernel in chosen if kernel.release in installed]:
        raise UpdateFailed(f"it still has {_names(stayed)}")
    if chosen:
        await context.report(Event.UPDATE_NOTE, f"removed these old kernels: {_names(chosen)}")
    return _names(chosen) or Idle("there are none")


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the sentence for the cancel dialog: a running removal of kernels is not interrupted."""
    yield f"If dpkg removes old kernels from {context.node}, it runs to its end."


REMOVE_KERNELS = Step(name="remove_kernels", title="Remove old kernels", do=_remove, on_cancel=_on_cancel)
