"""Enables the old system of a node again, after its rebuild has ended before the answer file."""

from contextlib import suppress
from datetime import timedelta
from functools import partial
from importlib.resources import files

import trio
from attrs import evolve

from provd.cluster.drain.shutdown import HA_IGNORED, STOPPED
from provd.cluster.quorum_guard import release_guard
from provd.cluster.way_back import old_system
from provd.cluster.way_back.old_system import System
from provd.cluster.way_back.record import note_system, own_record, update, what_changed
from provd.domain.activity import Event
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.old_system import Observation
from provd.domain.cluster.way_back import RELEASE_GUESTS, WayBack, enable_command, hold_message
from provd.domain.errors import ClusterFailed, HostKeyMismatch, Incomplete
from provd.domain.operations import Stage
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.proxmox.commands.leave import arm_command
from provd.proxmox.ssh.shell import shell
from provd.store import holds, unfinished_steps
from provd.store.cluster import departures, way_back
from provd.store.database import Db, now
from provd.store.host_changes import Change
from provd.store.host_os import config_backup
from provd.system.polling import Pauses

ONLINE_SECONDS = 120.0
ALONE_SECONDS = 45
"""How long a node that can have quorum alone runs corosync without meeting another node."""
MEETING_SECONDS = 240.0
"""The time limit of that attempt, which first waits for the boot."""
UNDO_SECONDS = 40.0
POLL_SECONDS = 2.0
REBOOTS_WITHIN = timedelta(minutes=2)
"""A system that has not begun to shut down by then has not got the command."""

_MEET_NODES = files(__package__).joinpath("meet_nodes.sh").read_text()
_HAS_MET_NONE = 3
"""The exit status of that script."""


def is_about_to_reboot(record: WayBack, system: System) -> bool:
    if record.rebooted_at is None or system.boot_id != record.boot_id:
        return False
    return abs(now() - record.rebooted_at) < REBOOTS_WITHIN


async def enable(context: Context, record: WayBack, *, is_alone: bool = False) -> None:
    """Enable the old system, and record its return once the cluster has it online. Raises `ClusterFailed`.

    With `is_alone`, no other node could confirm that, so it does not count as back. A node with several votes
    is only enabled once its corosync has met another node.
    """
    assert not context.app_state.offers_installer(context.host), "its guests could run, and then be erased"
    await update(context, Observation.ENABLE_BEGINS)
    if may_have_quorum_alone(context, record):
        await _meet_nodes(context)
    done = await context.ask(old_system.command("release") if record.is_only_node else arm_command())
    if done.exit_status != 0:
        raise ClusterFailed(f"the old system of {context.node} could not be enabled: {done.last_lines}")
    await update(context, Observation.SEEN_NORMAL)
    if not is_alone:
        await release_guard(context, context.services.admin, await _until_online(context))
        await context.app_state.change(partial(record_return, context, record))


def may_have_quorum_alone(context: Context, record: WayBack) -> bool:
    """Whether the node may have several votes, and so quorum beside nodes whose votes provd has lowered."""
    return context.store.read(lambda db: _may_have_several_votes(db, record))


def _may_have_several_votes(db: Db, record: WayBack) -> bool:
    departure = departures.of(db, record.operation_id)
    return not record.is_only_node and (departure is None or departure.votes > 1)


async def _meet_nodes(context: Context) -> None:
    """Start only the node's corosync, and wait until that meets another node. Raises `ClusterFailed`."""
    done = await context.ask(shell(_MEET_NODES, str(ALONE_SECONDS)), seconds=MEETING_SECONDS)
    if done.exit_status == _HAS_MET_NONE:
        await update(context, obstacle="its corosync has not met the others")
        raise ClusterFailed(
            f"The corosync of {context.node} has not met another node.", advice=[_check_corosync(context)]
        )
    if done.exit_status != 0:
        raise ClusterFailed(f"the old system of {context.node} could not be enabled: {done.last_lines}")


def _check_corosync(context: Context) -> str:
    return f"Read `journalctl -b -u corosync` there. Then run `provd host repair {context.host.hostname}`."


