"""The operation that starts or restores the chosen guests of a host. The host itself may be dead."""

from collections.abc import Collection, Iterator
from functools import partial

from attrs import evolve

from provd.cluster.dead_node import confirmation
from provd.cluster.guests import unfinished
from provd.cluster.guests.run_orders import carry_out
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import ClusterFailed, Conflict, Invalid, SshFailed
from provd.domain.guests.guest_orders import Finding, GuestAction, GuestOrder
from provd.domain.guests.guest_progress import NOT_RESCUED, GuestProgress, GuestStage
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Operation
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.wording import capitalized, guest_label, listed
from provd.operations.context import Context, Services
from provd.operations.definition import Definition, Phase
from provd.operations.step import Step
from provd.recovery.rescue.lower_votes import lower_votes
from provd.recovery.rescue.options import RescueOptions
from provd.store.cluster import signs_of_life
from provd.store.database import Db
from provd.store.guests import guest_orders, guest_progress, known_guests
from provd.store.host_changes import Change
from provd.store.recovery import discarded_old_data


def check_orders(db: Db, host: Host, options: RescueOptions) -> list[GuestOrder]:
    """Return the orders whose guests do not run already.

    Raises `Invalid` for empty or duplicate orders. Raises `Conflict` if an action is not possible, or if
    another rescue is still restoring onto the target.
    """
    orders = options.orders
    is_empty = not (orders.guests or orders.lower_expected_votes or orders.keep_old_data or options.discarded)
    if is_empty or len({order.vmid for order in orders.guests}) < len(orders.guests):
        raise Invalid("name at least one guest, and each only once", "guests")
    findings = {task.vmid: task.finding for task in guest_orders.of(db, host.id)}
    receiving = guest_progress.receiving(db)
    running = {guest.vmid for guest in options.already_running}
    pending = [order for order in orders.guests if order.vmid not in running]
    for order in pending:
        if not order.target:
            _require_offered(host, order, findings.get(order.vmid))
        elif order.action is GuestAction.RESTORE and order.target.lower() in receiving:
            raise Conflict(
                f"another rescue still fills {order.target}, so its free space is unknown. Wait for its end, "
                f"or choose another node for {known_guests.label(db, order.vmid)}"
            )
    return pending


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: RescueOptions
) -> None:
    """Check the guest orders when the operation starts, and store them with their initial progress."""
    orders = options.orders
    pending = check_orders(change.db, host, options)
    guest_orders.put_orders(change.db, operation.id, orders)
    discarded_old_data.forget(change.db, host.id, orders.keep_old_data)
    discarded_old_data.add(change.db, host.id, options.discarded)
    waiting = (GuestProgress(order.vmid, GuestStage.WAITING, order.target) for order in pending)
    guest_progress.put(change.db, operation.id, *waiting, *options.already_running, *options.stay_behind)
    message = f"{operation.noun} started by {operation.started_by}: {'; '.join(_work(change.db, options))}"
    change.note(NewActivity(event=Event.REPAIR_STARTED, message=message, host_id=host.id))


_CLAUSES = {
    GuestAction.START: "starting {}",
    GuestAction.REPLICA: "starting {} from its replica",
    GuestAction.RESTORE: "restoring {} from a backup",
    GuestAction.RESCUE: "moving {} to another node",
}


def _work(db: Db, options: RescueOptions) -> Iterator[str]:
    """Yield a clause for each thing that the owner has ordered."""
    orders = options.orders
    if orders.lower_expected_votes and not orders.guests:
        yield "lowering the expected votes"
    for order in orders.guests:
        yield _CLAUSES[order.action].format(known_guests.label(db, order.vmid))
    for verb, vmids in (("keeping", orders.keep_old_data), ("discarding", options.discarded)):
        if vmids:
            yield f"{verb} the old data of {known_guests.labels(db, vmids)}"


def _require_offered(host: Host, order: GuestOrder, finding: Finding | None) -> None:
    """Raise `Conflict` unless the guest is on the host's task list and the ordered action is possible."""
    if finding is None:
        raise Conflict(f"guest {order.vmid} is not on the list of {host.hostname}")
    if not finding.accepts(order.action, order.backup):
        rescue = "" if finding.is_node_online else f" Use `provd host rescue {finding.node.lower()}`."
        label = guest_label(finding.kind, order.vmid, finding.name)
        raise Conflict(f"“{order.action}” is not possible for {label}. {finding.message}{rescue}")


