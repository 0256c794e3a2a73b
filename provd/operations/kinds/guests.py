"""Carries out what an operator has chosen for guests on a host's list. The host itself may be dead."""

from collections.abc import Iterator

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import ClusterFailed, Conflict, Invalid
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Operation, OperationOptions
from provd.domain.text.labels import only_replicas
from provd.domain.text.wording import capitalized
from provd.operations.guest_tasks.actions import carry_out
from provd.operations.kinds.definition import Definition, Phase
from provd.operations.steps.context import Context, Services
from provd.operations.steps.step import Step
from provd.store.cluster import guest_tasks
from provd.store.host_changes import Change


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: OperationOptions
) -> None:
    orders = options.guest_orders
    assert orders is not None
    if not orders.guests or len({one.vmid for one in orders.guests}) < len(orders.guests):
        raise Invalid("name at least one guest, and each only once", "guests")
    findings = {one.vmid: one.finding for one in guest_tasks.of(change.db, host.id)}
    for order in orders.guests:
        if (finding := findings.get(order.vmid)) is None:
            raise Conflict(f"guest {order.vmid} is not on the list of {host.hostname}")
        if order.action not in finding.actions:
            why = finding.message + ("" if finding.is_node_online else f" {only_replicas(finding.node)}")
            raise Conflict(f"“{order.action}” is not possible for guest {order.vmid}. {why}")
    guest_tasks.put_orders(change.db, operation.id, orders)
    chosen = ", ".join(f"{one.vmid} ({one.action})" for one in orders.guests)
    message = f"{operation.started_by} starts or restores these guests: {chosen}"
    change.note(NewActivity(event=Event.REPAIR_STARTED, message=message, host_id=host.id))


async def _recover(context: Context) -> str:
    orders = context.fleet.store.read(lambda db: guest_tasks.orders(db, context.operation.id))
    if problems := await carry_out(context, orders.guests, declared_off=orders.old_system_is_off):
        await context.report(Event.GUEST_NOT_STARTED, "; ".join(problems), Level.WARNING)
        raise ClusterFailed(f"{capitalized('; '.join(problems))}.")
    return ", ".join(str(one.vmid) for one in orders.guests)


def _on_cancel(context: Context) -> Iterator[str]:
    yield "A restore or a start that has begun continues in Proxmox VE."
    yield "Guests that do not run stay on the list."


# It fails instead of leaving a leftover, because the list has what is left to do.
RECOVER_GUESTS = Step(
    name="recover_guests", title="Start or restore the guests", do=_recover, on_cancel=_on_cancel
)

GUESTS = Definition(
    phases=[Phase(State.READY, "Start or restore the guests", [RECOVER_GUESTS])], on_start=_start
)
