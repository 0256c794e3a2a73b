"""Shuts down the guests that stay on a node, backs them up, and verifies that before the node leaves."""

from collections.abc import Mapping
from functools import partial
from hashlib import sha256

from attrs import evolve

from provd.cluster.drain import shutdown
from provd.cluster.final_backup import commands, hold
from provd.cluster.guests import temporary_options
from provd.cluster.guests.recheck import run_on_node
from provd.cluster.guests.stalls import reporting_stall
from provd.cluster.guests.transfer_progress import BACKUP_PROBE
from provd.cluster.ok_to_stop.gate import Gate
from provd.domain.activity import Event, Level
from provd.domain.errors import CannotInstall, ClusterFailed, SshFailed
from provd.domain.guests.final_backup import BackedUpGuest, FinalBackupPlan
from provd.domain.hosts import OperationId
from provd.domain.text.wording import listed
from provd.operations.context import Context
from provd.operations.step import Situation, Step
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guests import Run, StoredGuest
from provd.proxmox.read.placement import resources
from provd.store import operations
from provd.store.guests import final_backup


class GuestChanged(CannotInstall):
    """provd has seen that a guest has started, arrived or changed since its checks. No read has failed."""


class _Changed(ClusterFailed):
    """The cause of `GuestChanged`."""


def is_planned(situation: Situation) -> bool:
    """Whether the operation keeps guests on the node and makes final backups of them."""
    return situation.options.safeguards.final_backup_plan is not None


def recorded(context: Context) -> Mapping[int, BackedUpGuest]:
    """Return the stored final backup records of the host's guests, by guest ID."""
    return context.store.read(lambda db: final_backup.of(db, context.host_id))


def _plan(context: Context) -> FinalBackupPlan:
    """Return the operation's plan for final backups, or an empty one."""
    return context.safeguards.final_backup_plan or FinalBackupPlan()


async def _take_from_ha(context: Context) -> str:
    """Make HA ignore the services of the guests that stay on the node.

    HA would also recover a stopped service of a node that is gone, and leave its disks behind.
    """
    vmids = {guest.vmid for guest in _plan(context).guests or ()}
    services = await context.services.admin.services_on(context.node, None)
    staying = [
        service
        for service in services
        if service.vmid in vmids and service.state not in ("disabled", "ignored")
    ]
    return await shutdown.take_from_ha(context, staying)


async def _back_up_all(context: Context) -> str:
    """Shut down and back up each planned guest, and return the backups as text. Raises `CannotInstall`.

    They go one after the other, so that a failure comes early and infrastructure guests run as long as
    possible.
    """
    for planned in _plan(context).guests or ():
        if planned.vmid not in recorded(context):
            await context.services[Gate].wait_for_tasks(context)
        try:
            await _back_up(context, _with_earlier_attempt(context, planned))
        except (ClusterFailed, SshFailed) as exc:
            raise _abort_error(context, planned, exc) from exc
    return (
        ", ".join(guest.backup for guest in recorded(context).values() if guest.backup)
        or "none needs a backup"
    )


def _with_earlier_attempt(context: Context, planned: BackedUpGuest) -> BackedUpGuest:
    """Return the planned guest, merged with what an earlier attempt has recorded about it and its backup.

    After a failed installation, its earlier backup is all that is left of it.
    """
    if (old := recorded(context).get(planned.vmid)) is None:
        return evolve(planned, since=context.run_name)
    return evolve(
        planned,
        since=old.since,
        ran=old.ran,
        backup=old.backup,
        backed_up_in=old.backed_up_in,
        last_start=old.last_start,
    )


async def _back_up(context: Context, backed_up_guest: BackedUpGuest) -> None:
    """Shut one guest down, back up the volumes that will be erased, and verify and protect the backup.

    It makes no backup if nothing is erased, or if an earlier one is still current or cannot be made again.
    """
    plan = _plan(context)
    runs = await guest_reader.is_running(context.ask, backed_up_guest.kind, backed_up_guest.vmid)
    if runs:
        backed_up_guest = evolve(backed_up_guest, ran=True, backup="")
    await _save(context, backed_up_guest)
    if runs:
        await context.report(Event.GUEST_STAYS, f"{backed_up_guest.label} shuts down until its node is back")
    await commands.shut_down(context.run, backed_up_guest)
    await temporary_options.undo(context.app_state, context.services.admin, backed_up_guest.vmid)
    guest = await _read_unchanged(context, backed_up_guest)
    if not backed_up_guest.erased:
        return
    last_start = await commands.read_last_start(context.ask, guest)
    if (
        backed_up_guest.backup
        and last_start in ("", backed_up_guest.last_start)
        and not await _can_renew(context, backed_up_guest, guest)
    ):
        return
    await _save(context, evolve(backed_up_guest, backup=""))
    await context.report(Event.OPERATION_WAITS, f"backing up {backed_up_guest.label} to {plan.storage}")
    attempt = sha256(f"{context.run_name} {last_start}".encode()).hexdigest()[:16]
    await temporary_options.record(context, guest.vmid, commands.options_for(guest, backed_up_guest.erased))
    async with reporting_stall(context, context.ask, BACKUP_PROBE, f"the backup of {backed_up_guest.label}"):
        volume = await commands.back_up(context.run, guest, backed_up_guest.erased, plan.storage, attempt)
    await temporary_options.undo(context.app_state, context.services.admin, guest.vmid)
    await context.report(Event.OPERATION_WAITS, f"verifying {volume} on {plan.reader}")
    await commands.require_complete(_reader(context), guest, backed_up_guest.erased, volume)
    await commands.read_through(_reader(context), volume)
    try:
        await commands.protect(context.ask, context.node, volume)
    except ClusterFailed as exc:
        await context.report(
            Event.GUEST_STAYS, f"{volume} is not protected from pruning: {exc}", Level.WARNING
        )
    await _save(
        context, evolve(backed_up_guest, backup=volume, backed_up_in=context.run_name, last_start=last_start)
    )