async def _recover(context: Context) -> str:
    """Lower the expected votes if ordered, and start or restore the ordered guests.

    Returns a warning about the guests that stay as the confirmed plan has said, or run on their node again.
    Raises `ClusterFailed` at the end if any other guest has failed or stays behind.
    """
    read = context.store.read
    operation = context.operation.id
    orders = read(lambda db: guest_orders.orders(db, operation))
    declared_off = orders.old_system_is_off and confirmation.is_recent(context.operation)
    if orders.lower_expected_votes:
        is_off = declared_off and not await confirmation.why_ended(context)
        await lower_votes(context, declared_off=is_off)
    ordered = [order.vmid for order in orders.guests]
    if ordered:  # Their restores can take hours. The second call reports what fails here.
        await _keep_old_data(context, set(orders.keep_old_data).difference(ordered))
    problems = await carry_out(context, orders.guests, declared_off=declared_off)
    problems += await _keep_old_data(context, orders.keep_old_data)
    rescued = {order.vmid for order in orders.guests if order.target}
    await context.app_state.change(partial(_mark_unmoved, context, rescued))
    advice = [_next_step(context)] if problems and rescued else []
    progress = read(lambda db: guest_progress.of(db, operation))
    labels = read(lambda db: {guest.vmid: known_guests.label(db, guest.vmid) for guest in progress})
    labels |= {task.vmid: task.label for task in read(lambda db: guest_orders.of(db, context.host_id))}
    for guest in progress:
        if guest.vmid not in ordered and guest.stage is not GuestStage.STAYS:
            problems.append(f"{labels[guest.vmid]} stays behind: {guest.detail.removesuffix('.')}")
    if problems:
        done = ", ".join(labels[guest.vmid] for guest in progress if guest.stage is GuestStage.DONE)
        good = f"These guests are done: {done}. " if done else ""
        raise ClusterFailed(f"{good}{capitalized('; '.join(problems))}.", advice=advice)
    staying = {guest.vmid for guest in progress if guest.stage is GuestStage.STAYS}
    names = listed([labels[vmid] for vmid in sorted(staying)])
    return NOT_RESCUED.format(names) if staying else ""


def _mark_unmoved(context: Context, rescued: Collection[int], change: Change) -> None:
    """Mark each guest of a rescue that has never left its node as staying, instead of done."""
    unmoved = (
        evolve(guest, stage=GuestStage.STAYS, detail=f"{context.node} is online again, so it stays there")
        for guest in guest_progress.of(change.db, context.operation.id)
        if guest.vmid in rescued and (guest.stage, guest.node) == (GuestStage.DONE, context.node)
    )
    guest_progress.put(change.db, context.operation.id, *unmoved)


def _next_step(context: Context) -> str:
    """Return the advice after a failed rescue. It repeats no confirmation: each ends with its operation."""
    name = context.host.hostname
    if context.store.read(lambda db: signs_of_life.is_recorded(db, context.operation)):
        return (
            f"{name} has run again. If it is online, `provd host return {name}` brings back the guests that "
            f"have left it. Otherwise switch it off, and run `provd host rescue {name}`."
        )
    return f"To do what is left, run `provd host rescue {name}`."


async def _keep_old_data(context: Context, vmids: Collection[int]) -> list[str]:
    """Keep the old data of those guests that have left the dead node, and return the problems."""
    if not vmids:
        return []
    guard = context.services[ReplicationGuard]
    node = context.node
    try:
        await guard.keep_old_data(context.host, vmids)
        jobs = await context.services.admin.replication_jobs(None, avoid=node)
    except (ClusterFailed, SshFailed) as exc:
        return [f"replication can still overwrite old data on {node} ({exc})"]
    progress = context.store.read(lambda db: guest_progress.of(db, context.operation.id))
    unmoved = {guest.vmid for guest in progress if guest.stage is not GuestStage.DONE or guest.node == node}
    exposed = {job.guest for job in jobs if job.target.lower() == node.lower()}
    labels = context.store.read(lambda db: {vmid: known_guests.label(db, vmid) for vmid in vmids})
    return [
        f"provd has not kept the old data of {labels[vmid]}. If {node} is off, leave it off and try again"
        for vmid in vmids
        if vmid in exposed or not (vmid in unmoved or guard.has_paused_jobs(vmid))
    ]


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield sentences that tell the owner what a cancellation of this step leaves behind."""
    yield "A restore or a start that has begun continues in Proxmox VE."
    if context.has_unfinished(unfinished.SETTLE_RESCUE.name):
        yield f"If such a restore fails, its guest goes back to {context.node}."
        yield "Its HA service and its replication jobs, if it has any, stay disabled."
    yield f"The old data of a replicated guest may not be kept yet. {MAY_STAY_OFF}."
    yield "Guests that do not run stay on the list."


# It fails instead of leaving an unfinished step, because the task list has what is left to do.
RECOVER_GUESTS = Step(
    name="recover_guests",
    title="Start or restore the guests",
    do=_recover,
    undo=unfinished.UNDO,
    on_cancel=_on_cancel,
)

RESCUE = Definition(
    phases=[Phase(State.READY, "Start or restore the guests", [RECOVER_GUESTS])],
    options=RescueOptions,
    on_start=_start,
    warns=True,
)
