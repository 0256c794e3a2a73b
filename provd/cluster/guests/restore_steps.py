"""Lists what the guests of a replaced or rebuilt node need, and restores the chosen ones."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial

from attrs import evolve

from provd.baremetal import boot_steps
from provd.cluster.dead_node.guests import read_recoveries
from provd.cluster.guests.recheck import run_on_node
from provd.cluster.guests.restore_volumes.commands import settle_command
from provd.cluster.guests.run_orders import carry_out
from provd.cluster.guests.task_list import is_settled, known_guests, record
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed
from provd.domain.guests.data_sources import awaited_servers
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.recovery_options import GuestRecovery
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterObservation
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, reading
from provd.store import steps
from provd.store.cluster import safeguards
from provd.store.database import Db
from provd.store.guests import final_backup, guest_orders
from provd.store.host_changes import Change
from provd.store.recovery import failback, replace

KEEPS_CONFIGURATION = "keeps its configuration."

Volumes = Mapping[str, frozenset[str]]
"""The volume IDs by storage. A storage that cannot be listed is left out."""


def chosen_orders(context: Context) -> list[GuestOrder]:
    """Return the orders for guests that have a final backup, or that the replacement restores.

    A guest gets its final backup, unless a later replacement names another one.
    """
    backed_up = context.store.read(lambda db: final_backup.of(db, context.host_id))
    orders = {vmid: guest.order for vmid, guest in backed_up.items() if guest.order is not None}
    past = context.store.read(lambda db: replace.current(db, context.host_id))
    for restore in past.restores if past else ():
        if (guest := backed_up.get(restore.vmid)) is not None and _is_newer(context, guest):
            continue
        own = orders.get(restore.vmid, GuestOrder(vmid=restore.vmid, action=GuestAction.RESTORE))
        orders[restore.vmid] = evolve(
            own,
            action=GuestAction.RESTORE,
            backup=restore.backup or own.backup,
            start=restore.start or own.starts,
        )
    return list(orders.values())


def _is_newer(context: Context, guest: BackedUpGuest) -> bool:
    """Whether the guest was shut down for its final backup after the host's last replacement."""
    operation_id = int((guest.backed_up_in or guest.since).partition("-")[0] or 0)
    return context.store.read(lambda db: replace.current(db, context.host_id, after=operation_id)) is None


def discarded(context: Context) -> frozenset[int]:
    """Return the IDs of the guests that the owner has discarded.

    A retry or repair takes them from the rebuild.
    """

    def read(db: Db) -> frozenset[int]:
        rebuild = (
            steps.last_planned(db, context.host_id, *boot_steps.NEW_SYSTEM_STEPS) or context.operation.id
        )
        return safeguards.of(db, rebuild).discarded

    return context.store.read(read)


async def list_discarded_guests(context: Context) -> None:
    """Add the step that checks and lists the discarded guests to the operation, if there are any.

    They get the same list and actions as after a replacement. Those need provd's SSH key.
    """
    vmids = ", ".join(map(str, sorted(context.safeguards.discarded)))
    if vmids and context.services.admin.key is not None:
        await context.mark_unfinished(
            RESTORE_GUESTS.name, f"These guests were discarded, and have not been checked: {vmids}."
        )
        await context.include(RESTORE_GUESTS.name)


async def settled_recoveries(context: Context) -> Sequence[GuestRecovery]:
    """Wait for the restores of an earlier attempt, update the task list, and return the recovery options.

    Raises `ClusterFailed`.
    """
    for order in chosen_orders(context):
        await context.run(settle_command(order.vmid))
    return await _list(context, adds=True)


def needed_guests(recovery: GuestRecovery) -> tuple[int, ...]:
    """Return the IDs of the infrastructure guests that must run before this guest can be recovered.

    A guest that has a backup within reach does not fail with a server that may have a newer one.
    """
    if recovery.backup is None:
        return awaited_servers(recovery.guest)
    return tuple(
        server.vmid for server in recovery.guest.disks_wait_for if server.vmid != recovery.guest.vmid
    )


def worth_trying(
    context: Context, orders: Sequence[GuestOrder], recoveries: Sequence[GuestRecovery]
) -> list[GuestOrder]:
    """Leave out the restores for which the plan had no backup, and the search has found none.

    No repair could finish them. Those guests stay on the list, and `RESTORE_GUESTS` reports the loss.
    """
    past = context.store.read(lambda db: replace.current(db, context.host_id))
    hoped_for = {restore.vmid for restore in (past.restores if past else ()) if restore.shown is None}
    lost = hoped_for.intersection(
        recovery.guest.vmid for recovery in recoveries if recovery.guest.has_no_backup
    )
    return [order for order in orders if order.backup or order.vmid not in lost]


