"""Restores and starts the guests that have sat out, in whichever operation brings their node back."""

from attrs import evolve

from provd.cluster.drain import shutdown
from provd.cluster.final_backup import commands
from provd.cluster.final_backup.back_up import is_planned, recorded
from provd.cluster.guests import restore_steps
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed
from provd.domain.guests.final_backup import backups_that_stay
from provd.domain.guests.guest_progress import GuestStage
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store import unfinished_steps
from provd.store.guests import final_backup, guest_orders, guest_progress
from provd.store.host_changes import Change


async def _bring_back(context: Context) -> str:
    if not (guests := recorded(context)):
        return "there are none"
    await context.services[MembershipLock].release(context.operation)  # Other hosts need not wait for this.
    try:
        if failed := await commands.resume(context.run, guests.values(), starts=False):
            raise ClusterFailed("; ".join(f"guest {vmid}: {why}" for vmid, why in failed.items()))
        fates = await restore_steps.settled_recoveries(context)
        # The owner may have removed a guest, or rescued it onto another node.
        here = guests.keys() & {one.guest.vmid for one in fates if not one.guest.has_moved}
        orders = [one for one in restore_steps.chosen(context) if one.vmid in here]
        problems = await restore_steps.carry_out_in_order(context, orders, fates)
    except ClusterFailed as exc:
        raise context.incomplete(Event.GUEST_WITHOUT_DISKS, f"its guests are not back: {exc}") from exc
    progress = context.store.read(lambda db: guest_progress.of(db, context.operation.id))
    ordered = {one.vmid for one in orders}
    back = ordered & {one.vmid for one in progress if one.stage is GuestStage.DONE}

    def settle(change: Change) -> None:
        final_backup.remove(change.db, context.host_id, guests.keys() - (ordered - back))
        for vmid in back:
            guest_orders.remove(change.db, context.host_id, vmid)

    for gone in (one for one in guests.values() if one.backup and one.vmid not in here):
        message = f"guest {gone.label} is not on {context.node}, so provd does not restore {gone.backup}"
        await context.report(Event.GUEST_STAYS, message, Level.WARNING)
    await context.fleet.change(settle)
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
    when=lambda it: is_planned(it) or unfinished_steps.BRING_BACK in it.owed,
)
STEPS = (
    BRING_BACK,
    evolve(shutdown.RETURN_TO_HA, when=lambda it: is_planned(it) or unfinished_steps.RETURN_TO_HA in it.owed),
)