async def _until_online(context: Context) -> Cluster:
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(ONLINE_SECONDS):
        while True:
            with suppress(ClusterFailed):
                cluster = await context.services.admin.cluster(context.password, avoid=context.avoided_node)
                if (entry := cluster.node(context.node)) is not None and entry.online:
                    return cluster
            await pauses.wait()
    raise ClusterFailed(f"The cluster does not see {context.node} online.", advice=[_check_corosync(context)])


def record_return(context: Context, record: WayBack, change: Change) -> None:
    """Record that the node has not left after all, and list the guests that its reboot has stopped."""
    db = change.db
    host_id = context.host_id
    waiting = holds.select(db, host_id=host_id, step=unfinished_steps.RETURN_OLD_SYSTEM)
    way_back.update(db, host_id, Observation.RETURNED)
    departures.set_stage(db, record.operation_id, Stage.ASKED)
    if (pinned := config_backup.pinned(db, host_id)) is not None and record.is_only_node:
        config_backup.set_facts(db, pinned.id, evolve(pinned.facts, revival=None))
    for kind in (HA_IGNORED, STOPPED) if record.rebooted_at is not None else (HA_IGNORED,):
        if originals := {hold.subject: hold.original for hold in waiting if hold.kind == kind.name}:
            kind.put(db, host_id, originals)
    message = f"the cluster services of {context.node} are running again"
    if record.is_only_node:
        # An earlier attempt can have listed it.
        unfinished_steps.resolve(db, host_id, unfinished_steps.RELEASE_GUESTS)
        message = f"{context.node} starts its guests at boot again"
    change.note(context.activity(Event.CLUSTER_SERVICES_ENABLED, message))


async def _enable_unless_rebooted(context: Context, _: Holds) -> None:
    """Enable an old system that this rebuild has not rebooted yet. Otherwise a later repair does."""
    if (record := own_record(context)) is not None and record.rebooted_at is None:
        with trio.move_on_after(UNDO_SECONDS), suppress(ClusterFailed, HostKeyMismatch):
            system = await old_system.probe(context.services.admin, context.node)
            if system is not None:
                await note_system(context, system)
                if not await what_changed(context, record, system):
                    await enable(context, record)
    if context.awaits_old_system:
        raise Incomplete


def _on_cancel(context: Context, held: Holds) -> str:
    if (record := own_record(context)) is not None and record.obstacle:
        return record.message
    return f"{held.node} keeps its old system. When that answers, provd brings it back with its guests."


def _record(db: Db, held: Holds) -> WayBack:
    record = way_back.of(db, held.host_id)
    assert record is not None, "the hold goes with it"
    return record


def _enable_command(db: Db, held: Holds) -> str:
    record = _record(db, held)
    node = held.node
    sentences = []
    if record.obstacle:
        sentences.append(f"provd has not brought the old system of {node} back, because {record.obstacle}")
    if _may_have_several_votes(db, record):
        sentences.append(
            f"If {node} has several votes, enable it only while its corosync link works, or it can have "
            "quorum apart from the other nodes, and guests can run twice"
        )
    command = RELEASE_GUESTS if record.is_only_node else enable_command(has_qdevice=record.has_qdevice)
    return ". ".join([*sentences, _at_console(node, command)])


def _at_console(node: str, command: str) -> str:
    return f"To keep the old system of {node}, start it, and run at its console: `{command}`"


DISABLED = HoldKind(
    name=way_back.DISABLED,
    describe=lambda db, held: _record(db, held).message,
    command=_enable_command,
    command_without_node=lambda *_: "",
    release=_enable_unless_rebooted,
    step=unfinished_steps.RETURN_OLD_SYSTEM,
    seconds=UNDO_SECONDS + 5,
    on_cancel=_on_cancel,
    order=0,
)
NO_AUTOSTART = HoldKind(
    name=way_back.NO_AUTOSTART,
    describe=lambda _, held: hold_message(held.node.lower()),
    command=lambda _, held: _at_console(held.node, RELEASE_GUESTS),
    release=None,
    step=unfinished_steps.RELEASE_GUESTS,
    needs_node=True,
    order=0,
    instead_of_dismissal="If provd no longer manages it, remove the host.",
)
"""What stays of `DISABLED` on an only node after its answer file, until a new system has replaced the old."""
