"""Lets a manual installation do without the internet, wherever its router is.

Its downloads move behind the start of its guests, and are then tried anyway: a local mirror needs no DNS
server, and many nodes need no package. `recovery/repair/late_downloads.py` finishes those that have failed.
"""

from functools import partial

from provd.cluster.ceph import steps
from provd.cluster.infrastructure_guests import uplink
from provd.domain.activity import Event
from provd.domain.steps import Idle
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.rebuild.options import is_manual_install
from provd.provisioning.rebuild.steps import restore, set_up, start_infrastructure

DOWNLOADS = frozenset({*start_infrastructure.DOWNLOAD, set_up.PROFILE.name, set_up.FINISH_PROFILE.name})
NEED_PACKAGES = DOWNLOADS | {
    step.name for step in (set_up.DATA_DISKS, restore.SERVICES, restore.COMPARE, steps.WAIT_FOR_CEPH)
}


async def _check_internet(context: Context) -> str:
    """Check whether the host resolves the package repositories, and postpone its downloads if it does not."""
    if await start_infrastructure.postpone_downloads_if_offline(context):
        return "it does not, so its packages come last"
    return "its DNS server knows the package repositories"


async def _catch_up(context: Context) -> None:
    """Plan the postponed download steps, and a wait for the internet if no repository answers yet."""
    if not await uplink.reaches_repository(context.run):
        await context.mark_unfinished(AWAIT.name, "Its downloads began without the internet.")
        await context.include(AWAIT.name)
    await context.app_state.change(partial(start_infrastructure.plan_remaining_steps, context, CATCH_UP.name))


async def _defer_failed_downloads(context: Context) -> str:
    """Leave the step unfinished if downloads have failed for lack of internet, so that provd retries them.

    The router can have come back since the downloads have failed.
    """
    was_offline = context.has_done(CATCH_UP.name) and context.has_unfinished(AWAIT.name)
    if not any(map(context.has_unfinished, DOWNLOADS)) or (
        not was_offline and await uplink.reaches_repository(context.run)
    ):
        return Idle("nothing waits for it")
    message = (
        f"{context.node} has reached no package repository. provd installs the missing packages by itself "
        "as soon as one answers"
    )
    raise context.incomplete(Event.OPERATION_WAITS, message)


CHECK_INTERNET = Step(
    name="look_for_internet", title="Check whether it reaches the internet", do=_check_internet
)
CATCH_UP = Step(
    name=uplink.CATCH_UP,
    title="Plan the postponed downloads",
    do=_catch_up,
    when=lambda situation: uplink.CATCH_UP in situation.unfinished,
    restores=True,
)
AWAIT = Step(
    name=uplink.AWAIT_INTERNET,
    title="Finish what needs the internet",
    do=_defer_failed_downloads,
    when=lambda situation: is_manual_install(situation) or uplink.AWAIT_INTERNET in situation.unfinished,
)
