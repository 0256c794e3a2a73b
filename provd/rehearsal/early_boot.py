"""Handles an early boot: somebody resets the node of a rehearsal before provd has requested its reboot.

That boot can come before the offer of the installer, so provd still has to reboot the node.
"""

from contextlib import suppress

import trio
from attrs import evolve

from provd.cluster.drain.restart import restart_of
from provd.domain.activity import Event
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.errors import ClusterFailed, DeadlinePassed, HostKeyMismatch
from provd.domain.text.wording import duration
from provd.host_os.apt.run import update_progress
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store import activity
from provd.store.baremetal import rehearsals
from provd.store.updates import pending
from provd.system.polling import Pauses
from provd.updates.steps import reboot


def despite_early_boot(step: Step) -> Step:
    """Wrap the step that reboots the node, so that it is repeated after an early boot.

    It is left out if that boot reaches the installer. Raises `DeadlinePassed` if the node does not come back.
    """

    async def do(context: Context) -> str | None:
        if not _has_logged(context, Event.HOST_RESTARTED):  # Otherwise provd was restarted after the request.
            await _await_early_boot(context)
        while not _has_started_installer(context):
            try:
                return await step.do(context)
            except (ClusterFailed, HostKeyMismatch) as exc:
                failure = exc
            if not await _await_early_boot(context):
                raise failure
        return None

    return evolve(step, do=do)


async def _await_early_boot(context: Context) -> bool:
    """Wait until the node has started its own system or the installer. Return whether it was rebooting.

    The reboot that provd requests then has to end this boot.
    """
    before = update_progress(context).before_restart
    pauses = Pauses(reboot.POLL_SECONDS)
    has_waited = False
    with trio.move_on_after(reboot.BOOT_SECONDS):
        while not _has_started_installer(context):
            progress = None
            with suppress(ClusterFailed, HostKeyMismatch):
                progress = await restart_of(context).progress()
            if progress is not None and before is not None and progress.boot_id == before.boot_id:
                return has_waited
            if progress is not None and not progress.starts_guests:
                if before is None:
                    return has_waited
                await _count_from(context, progress.boot_id)
                break
            if not has_waited:
                message = f"waiting until {context.node} has started: provd has not rebooted it yet"
                await context.report(Event.OPERATION_WAITS, message)
            has_waited = True
            await pauses.wait()
        return True
    raise DeadlinePassed(
        f"provd has not rebooted {context.node}, because it did not answer or finish its start within "
        f"{duration(reboot.BOOT_SECONDS)}.",
        advice=["Look at its console, and start it from its disk."],
    )


async def _count_from(context: Context, boot_id: str) -> None:
    """Record and log that the node runs another boot than at the last checks."""
    await context.app_state.change(
        lambda change: pending.set_boot_before_restart(change.db, context.operation.id, boot_id)
    )
    message = f"{context.node} has rebooted during the last checks, so provd repeats them"
    await context.report(Event.OPERATION_WAITS, message)


def _has_started_installer(context: Context) -> bool:
    record = context.store.read(lambda db: rehearsals.get(db, context.operation.id))
    return record.has_result or _has_logged(context, Event(f"boot.{Hop.KERNEL}"))


def _has_logged(context: Context, event: Event) -> bool:
    return context.store.read(lambda db: activity.has_in(db, context.operation.id, [event]))
