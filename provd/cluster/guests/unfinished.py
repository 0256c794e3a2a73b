"""Returns a guest to the node with its old disks if its restore on another node has not succeeded."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from functools import partial

import trio

from provd.cluster.guests import move_config
from provd.cluster.guests.move_config import UnfinishedMove
from provd.cluster.guests.recheck import run_on_node
from provd.cluster.guests.restore import orphan_warnings
from provd.cluster.guests.transfer_progress import read_progress, restore_probe
from provd.cluster.rescued_guests.record import forget_move
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, Incomplete, SshFailed
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.proxmox.read.guests import output_of
from provd.proxmox.read.probe import each
from provd.store import unfinished_steps
from provd.store.guests import guest_orders

UNDO_SECONDS = 10.0
"""How long a cancellation waits for a restore. The command that waits goes on without provd."""


async def mark_cleanup_unfinished(context: Context) -> None:
    """Record the cleanup after a rescue as an unfinished step. Call it before a guest moves for a restore."""
    name = context.host.hostname
    await context.mark_unfinished(
        SETTLE_RESCUE.name,
        "A restore of one of its guests has begun on another node, and provd has not seen its end. "
        f"`provd host rescue {name}` continues. If {name} runs again, `provd host repair {name}` cleans up.",
    )


async def read(context: Context) -> Sequence[UnfinishedMove]:
    """Return the unfinished moves of the guests that have left the operation's node for a restore."""
    return await move_config.read_unfinished(context.services.admin.run, context.node)


async def settle(context: Context, move: UnfinishedMove) -> None:
    """Clean up after a guest's move for a restore, and move it back to its old node if it was not restored.

    It waits for a restore that still runs. Raises `ClusterFailed` and `SshFailed`.
    """
    admin = context.services.admin
    vmid = move.guest.vmid
    cluster = await admin.cluster(None)
    if not cluster.quorate:
        raise ClusterFailed(
            f"the cluster has no quorum to clean up. Start {move.target} if it is off. {MAY_STAY_OFF}"
        )
    target = cluster.node(move.target)
    if is_online := target is not None and target.online:
        output = await output_of(partial(run_on_node, context, move.target), move_config.settle_command(move))
    else:
        output = await output_of(admin.run, move_config.take_back_command(move))
    await report_notes(context, move.guest.label, orphan_warnings(output))
    if output.endswith("returned\n"):
        await context.app_state.change(
            lambda change: guest_orders.set_came_without(change.db, context.host_id, vmid, ())
        )
        await context.app_state.change(lambda change: forget_move(change.db, context.host_id, move.guest))
        message = f"{move.guest.label} was not restored on {move.target}, so it is back on {context.node}"
        if not is_online:
            message += f". {move.target} is offline, so half written volumes of it may stay on its storages"
        await context.report(Event.GUEST_STAYS, message, Level.WARNING)


async def report_notes(context: Context, label: str, notes: Sequence[str]) -> None:
    """Log each note about a guest's restore as a warning of the operation."""
    for note in notes:
        await context.report(Event.GUEST_WITHOUT_DISKS, f"{label}: {note}", Level.WARNING)


async def _is_restoring(context: Context, move: UnfinishedMove) -> bool:
    with suppress(ClusterFailed, SshFailed):  # `settle` deals with a target that does not answer.
        run = partial(context.services.admin.ask, move.target)
        return await read_progress(run, restore_probe(move.guest.vmid)) is not None
    return False


async def settle_all(context: Context, *, waits_for: Collection[int] | None = None) -> str:
    """Clean up after all interrupted restores, and return what has failed.

    With `waits_for`, the running restores of other guests are left alone, and stay an unfinished step.
    """
    running = []

    async def attempt(move: UnfinishedMove) -> str:
        if waits_for is not None and move.guest.vmid not in waits_for and await _is_restoring(context, move):
            running.append(move)
            message = f"the earlier restore of {move.guest.label} still runs on {move.target}"
            await context.report(Event.GUEST_STAYS, message, Level.WARNING)
            return ""
        try:
            await settle(context, move)
        except (ClusterFailed, SshFailed) as exc:
            return f"{move.guest.label} may be half restored on {move.target}: {exc}"
        return ""

    if not context.has_unfinished(SETTLE_RESCUE.name):
        return ""
    try:
        failures = "; ".join(filter(None, await each(attempt, await read(context))))
    except (ClusterFailed, SshFailed) as exc:
        return f"provd could not look for unfinished restores: {exc}"
    if not failures and not running:
        await context.resolve(SETTLE_RESCUE.name)
    return failures


async def _repair(context: Context) -> None:
    """Clean up after interrupted restores. Raises `Incomplete` if that fails, or if a restore still runs."""
    if failures := await settle_all(context, waits_for=()):
        raise Incomplete(failures)
    if context.has_unfinished(SETTLE_RESCUE.name):
        raise Incomplete("a restore still runs. Wait for its end or stop its task, and repair the host again")


async def _undo(context: Context) -> None:
    """Clean up after restores for at most `UNDO_SECONDS`. The unfinished step tells what remains."""
    with trio.move_on_after(UNDO_SECONDS):
        await settle_all(context)


SETTLE_RESCUE = Step(
    name=unfinished_steps.SETTLE_RESCUE, title="Clean up after an interrupted rescue", do=_repair
)

UNDO = Undo(_undo, seconds=60.0)