async def _can_renew(context: Context, backed_up_guest: BackedUpGuest, guest: StoredGuest) -> bool:
    """Whether the guest's backup is from an earlier operation, and the volumes for a new one still exist.

    Since that operation, its volumes can have changed without a start that the node still lists.
    """
    if backed_up_guest.backed_up_in == context.run_name:
        return False
    erased = [disk for disk in guest.disks if disk.key in backed_up_guest.erased]
    return all([disk.name in await _volumes(context, backed_up_guest, disk.storage) for disk in erased])


async def _volumes(context: Context, backed_up_guest: BackedUpGuest, storage: str) -> frozenset[str]:
    """Return the volumes on a storage of the node, or none if it is inactive after a failed installation.

    A failed installation can lack the whole storage. Any other failure says nothing about its volumes, and
    raises `ClusterFailed`.
    """
    try:
        return await guest_reader.read_volumes(context.ask, storage)
    except ClusterFailed as exc:
        failure = exc
    first = OperationId(int((backed_up_guest.backed_up_in or backed_up_guest.since).partition("-")[0]))
    if context.store.read(lambda db: operations.has_installed_since(db, context.host_id, first)):
        try:
            await resources.read_free_space(context.ask, storage)
        except resources.Inactive:
            return frozenset()
    raise ClusterFailed(f"{storage} does not list its volumes ({failure})") from failure


def _reader(context: Context) -> Run:
    """Return a function that runs commands on the node that verifies the backups."""
    return partial(run_on_node, context, _plan(context).reader)


async def _save(context: Context, backed_up_guest: BackedUpGuest) -> None:
    await context.app_state.change(lambda change: hold.put(change.db, context.host_id, backed_up_guest))


async def _read_unchanged(context: Context, backed_up_guest: BackedUpGuest) -> StoredGuest:
    """Read the guest's configuration.

    Raises `ClusterFailed` if its node or volumes changed since the checks.
    """
    found = await guest_reader.read_guests(context.ask, "", [backed_up_guest.vmid])
    if [guest.node for guest in found] != [context.node]:
        raise _Changed(f"it is no longer on {context.node}")
    if changed := sorted({*found[0].config.data_locations} ^ {*backed_up_guest.uses}):
        raise _Changed(f"this has changed since the checks: {', '.join(changed)}")
    return found[0]


async def verify_final_backups(context: Context, *, opens_backups: bool = True) -> None:
    """Verify that no guest has changed or started since its final backup. Raises `CannotInstall`.

    With `opens_backups`, also verify that each backup is complete. This runs at the gate, when all
    infrastructure guests of the node are off. provd can stop after the gate, so the step that disables the
    node checks the guests once more.
    """
    for planned in _plan(context).guests or ():
        record = recorded(context).get(planned.vmid, planned)
        try:
            guest = await _read_unchanged(context, record)
            if not record.erased:
                continue
            if opens_backups:
                await commands.require_complete(_reader(context), guest, record.erased, record.backup)
            has_started = await commands.read_last_start(context.ask, guest) not in ("", record.last_start)
            if has_started or await guest_reader.is_running(context.ask, record.kind, record.vmid):
                raise _Changed("it was started after its backup")
        except (ClusterFailed, SshFailed) as exc:
            raise _abort_error(context, record, exc) from exc


async def require_guests_off(context: Context) -> None:
    """Raise `CannotInstall` if a guest has started or arrived on the node since the ok-to-stop gate.

    Discarded guests do not count. provd can have stopped since the gate. Also raises `ClusterFailed`.
    """
    await verify_final_backups(context, opens_backups=False)
    safeguards = context.safeguards
    changed = [
        guest.label
        for guest in await context.services.admin.guests(context.password, avoid=context.avoided_node)
        if guest.node == context.node and guest.vmid not in safeguards.discarded
        if guest.status == "running"
        or (safeguards.stayed is not None and guest.vmid not in safeguards.stayed)
    ]
    if changed:
        raise GuestChanged(
            f"{context.node} keeps running, because these guests have started or arrived since the last "
            f"check: {listed(changed)}.",
            advice=[f"Start the {context.operation.noun} again."],
        )


def _abort_error(context: Context, backed_up_guest: BackedUpGuest, exc: Exception) -> CannotInstall:
    """Return the error that ends the operation because of this guest, before anything is erased."""
    return (GuestChanged if isinstance(exc, _Changed) else CannotInstall)(
        f"Nothing was erased, and {context.node} stays in the cluster. {backed_up_guest.label}: {exc}",
        advice=["Remove the cause, or choose another storage for the backups. Then start again."],
    )


TAKE_FROM_HA = evolve(shutdown.LEAVE_HA, do=_take_from_ha, when=is_planned)
BACK_UP_GUESTS = Step(
    name="back_up_guests",
    title="Shut down and back up the guests that stay",
    do=_back_up_all,
    when=is_planned,
)
