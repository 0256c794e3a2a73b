"""Prepares a member that stays in its cluster to be off for a while."""

from collections.abc import Iterator

from attrs import evolve

from provd.cluster.ceph import steps
from provd.cluster.drain import steps as guests
from provd.cluster.ok_to_stop.conditions import VOTES
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.unavailable import WAITS_FOR_CEPH, earlier_turn
from provd.domain.activity import Event, Level
from provd.domain.checks import Result
from provd.domain.errors import Incomplete
from provd.host_os.ceph import osds as ceph_scripts
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store.cluster import maintenance

READY_SECONDS = 1800.0
"""How long it waits until the cluster can do without the member."""


async def _wait_for_turn(context: Context) -> None:
    await context.services[Gate].wait_for_turn(context, earlier_turn)


async def _hold_ceph(context: Context) -> None:
    node = context.node
    if osds := await steps.until_ceph_agrees(context):
        await context.mark_unfinished(steps.END_NOOUT.name, steps.NOOUT_IS_SET)
        async with context.services.admin.open_node(node) as session:
            await ceph_scripts.set_noout(session.run, osds)
        await context.report(Event.PROFILE_APPLIED, f"Ceph does not move the data of {node} (noout)")


def _clears_noout(context: Context) -> bool:
    is_on = context.store.read(lambda db: maintenance.is_on(db, context.host_id))
    return context.has_unfinished(steps.END_NOOUT.name) and not is_on


async def _undo_hold(context: Context) -> str | None:
    if _clears_noout(context):
        try:
            await steps.END_NOOUT.do(context)
        except Incomplete as exc:
            return str(exc)
        await context.resolve(steps.END_NOOUT.name)
    return None


def _hold_on_cancel(context: Context) -> Iterator[str]:
    if _clears_noout(context):
        yield f"provd clears `noout` for {context.node}."


async def _confirm_empty(context: Context) -> str:
    """It keeps the membership lock until the operation ends, so the next one knows that it may be off."""
    checks = (await context.services[Gate].wait(context, seconds=READY_SECONDS)).checks
    if problem := " ".join(
        one.message for one in checks if one.name in VOTES and one.result is not Result.OK
    ):
        message, level = (
            f"no guest runs on {context.node}, but do not switch it off: {problem}",
            Level.WARNING,
        )
    else:
        message, level = f"no guest runs on {context.node}: you can shut it down", Level.INFO
    await context.report(Event.MAINTENANCE_DRAINED, message, level)
    return message


WAIT_FOR_TURN = Step(name="wait_for_turn", title="Wait for other nodes", do=_wait_for_turn)
MOVE_RUNNING_GUESTS = evolve(guests.MOVE_GUESTS, title="Migrate its running guests away")
HOLD_CEPH = Step(
    name=WAITS_FOR_CEPH,
    title="Set noout in Ceph",
    do=_hold_ceph,
    when=lambda it: it.options.safeguards.ceph,
    undo=Undo(_undo_hold, 30),
    on_cancel=_hold_on_cancel,
)
CONFIRM_EMPTY = Step(name=maintenance.CONFIRM, title="Verify that no guest runs", do=_confirm_empty)
