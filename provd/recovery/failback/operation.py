"""Returns the rescued guests of a host, or swaps their old volumes in. Only the owner starts it."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from provd.baremetal.protection import Protection
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, Conflict, DeadlinePassed, Invalid, Reason, SshFailed
from provd.domain.guests.guest_progress import GuestProgress, GuestStage
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Operation
from provd.domain.recovery.failback import RescuedGuest, ReturnOrders, UnusedVolume
from provd.domain.text.channels import see_old_volumes, use_button
from provd.operations.context import Context, Services
from provd.operations.definition import Definition, Phase
from provd.operations.step import Step, Undo
from provd.proxmox.read.probe import ClusterObservation
from provd.recovery.failback.choices import chosen
from provd.recovery.failback.execute import GuestFailback
from provd.recovery.failback.options import FailbackOptions
from provd.recovery.failback.suspend import CLIENT, SERVICE, GuestSuspension, pending, step_of
from provd.store.database import Db
from provd.store.guests import guest_progress, guests_away, infrastructure_guests, known_guests
from provd.store.host_changes import Change
from provd.store.host_os import config_backup
from provd.store.recovery import failback
from provd.store.unfinished_steps import guests_with_paused_replication


def resolve_orders(db: Db, host: Host, orders: ReturnOrders) -> ReturnOrders:
    """Validate the return orders, and return them with every guest and old volume named explicitly.

    Empty orders mean all rescued guests of the host. Raises `Invalid`, `NotFound` and `Conflict`.
    """
    name = host.hostname
    away = failback.of(db, host.id)
    if unknown := set(orders.guests) - away.keys():
        raise Invalid(f"guest {min(unknown)} does not wait for a return to {name}", "guests")
    old = chosen(failback.old_volumes(db, host.id), orders.use_old, name)
    if early := [unused.guest.label for unused in old if unused not in failback.unused_volumes(db, host.id)]:
        raise Conflict(f"return {early[0]} first, with `provd host return {name}`")
    if len({(unused.guest.vmid, unused.volume.key) for unused in old}) < len(old):
        raise Invalid("name only one old volume for each disk of a guest", "use_old")
    guests = orders.guests if orders.guests or old else tuple(away)
    return ReturnOrders(guests=guests, use_old=tuple(unused.volume.name for unused in old))


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: FailbackOptions
) -> None:
    """Store the orders and the guests' initial progress when a failback starts, and log it.

    Raises `Conflict` if there is nothing to return.
    """
    orders = resolve_orders(change.db, host, options.orders)
    if orders == ReturnOrders():
        raise Conflict(f"no rescued guest has to return to {host.hostname}")
    failback.put_orders(change.db, operation.id, orders)
    waiting = (GuestProgress(vmid, GuestStage.WAITING) for vmid in orders.guests)
    guest_progress.put(change.db, operation.id, *waiting)
    rescued = failback.of(change.db, host.id)
    names = ", ".join([*(rescued[vmid].label for vmid in orders.guests), *orders.use_old])
    message = f"{operation.noun} started by {operation.started_by}: {names}"
    change.note(NewActivity(event=Event.REPAIR_STARTED, message=message, host_id=host.id))


def _records(context: Context) -> dict[int, RescuedGuest]:
    """Return the records of the host's rescued guests, by ID."""
    return context.store.read(lambda db: failback.of(db, context.host_id))


async def _return_guest(context: Context, vmid: int, orders: ReturnOrders) -> Sequence[str]:
    """Carry out the orders for one guest: return it, swap in chosen old volumes, and resume replication.

    Return notes on what the guest lacks afterwards.
    """

    def unused_volumes() -> list[UnusedVolume]:
        """Read the guest's old volumes anew, because the failback can rename them and add others."""
        found = context.store.read(lambda db: failback.unused_volumes(db, context.host_id))
        return [unused for unused in found if unused.guest.vmid == vmid]

    wanted = {
        (unused.guest.at, unused.volume.key)
        for unused in unused_volumes()
        if any(map(unused.is_called, orders.use_old))
    }
    lacks: Sequence[str] = ()
    if (record := _records(context).get(vmid)) is not None:
        await GuestSuspension(context, vmid).put_back()
    await _protect_old_volumes(context, vmid)
    if record is not None and vmid in orders.guests and not record.is_swap:
        lacks = await GuestFailback(context, vmid).fail_back()
    if old := [unused for unused in unused_volumes() if (unused.guest.at, unused.volume.key) in wanted]:
        await GuestFailback(context, vmid).use_old(old)
    with suppress(ClusterFailed, SshFailed):  # The jobs stay listed, and the background job tries again.
        await context.services[ReplicationGuard].resume(vmid)
    return lacks


async def _protect_old_volumes(context: Context, vmid: int) -> None:
    """Protect the guest's old volumes from replication, or raise `ClusterFailed` if a job endangers them.

    Once the guest is back, each of its jobs can replicate onto them. Without a job, renaming them is enough.
    """
    services = context.services
    for node, error in (await services[ReplicationGuard].resume(vmid, returns_to_ha=False)).items():
        if node.lower() == context.host.hostname and (await ClusterObservation.read(services.admin)).jobs_of(
            vmid
        ):
            raise ClusterFailed(f"provd cannot protect its old volumes from replication: {error}")


def _former_guests(db: Db, host: Host) -> set[int]:
    """Return the guests that the host had before its rescue, and that provd is not going to return."""
    rescued = failback.of(db, host.id)
    if not rescued:
        return set()
    rescued_at = min(guest.at for guest in rescued.values())
    backups = (backup for backup in config_backup.history(db, host.id) if backup.taken_at <= rescued_at)
    former = set(next((backup.facts.guests for backup in backups), ()))
    former |= {vmid for name, vmid in guests_with_paused_replication(db) if name == host.hostname}
    return former - rescued.keys() - guests_away.of(db, host.id).keys()


