"""The hold on a guest that is off from its final backup until its node is back."""

from collections.abc import Iterable

from attrs import evolve

from provd.cluster.final_backup import commands
from provd.cluster.guests import temporary_options
from provd.cluster.guests.autostart import start_command
from provd.domain.activity import Event
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import Incomplete
from provd.domain.guests.final_backup import BackedUpGuest, backups_that_stay
from provd.domain.hosts import HostId
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.store import holds, operations, unfinished_steps
from provd.store.database import Db
from provd.store.guests import final_backup
from provd.store.json_columns import from_json, to_json


def put(db: Db, host_id: HostId, guest: BackedUpGuest) -> None:
    """Add or update a guest that has to come back."""
    FINAL_BACKUP.put(db, host_id, {str(guest.vmid): to_json(guest)}, replaces=True)


def remove(db: Db, host_id: HostId, vmids: Iterable[int]) -> None:
    FINAL_BACKUP.drop(db, host_id, set(map(str, vmids)))


def forget_outdated(db: Db, guests: Iterable[Guest]) -> None:
    """Forget the final backup of each guest that runs again, unless its host has an active operation.

    Such a guest has newer data, so provd must not restore that backup.
    """
    running = {guest.vmid for guest in guests if guest.status == "running"}
    for hold in holds.select(db, kind=final_backup.KIND):
        record = from_json(hold.original, BackedUpGuest)
        if record.backup and record.vmid in running and operations.active_on(db, hold.host_id) is None:
            put(db, hold.host_id, evolve(record, backup=""))


def _describe(db: Db, held: Holds) -> str:
    guests = final_backup.of(db, held.host_id).values()
    names = [f"{guest.label} (from {guest.backup})" if guest.backup else guest.label for guest in guests]
    return f"These guests still have to come back: {', '.join(names)}."


def _command(db: Db, held: Holds) -> str:
    guests = final_backup.of(db, held.host_id)
    start = start_command(held.node, [str(vmid) for vmid in sorted(guests) if guests[vmid].ran])
    return ". ".join(filter(None, (_restore_advice(db, held), start)))


def _restore_advice(db: Db, held: Holds) -> str:
    guests = final_backup.of(db, held.host_id).values()
    backups = ", ".join(f"{guest.label} from {guest.backup}" for guest in guests if guest.backup)
    return backups and f"If the system disk of {held.node} was erased, restore {backups}"


async def _start_again(context: Context, held: Holds) -> None:
    """End a running backup, and start the guests that ran. The node goes on with it if provd stops waiting.

    A guest that an earlier operation has found off stays listed, because its disks may be gone.
    """
    guests = context.store.read(lambda db: final_backup.of(db, held.host_id))
    failed = await commands.resume(context.run, guests.values(), starts=True)
    back = {vmid for vmid, guest in guests.items() if guest.ran or guest.since == context.run_name}
    back -= failed.keys()
    if note := backups_that_stay(guests[vmid] for vmid in sorted(back)):
        await context.report(Event.CLUSTER_UNDO, note)
    await context.app_state.change(lambda change: remove(change.db, held.host_id, back))
    for vmid in sorted(guests.keys() - failed.keys()):
        await temporary_options.undo(context.app_state, context.services.admin, vmid)
    if back != guests.keys():
        raise Incomplete(
            "; ".join(f"{guests[vmid].label} did not start: {why}" for vmid, why in failed.items())
        )


def _on_cancel(context: Context, held: Holds) -> str:
    guests = context.store.read(lambda db: final_backup.of(db, held.host_id))
    names = ", ".join(guest.label for guest in guests.values())
    return f"provd ends a running backup, and starts these guests again if they ran: {names}."


FINAL_BACKUP = HoldKind(
    name=final_backup.KIND,
    describe=_describe,
    command=_command,
    command_without_node=_restore_advice,
    release=_start_again,
    step=unfinished_steps.BRING_BACK,
    seconds=70,
    needs_node=True,
    on_cancel=_on_cancel,
    order=60,
)
