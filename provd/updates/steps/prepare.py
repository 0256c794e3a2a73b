"""Prepares a node that stays in its cluster to be off for a while."""

from attrs import evolve

from provd.cluster.ceph import steps
from provd.cluster.drain import steps as guests
from provd.cluster.ok_to_stop.conditions import VOTES
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.unavailable import WAITS_FOR_CEPH, earlier_operation
from provd.domain.activity import Event, Level
from provd.domain.checks import Result
from provd.host_os.ceph import osds as ceph_scripts
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store.cluster import maintenance

READY_SECONDS = 1800.0
"""How long a step waits until the node is ok to stop."""


async def _wait_for_turn(context: Context) -> None:
    """Wait until the updates, reboots and maintenance operations that began before this one have ended."""
    await context.services[Gate].wait_for_turn(context, earlier_operation)


async def _set_noout(context: Context) -> None:
    """Wait until Ceph can do without the node, then set `noout` for its OSDs so that their data stays."""
    node = context.node
    if osds := await steps.wait_until_ceph_ok_to_stop(context):
        await steps.NOOUT.take(context, {node: ""})
        async with context.services.admin.open_node(node) as session:
            await ceph_scripts.set_noout(session.run, osds)
        await context.report(Event.PROFILE_APPLIED, f"Ceph does not move the data of {node} (noout)")


def _keeps_noout(context: Context) -> str:
    is_on = context.store.read(lambda db: maintenance.is_on(db, context.host_id))
    return f"Ceph keeps `noout` for {context.node} until its maintenance ends." if is_on else ""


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
    keeps_holds=_keeps_noout,
)
CONFIRM_EMPTY = Step(name=maintenance.CONFIRM, title="Verify that no guest runs", do=_confirm_empty)
