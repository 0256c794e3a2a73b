"""Starts the infrastructure guests of a replaced node before the steps that need them.

A guest can only start after the join, so those steps move behind it, and then work as in a repair. Only
routers and DNS servers start before apt, because the others may need a package.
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
from provd.domain.steps import Idle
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


def _names(*listed_steps: Step) -> tuple[str, ...]:
    return tuple(step.name for step in listed_steps)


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
"""The steps that can follow the start of routers and DNS servers, in that order."""


def _must_finish_apt(context: Context, name: str) -> bool:
    """Whether `name` is the step that updates a new system's packages, and has begun but not finished.

    It cannot be postponed: a system must not reboot or join before provd has seen the end of that update.
    """
    return (
        name == match_versions.MATCH_VERSIONS.name
        and context.has_temporary_key
        and context.has_unfinished(name)
    )


async def _postpone(context: Context) -> str:
    """Move the steps that need the host's stopped infrastructure guests behind the start of those guests.

    Downloads only move if the host is cut off from the internet without them.
    """
    if not (servers := uplink.dead_servers(context)):
        return Idle("none of its guests is a server")
    if context.has_unfinished(unfinished_steps.BRING_BACK):
        await context.app_state.change(
            lambda change: uplink.mark_servers_unfinished(change.db, context.host_id, servers)
        )
    reason = await uplink.why_no_uplink(context)
    wanted = {uplink.START_SERVERS}
    if reason:
        wanted |= {name for name in DOWNLOAD if not _must_finish_apt(context, name)}
    if reason or any(server.role not in NETWORK for server in servers):
        wanted |= set(_CLIENTS)
    names = [name for name in _LATE if name in wanted]
    await context.app_state.change(
        lambda change: steps.move(change.db, context.operation.id, names, START_NETWORK.name)
    )
    return f"{reason}, so its packages come after the join" if reason else "its packages need none of them"


async def postpone_downloads_if_offline(context: Context) -> bool:
    """Postpone the downloads until the guests have started, if the host has no working DNS.

    Returns whether it did. So no guest waits for the timeouts of apt. It only applies to an operation that
    plans to wait for the internet.
    """
    if not context.plans(uplink.AWAIT_INTERNET) or await uplink.resolves(context):
        return False
    late = (*DOWNLOAD, restore.COMPARE.name, ceph.WAIT_FOR_CEPH.name)
    names = [name for name in late if not _must_finish_apt(context, name)]

    def write(change: Change) -> None:
        """Mark the downloads as unfinished, and move their steps behind the step that catches up on them."""
        unfinished_steps.put(change.db, context.host_id, uplink.CATCH_UP, "Its downloads were postponed.")
        steps.include(change.db, context.operation.id, uplink.CATCH_UP)
        steps.move(change.db, context.operation.id, names, uplink.CATCH_UP)

    await context.app_state.change(write)
    return True


def plan_remaining_steps(context: Context, after: str, change: Change) -> None:
    """Plan the postponed, failed and unfinished set-up steps of the host right behind the step `after`.

    This also applies in a retry or a repair of the replacement.
    """
    db = change.db
    host_id = context.host_id
    operation_id = context.operation.id
    installation = steps.last_planned(db, host_id, *boot_steps.NEW_SYSTEM_STEPS) or operation_id
    wanted = {row.name for row in steps.of(db, installation)}
    done = steps.done_since(db, host_id, *boot_steps.NEW_SYSTEM_STEPS)
    due = (wanted - done) | unfinished_steps.steps(db, host_id)
    due |= {row.name for row in steps.not_done(db, operation_id)}
    if any(server.role in NETWORK for server in uplink.servers_of(db, host_id)):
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
    """Start the host's router and DNS server guests, and plan the steps that have waited for them.

    Raises `Incomplete` if one does not run and the host is still cut off.
    """
    if not (servers := uplink.dead_servers(context)):
        return Idle("there are none")
    await context.app_state.change(partial(plan_remaining_steps, context, START_NETWORK.name))
    vmids = {server.vmid for server in servers if server.role in NETWORK}
    if running := await _bring_up(context, vmids):
        await uplink.wait_for_uplink(context)
    await postpone_downloads_if_offline(context)
    if not vmids <= running and (reason := await uplink.why_no_uplink(context)):
        how = f"`provd host guests {context.host.hostname}`"
        raise context.incomplete(Event.GUEST_NOT_STARTED, f"{reason}. See {how}, and then repair the host")
    return _result(running)


async def _start_others(context: Context) -> str:
    """Start the host's infrastructure guests other than routers and DNS servers."""
    servers = uplink.dead_servers(context)
    return _result(
        await _bring_up(context, {server.vmid for server in servers if server.role not in NETWORK})
    )


