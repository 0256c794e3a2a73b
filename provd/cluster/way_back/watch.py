"""Watches for the old system of a node while its rebuild waits for the installer."""

from contextlib import suppress
from datetime import timedelta

import trio
from attrs import evolve

from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.progress.diagnosis import diagnose
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.cluster.final_backup.back_up import GuestChanged, require_guests_off
from provd.cluster.last_node.steps import old_system_runs, while_old_system_is_off
from provd.cluster.way_back import old_system
from provd.cluster.way_back.enable import is_about_to_reboot
from provd.cluster.way_back.last_check import ENABLED_AGAIN, require_watched
from provd.cluster.way_back.old_system import System
from provd.cluster.way_back.record import erased_guests, note_system, own_record, update
from provd.domain.activity import Event, Level
from provd.domain.cluster.old_system import OldSystem
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import CannotInstall, ClusterFailed, HostKeyMismatch, flatten_errors
from provd.domain.lifecycle import State
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store.database import now

POLL_SECONDS = 5.0
SAVE_EVERY = timedelta(seconds=30)


def watching_old_system(step: Step) -> Step:
    """Wrap a step of the boot, so that the owner is told at once if the old system comes up instead.

    The step fails if that system is in use again.
    """

    async def do(context: Context) -> str | None:
        if context.is_answered:
            return await step.do(context)
        record = own_record(context)
        if record is None and not context.must_leave:
            return await while_old_system_is_off(step).do(context)
        is_running = record is None or record.state in (OldSystem.UNTOUCHED, OldSystem.DISABLING)
        watch = _watch_api if is_running else _watch_disabled
        try:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(watch, context)
                detail = await step.do(context)
                nursery.cancel_scope.cancel(reason="the step is over")
        except ExceptionGroup as group:
            raise flatten_errors(group)[0] from None
        return detail

    return evolve(step, do=do)


async def _watch_disabled(context: Context) -> None:
    """Report each boot of a disabled old system. Raises `CannotInstall` if it is or may have been in use."""
    reported = ""
    seen_at = trio.current_time()
    while True:
        system = await _probe(context)
        if (record := own_record(context)) is None:  # The answer file is sent.
            return
        if system is not None and await _is_unused(context, record, system):
            seen_at = trio.current_time()
            is_watched = True
        else:
            require_watched(context, record)
            is_silent = record.is_only_node and _is_silent(context, seen_at)
            is_watched = system is None and not is_silent and not await old_system_runs(context)
        if system is not None and system.boot_id != reported and not is_about_to_reboot(record, system):
            reported = system.boot_id
            await _report(context)
        is_due = record.watched_at is None or abs(now() - record.watched_at) > SAVE_EVERY
        if is_watched and is_due and erased_guests(context):
            await update(context, watched_at=now())
        await trio.sleep(POLL_SECONDS)


def _is_silent(context: Context, seen_at: float) -> bool:
    """Whether provd has heard nothing of the machine for a third of the time that its PXE boot may take.

    The only node may then run its old system out of sight. Any other would show up in its cluster.
    """
    deadlines = context.services[HostDeadlines]
    host = context.host
    allowed = max(deadlines.seconds_allowed(host, state) or 0 for state in (State.PXE_READY, host.state))
    last_contact_at = max(seen_at, context.app_state.last_contact_at.get(context.host_id, seen_at))
    return trio.current_time() - last_contact_at > allowed / 3


async def _probe(context: Context) -> System | None:
    with suppress(HostKeyMismatch):  # Another SSH server can ask for the passphrase of a disk.
        return await old_system.probe(context.services.admin, context.node)
    return None


async def _is_unused(context: Context, record: WayBack, system: System) -> bool:
    """Whether provd has verified that the system is unused. Raises `CannotInstall` if it is in use."""
    if not system.is_disabled:
        await note_system(context, system)
        raise CannotInstall(ENABLED_AGAIN.format(context.node))
    if record.is_only_node:  # It has quorum, so its owner can start and create guests.
        try:
            await require_guests_off(context)
        except GuestChanged:
            raise
        except CannotInstall, ClusterFailed:
            return False
    return True


async def _watch_api(context: Context) -> None:
    """Report each time that the API of a system comes back which provd could not disable."""
    ran = True
    while not context.is_answered:
        runs = await old_system_runs(context)
        if runs and not ran:
            await _report(context)
        ran = runs
        await trio.sleep(POLL_SECONDS)


async def _report(context: Context) -> None:
    seen = context.services[BootTracker].observed(context.host, context.operation)
    diagnosis = diagnose(evolve(seen, runs_old_system=True))
    await context.report(Event.HOST_OLD_SYSTEM_BOOTED, str(diagnosis), Level.WARNING)