async def _report_other_guests(context: Context) -> list[str]:
    """Log and return a warning for each guest of the host that is on another node, and was not rescued."""
    name = context.host.hostname
    former = context.store.read(lambda db: _former_guests(db, context.host))
    guests: Sequence[Guest] = context.store.read(known_guests.everyone)
    if former:
        with suppress(ClusterFailed):  # The return of each guest reports that.
            guests = await context.services.admin.guests(context.password, avoid="")
    warnings = [
        f"{guest.label} stays on {guest.node}, because HA or you have placed it there. To have it on {name}, "
        "migrate it in Proxmox VE."
        for guest in guests
        if guest.vmid in former and guest.node.lower() != name
    ]
    for warning in warnings:
        await context.report(Event.GUEST_STAYS, warning, Level.WARNING)
    return warnings


async def _return(context: Context) -> str:
    """Carry out the return orders guest by guest, and return the warnings as one text.

    Infrastructure guests and provd's own guest come last, because their restart can interrupt the work. If a
    guest fails, the others are still tried, and `ClusterFailed` is raised at the end.
    """
    read = context.store.read
    own = context.services[Protection].own_guest.last
    name = context.host.hostname
    orders = read(lambda db: failback.orders(db, context.operation.id))
    servers = read(infrastructure_guests.get)
    unused_volumes = read(lambda db: failback.unused_volumes(db, context.host_id))
    vmids = {
        *orders.guests,
        *(unused.guest.vmid for unused in unused_volumes if any(map(unused.is_called, orders.use_old))),
    }

    labels = {
        guest.vmid: guest.label
        for guest in (*(unused.guest for unused in unused_volumes), *_records(context).values())
    }

    async def show(vmid: int, stage: GuestStage, detail: str = "") -> None:
        """Store the guest's progress, if it is among those ordered to return."""
        if vmid in orders.guests:
            progress = GuestProgress(vmid, stage, detail=detail)
            await context.app_state.change(
                lambda change: guest_progress.put(change.db, context.operation.id, progress)
            )

    def return_order(vmid: int) -> tuple[bool, bool, int]:
        """Return a sort key: ordinary guests, then infrastructure guests, then provd's own guest."""
        is_own = own is not None and vmid == own.vmid
        return is_own, bool(servers.of_guest(vmid)), vmid

    for vmid in read(
        lambda db: pending(db, context.host_id)
    ):  # A failure undoes those of earlier returns too.
        for kind in (CLIENT, SERVICE):
            await kind.take(context, {}, step_of(vmid))
    problems = []
    warnings = await _report_other_guests(context) if orders.guests else []
    for vmid in sorted(vmids, key=return_order):
        label = labels.get(vmid, f"Guest {vmid}")
        await show(vmid, GuestStage.MOVING)
        try:
            if lacks := await _return_guest(context, vmid, orders):
                warnings.append(f"{label}: {' '.join(lacks)}")
                await context.report(Event.GUEST_WITHOUT_DISKS, warnings[-1], Level.WARNING)
            await show(vmid, GuestStage.DONE, " ".join(lacks))
        except (ClusterFailed, SshFailed, DeadlinePassed, Conflict) as exc:
            problems.append(f"{label}: {str(exc).removesuffix('.')}.")
            await context.report(Event.GUEST_STAYS, problems[-1], Level.WARNING)
            await show(vmid, GuestStage.FAILED, str(exc))
    if read(lambda db: failback.unused_volumes(db, context.host_id)):
        warnings.append(f"provd keeps old volumes until you choose: {see_old_volumes(name)}.")
    if problems:
        again = "Correct that, and try again."
        if orders.guests:
            stay = use_button("Rescued guests", name, f"`provd host return {name} --stay ID`")
            again += f" To let a guest stay, {stay}."
        raise ClusterFailed(" ".join(problems), advice=[*warnings, again])
    return " ".join(warnings)


async def _end_swaps(context: Context) -> None:
    """Forget the records of the guests that were only to get an old volume, and have no hold."""

    def write(change: Change) -> None:
        held = pending(change.db, context.host_id)
        for vmid, record in failback.of(change.db, context.host_id).items():
            if record.is_swap and vmid not in held:
                failback.forget(change.db, context.host_id, vmid)

    await context.app_state.change(write)


def _explain(context: Context, reason: Reason) -> Reason:
    """Add to a failure's reason what is still suspended, and the command that resumes it."""
    if not (left := context.store.read(lambda db: pending(db, context.host_id))):
        return reason
    name = context.host.hostname
    advice = f"To put that right, {use_button('Rescued guests', name, f'`provd host return {name}`')}."
    return evolve(reason, evidence=[*reason.evidence, *left.values()], advice=[*reason.advice, advice])


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield sentences that tell the owner what a cancellation of the failback leaves behind."""
    yield "A migration or restart that has begun continues in Proxmox VE."
    yield "The next return does what is left."


RETURN_RESCUED = Step(
    name="return_rescued",
    title="Return the rescued guests",
    do=_return,
    undo=Undo(_end_swaps, 5, is_harmless=True),
    on_cancel=_on_cancel,
)

FAILBACK = Definition(
    phases=[Phase(State.READY, RETURN_RESCUED.title, [RETURN_RESCUED])],
    options=FailbackOptions,
    on_start=_start,
    explain=_explain,
    names_unfinished_steps=False,
    warns=True,
)
