"""Prepares a node that stays in its cluster to be off for a while."""

from collections.abc import Iterator

from attrs import evolve

from provd.cluster.ceph import steps
from provd.cluster.drain import steps as guests
from provd.cluster.ok_to_stop.conditions import VOTES
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.unavailable import WAITS_FOR_CEPH, earlier_operation
from provd.domain.activity import Event, Level
from provd.domain.checks import Result
from provd.domain.errors import Incomplete
from provd.host_os.ceph import osds as ceph_scripts
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store.cluster import maintenance

READY_SECONDS = 1800.0
"""How long a step waits until the node is ok to stop."""


async def _wait_for_turn(context: Context) -> None:
    """Wait until the updates, reboots and maintenance operations that began before this one have ended."""
    await context.services[Gate].wait_for_turn(context, earlier_operation)


async def _set_noout(context: Context) -> None:
    """Wait until Ceph can do without the node, then set `noout` for its OSDs so that their data stays.

    Clearing the flag becomes an unfinished step.
    """
    node = context.node
    if osds := await steps.wait_until_ceph_ok_to_stop(context):
        await context.mark_unfinished(steps.END_NOOUT.name, steps.NOOUT_IS_SET)
        async with context.services.admin.open_node(node) as session:
            await ceph_scripts.set_noout(session.run, osds)
        await context.report(Event.PROFILE_APPLIED, f"Ceph does not move the data of {node} (noout)")


def _clears_noout(context: Context) -> bool:
    """Whether a clean-up should clear `noout`: provd has set it, and the node is not in maintenance."""
    is_on = context.store.read(lambda db: maintenance.is_on(db, context.host_id))
    return context.has_unfinished(steps.END_NOOUT.name) and not is_on


async def _undo_noout(context: Context) -> str | None:
    """Clear `noout` after a failure or cancellation, unless the node is in maintenance.

    Returns the error if that fails, and otherwise None.
    """
    if _clears_noout(context):
        try:
            await steps.END_NOOUT.do(context)
        except Incomplete as exc:
            return str(exc)
        await context.resolve(steps.END_NOOUT.name)
    return None


def _noout_on_cancel(context: Context) -> Iterator[str]:
    """Yield the sentence for the cancel dialog that `noout` is cleared, if it will be."""
    if _clears_noout(context):
        yield f"provd clears `noout` for {context.node}."


async def _confirm_empty(context: Context) -> str:
    """Wait until the drained node is ok to stop, then log and return whether the owner may shut it down.

    It warns against that if the votes are a problem. It keeps the membership lock until the operation ends,
    so the next one knows that the node may be off.
    """
    checks = (await context.services[Gate].wait(context, seconds=READY_SECONDS)).checks
    vote_problems = [check for check in checks if check.name in VOTES and check.result is not Result.OK]
    if problem := " ".join(check.message for check in vote_problems):
        message = f"no guest runs on {context.node}, but do not switch it off: {problem}"
        level = Level.WARNING
    else:
        message = f"no guest runs on {context.node}: you can shut it down"
        level = Level.INFO
    await context.report(Event.MAINTENANCE_DRAINED, message, level)
    return message


WAIT_FOR_TURN = Step(name="wait_for_turn", title="Wait for other nodes", do=_wait_for_turn)
MOVE_RUNNING_GUESTS = evolve(guests.MOVE_GUESTS, title="Migrate its running guests away")
SET_NOOUT = Step(
    name=WAITS_FOR_CEPH,
    title="Set noout in Ceph",
    do=_set_noout,
    when=lambda situation: situation.options.safeguards.ceph,
    undo=Undo(_undo_noout, 30),
    on_cancel=_noout_on_cancel,
)
CONFIRM_EMPTY = Step(name=maintenance.CONFIRM, title="Verify that no guest runs", do=_confirm_empty)