def _result(running: Collection[int]) -> str:
    """Return the step's result text, which lists the IDs of the guests that run."""
    return (
        f"these guests run: {', '.join(map(str, sorted(running)))}" if running else "provd has none to start"
    )


async def _bring_up(context: Context, vmids: Collection[int]) -> set[int]:
    """Restore and start those of `vmids` that the plan has promised, after the guests that they need.

    It waits until they answer, and returns the IDs of those that run. Raises `Incomplete` if that fails.
    """
    if not vmids:
        return set()
    await context.services[MembershipLock].release(context.operation)  # Other hosts need not wait for this.
    replacement = context.store.read(lambda db: replace.current(db, context.host_id))
    backed_up = context.store.read(lambda db: final_backup.of(db, context.host_id))
    starts = [
        *(replacement.starts if replacement else ()),
        *(backup.vmid for backup in backed_up.values() if backup.ran),
    ]
    orders = {vmid: GuestOrder(vmid=vmid, action=GuestAction.START) for vmid in starts}
    orders |= {
        order.vmid: evolve(order, start=True)
        for order in restore_steps.chosen_orders(context)
        if order.vmid in orders
    }
    try:
        recoveries = await restore_steps.settled_recoveries(context)
        needed = _with_their_servers(orders.keys() & vmids, recoveries)
        due = restore_steps.worth_trying(
            context, [order for order in orders.values() if order.vmid in needed], recoveries
        )
        if problems := await restore_steps.carry_out_in_order(context, due, recoveries):
            raise ClusterFailed("; ".join(problems))
    except ClusterFailed as exc:
        raise context.incomplete(
            Event.GUEST_NOT_STARTED, f"its infrastructure guests are not all back: {exc}"
        ) from exc
    # `carry_out` has only waited for the servers that it has started and recognized.
    started = {order.vmid for order in due}
    running = (
        started | {recovery.guest.vmid for recovery in recoveries if recovery.guest.runs}
    ).intersection(vmids)
    unasked = running - {
        recovery.guest.vmid
        for recovery in recoveries
        if recovery.guest.serves and recovery.guest.vmid in started
    }
    awaited = [server for server in uplink.dead_servers(context) if server.vmid in unasked]
    for silence in filter(None, await each(partial(wait_until_answers, context.run), awaited)):
        await context.report(Event.OPERATION_WAITS, silence, Level.WARNING)
    return running


def _with_their_servers(vmids: Iterable[int], recoveries: Sequence[GuestRecovery]) -> set[int]:
    """Return `vmids` and the guests that they need, directly or not, as far as they still wait for recovery.

    Guests that run, or that are on another node by now, are left out.
    """
    waiting = {
        recovery.guest.vmid: restore_steps.needed_guests(recovery)
        for recovery in recoveries
        if not (recovery.guest.runs or recovery.guest.has_moved)
    }
    needed = set(vmids)
    while more := {server for vmid in needed for server in waiting.get(vmid, ())} - needed:
        needed |= more
    return needed.intersection(waiting)


def needing_uplink(step: Step) -> Step:
    """Wrap a step of `DOWNLOAD` so that it raises `Incomplete` while the host's router or DNS is down."""

    async def do(context: Context) -> str | None:
        """Run the step, or raise `Incomplete` if the host is cut off and no begun update must finish."""
        if not _must_finish_apt(context, step.name) and (reason := await uplink.why_no_uplink(context)):
            raise Incomplete(reason)
        return await step.do(context)

    return evolve(step, do=do)


def has_servers(situation: Situation) -> bool:
    """Whether the operation has infrastructure guests of the host to start, such as a router."""
    if (backup_plan := situation.options.safeguards.final_backup_plan) is not None:
        return any(guest.serves for guest in backup_plan.guests or ())
    if unfinished_steps.BRING_BACK in situation.unfinished:
        return True
    if isinstance(situation.options, RebuildOptions) and situation.options.starts_servers is not None:
        return situation.options.starts_servers
    return has_unfinished_servers(situation)


def has_unfinished_servers(situation: Situation) -> bool:
    """Whether one of the steps that start the host's infrastructure guests is unfinished."""
    return not situation.unfinished.isdisjoint(_names(*STEPS))


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield what a cancellation means for infrastructure guests whose start is unfinished."""
    if context.has_unfinished(START_NETWORK.name) or context.has_unfinished(START_SERVERS.name):
        yield "A restore that has begun continues in Proxmox VE. A repair does what still needs its servers."


POSTPONE = Step(name="postpone_clients", title="Check what needs its guests", do=_postpone, when=has_servers)
START_NETWORK = Step(
    name=uplink.START_NETWORK,
    title="Start its router and DNS server",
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
"""The reboot check for packages that came after the join, and so have missed the reboot before it."""
