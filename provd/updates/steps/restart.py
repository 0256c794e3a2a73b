"""Decides whether a node reboots, and which steps that takes. `reboot.py` has the reboot itself."""

from collections.abc import Sequence
from functools import partial

from attrs import evolve

from provd.cluster.ceph import steps as ceph
from provd.cluster.drain import shutdown
from provd.cluster.drain import steps as guests
from provd.cluster.ok_to_stop.quorum import NO_QUORUM
from provd.cluster.replication import steps as replication
from provd.domain.activity import Event, Level
from provd.domain.checks import Check
from provd.domain.errors import ClusterFailed
from provd.domain.operations import Guests, Outcome
from provd.domain.updates.packages import Updates
from provd.host_os.apt.run import update_progress
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store import steps
from provd.store.cluster import maintenance
from provd.store.host_changes import Change
from provd.store.updates import pending, rollouts
from provd.updates.checks import GuestConsent, NodeChecks
from provd.updates.steps import fencing, packages, prepare, reboot
from provd.updates.steps.verify import VERIFY_NODE


async def _reboot_checks(context: Context, found: Updates) -> Sequence[Check]:
    """Run and return the checks whether the node can reboot now, with the options of this operation."""
    departure = context.departure
    assert departure is not None, "it is saved when the operation starts"
    choice = GuestConsent(
        restart_guests=departure.guests is Guests.RESTART,
        shut_down_guests=update_progress(context).shut_down_guests,
    )
    checks = context.services[NodeChecks]
    unpin = update_progress(context).unpin_kernel
    return (await checks.check_restart_now(context.host_id, found, choice, unpin=unpin)).checks


def _drain_steps(context: Context) -> list[Step]:
    """Return the steps that take the guests off the node in this operation, and that bring them back."""
    needed = [shutdown.LEAVE_HA, shutdown.RETURN_TO_HA] if update_progress(context).shut_down_guests else []
    if context.departure is not None and context.departure.drain:
        needed += [START_MAINTENANCE, guests.MOVE_GUESTS, guests.END_MAINTENANCE, guests.RETURN_GUESTS]
    return needed


async def _expect_reboot(context: Context) -> str:
    """Plan to move the guests away before apt, if the update is expected to reboot the node and may do so.

    Proxmox VE supports a migration only from older packages to newer ones, so guests move first. Raises
    `UpdateFailed` if the node could not reboot.
    """
    updates = await packages.read_updates(context, refresh=False)
    if not (updates.packages and updates.restart_expected and update_progress(context).may_restart):
        return "its guests stay for the installation"
    packages.refuse_if_blocked(await _reboot_checks(context, updates), f"{context.node} could not reboot. ")
    await context.include(*(step.name for step in _drain_steps(context)))
    return updates.restart_expected


async def _decide_reboot(context: Context, *, anyway: bool = False) -> str:
    """Decide whether the node reboots, and if so, check that it can and add the steps for it to the plan.

    With `anyway`, it reboots even if that is not due. A due reboot that is not allowed is only logged. A
    blocker raises `Incomplete`, or `ClusterFailed` with `anyway`. Returns the reason for the decision.
    """
    node = context.node
    await context.resolve(reboot.WAIT_FOR_BOOT.name)  # That was about an earlier attempt.
    updates = await packages.read_updates(context, refresh=False)
    cancelled = context.store.read(lambda db: rollouts.unverified(db, context.host_id))
    await _take_over_installation(context, cancelled)
    is_wanted = updates.restart_due or update_progress(context).unpin_kernel
    if not is_wanted and await _take_over_restart(context, cancelled):
        return "the cancelled attempt has rebooted it"
    if not updates.restart_due and not anyway:
        return "none is needed"
    if not update_progress(context).may_restart:
        message = f"{node} needs a reboot, because {updates.restart_due}"
        await context.report(Event.UPDATE_NOTE, message, Level.WARNING)
        return message
    await VERIFY_NODE.do(context)  # apt may just have restarted its services, or broken something.
    checks = await _reboot_checks(context, updates)
    if blocked := [check for check in checks if check.blocks]:
        reasons = " ".join(f"{check.message} {check.advice}".strip() for check in blocked)
        if anyway:
            raise ClusterFailed(f"provd does not reboot {node}. {reasons}")
        message = f"the updates are installed, but {node} cannot reboot. {reasons}"
        raise context.incomplete(Event.UPDATE_NOTE, message)
    if update_progress(context).unpin_kernel:
        updates = updates.unpinned
    await context.app_state.change(
        lambda change: pending.set_next_kernel(change.db, context.operation.id, updates.next_kernel)
    )
    await context.include(
        *(step.name for step in _reboot_steps(context, updates, {check.name for check in checks}))
    )
    return updates.restart_due


