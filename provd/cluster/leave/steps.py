"""The steps that take a node out of its cluster: for a rebuild, or for good."""

from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from functools import partial

import trio

from provd.cluster.guests.restore_steps import list_discarded_guests
from provd.cluster.leave.leave import ENABLE_SERVICES, ClusterLeave
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.ok_to_stop.gate import Gate, stop_request_of
from provd.cluster.ok_to_stop.late_guests import require_no_new_guests
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Stage
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.proxmox.api.client import LoginRefused
from provd.store import operations
from provd.store.cluster import departures
from provd.store.host_changes import Change

REMOVAL_SECONDS = 30.0
RETRY_SECONDS = 30.0
RETRY_FOR_SECONDS = 4 * 3600.0


async def release(
    context: Context,
    begin: Callable[[Change], None] = lambda change: None,
    also: Callable[[Context], Awaitable[None]] | None = None,
) -> None:
    """Wait until the node is ok to stop, then take the membership lock and record that it may leave.

    `begin` runs in the transaction that takes the lock. `also` is an additional check for the gate. Does
    nothing if the host is no node, or is released already.
    """
    context = await context.with_password()
    departure = context.departure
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
    departure = context.departure
    node = context.node
    if departure is None or departure.stage is Stage.ASKED or context.host.state is State.JOINING:
        return
    if departure.stage is Stage.LEFT:
        kept = f"The cluster keeps the entry of {node} as an offline node."
        yield kept if departure.keep_entry else f"{node} has left the cluster and stays removed."
        return
    if context.is_answered:
        yield f"The old system of {node} is being erased, and does not come back."
        return
    if not departure.keep_entry and context.operation.kind is not Kind.REBUILD:
        yield f"{node} may have left the cluster already: see the log."
    if departure.keep_entry or context.services.admin.key is None:
        yield f"If the cluster still lists {node}, its old system is in the cluster again when it boots."
    else:
        yield f"If the cluster still lists {node}, provd restarts its cluster services."


async def _leave_offline(context: Context) -> None:
    """Remove the node from the cluster while it is installed, and add a step for discarded guests.

    Its old system is gone by now, so this tries again for hours if the cluster refuses.
    """
    await list_discarded_guests(context)
    last_attempt = trio.current_time() + RETRY_FOR_SECONDS
    while context.must_leave:
        try:
            await context.services[ClusterLeave].leave_when_offline(await context.with_password())
        except ClusterFailed as exc:
            # Once the new system runs, a failure can be continued without another installation.
            needs_owner = isinstance(exc, LoginRefused) and context.host.state is State.FIRST_BOOT
            if needs_owner or trio.current_time() > last_attempt:
                raise
            await context.services[MembershipLock].release(context.operation)
            message = f"{context.operation.noun} {context.operation.id} keeps trying: {exc}"
            await context.app_state.note_once(
                context.activity(Event.CLUSTER_REMOVAL_WAITS, message, Level.WARNING)
            )
            await trio.sleep(RETRY_SECONDS)


async def remove_after_failure(context: Context) -> None:
    """Remove a node whose rebuild has ended after its answer file, or else list that as unfinished."""
    departure = context.departure
    node = context.node
    if departure is None or context.has_left or departure.keep_entry:
        return
    await context.mark_unfinished(
        LEAVE_OFFLINE.name,
        f"The cluster may still list the erased system of {node}, and expect its vote until its next join. "
        f"If it does, run `pvecm delnode {node}` on another node. "
        "The other node of two may need `pvecm expected 1` first.",
    )
    # If it is still paused, the entry may belong to its new system by now.
    is_paused = context.store.read(lambda db: operations.get(db, context.operation.id)).paused
    with trio.move_on_after(REMOVAL_SECONDS), suppress(ClusterFailed):
        if not is_paused:
            await context.services[ClusterLeave].leave_when_offline(context)
        if node not in (await context.services.admin.cluster(context.password, avoid=node)).offline:
            await context.resolve(LEAVE_OFFLINE.name)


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
    admin = context.services.admin
    node = context.node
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
    await context.services[ClusterLeave].remove_from_ha_rules(await context.with_password())


def _if_skipped(context: Context) -> str:
    """Return what the owner has to check if the undo of the release is skipped, or "" if there is nothing."""
    if context.departure is None or context.departure.stage is not Stage.RELEASED or context.is_answered:
        return ""
    return f"If the cluster still lists the old system of {context.node}, check whether {ENABLE_SERVICES}."


UNDO_RELEASE = Undo(lambda context: context.services[ClusterLeave].undo(context), 30, if_skipped=_if_skipped)
RELEASE = Step(
    name="release",
    title="Wait until the cluster can do without it",
    do=release,
    is_irreversible=True,
    when=lambda situation: situation.is_node,
    undo=UNDO_RELEASE,
    on_cancel=_on_cancel,
)
LEAVE_OFFLINE = Step(
    name="leave_offline", title="Remove its old entry from the cluster", do=_leave_offline, when=RELEASE.when
)
LEAVE_FOR_GOOD = Step(name="leave_for_good", title="Leave the cluster", do=_leave_for_good, when=RELEASE.when)
LEAVE_HA_RULES = Step(
    name="leave_ha_rules",
    title="Remove from HA rules",
    do=_leave_ha_rules,
    when=lambda situation: situation.is_node or RELEASE.name in situation.done,
)
