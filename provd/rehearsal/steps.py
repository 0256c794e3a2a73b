"""The steps of a rehearsal that an ordinary reboot lacks."""

from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import evolve

from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.progress.timeline import MILESTONES
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.cluster.drain.restart import restart_of
from provd.cluster.way_back.old_system import PROBE_SECONDS
from provd.domain.activity import Event, Level
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.baremetal.rehearsal import Rehearsal
from provd.domain.errors import CannotInstall, ClusterFailed, HostKeyMismatch, Reason
from provd.domain.lifecycle import State
from provd.domain.text.wording import duration
from provd.host_os.apt.run import update_progress
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.progress.last_attempt import describe_boot, has_fetched_script
from provd.proxmox.commands.leave import pxe_once_command
from provd.store import activity, hosts
from provd.store.baremetal import rehearsals
from provd.store.host_changes import Change
from provd.updates.steps import reboot

POLL_SECONDS = 2.0
_LOADED = [Event(f"boot.{hop}") for hop in (Hop.SHIM, Hop.LOADER, Hop.SCRIPT)]
OFFERED_FOR = timedelta(hours=6)
"""The step's own deadlines end the offer earlier, unless provd stops."""


def _record(context: Context) -> Rehearsal:
    return context.store.read(lambda db: rehearsals.get(db, context.operation.id))


def _offer(context: Context, change: Change) -> None:
    """Let the machine boot the installer, unless the rehearsal has its result. The host keeps its state."""
    if not rehearsals.get(change.db, context.operation.id).has_result:
        hosts.arm(change.db, context.host_id, change.at + OFFERED_FOR)


async def _select_pxe(context: Context) -> str:
    await context.app_state.change(partial(_offer, context))
    await context.services[NetworkStart].select_network_boot(context.host)
    return pxe_once_command(context.host.mac)


async def _reach_installer(context: Context) -> str:
    """Wait until the installer asks for its answer file, or the boot has failed. Both are a result."""
    await context.app_state.change(partial(_offer, context))  # A pause ends the offer.
    async with trio.open_nursery() as nursery:
        if context.departure is None and not _record(context).has_result:
            nursery.start_soon(context.services[NetworkStart].run, context.host_id)
        failure = await _wait_for_result(context) or Reason()
        nursery.cancel_scope.cancel(reason="the boot is over")
    await context.app_state.write_pending()
    has_booted = context.store.read(lambda db: activity.has_in(db, context.operation.id, _LOADED))
    loader = context.services[LoaderRecords].of(context.host).description if has_booted else ""

    def end(change: Change) -> None:
        fail = partial(evolve, problem=failure.cause, advice=failure.advice)
        rehearsals.advance(change.db, context.operation.id, fail)
        rehearsals.put(
            change.db,
            context.operation.id,
            evolve(rehearsals.get(change.db, context.operation.id), loader=loader),
        )

    await context.app_state.change(end)
    record = _record(context)
    if record.asked_at is not None:
        await context.report(
            Event.REHEARSAL_REACHED, "the installer has asked for its answer file, and got none"
        )
    if not (record.asked_at and record.can_reboot) and not await _why_in_old_system(context):
        first = " ".join([record.problem, *record.advice[:1]]) or "The installer waits in a shell."
        await context.report(Event.REHEARSAL_RESET_NEEDED, f"{first} {_reset_advice(context)}", Level.WARNING)
    return record.problem


def _reset_advice(context: Context) -> str:
    return f"Unless {context.node} reboots by itself, look at its screen, and press its reset button."


def _state_of_boot(context: Context) -> State:
    """Return the state in which a rebuild would be, whose deadline applies."""
    has_fetched = context.store.read(lambda db: has_fetched_script(db, context.operation.id))
    return State.PXE_BOOTED if has_fetched else State.PXE_READY


async def _wait_for_result(context: Context) -> Reason | None:
    """Wait until the machine has reported a result. Return why if it will not."""
    since: dict[State, float] = {}
    while not _record(context).has_result:
        if problem := await _why_in_old_system(context):
            return problem
        state = _state_of_boot(context)
        allowed = context.services[HostDeadlines].seconds_allowed(context.host, state) or 0
        if trio.current_time() - since.setdefault(state, trio.current_time()) > allowed:
            timeout = f"Timed out after {duration(allowed)} waiting for {MILESTONES[state].expected}."
            return _with_diagnosis(context, timeout)
        await trio.sleep(POLL_SECONDS)
    return None


def _with_diagnosis(context: Context, problem: str, *, runs_old_system: bool = False) -> Reason:
    """Add why the boot is stuck. Call it at once, because the node's later boots are sent to its disk."""
    tracker = context.services[BootTracker]
    diagnosis = tracker.final_diagnosis(context.host, context.operation, runs_old_system=runs_old_system)
    return Reason(f"{problem} {diagnosis.cause}", advice=diagnosis.advice)


async def _why_in_old_system(context: Context) -> Reason | None:
    """Return why the node runs its own system, if it does and is not about to reboot."""
    if context.departure is None or (before := update_progress(context).before_restart) is None:
        return None
    with suppress(ClusterFailed, HostKeyMismatch), trio.move_on_after(PROBE_SECONDS):
        progress = await restart_of(context).progress()
        if progress.boot_id != before.boot_id:
            problem = f"{context.node} has started its own system instead of the installer."
            if _state_of_boot(context) is State.PXE_BOOTED:
                problem = f"{context.node} came back before provd had accepted a request of its installer."
            return _with_diagnosis(context, problem, runs_old_system=True)
        if progress.refusal or not progress.has_begun:
            why = progress.refusal or "it got no request"
            return Reason(f"{context.node} was not rebooted, because {why}.")
    return None


async def _report(context: Context) -> None:
    """Log the findings. Raises `CannotInstall` if a rebuild would have failed."""
    record = _record(context)
    for title, finding in record.findings.items():
        await context.report(Event.REHEARSAL_FINDING, f"{title}: {finding}")
    if record.problem:
        boot = context.store.read(lambda db: describe_boot(db, context.operation.id, record.problem))
        evidence = filter(None, [boot, "Nothing was erased."])
        raise CannotInstall(record.problem, evidence=evidence, advice=record.advice)


REBOOT_INTO_PXE = evolve(reboot.RESTART_NODE, do=partial(reboot.request_reboot, prepare_boot=_select_pxe))
REACH_INSTALLER = Step(
    name="rehearse_installer",
    title="Start the installer, and give it no answer",
    do=_reach_installer,
    on_cancel=lambda context: () if context.has_done(reboot.WAIT_FOR_BOOT.name) else [_reset_advice(context)],
)
REPORT = Step(name="report_rehearsal", title="Report the result", do=_report)
