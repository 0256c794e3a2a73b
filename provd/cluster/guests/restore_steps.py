"""Lists what the guests of a replaced or rebuilt member need, and restores the chosen ones."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import evolve

from provd.baremetal import boot_steps
from provd.cluster.dead_node.guests import read_recoveries
from provd.cluster.guests.recheck import run_on_node
from provd.cluster.guests.restore_volumes.commands import settle_command
from provd.cluster.guests.run_orders import carry_out
from provd.cluster.guests.task_list import known_guests, record
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.recovery_options import GuestRecovery
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.read import guests as remains
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterView
from provd.store import steps
from provd.store.cluster import safeguards
from provd.store.database import Db
from provd.store.guests import final_backup, guest_orders
from provd.store.host_changes import Change
from provd.store.recovery import failback, replace

READ_SECONDS = 300.0

Volumes = Mapping[str, frozenset[str]]
"""By storage. One that cannot be listed is left out."""


def chosen(context: Context) -> list[GuestOrder]:
    """A guest that has sat out gets its final backup, unless the replacement names another one."""
    sitting = context.store.read(lambda db: final_backup.of(db, context.host_id))
    orders = {vmid: one.order for vmid, one in sitting.items() if one.order is not None}
    past = context.store.read(lambda db: replace.current(db, context.host_id))
    for one in past.restores if past else ():
        own = orders.get(one.vmid, GuestOrder(vmid=one.vmid, action=GuestAction.RESTORE))
        orders[one.vmid] = evolve(
            own, action=GuestAction.RESTORE, backup=one.backup or own.backup, start=one.start or own.starts
        )
    return list(orders.values())


def given_up(context: Context) -> frozenset[int]:
    """A retry or a repair takes them from the rebuild."""

    def read(db: Db) -> frozenset[int]:
        rebuild = (
            steps.last_planned(db, context.host_id, *boot_steps.NEW_SYSTEM_STEPS) or context.operation.id
        )
        return safeguards.of(db, rebuild).given_up

    return context.store.read(read)


async def list_discarded_guests(context: Context) -> None:
    """They get the same list and actions as after a replacement. Those need provd's SSH key."""
    vmids = ", ".join(map(str, sorted(context.safeguards.given_up)))
    if vmids and context.services.admin.key is not None:
        await context.mark_unfinished(
            RESTORE_GUESTS.name, f"These guests were given up, and have not been checked: {vmids}."
        )
        await context.include(RESTORE_GUESTS.name)


async def settled_recoveries(context: Context) -> Sequence[GuestRecovery]:
    """It waits for the restores of an earlier attempt, and lists the guests. Raises `ClusterFailed`."""
    for order in chosen(context):
        await context.run(settle_command(order.vmid))
    return await _list(context, adds=True)


def needs_of(found: GuestRecovery) -> tuple[int, ...]:
    """A guest that has a backup within reach does not fail with a server that may have a newer one."""
    if found.backup is None:
        return found.guest.waits_for
    return tuple(one.vmid for one in found.guest.disks_wait_for if one.vmid != found.guest.vmid)


def worth_trying(
    context: Context, orders: Sequence[GuestOrder], fates: Sequence[GuestRecovery]
) -> list[GuestOrder]:
    """Leave out the restores for which the plan had no backup, and the search has found none.

    No repair could finish them. Those guests stay on the list, and `RESTORE_GUESTS` reports the loss.
    """
    past = context.store.read(lambda db: replace.current(db, context.host_id))
    hoped_for = {restore.vmid for restore in (past.restores if past else ()) if restore.shown is None}
    lost = hoped_for.intersection(fate.guest.vmid for fate in fates if fate.guest.has_no_backup)
    return [order for order in orders if order.backup or order.vmid not in lost]


async def carry_out_in_order(
    context: Context, orders: Sequence[GuestOrder], fates: Sequence[GuestRecovery]
) -> list[str]:
    starting = {one.vmid for one in orders if one.start or one.action is GuestAction.START}
    needs = {one.guest.vmid: tuple(vmid for vmid in needs_of(one) if vmid in starting) for one in fates}
    return await carry_out(context, [evolve(one, after=needs.get(one.vmid, ())) for one in orders])


async def _restore(context: Context) -> str:
    tried = context.store.read(lambda db: final_backup.of(db, context.host_id))
    orders = [one for one in chosen(context) if one.vmid not in tried]
    try:
        fates = await settled_recoveries(context)
        problems = await carry_out_in_order(context, worth_trying(context, orders, fates), fates)
        fates = await _list(context, adds=False) if orders else fates
    except ClusterFailed as exc:
        message = f"provd could not look for the disks of its guests: {exc}"
        raise context.incomplete(Event.GUEST_WITHOUT_DISKS, message) from exc
    for one in fates:
        if not one.guest.is_whole and not one.guest.runs:
            message = f"guest {one.guest.vmid} keeps its configuration. {one.message}"
            await context.report(Event.GUEST_WITHOUT_DISKS, message, Level.WARNING)
        elif one.guest.start_obstacles and any(order.vmid == one.guest.vmid for order in orders):
            await context.report(
                Event.GUEST_NOT_STARTED, f"guest {one.guest.vmid}: {one.message}", Level.WARNING
            )
    if problems:
        raise context.incomplete(Event.GUEST_WITHOUT_DISKS, "; ".join(problems))
    tasks = context.store.read(lambda db: guest_orders.of(db, context.host_id))
    waiting = ", ".join(str(one.vmid) for one in tasks)
    said = f"these guests need attention: {waiting}" if waiting else "no guest needs attention"
    if context.store.read(lambda db: failback.of(db, context.host_id)):
        advice = f"its rescued guests stay where they are until `provd host return {context.host.hostname}`"
        await context.report(Event.GUEST_STAYS, advice)
        return f"{said}; {advice}"
    return said


async def _list(context: Context, *, adds: bool) -> Sequence[GuestRecovery]:
    view = await ClusterView.read(context.services.admin)
    if context.node not in view.online:
        raise ClusterFailed(f"{context.node} is not online in the cluster")
    others = context.store.read(lambda db: known_guests(db, context.host_id))
    others = {*others, *given_up(context)}
    fates = await read_recoveries(partial(run_on_node, context), view, context.node, others)
    await context.fleet.change(partial(_record, context, fates, given_up(context), adds=adds))
    return fates


def _record(
    context: Context, fates: Sequence[GuestRecovery], lost: frozenset[int], change: Change, *, adds: bool
) -> None:
    """Unless the node has died, a guest that is whole and was not given up is off on purpose."""
    has_died = replace.current(change.db, context.host_id) is not None
    for one in fates:
        is_hit = has_died or one.guest.vmid in lost or not (one.guest.is_whole or one.guest.has_moved)
        record(change, context.host_id, [one], adds=adds and is_hit)


async def read_guests_and_volumes(context: Context) -> tuple[Sequence[StoredGuest], Volumes]:
    with trio.move_on_after(READ_SECONDS):
        guests, volumes = await remains.read_guests(context.run, context.node), {}
        for storage in {one.storage for guest in guests for one in guest.disks} - {""}:
            with suppress(ClusterFailed):
                volumes[storage] = await remains.read_volumes(context.run, storage)
        return guests, volumes
    raise ClusterFailed(f"no response within {READ_SECONDS:.0f} s")


def missing_disks(guest: StoredGuest, volumes: Volumes) -> Sequence[Volume]:
    """Devices and bind mounts are not looked for."""
    return [one for one in guest.disks if one.storage and one.name not in volumes.get(one.storage, ())]


RESTORE_GUESTS = Step(name="restore_guests", title="Check and restore its guests", do=_restore)
