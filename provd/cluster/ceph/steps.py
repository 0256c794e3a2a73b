"""Stops the Ceph services of a node before it leaves, and brings them back afterwards."""

from collections.abc import Sequence
from functools import partial

from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.unavailable import earlier_ceph_operation
from provd.domain.activity import Event
from provd.domain.cluster.config_backup import CephServices
from provd.domain.errors import ClusterFailed, Incomplete, ProfileFailed
from provd.domain.hosts import HostId
from provd.host_os.ceph import osds as ceph
from provd.host_os.ceph.health import until_healthy
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.profile.apply import HostProfiles, run_profile_steps
from provd.host_os.profile.steps import ceph_step
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.operations.step import Step
from provd.store import holds, unfinished_steps
from provd.store.database import Db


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

    The OSDs stay on their disks. Both changes are recorded as holds first.
    """
    node = context.node
    services = await _services(context)
    osds = await wait_until_ceph_ok_to_stop(context)
    async with context.services.admin.open_node(node) as session:
        if osds and not services.release:
            raise ProfileFailed(f"{node} has OSDs, but did not report its Ceph services")
        await CEPH_STOPPED.take(context, {node: ""})
        await NOOUT.take(context, {node: ""})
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


def note_lost_services(db: Db, host_id: HostId, node: str) -> None:
    """Record that the Ceph services of a node that is dead or gone have to come back. No undo starts them."""
    holds.put(db, host_id, CEPH_STOPPED.step, CEPH_STOPPED.name, {node: ""})
    unfinished_steps.put(db, host_id, CEPH_STOPPED.step, "Its Ceph services are not running.")


async def _create_daemons(context: Context, _: Holds) -> None:
    """Create the Ceph daemons of the node's old system again."""
    if daemons := (await _services(context)).daemons:
        async with context.services.admin.open_node(context.node) as session:
            await ceph.create_daemons(session.run, daemons)
        message = f"{context.node} has its Ceph services again: {', '.join(daemons)}"
        await context.report(Event.CLUSTER_UNDO, message)
    backup = context.config_backup
    if backup is None or backup.operation_id != context.operation.id:
        raise Incomplete  # The OSDs of a half-restored system did not run before this operation either.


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


NOOUT = HoldKind(
    name="noout",
    describe=lambda *_: "Ceph has `noout` set for it, and does not replace its data.",
    command=lambda _, held: f"To clear Ceph's flag, run `ceph osd unset-group noout {held.node}`",
    release=lambda context, _: _end_noout(context),
    step="end_noout",
    on_cancel=lambda _, held: (
        f"provd clears `noout` for {held.node}. If its OSDs do not come back, Ceph copies their data "
        "to other OSDs."
    ),
    order=20,
)
CEPH_STOPPED = HoldKind(
    name="ceph_stopped",
    describe=lambda *_: "Its Ceph services are stopped.",
    command=lambda _, held: (
        f"If {held.node} had a Ceph monitor, manager or metadata server, create it there again with "
        "`pveceph mon create`, `pveceph mgr create` or `pveceph mds create`"
    ),
    release=_create_daemons,
    step="start_ceph",
    needs_node=True,
    on_cancel=lambda _, held: f"provd creates the Ceph monitor and manager of {held.node} again.",
    order=30,
)
STOP_CEPH = Step(
    name="stop_ceph",
    title="Stop its Ceph services",
    do=_stop,
    is_irreversible=True,
    when=lambda situation: situation.options.safeguards.ceph,
)
START_CEPH = Step(
    name=CEPH_STOPPED.step,
    title="Start its Ceph services",
    do=_start,
    when=lambda situation: (
        situation.joins and (situation.options.safeguards.ceph or CEPH_STOPPED.step in situation.unfinished)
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
END_NOOUT = Step(name=NOOUT.step, title="Clear noout in Ceph", do=_end_noout)
