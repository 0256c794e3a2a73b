"""The steps that take a node out of its cluster: for a rebuild, or for good."""

from collections.abc import Awaitable, Callable, Iterator
from functools import partial

from provd.cluster.final_backup.back_up import verify_final_backups
from provd.cluster.guests.restore_steps import list_discarded_guests
from provd.cluster.leave.leave import ENABLE_SERVICES, ClusterLeave
from provd.cluster.ok_to_stop.gate import Gate, stop_request_of
from provd.cluster.ok_to_stop.late_guests import require_no_new_guests
from provd.domain.activity import Event, Level
from provd.domain.errors import CannotInstall, ClusterFailed
from provd.domain.lifecycle import State
from provd.domain.operations import Stage
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store.cluster import departures
from provd.store.host_changes import Change


async def release(
    context: Context,
    begin: Callable[[Change], None] = lambda change: None,
    also: Callable[[Context], Awaitable[None]] | None = None,
) -> None:
    """Wait until the node is ok to stop, then take the membership lock and record that it may leave.

    `begin` runs in the transaction that takes the lock. `also` is an additional check for the gate. Does
    nothing if the host is no node, or is released already.
    """
    context, departure = await context.with_password(), context.departure
    if departure is None or departure.stage is not Stage.ASKED:
        return

    def released(change: Change) -> None:
        """Record and log that the node may leave, and run `begin` in the same transaction."""
        departures.set_stage(change.db, context.operation.id, Stage.RELEASED)
        message = f"the other nodes have quorum without {context.node}: it can leave"
        change.note(context.activity(Event.CLUSTER_RELEASED, message))
        begin(change)

    await context.services[Gate].wait(context, released, also=also and partial(also, context))


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield sentences that tell the owner whether the node is still in the cluster after a cancellation."""
    departure, node = context.departure, context.node
    if departure is None or departure.stage is Stage.ASKED or context.host.state is State.JOINING:
        return
    if departure.stage is Stage.LEFT:
        kept = f"The cluster keeps the entry of {node} as an offline node."
        yield kept if departure.keep_entry else f"{node} has left the cluster and stays removed."
        return
    if not departure.keep_entry:
        yield f"{node} may have left the cluster already: see the log."
    if departure.keep_entry or context.services.admin.key is None:
        yield f"If the cluster still lists {node}, its old system is in the cluster again when it boots."
    else:
        yield f"If the cluster still lists {node}, provd restarts its cluster services."


async def _can_outdate_backups(context: Context) -> bool:
    """Whether the old system could still start a guest that has a final backup.

    It has quorum for that as long as the cluster lists it.
    """
    plan = context.safeguards.sit_out
    if plan is None or not any(guest.erased for guest in plan.guests or ()):
        return False
    return await context.services[ClusterLeave].is_listed(context)


async def _leave(context: Context) -> str:
    """Remove the running node from the cluster and reboot it into PXE, or postpone that until it is offline.

    Raises `CannotInstall` if a guest has run since its final backup, or could still be started.
    """
    if await _can_outdate_backups(context):
        await verify_final_backups(context, opens_backups=False)
    if context.must_leave and context.host.state is State.PXE_READY:
        await context.services[ClusterLeave].leave_and_restart(await context.with_password())
    if await _can_outdate_backups(context):
        raise CannotInstall(
            f"Nothing was erased. provd could not take {context.node} out of the cluster, so it could start "
            "its guests after their backups.",
            advice=["Start its old system, and run `provd cluster check`. Then start again."],
        )
    return "postponed until it is offline" if context.must_leave else ""


async def _leave_offline(context: Context) -> None:
    """Remove the offline node from the cluster unless it has left, and add a step for discarded guests."""
    if context.must_leave:
        await context.services[ClusterLeave].leave_when_offline(await context.with_password())
    await list_discarded_guests(context)


async def _leave_for_good(context: Context) -> None:
    """Remove the node from the cluster, power it off, and warn about what still refers to it.

    Before a disk is erased, also verify that no guest has arrived on it.
    """
    context = await context.with_password()
    await context.services[ClusterLeave].leave_for_good(context)
    if advice := await _cleanup_advice(context):
        await context.report(Event.CLUSTER_UNDO, "; ".join(advice), Level.WARNING)
    if context.departure is not None and stop_request_of(context).erases:
        await require_no_new_guests(context.services.admin, context)


async def _cleanup_advice(context: Context) -> list[str]:
    """Return advice for each replication job and QDevice that still depends on the removed node.

    Proxmox VE cannot remove a QDevice or a replica while a node is offline.
    """
    admin, node = context.services.admin, context.node
    try:
        cluster = await admin.cluster(context.password, avoid=node)
        jobs = await admin.replication_jobs(context.password, avoid=node)
    except ClusterFailed as exc:
        return [f"a QDevice or replication jobs may still count on {node}: {exc}"]
    advice = [
        f"a replication job still names {node}: run `pvesr delete {job.id} --force`"
        for job in jobs
        if job.involves(node)
    ]
    if cluster.qdevice_votes:
        advice.append(f"the QDevice was set up for a cluster with {node}: run `pvecm qdevice remove`")
    return advice


async def _leave_ha_rules(context: Context) -> None:
    """Remove the node from the cluster's HA rules."""
    await context.services[ClusterLeave].remove_from_ha_rules(await context.with_password())


def _if_skipped(context: Context) -> str:
    """Return what the owner has to check if the undo of the release is skipped, or "" if there is nothing."""
    if context.departure is None or context.departure.stage is not Stage.RELEASED:
        return ""
    return f"If the cluster still lists the old system of {context.node}, check whether {ENABLE_SERVICES}."


RELEASE = Step(
    name="release",
    title="Wait until the cluster can do without it",
    do=release,
    is_irreversible=True,
    when=lambda situation: situation.is_member,
    undo=Undo(lambda context: context.services[ClusterLeave].undo(context), 30, if_skipped=_if_skipped),
    on_cancel=_on_cancel,
)
LEAVE = Step(name="leave", title="Leave the cluster and reboot", do=_leave, when=RELEASE.when)
LEAVE_OFFLINE = Step(
    name="leave_offline", title="Make sure that it has left", do=_leave_offline, when=RELEASE.when
)
LEAVE_FOR_GOOD = Step(name="leave_for_good", title="Leave the cluster", do=_leave_for_good, when=RELEASE.when)
LEAVE_HA_RULES = Step(
    name="leave_ha_rules",
    title="Remove from HA rules",
    do=_leave_ha_rules,
    when=lambda situation: situation.is_member or RELEASE.name in situation.done,
)
