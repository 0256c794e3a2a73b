"""Stops the Ceph services of a node before it leaves, and brings them back afterwards."""

from collections.abc import Iterator, Sequence
from functools import partial

from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.unavailable import earlier_ceph_operation
from provd.domain.activity import Event
from provd.domain.cluster.config_backup import CephServices
from provd.domain.errors import ClusterFailed, Incomplete, ProfileFailed
from provd.host_os.ceph import osds as ceph
from provd.host_os.ceph.health import until_healthy
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.profile.apply import HostProfiles, run_profile_steps
from provd.host_os.profile.steps import ceph_step
from provd.operations.context import Context
from provd.operations.step import Step, Undo

NOOUT_IS_SET = "Ceph has `noout` set for it, and does not replace its data."


async def _services(context: Context) -> CephServices:
    """Return the Ceph services that the node had, from its configuration backup.

    Backups by earlier releases of provd have them only among their files.
    """
    backup = context.config_backup
    if backup is not None and backup.facts.ceph.release:
        return backup.facts.ceph
    old = await context.services[SystemReader].settings(context, backup)
    return old.ceph if old is not None else CephServices()


async def _stop(context: Context) -> str:
    """Wait until Ceph can do without the node, then set `noout` and remove its monitor, manager and MDS.

    The OSDs stay on their disks. Both changes are recorded as unfinished steps first.
    """
    node = context.node
    services = await _services(context)
    osds = await wait_until_ceph_ok_to_stop(context)
    async with context.services.admin.open_node(node) as session:
        if osds and not services.release:
            raise ProfileFailed(f"{node} has OSDs, but did not report its Ceph services")
        await context.mark_unfinished(START_CEPH.name, "Its Ceph services are stopped.")
        await context.mark_unfinished(END_NOOUT.name, NOOUT_IS_SET)
        await ceph.stop_ceph(session.run, osds)
    await context.report(Event.PROFILE_APPLIED, f"Ceph runs without {node} and does not move its data")
    return "its OSDs stay on their disks"


async def wait_until_ceph_ok_to_stop(context: Context) -> Sequence[str]:
    """Wait for earlier operations on Ceph nodes, and until this node is ok to stop. Return its OSDs."""
    await context.services[Gate].wait_for_turn(context, earlier_ceph_operation)
    return await context.services[Gate].wait_for_ceph(await context.with_password())


async def _end_noout(context: Context) -> None:
    """Clear Ceph's `noout` flag for the node, if provd has set it. Raises `Incomplete` if that fails."""
    if not context.has_unfinished(END_NOOUT.name):
        return
    try:
        await context.services.admin.run(ceph.end_noout_command(context.node))
    except ClusterFailed as exc:
        message = f"run `ceph osd unset-group noout {context.node}` on a node: {exc}"
        raise context.incomplete(Event.CLUSTER_UNDO, message) from exc
    await context.report(
        Event.CLUSTER_UNDO, f"Ceph replaces the data of {context.node} if its OSDs stay away"
    )


async def _undo_stop(context: Context) -> str | None:
    """Clear `noout`, and create the node's Ceph daemons again if it still has its old system.

    Returns the error if `noout` could not be cleared.
    """
    error = None
    try:
        await _end_noout(context)
        await context.resolve(END_NOOUT.name)
    except Incomplete as exc:
        error = str(exc)
    if not _can_restart(context) or context.awaits_old_system:
        return error
    if daemons := (await _services(context)).daemons:
        async with context.services.admin.open_node(context.node) as session:
            await ceph.create_daemons(session.run, daemons)
        message = f"{context.node} has its Ceph services again: {', '.join(daemons)}"
        await context.report(Event.CLUSTER_UNDO, message)
    # The OSDs of a half-restored system did not run before this operation either.
    backup = context.config_backup
    was_whole = backup is not None and backup.operation_id == context.operation.id
    if was_whole and await context.services[ClusterLeave].is_listed(context):
        await context.resolve(START_CEPH.name)
    return error


def _can_restart(context: Context) -> bool:
    """Whether provd has stopped the node's Ceph services, and the node has neither left nor been erased."""
    return context.has_unfinished(START_CEPH.name) and not context.has_lost_old_system


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield sentences that tell the owner what a cancellation does about `noout` and the Ceph daemons."""
    if context.has_unfinished(END_NOOUT.name):
        yield (
            f"provd clears `noout` for {context.node}. If its OSDs do not come back, Ceph copies their data "
            "to other OSDs."
        )
    if _can_restart(context):
        yield f"provd creates the Ceph monitor and manager of {context.node} again."


async def _start(context: Context) -> str:
    """Restore the node's earlier Ceph services, clear `noout`, and add the step that waits for Ceph.

    If the old system had no Ceph services, only clear `noout`.
    """
    services = await _services(context)
    if not services.release:
        await _end_noout(context)
        result = "the old system reported no Ceph services"
    else:
        await context.include(WAIT_FOR_CEPH.name)
        if context.plans(WAIT_FOR_CEPH.name):
            await context.mark_unfinished(
                WAIT_FOR_CEPH.name, "Ceph has not confirmed that it is healthy again."
            )
        step = ceph_step(context.services[HostProfiles].of(context.host), services)
        result = await run_profile_steps(context, context.run, [step])
    await context.resolve(END_NOOUT.name)
    return result


async def _wait(context: Context) -> str:
    """Wait until Ceph is healthy, and return its health. Raises `Incomplete` if it does not recover."""
    try:
        if context.has_unfinished(START_CEPH.name):
            raise ProfileFailed(f"Ceph cannot recover until the services of {context.node} run")
        health = await until_healthy(context.run, partial(context.report, Event.OPERATION_WAITS))
    except ProfileFailed as exc:
        raise context.incomplete(Event.PROFILE_FAILED, str(exc)) from exc
    await context.report(Event.PROFILE_APPLIED, f"Ceph has recovered: {health}")
    return health


STOP_CEPH = Step(
    name="stop_ceph",
    title="Stop its Ceph services",
    do=_stop,
    is_irreversible=True,
    when=lambda situation: situation.options.safeguards.ceph,
    undo=Undo(_undo_stop, 30),
    on_cancel=_on_cancel,
)
START_CEPH = Step(
    name="start_ceph",
    title="Start its Ceph services",
    do=_start,
    when=lambda situation: (
        situation.joins and (situation.options.safeguards.ceph or "start_ceph" in situation.unfinished)
    ),
    restores=True,
)
WAIT_FOR_CEPH = Step(
    name="wait_for_ceph",
    title="Wait until Ceph is healthy",
    do=_wait,
    when=lambda situation: (
        START_CEPH.when(situation) or (situation.joins and "wait_for_ceph" in situation.unfinished)
    ),
)
END_NOOUT = Step(name="end_noout", title="Clear noout in Ceph", do=_end_noout)
