"""Prepares a member that stays in its cluster to be off for a while, and checks it afterwards."""

from collections.abc import Iterator
from functools import partial

import trio
from attrs import evolve

from provd.cluster.join.join import wait_for_certificate
from provd.cluster.leave.guests import GuestMigration, Stopped, named
from provd.domain.activity import Event, Level
from provd.domain.cluster.updates import Running, quorum_problem
from provd.domain.errors import ClusterFailed, DeadlinePassed, HostKeyMismatch, Incomplete, SshFailed
from provd.domain.operations import Kind
from provd.domain.text.wording import duration
from provd.operations.steps import ceph, guests
from provd.operations.steps.context import Context
from provd.operations.steps.step import Step, Undo
from provd.profile import ceph as ceph_scripts
from provd.store import leftovers, operations
from provd.store.cluster import departures, maintenance, updates
from provd.system.polling import Pauses
from provd.updates import commands
from provd.updates.replies import parse_running

ASK_SECONDS = 60.0
POLL_SECONDS = 3.0
SETTLE_SECONDS = 300.0
"""How long the services and storages of a member may need after it answers."""

ONE_AT_A_TIME = (Kind.UPDATE, Kind.MAINTENANCE, Kind.RETURN)


async def _wait_for_turn(context: Context) -> None:
    """Two members that are emptied at once would move their guests to each other."""
    reported = None
    while True:
        changed = context.fleet.change_signal.next()
        active = context.fleet.store.read(operations.active)
        first = next(one for one in active if one.kind in ONE_AT_A_TIME)
        if first.id == context.operation.id:
            return
        if first.id != reported:
            reported = first.id
            message = f"waiting for {first.kind} {first.id} of {first.hostname}"
            await context.report(Event.OPERATION_WAITS, message)
        await changed.wait()


async def _move(stopped: Stopped, context: Context) -> None:
    await GuestMigration(context.services.admin).move_away(context, stopped)


async def guest_obstacle(context: Context) -> str | None:
    """Names a guest that runs on the member, or that provd is still moving."""
    moved = context.fleet.store.read(lambda db: leftovers.guests(db, context.host_id))
    for one in await context.services.admin.guests(None, avoid=context.node):
        if one.node.lower() == context.node.lower() and (one.status != "stopped" or one.vmid in moved):
            return f"guest {named(one)} is on {context.node}: move it, or shut it down"
    return None


async def quorum_obstacle(context: Context, changing: frozenset[str]) -> str | None:
    away = changing | context.fleet.store.read(maintenance.may_be_off)
    cluster = await context.services.admin.cluster(None, avoid=context.node)
    return quorum_problem(cluster, context.node, away) or None


async def _hold_ceph(context: Context) -> None:
    node = context.node
    await ceph.after_other_ceph_nodes(context)
    async with context.services.admin.open_node(node) as session:
        report = partial(context.report, Event.OPERATION_WAITS)
        if osds := await ceph_scripts.until_safe(session.run, report, keeps_monitor=True):
            await context.owe(ceph.END_NOOUT.name, ceph.NOOUT_IS_SET)
            await ceph_scripts.set_noout(session.run, osds)
            await context.report(Event.PROFILE_APPLIED, f"Ceph does not move the data of {node} (noout)")


def _clears_noout(context: Context) -> bool:
    is_on = context.fleet.store.read(lambda db: maintenance.is_on(db, context.host_id))
    return context.owes(ceph.END_NOOUT.name) and not is_on


async def _undo_hold(context: Context) -> str | None:
    if _clears_noout(context):
        try:
            await ceph.END_NOOUT.do(context)
        except Incomplete as exc:
            return str(exc)
        await context.resolve(ceph.END_NOOUT.name)
    return None


def _hold_on_cancel(context: Context) -> Iterator[str]:
    if _clears_noout(context):
        yield f"provd clears `noout` for {context.node}."


