"""Starts the servers among the guests of a replaced member before the steps that need them.

A guest can only start after the join, so those steps move behind it, and then work as in a repair. Only
the servers of the network start before apt, because the others may need a package.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial

from attrs import evolve

from provd.baremetal import boot_steps
from provd.cluster.ceph import steps as ceph
from provd.cluster.guests import restore_steps
from provd.cluster.infrastructure_guests import uplink
from provd.cluster.infrastructure_guests.wait import wait_until_answers
from provd.cluster.join import match_versions
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.qdevice import steps as qdevice
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, Incomplete
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.infrastructure_guests import NETWORK
from provd.domain.guests.recovery_options import GuestRecovery
from provd.operations.context import Context
from provd.operations.step import Situation, Step
from provd.provisioning.rebuild.options import RebuildOptions
from provd.provisioning.rebuild.steps import restore, set_up
from provd.proxmox.read.probe import each
from provd.store import steps, unfinished_steps
from provd.store.guests import final_backup
from provd.store.host_changes import Change
from provd.store.host_os import profile_steps
from provd.store.recovery import replace


def _names(*some: Step) -> tuple[str, ...]:
    return tuple(one.name for one in some)


DOWNLOAD = _names(restore.PACKAGES, match_versions.MATCH_VERSIONS, ceph.START_CEPH, qdevice.CONNECT_QDEVICE)
_CLIENTS = _names(qdevice.CONNECT_QDEVICE, restore.SERVICES, set_up.FINISH_PROFILE, restore.COMPARE)
_FOLLOW_PACKAGES = _names(restore.FILES, restore.SERVICES, restore.COMPARE)
_LATE = (
    *_names(restore.PACKAGES, restore.FILES, restore.NETWORK, restore.SDN),
    *_names(
        set_up.NETWORK, set_up.DATA_DISKS, set_up.PROFILE, match_versions.MATCH_VERSIONS, ceph.START_CEPH
    ),
    uplink.START_SERVERS,
    *_CLIENTS,
)
"""The steps that can follow the servers of the network, in that order."""


def _must_finish_apt(context: Context, name: str) -> bool:
    """A system must not restart or join before provd has seen the end of an update that has begun."""
    return (
        name == match_versions.MATCH_VERSIONS.name
        and context.has_temporary_key
        and context.has_unfinished(name)
    )


async def _postpone(context: Context) -> str:
    if not (servers := uplink.dead_servers(context)):
        return "none of its guests is a server"
    if context.has_unfinished(unfinished_steps.BRING_BACK):
        await context.fleet.change(lambda it: uplink.mark_servers_unfinished(it.db, context.host_id, servers))
    reason, wanted = await uplink.why_cut_off(context), {uplink.START_SERVERS}
    if reason:
        wanted |= {name for name in DOWNLOAD if not _must_finish_apt(context, name)}
    if reason or any(one.role not in NETWORK for one in servers):
        wanted |= set(_CLIENTS)
    names = [name for name in _LATE if name in wanted]
    await context.fleet.change(lambda it: steps.move(it.db, context.operation.id, names, START_NETWORK.name))
    return f"{reason}, so its packages come after the join" if reason else "its packages need none of them"


async def put_guests_first(context: Context) -> bool:
    """Without the internet, no guest waits for the timeouts of apt. Returns whether it is missing."""
    if not context.plans(uplink.AWAIT_INTERNET) or await uplink.resolves(context):
        return False
    late = (*DOWNLOAD, restore.COMPARE.name, ceph.WAIT_FOR_CEPH.name)
    names = [name for name in late if not _must_finish_apt(context, name)]

    def write(change: Change) -> None:
        unfinished_steps.put(change.db, context.host_id, uplink.CATCH_UP, "Its downloads were postponed.")
        steps.include(change.db, context.operation.id, uplink.CATCH_UP)
        steps.move(change.db, context.operation.id, names, uplink.CATCH_UP)

    await context.fleet.change(write)
    return True


def plan_the_rest(context: Context, after: str, change: Change) -> None:
    """Take each step that the replacement has postponed or failed at, also in a retry or a repair."""
    db, host_id, operation_id = change.db, context.host_id, context.operation.id
    installation = steps.last_planned(db, host_id, *boot_steps.NEW_SYSTEM_STEPS) or operation_id
    wanted = {row.name for row in steps.of(db, installation)}
    due = (wanted - steps.done_since(db, host_id, *boot_steps.NEW_SYSTEM_STEPS)) | unfinished_steps.steps(
        db, host_id
    )
    due |= {row.name for row in steps.not_done(db, operation_id)}
    if any(one.role in NETWORK for one in uplink.servers_of(db, host_id)):
        due.add(set_up.PROFILE.name)  # It may have left out its downloads.
    if after == uplink.CATCH_UP:
        due |= {set_up.PROFILE.name, set_up.FINISH_PROFILE.name}
    if restore.PACKAGES.name in due:
        due |= wanted.intersection(_FOLLOW_PACKAGES)
    again = [restore.part_title(name) for name in due.intersection(_FOLLOW_PACKAGES)]
    profile_steps.take_again(db, operation_id, again)
    names = [name for name in _LATE if name in due]
    steps.move(db, operation_id, names, after)
    steps.include(db, operation_id, *names, set_up.CHECK_RESTART.name)


async def _start_network(context: Context) -> str:
    if not (servers := uplink.dead_servers(context)):
        return "there are none"
    await context.fleet.change(partial(plan_the_rest, context, START_NETWORK.name))
    vmids = {one.vmid for one in servers if one.role in NETWORK}
    if running := await _bring_up(context, vmids):
        await uplink.wait_for_uplink(context)
    await put_guests_first(context)
    if not vmids <= running and (reason := await uplink.why_cut_off(context)):
        how = f"`provd host guests {context.host.hostname}`"
        raise context.incomplete(Event.GUEST_NOT_STARTED, f"{reason}. See {how}, and then repair the host")
    return _result(running)


async def _start_others(context: Context) -> str:
    servers = uplink.dead_servers(context)
    return _result(await _bring_up(context, {one.vmid for one in servers if one.role not in NETWORK}))


def _result(running: Collection[int]) -> str:
    return (
        f"these guests run: {', '.join(map(str, sorted(running)))}" if running else "provd has none to start"
    )


async def _bring_up(context: Context, vmids: Collection[int]) -> set[int]:
    """Those that the plan has promised, after the ones that they need. Returns those that run."""
    if not vmids:
        return set()
    await context.services[MembershipLock].release(context.operation)  # Other hosts need not wait for this.
    replacement = context.store.read(lambda db: replace.current(db, context.host_id))
    sitting = context.store.read(lambda db: final_backup.of(db, context.host_id))
    starts = [
        *(replacement.starts if replacement else ()),
        *(one.vmid for one in sitting.values() if one.ran),
    ]
    orders = {vmid: GuestOrder(vmid=vmid, action=GuestAction.START) for vmid in starts}
    orders |= {
        one.vmid: evolve(one, start=True) for one in restore_steps.chosen(context) if one.vmid in orders
    }
    try:
        fates = await restore_steps.settled_recoveries(context)
        needed = _with_their_servers(orders.keys() & vmids, fates)
        due = restore_steps.worth_trying(
            context, [order for order in orders.values() if order.vmid in needed], fates
        )
        if problems := await restore_steps.carry_out_in_order(context, due, fates):
            raise ClusterFailed("; ".join(problems))
    except ClusterFailed as exc:
        raise context.incomplete(Event.GUEST_NOT_STARTED, f"its servers are not all back: {exc}") from exc
    # `carry_out` has only waited for the servers that it has started and recognized.
    started = {one.vmid for one in due}
    running = (started | {one.guest.vmid for one in fates if one.guest.runs}).intersection(vmids)
    unasked = running - {one.guest.vmid for one in fates if one.guest.serves and one.guest.vmid in started}
    awaited = [one for one in uplink.dead_servers(context) if one.vmid in unasked]
    for silence in filter(None, await each(partial(wait_until_answers, context.run), awaited)):
        await context.report(Event.OPERATION_WAITS, silence, Level.WARNING)
    return running


def _with_their_servers(vmids: Iterable[int], fates: Sequence[GuestRecovery]) -> set[int]:
    """Without the guests that run, or that are on another node by now."""
    waiting = {
        one.guest.vmid: restore_steps.needs_of(one)
        for one in fates
        if not (one.guest.runs or one.guest.has_moved)
    }
    found = set(vmids)
    while more := {it for vmid in found for it in waiting.get(vmid, ())} - found:
        found |= more
    return found.intersection(waiting)


def _unless_cut_off(step: Step) -> Step:
    async def do(context: Context) -> str | None:
        if not _must_finish_apt(context, step.name) and (reason := await uplink.why_cut_off(context)):
            raise Incomplete(reason)
        return await step.do(context)

    return evolve(step, do=do) if step.name in DOWNLOAD else step


def with_servers(some: Iterable[Step], *, after: Step) -> Iterator[Step]:
    """Add the steps for servers to those of a phase. The servers start after the step `after`."""
    for step in some:
        if step.name == restore.PACKAGES.name:
            yield POSTPONE
        yield _unless_cut_off(step)
        if step.name == after.name:
            yield from (START_NETWORK, START_SERVERS)


def has_servers(it: Situation) -> bool:
    if (sit_out := it.options.safeguards.sit_out) is not None:
        return any(one.serves for one in sit_out.guests or ())
    if unfinished_steps.BRING_BACK in it.owed:
        return True
    if isinstance(it.options, RebuildOptions) and it.options.starts_servers is not None:
        return it.options.starts_servers
    return has_unfinished_servers(it)


def has_unfinished_servers(it: Situation) -> bool:
    return not it.owed.isdisjoint(_names(*STEPS))


def _on_cancel(context: Context) -> Iterator[str]:
    if context.has_unfinished(START_NETWORK.name) or context.has_unfinished(START_SERVERS.name):
        yield "A restore that has begun continues in Proxmox VE. A repair does what still needs its servers."


POSTPONE = Step(name="postpone_clients", title="Check what needs its guests", do=_postpone, when=has_servers)
START_NETWORK = Step(
    name=uplink.START_NETWORK,
    title="Start its router and name server",
    do=_start_network,
    when=has_servers,
    on_cancel=_on_cancel,
    restores=True,
)
START_SERVERS = Step(
    name=uplink.START_SERVERS, title="Start its other servers", do=_start_others, when=has_servers
)
STEPS = (POSTPONE, START_NETWORK, START_SERVERS)

CHECK_RESTART = evolve(set_up.CHECK_RESTART, when=has_servers)
"""Packages that came after the join have missed the restart before it."""
