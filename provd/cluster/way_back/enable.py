"""Enables the old system of a node again, after its rebuild has ended before the answer file."""

from collections.abc import Iterator
from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import evolve

from provd.cluster.quorum_guard import release_guard
from provd.cluster.way_back import old_system
from provd.cluster.way_back.old_system import System
from provd.cluster.way_back.record import own_record, update, what_changed
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import ClusterFailed, HostKeyMismatch
from provd.domain.operations import Stage
from provd.operations.context import Context
from provd.proxmox.commands.leave import arm_command, disarm_if_alone_command
from provd.store import unfinished_steps
from provd.store.cluster import departures, way_back
from provd.store.database import now
from provd.store.guests import final_backup
from provd.store.host_changes import Change
from provd.store.host_os import config_backup
from provd.system.polling import Pauses

ONLINE_SECONDS = 120.0
ALONE_SECONDS = 45.0
"""`ONLINE_SECONDS` for a node that can have quorum alone. HA needs longer to fence the others."""
DISABLE_SECONDS = 20.0
UNDO_SECONDS = 40.0
POLL_SECONDS = 2.0
REBOOTS_WITHIN = timedelta(minutes=2)
"""A system that has not begun to shut down by then has not got the command."""


def is_about_to_reboot(record: WayBack, system: System) -> bool:
    if record.rebooted_at is None or system.boot_id != record.boot_id:
        return False
    return abs(now() - record.rebooted_at) < REBOOTS_WITHIN


async def enable(context: Context, record: WayBack, *, is_alone: bool = False) -> None:
    """Enable the old system, and record its return once the cluster has it online. Raises `ClusterFailed`.

    With `is_alone`, no other node could confirm that, so it does not count as back. A node with several votes
    is disabled again if it does not meet the others.
    """
    assert not context.app_state.offers_installer(context.host), "its guests could run, and then be erased"
    await update(context, is_disabled=False)
    if is_alone:
        await _enable_services(context, record)
        return
    may_split = may_have_quorum_alone(context, record)
    cluster = None
    try:
        await _enable_services(context, record)
        cluster = await _until_online(context, ALONE_SECONDS if may_split else ONLINE_SECONDS)
    except ClusterFailed:
        if may_split:
            await update(context, obstacle="its corosync has not met the others, and could have quorum alone")
        raise
    finally:
        if may_split and cluster is None:
            with trio.move_on_after(DISABLE_SECONDS, shield=True):
                await _disable_if_alone(context)
    await release_guard(context, context.services.admin, cluster)
    await context.app_state.change(partial(record_return, context, record))


def may_have_quorum_alone(context: Context, record: WayBack) -> bool:
    """Whether the node may have several votes, and so quorum beside nodes whose votes provd has lowered."""
    departure = context.store.read(lambda db: departures.of(db, record.operation_id))
    return not record.is_only_node and (departure is None or departure.votes > 1)


async def _enable_services(context: Context, record: WayBack) -> None:
    done = await context.ask(old_system.command("release") if record.is_only_node else arm_command())
    if done.exit_status != 0:
        raise ClusterFailed(f"the old system of {context.node} could not be enabled: {done.last_lines}")


async def _disable_if_alone(context: Context) -> None:
    """Disable the node's cluster services again, unless its corosync has met another node after all."""
    node = context.node
    with trio.move_on_after(DISABLE_SECONDS - 5), suppress(ClusterFailed, HostKeyMismatch):
        if (await context.ask(disarm_if_alone_command())).exit_status == 0:
            if System.parse(await context.ask(old_system.command())).is_disabled:
                await update(context, is_disabled=True)
                message = (
                    f"the cluster services of {node} were disabled again, so that it has no quorum alone"
                )
                await context.report(Event.CLUSTER_SERVICES_DISABLED, message, Level.WARNING)
            return
    message = (
        f"{node} may have quorum apart from the other nodes, and provd could not disable it. Switch it off"
    )
    await context.report(Event.HOST_POWER_OFF_NEEDED, message, Level.WARNING)


async def _until_online(context: Context, seconds: float) -> Cluster:
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(seconds):
        while True:
            with suppress(ClusterFailed):
                cluster = await context.services.admin.cluster(context.password, avoid=context.avoided_node)
                if (entry := cluster.node(context.node)) is not None and entry.online:
                    return cluster
            await pauses.wait()
    raise ClusterFailed(
        f"The cluster does not see {context.node} online.",
        advice=[
            f"Read `journalctl -b -u corosync` there. Then run `provd host repair {context.host.hostname}`."
        ],
    )


def record_return(context: Context, record: WayBack, change: Change) -> None:
    """Record that the node has not left after all, and list the guests that its reboot has stopped."""
    db = change.db
    host_id = context.host_id
    way_back.update(db, host_id, is_back=True)
    departures.set_stage(db, record.operation_id, Stage.ASKED)
    if (pinned := config_backup.pinned(db, host_id)) is not None and record.is_only_node:
        config_backup.set_facts(db, pinned.id, evolve(pinned.facts, revival=None))
    if record.rebooted_at is not None:
        stopped = set(record.running) - final_backup.of(db, host_id).keys()
        unfinished_steps.mark_guests_unfinished(db, host_id, unfinished_steps.START_AGAIN, map(str, stopped))
    unfinished_steps.mark_guests_unfinished(db, host_id, unfinished_steps.RETURN_TO_HA, record.ignored)
    message = f"the cluster services of {context.node} are running again"
    if record.is_only_node:
        unfinished_steps.resolve(
            db, host_id, unfinished_steps.RELEASE_GUESTS
        )  # An earlier attempt can list it.
        message = f"{context.node} starts its guests at boot again"
    change.note(context.activity(Event.CLUSTER_SERVICES_ENABLED, message))


async def undo(context: Context, record: WayBack) -> None:
    """Enable an old system that provd has not rebooted yet. Otherwise the unfinished step stays."""
    if record.is_back or record.rebooted_at is not None:
        return
    with trio.move_on_after(UNDO_SECONDS), suppress(ClusterFailed, HostKeyMismatch):
        system = await old_system.probe(context.services.admin, context.node)
        if system is not None and not await what_changed(context, record, system):
            await enable(context, record)


def on_cancel(context: Context) -> Iterator[str]:
    """Yield the sentence for the cancel dialog about the old system, if it can come back."""
    if (record := own_record(context)) is None:
        return
    if record.obstacle:
        yield record.message
    else:
        yield f"{context.node} keeps its old system. When that answers, provd brings it back with its guests."
