"""Disarms HA while a reboot costs the quorum. Otherwise its watchdog resets the nodes that stay."""

from contextlib import suppress

import trio

from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed, DeadlinePassed
from provd.domain.steps import Idle
from provd.domain.text.wording import duration
from provd.host_os.apt.run import update_progress
from provd.operations.context import Context
from provd.operations.holds import HoldKind
from provd.operations.step import Step
from provd.proxmox.read.cluster.fencing import Fencing
from provd.store import unfinished_steps
from provd.system.polling import Pauses

POLL_SECONDS = 2.0
SWITCH_SECONDS = 300.0
"""How long HA may take to disarm or arm.

20 s were measured, but HA first ends its migrations, and may have to choose a master.
"""

ARM = "ha-manager crm-command arm-ha"
DISARM = "ha-manager crm-command disarm-ha freeze"


async def _wait_for_ha(context: Context, *, disarmed: bool) -> bool:
    """Wait until HA is disarmed, or is not any more, as `disarmed` says. Return False after a timeout."""
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(SWITCH_SECONDS):
        while True:
            with suppress(ClusterFailed):
                if (await context.services.admin.fencing(context.node) is Fencing.DISARMED) == disarmed:
                    return True
            await pauses.wait()
    return False


async def _disarm(context: Context) -> str:
    """Disarm HA in the whole cluster if it is armed, and wait until it has released its watchdogs.

    HA that the owner has disarmed stays so. Raises `DeadlinePassed`.
    """
    if await context.services.admin.fencing(context.node) is not Fencing.ARMED:
        await HA_DISARMED.take(context, {})  # An earlier attempt may have disarmed it.
        return Idle("HA resets no node")
    await HA_DISARMED.take(context, {"cluster": "armed"})
    await context.services.admin.run(DISARM)
    await context.report(Event.OPERATION_WAITS, "waiting until HA has released its watchdogs")
    if not await _wait_for_ha(context, disarmed=True):
        raise DeadlinePassed(
            f"HA was not disarmed within {duration(SWITCH_SECONDS)}, so {context.node} was not rebooted.",
            advice=["Look at `ha-manager status`."],
        )
    await context.report(Event.HA_DISARMED, "HA is disarmed: its guests keep running, and it resets no node")
    return ""


async def _arm(context: Context) -> str:
    """Arm HA again if provd has disarmed it, and wait for that. Raises `Incomplete` if it stays disarmed."""
    if not context.has_unfinished(ARM_HA.name):
        return Idle("provd has not disarmed it")
    # Another node may need HA to stay disarmed for its own reboot.
    await context.services[MembershipLock].acquire(context.operation)
    try:
        await context.services.admin.run(ARM)
        problem = "" if await _wait_for_ha(context, disarmed=False) else "it does not react"
    except ClusterFailed as exc:
        problem = str(exc)
    await context.services[MembershipLock].release(context.operation)
    if problem:
        raise context.incomplete(Event.HA_DISARMED, f"HA is still disarmed ({problem}): run `{ARM}`")
    await context.report(Event.HA_ARMED, "HA is armed again")
    return ""


def _keeps_disarmed(context: Context) -> str:
    """Keep HA disarmed while the node may still go down."""
    if update_progress(context).before_restart is None or context.has_done("wait_for_boot"):
        return ""
    return f"HA may stay disarmed until you repair {context.node}."


HA_DISARMED = HoldKind(
    name="ha_disarmed",
    describe=lambda *_: "HA is disarmed in the whole cluster, so it recovers no guest.",
    command=lambda *_: f"To arm HA, run `{ARM}` on a node with quorum",
    release=lambda context, _: _arm(context),
    step=unfinished_steps.ARM_HA,
    on_cancel=lambda *_: "provd arms HA again.",
    order=10,
)
DISARM_HA = Step(
    name="disarm_ha", title="Disarm HA for the time without quorum", do=_disarm, keeps_holds=_keeps_disarmed
)
ARM_HA = Step(name=unfinished_steps.ARM_HA, title="Arm HA again", do=_arm)
