"""Switches a node off for its move. It stays in the cluster, so its old system can come back."""

from collections.abc import Iterator
from contextlib import suppress

import trio

from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.final_backup.back_up import require_guests_off
from provd.cluster.last_node.steps import WATCH_SECONDS, old_system_runs
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.quorum_guard import guard_quorum
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed, DeadlinePassed
from provd.domain.recovery.move import next_steps
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.rebuild.steps.last_state import OFF_SECONDS, save_last_state
from provd.proxmox.commands.leave import power_off_command
from provd.recovery.rescue.lower_votes import lower_votes
from provd.store import activity
from provd.store.recovery import move
from provd.system.polling import Pauses
from provd.updates.steps.prepare import READY_SECONDS


async def _save(context: Context) -> None:
    """Wait until the node is ok to stop, and save its final configuration backup."""

    async def save() -> None:
        await save_last_state(context)

    await context.services[Gate].wait(context, also=save, seconds=READY_SECONDS)


async def _switch_off(context: Context) -> None:
    """Shut the node down once its guests are off, wait until it is off, and restore quorum if needed."""
    if await old_system_runs(context) or not _was_asked(context):
        await require_guests_off(context)
        cluster = await context.services.admin.cluster(None, avoid=context.avoided_node)
        await guard_quorum(context, context.services.admin, cluster, context.membership.votes)
        await context.report(Event.MOVE_SHUTS_DOWN, f"shutting {context.node} down")
        await context.ask(power_off_command())
    await _until_off(context)
    if context.avoided_node:
        await lower_votes(context, declared_off=True)
    await context.report(Event.HOST_POWERED_OFF, " ".join(next_steps(context.operation.hostname)))


def _was_asked(context: Context) -> bool:
    """Whether this operation has already logged its shutdown command to the node."""
    return context.store.read(lambda db: activity.has_in(db, context.operation.id, [Event.MOVE_SHUTS_DOWN]))


async def _until_off(context: Context) -> None:
    """Wait until the node is off. Raises `DeadlinePassed` after `OFF_SECONDS`."""
    with trio.move_on_after(OFF_SECONDS):
        pauses = Pauses(WATCH_SECONDS)
        while not await _is_off(context):
            await pauses.wait()
        return
    raise DeadlinePassed(f"provd did not see {context.node} go off within {duration(OFF_SECONDS)}.")


async def _is_off(context: Context) -> bool:
    """Whether the node has stopped answering, and the other nodes, if there are any, list it as offline."""
    if (await context.services[OldMachines].observe(context.host)).answers:
        return False
    if not context.avoided_node:
        return True
    with suppress(ClusterFailed):
        return context.node in (await context.services.admin.cluster(None, avoid=context.node)).offline
    return False


def restart_advice(context: Context) -> Iterator[str]:
    """Yield advice on starting the node again if a failed or cancelled move may have shut it down."""
    if _was_asked(context):
        yield f"If {context.node} is off, start it from its old disk. Repair it if steps are unfinished."


SAVE = Step(name="save_last_state", title="Save and verify its last settings", do=_save)
SWITCH_OFF = Step(
    name=move.SWITCH_OFF,
    title="Switch it off",
    do=_switch_off,
    is_irreversible=True,
    on_cancel=restart_advice,
)