async def _confirm_empty(context: Context) -> str:
    if reason := await guest_obstacle(context):
        raise ClusterFailed(reason)
    changing = context.fleet.store.read(departures.changing)
    if problem := await quorum_obstacle(context, changing):
        message, level = (
            f"no guest runs on {context.node}, but do not switch it off: {problem}",
            Level.WARNING,
        )
    else:
        message, level = f"no guest runs on {context.node}: you can shut it down", Level.INFO
    await context.report(Event.MAINTENANCE_DRAINED, message, level)
    return message


async def read_running(context: Context) -> Running:
    """Raises `ClusterFailed`, and `HostKeyMismatch`."""
    try:
        with trio.fail_after(ASK_SECONDS):
            async with context.services.admin.open_node(context.node) as session:
                return parse_running(await session.run(commands.running_command()))
    except HostKeyMismatch:
        raise
    except (SshFailed, trio.TooSlowError) as exc:
        raise ClusterFailed(str(exc) or f"{context.node} does not answer over SSH") from exc


async def _problem(context: Context, before: Running | None) -> str:
    """Why the member is not back yet. Raises `ClusterFailed`."""
    node, running = context.node, await read_running(context)
    if running.stopped:
        return f"these services do not run: {', '.join(running.stopped)}"
    cluster = await context.services.admin.cluster(None, avoid=_witness(context))
    if (entry := cluster.node(node)) is None or not entry.online:
        return "the cluster does not list it as online"
    if not cluster.quorate:
        return "the cluster has no quorum"
    if missing := [one for one in (before.working if before else ()) if one not in running.working]:
        return f"this worked before the restart: {', '.join(missing)}"
    return ""


def _witness(context: Context) -> str:
    """The member that must not confirm the host. The only one of a cluster has to."""
    return context.node if len(context.services.member_checks.pending.connection.remembered()) > 1 else ""


async def _verify(context: Context) -> None:
    node, admin = context.node, context.services.admin
    before = context.fleet.store.read(lambda db: updates.progress(db, context.operation.id)).before_restart
    pauses, problem = Pauses(POLL_SECONDS), "it does not answer"
    with trio.move_on_after(SETTLE_SECONDS):
        while problem:
            try:
                problem = await _problem(context, before)
            except ClusterFailed as exc:
                problem = str(exc)
            if problem:
                await pauses.wait()
    if problem:
        raise DeadlinePassed(
            f"{node} does not work as a member after {duration(SETTLE_SECONDS)}: {problem}.",
            advice=[f"Look at `journalctl -b` on {node}."],
        )
    entry = (await admin.cluster(None, avoid=_witness(context))).node(node)
    if _witness(context) and entry is not None and entry.address is not None:
        compare = partial(admin.compare_certificate, node, entry.address, None)
        await wait_for_certificate(node, compare, partial(context.report, Event.JOIN_CERTIFICATE))
    await context.report(Event.UPDATE_VERIFIED, f"{node} is online, and its services run")
    await context.services.membership_lock.release(context.operation)


WAIT_FOR_TURN = Step(name="wait_for_turn", title="Wait for other members", do=_wait_for_turn)
MOVE_RUNNING_GUESTS = evolve(
    guests.MOVE_GUESTS, title="Move its running guests away", do=partial(_move, Stopped.STAY)
)
MOVE_ALL_GUESTS = evolve(guests.MOVE_GUESTS, do=partial(_move, Stopped.MOVE_IF_POSSIBLE))
HOLD_CEPH = Step(
    name="hold_ceph",
    title="Set noout in Ceph",
    do=_hold_ceph,
    when=lambda it: it.options.safeguards.ceph,
    undo=Undo(_undo_hold, 30),
    on_cancel=_hold_on_cancel,
)
CONFIRM_EMPTY = Step(name=maintenance.CONFIRM, title="Verify that no guest runs", do=_confirm_empty)
VERIFY_MEMBER = Step(name="verify_member", title="Verify it as a member", do=_verify)