async def carry_out_in_order(
    context: Context, orders: Sequence[GuestOrder], recoveries: Sequence[GuestRecovery]
) -> list[str]:
    """Carry out the orders, each after the infrastructure guests that it needs, and return the failures."""
    starting = {order.vmid for order in orders if order.start or order.action is GuestAction.START}
    needs = {
        recovery.guest.vmid: tuple(vmid for vmid in needed_guests(recovery) if vmid in starting)
        for recovery in recoveries
    }
    return await carry_out(context, [evolve(order, after=needs.get(order.vmid, ())) for order in orders])


async def _restore(context: Context) -> str:
    """Restore the chosen guests of the node, warn of those that still lack disks, and return a summary."""
    tried = context.store.read(lambda db: final_backup.of(db, context.host_id))
    orders = [order for order in chosen_orders(context) if order.vmid not in tried]
    try:
        recoveries = await settled_recoveries(context)
        problems = await carry_out_in_order(context, worth_trying(context, orders, recoveries), recoveries)
        recoveries = await _list(context, adds=False) if orders else recoveries
    except ClusterFailed as exc:
        message = f"provd could not look for the disks of its guests: {exc}"
        raise context.incomplete(Event.GUEST_WITHOUT_DISKS, message) from exc
    for recovery in recoveries:
        if not recovery.guest.is_whole and not recovery.guest.runs:
            message = f"{recovery.guest.label} {KEEPS_CONFIGURATION} {recovery.message}"
            await context.report(Event.GUEST_WITHOUT_DISKS, message, Level.WARNING)
        elif recovery.guest.start_obstacles and any(order.vmid == recovery.guest.vmid for order in orders):
            await context.report(
                Event.GUEST_NOT_STARTED, f"{recovery.guest.label}: {recovery.message}", Level.WARNING
            )
    if problems:
        raise context.incomplete(Event.GUEST_WITHOUT_DISKS, "; ".join(problems))
    tasks = context.store.read(lambda db: guest_orders.of(db, context.host_id))
    waiting = ", ".join(str(task.vmid) for task in tasks)
    summary = f"these guests need attention: {waiting}" if waiting else "no guest needs attention"
    if context.store.read(lambda db: failback.of(db, context.host_id)):
        advice = f"its rescued guests stay where they are until `provd host return {context.host.hostname}`"
        await context.report(Event.GUEST_STAYS, advice)
        return f"{summary}; {advice}"
    return summary


async def _list(context: Context, *, adds: bool) -> Sequence[GuestRecovery]:
    """Read the recovery options of the node's guests, update the task list, and return them.

    Without `adds`, no guest is added to the list.
    """
    view = await ClusterObservation.read(context.services.admin)
    if context.node not in view.online:
        raise ClusterFailed(f"{context.node} is not online in the cluster")
    others = context.store.read(lambda db: known_guests(db, context.host_id))
    others = {*others, *discarded(context)}
    recoveries = await read_recoveries(partial(run_on_node, context), view, context.node, others)
    await context.app_state.change(partial(_record, context, recoveries, discarded(context), adds=adds))
    return recoveries


def _record(
    context: Context, recoveries: Sequence[GuestRecovery], lost: frozenset[int], change: Change, *, adds: bool
) -> None:
    """Update the host's task list from these recovery options. With `adds`, affected guests are added.

    Unless the node has died, a guest that has all its disks and was not discarded is off on purpose.
    """
    past = replace.current(change.db, context.host_id)
    has_died = past is not None
    stopped = {restore.vmid for restore in (past.restores if past else ()) if restore.was_off}
    for recovery in recoveries:
        is_hit = (
            has_died
            or recovery.guest.vmid in lost
            or not (recovery.guest.is_whole or recovery.guest.has_moved)
        )
        record(
            change, context.host_id, [recovery], adds=adds and is_hit, were_off=past.stopped if past else ()
        )
        for task in guest_orders.of(change.db, context.host_id, recovery.guest.vmid):
            if is_settled(recovery, task, stopped):
                guest_orders.remove(change.db, context.host_id, task.vmid)


async def read_guests_and_volumes(context: Context) -> tuple[Sequence[StoredGuest], Volumes]:
    """Return the node's guests, and the volumes on the storages of their disks. Raises `ClusterFailed`."""
    with reading(context.node, "its guests and volumes", silence=RETRY_LOGIN_SECONDS):
        guests = await guest_reader.read_guests(context.run, context.node)
        volumes = {}
        for storage in {disk.storage for guest in guests for disk in guest.disks} - {""}:
            with suppress(ClusterFailed):
                volumes[storage] = await guest_reader.read_volumes(context.run, storage)
        return guests, volumes


def missing_disks(guest: StoredGuest, volumes: Volumes) -> Sequence[Volume]:
    """Return the guest's disks that are not among the `volumes`. Devices and bind mounts are not checked."""
    return [disk for disk in guest.disks if disk.storage and disk.name not in volumes.get(disk.storage, ())]


RESTORE_GUESTS = Step(name="restore_guests", title="Check and restore its guests", do=_restore)
