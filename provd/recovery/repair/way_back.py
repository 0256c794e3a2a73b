"""The steps of a repair that bring back the old system of a node after a failed rebuild."""

from contextlib import suppress
from functools import partial
from typing import NoReturn

import trio

from provd.cluster.drain import shutdown
from provd.cluster.drain.restart import restart_of
from provd.cluster.guests.autostart import START_SECONDS
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.replication import steps as replication
from provd.cluster.way_back import old_system
from provd.cluster.way_back.enable import (
    POLL_SECONDS,
    enable,
    is_about_to_reboot,
    may_have_quorum_alone,
    record_return,
)
from provd.cluster.way_back.old_system import System
from provd.cluster.way_back.record import note_system, other_node, update, what_changed
from provd.domain.activity import Event
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import ClusterFailed
from provd.domain.lifecycle import Fact, State
from provd.operations.context import Context
from provd.operations.step import Situation, Step
from provd.recovery.repair.options import RepairOptions
from provd.recovery.replace.corosync_key import catch_up
from provd.store import hosts, unfinished_steps
from provd.store.cluster import way_back
from provd.store.host_changes import Change
from provd.system.polling import Pauses


async def _old_system(context: Context, record: WayBack) -> System:
    """Take the membership lock, and read the old system. Raises `ClusterFailed`."""
    await context.services[MembershipLock].acquire(context.operation)
    system = System.parse(await context.ask(old_system.command()))
    await note_system(context, system)
    if is_about_to_reboot(record, system):
        raise ClusterFailed(f"{context.node} is about to reboot.", advice=["Repair it when it is back."])
    return system


async def _return(context: Context) -> None:
    """Enable the old system, and wait until it is online and has started. Raises `ClusterFailed`."""
    record = context.store.read(lambda db: way_back.of(db, context.host_id))
    if record is not None and not record.is_back:
        system = await _old_system(context, record)
        if not context.plans(CATCH_UP.name) and (changed := await what_changed(context, record, system)):
            await update(context, obstacle=changed)
            raise ClusterFailed(f"provd does not bring {context.node} back, because {changed}.")
        await enable(context, record)
        await context.services[MembershipLock].release(context.operation)
    later = (shutdown.START_AGAIN.name, shutdown.RETURN_TO_HA.name)
    await context.include(*filter(context.has_unfinished, later))
    # With quorum, the node starts its `onboot` guests. The next steps must not start them at the same time.
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(START_SECONDS):
        while (await restart_of(context).progress()).starts_guests:
            await pauses.wait()


async def _catch_up(context: Context) -> None:
    """Protect the old system's volumes from replication, and give it corosync's present files."""
    admin = context.services.admin
    node = context.node
    record = context.store.read(lambda db: way_back.of(db, context.host_id))
    if record is None or record.is_back or record.is_only_node:
        return
    system = await _old_system(context, record)
    try:
        entry = (await admin.cluster(None, avoid=node)).node(node)
    except ClusterFailed as exc:
        if system.needs_enabling or not system.is_same(record) or not await _has_quorum(context):
            await _enable_alone(context, record, system, exc)
        await context.app_state.change(partial(record_return, context, record))
        return
    advice = [f"Switch it off, and run `provd host replace {context.host.hostname}`."]
    if entry is None:
        raise ClusterFailed(f"The cluster no longer lists {node}.", advice=advice)
    if entry.online:
        return
    other = await other_node(context)
    if not system.key_digest or system.key_digest not in (record.key_digest, other.key_digest):
        raise ClusterFailed(f"The system that answers as {node} is not its old one.", advice=advice)
    await replication.keep_old_disks(context)
    if (system.config_version, system.key_digest) != (other.config_version, other.key_digest):
        await catch_up(admin, node)


async def _has_quorum(context: Context) -> bool:
    """Whether the node has quorum, because its owner has given up the others."""
    with suppress(ClusterFailed):
        cluster = await context.services.admin.cluster(None)
        entry = cluster.node(context.node)
        return cluster.quorate and not cluster.is_standalone and entry is not None and entry.online
    return False


async def _enable_alone(
    context: Context, record: WayBack, system: System, silence: ClusterFailed
) -> NoReturn:
    """Enable the old system although no other node answers, so that their guests can be rescued onto it.

    Raises `ClusterFailed` in any case, because the rest of the repair needs quorum.
    """
    if may_have_quorum_alone(context, record) or not system.is_same(record):
        raise ClusterFailed(
            f"No other node answers: {silence}",
            advice=[
                "Bring one back. If all are switched off, run the commands in "
                f"`provd operation log {record.operation_id}` "
                f"at the console of {context.node}."
            ],
        )
    await enable(context, record, is_alone=True)
    raise ClusterFailed(
        f"{context.node} runs its cluster services again, but no other node answers: {silence}",
        advice=[f"Start that node, or run `provd host recover` for it. Then repair {context.node} again."],
    )


async def _release_guests(context: Context) -> None:
    """End the hold on the guests of an only node, and start none. Raises `ClusterFailed`."""
    System.parse(await context.ask(old_system.command("release")))
    await context.report(Event.CLUSTER_SERVICES_ENABLED, f"{context.node} starts its guests at boot again")


async def _mark_ready(context: Context) -> None:
    """Mark the failed host as ready. The steps before this one have verified its old system."""

    def write(change: Change) -> None:
        if hosts.get(change.db, context.host_id).state is State.FAILED:
            message = f"marked as ready by {context.operation.started_by}; its old system is in the cluster"
            change.fact(context.host_id, Fact.MARKED_READY, message)

    await context.app_state.change(write)


def _is_by_owner(situation: Situation) -> bool:
    return isinstance(situation.options, RepairOptions) and situation.options.only is None


CATCH_UP = Step(
    name="catch_up_old_system",
    title="Prepare its old system for today's cluster",
    do=_catch_up,
    when=lambda situation: (
        _is_by_owner(situation) and unfinished_steps.RETURN_OLD_SYSTEM in situation.unfinished
    ),
)
MARK_READY = Step(
    name="mark_ready",
    title="Mark it as ready",
    do=_mark_ready,
    when=lambda situation: _is_by_owner(situation) and situation.has_failed_early,
)
RELEASE_GUESTS = Step(
    name=unfinished_steps.RELEASE_GUESTS, title="Let it start its guests at boot again", do=_release_guests
)
RETURN_OLD_SYSTEM = Step(
    name=unfinished_steps.RETURN_OLD_SYSTEM, title="Bring its old system back", do=_return
)