async def _take_over_installation(context: Context, cancelled: Sequence[pending.UpdateProgress]) -> None:
    """Adopt what worked before the first cancelled attempt ran apt, as the state to verify the node against.

    The guests are those of this attempt, because the owner may have stopped some since.
    """
    if first := next((attempt.before_apt for attempt in reversed(cancelled) if attempt.before_apt), None):
        own = update_progress(context).before_apt
        before = evolve(first, guests=own.guests if own is not None else ())
        await context.app_state.change(
            lambda change: pending.set_before_apt(change.db, context.operation.id, before)
        )


async def _take_over_restart(context: Context, cancelled: Sequence[pending.UpdateProgress]) -> bool:
    """Adopt the reboot of a cancelled attempt, and plan the check of its kernel.

    Returns whether there was such a reboot. Nobody has seen its result, so a failed kernel would reach the
    next node.
    """
    last = next((attempt for attempt in cancelled if attempt.before_restart), pending.UpdateProgress())
    before = last.before_restart
    own = context.operation.id
    if before is None or not await reboot.has_restarted(context, before):
        return False

    def write(change: Change) -> None:
        pending.set_before_restart(change.db, own, before)
        pending.set_next_kernel(change.db, own, last.next_kernel)
        pending.set_trial(change.db, own, last.old_kernel, reset_helps=False)

    await context.app_state.change(write)
    await context.include(reboot.CHECK_KERNEL.name)
    return True


def _reboot_steps(context: Context, updates: Updates, checked: set[str]) -> list[Step]:
    """Return the steps that this reboot needs, also for guests, replication, HA and Ceph where they apply.

    `checked` has the names of the reboot's checks, which show whether replication and the quorum are
    affected.
    """
    needed = [*_drain_steps(context), reboot.RESTART_NODE, reboot.WAIT_FOR_BOOT, reboot.CHECK_KERNEL]
    if shutdown.LEAVE_HA in needed:
        needed.append(shutdown.START_AGAIN)
    if START_MAINTENANCE in needed and "replication" in checked:
        needed += [replication.SUSPEND_REPLICATION, replication.RESUME_REPLICATION]
    if NO_QUORUM in checked:
        needed += [fencing.DISARM_HA, fencing.ARM_HA]
    if updates.ceph:
        needed.append(prepare.SET_NOOUT)
        if not context.store.read(lambda db: maintenance.is_on(db, context.host_id)):
            needed += [ceph.END_NOOUT, ceph.WAIT_FOR_CEPH]
    return needed


def _is_unverified(context: Context) -> bool:
    """Whether the node is still unverified after provd requested its reboot, or ran apt with none planned."""
    progress = update_progress(context)
    is_changed = progress.before_restart is not None or (
        progress.before_apt is not None and not context.plans(reboot.RESTART_NODE.name)
    )
    return is_changed and not context.has_done(VERIFY_NODE.name)


def _keeps_maintenance(context: Context) -> str:
    """Keep it if its end has failed already, or if HA would move services to a node that may be broken."""
    rows = context.store.read(lambda db: steps.of(db, context.operation.id))
    was_refused = any(
        row.name == guests.END_MAINTENANCE.name and row.outcome is Outcome.FAILED for row in rows
    )
    if was_refused or _is_unverified(context):
        return f"{context.node} stays in HA maintenance until you update or repair it."
    return ""


EXPECT_RESTART = Step(
    name="expect_restart", title="Check whether its guests must migrate first", do=_expect_reboot
)
DECIDE_RESTART = Step(name="decide_restart", title="Check whether it needs a reboot", do=_decide_reboot)
CHECK_RESTART = evolve(
    DECIDE_RESTART, title="Check that it can reboot", do=partial(_decide_reboot, anyway=True)
)
START_MAINTENANCE = evolve(guests.START_MAINTENANCE, keeps_holds=_keeps_maintenance)
