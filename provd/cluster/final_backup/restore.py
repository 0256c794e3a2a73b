"""Restores and starts the guests from their final backups, in whichever operation brings their node back."""

from attrs import evolve

from provd.cluster.drain import shutdown
from provd.cluster.final_backup import commands, hold
from provd.cluster.final_backup.back_up import is_planned, recorded
from provd.cluster.guests import restore_steps
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed
from provd.domain.guests.final_backup import backups_that_stay
from provd.domain.guests.guest_progress import GuestStage
from provd.domain.steps import Idle
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store import unfinished_steps
from provd.store.guests import guest_orders, guest_progress
from provd.store.host_changes import Change


async def _bring_back(context: Context) -> str:
    """Restore the guests that stayed on the node from their final backups, and start those that ran.

    Returns their names as text. Raises `Incomplete` if any is not back.
    """
    if not (guests := recorded(context)):
        return Idle("there are none")
    await context.services[MembershipLock].release(context.operation)  # Other hosts need not wait for this.
    try:
        if failed := await commands.resume(context.run, guests.values(), starts=False):
            raise ClusterFailed("; ".join(f"{guests[vmid].label}: {why}" for vmid, why in failed.items()))
        recoveries = await restore_steps.settled_recoveries(context)
        # The owner may have removed a guest, or rescued it onto another node.
        here = guests.keys() & {
            recovery.guest.vmid for recovery in recoveries if not recovery.guest.has_moved
        }
        orders = [order for order in restore_steps.chosen_orders(context) if order.vmid in here]
        problems = await restore_steps.carry_out_in_order(context, orders, recoveries)
    except ClusterFailed as exc:
        raise context.incomplete(Event.GUEST_WITHOUT_DISKS, f"its guests are not back: {exc}") from exc
    progress = context.store.read(lambda db: guest_progress.of(db, context.operation.id))
    ordered = {order.vmid for order in orders}
    back = ordered & {entry.vmid for entry in progress if entry.stage is GuestStage.DONE}

    def settle(change: Change) -> None:
        """Delete the final backup records, except of failed restores, and the finished guest tasks."""
        hold.remove(change.db, context.host_id, guests.keys() - (ordered - back))
        for vmid in back:
            guest_orders.remove(change.db, context.host_id, vmid)

    for gone in (guest for guest in guests.values() if guest.backup and guest.vmid not in here):
        message = f"{gone.label} is not on {context.node}, so provd does not restore {gone.backup}"
        await context.report(Event.GUEST_STAYS, message, Level.WARNING)
    await context.app_state.change(settle)
    result = ", ".join(guests[vmid].label for vmid in sorted(back))
    if note := backups_that_stay(guests[vmid] for vmid in sorted(back)):
        await context.report(Event.GUEST_RESTORED, note)
        result += f". {note}"
    if problems:
        raise context.incomplete(Event.GUEST_WITHOUT_DISKS, "; ".join(problems))
    return result


BRING_BACK = Step(
    name=unfinished_steps.BRING_BACK,
    title="Bring back the guests that have stayed",
    do=_bring_back,
    when=lambda situation: is_planned(situation) or unfinished_steps.BRING_BACK in situation.unfinished,
)
STEPS = (
    BRING_BACK,
    evolve(
        shutdown.RETURN_TO_HA,
        when=lambda situation: is_planned(situation) or unfinished_steps.RETURN_TO_HA in situation.unfinished,
    ),
)
