"""The API for the next step of a node's recovery."""

from collections.abc import Sequence
from typing import Literal, TypedDict

from attrs import evolve
from quart import Blueprint

from provd.cluster.way_back import old_system
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.hosts import HostId
from provd.domain.recovery.rescue import RescueRequest, Verdict
from provd.parts import Parts
from provd.recovery.next_step.decide import (
    NextStepRequest,
    NodePresence,
    StepName,
    failed_step,
    needs_rescue,
    next_step,
)
from provd.status.recovery import recovery_facts
from provd.store import unfinished_steps
from provd.store.cluster import paused_replication, way_back
from provd.store.database import Db
from provd.web.http.endpoints import endpoint
from provd.web.json_views import OperationView, operation_view
from provd.web.recovery.failback import ReturnView, plan_failback
from provd.web.recovery.guests import GuestTaskView, task_view
from provd.web.recovery.rescue import PlannedGuestView, rescue_view


class RecommendedOrderView(TypedDict):
    vmid: int
    action: GuestAction
    backup: str
    start: bool
    without: Sequence[str]


class NextStepView(TypedDict):
    step: StepName
    """`rejoin`, `rescue`, `replace`, `guests`, `return` and `repair` each name a route of the host."""
    message: str
    presence: NodePresence
    running: OperationView | None
    """The operation for which the step `wait` waits."""
    failed: OperationView | None
    """The last step, if it has failed and that still matters."""
    unrescuable: Sequence[PlannedGuestView]
    """The guests that a rescue could not take."""
    orders: Sequence[RecommendedOrderView]
    """The `guests` of the request for the step `guests`."""
    returning: Sequence[int]
    """The `guests` of the request for the step `return`."""
    guests: Sequence[GuestTaskView]
    """The guests that are not back."""
    failback: ReturnView
    """The plan of a return. It is empty unless the node is online."""
    has_unfinished_steps: bool
    unfinished_replication: Literal["paused", "copying"] | None
    """Set if only replication is unfinished, which provd resumes by itself. `copying`: its jobs are back."""


async def _check(parts: Parts, host_id: HostId, request: NextStepRequest) -> NextStepView:
    """Ask the cluster for what the decision needs, and return the next step."""
    facts = recovery_facts(parts, parts.app_state.host(host_id))
    failback: ReturnView = {"guests": [], "volumes": []}
    unrescuable = []
    if not next_step(facts, request).is_begun:
        await parts.monitoring.node_watch.check_everything()
        facts = recovery_facts(parts, parts.app_state.host(host_id))
        record = parts.store.read(lambda db: way_back.of(db, host_id))
        if record is not None and not record.is_back:
            facts = evolve(facts, is_old_system_waiting=await old_system.answers(parts.proxmox.admin, record))
    found = next_step(facts, request)
    if found.step is StepName.RESCUE:
        plan = await parts.recovery.rescues.plan(host_id, RescueRequest())
        facts = evolve(facts, needs_rescue=needs_rescue(plan))
        unrescuable = [
            guest for guest in rescue_view(plan)["guests"] if guest["verdict"] is Verdict.CANNOT_COME
        ]
    elif facts.presence is NodePresence.ONLINE and not found.is_begun:
        await parts.recovery.task_list.refresh(host_id, adds=True)
        host = parts.app_state.host(host_id)
        failback = await plan_failback(parts, host)
        stuck = [guest["vmid"] for guest in failback["guests"] if not guest["can_return"]]
        facts = evolve(recovery_facts(parts, host), cannot_return=stuck)
    found = next_step(facts, request)
    last = facts.last_operation
    return {
        "step": found.step,
        "message": found.message,
        "presence": facts.presence,
        "running": operation_view(parts, last) if last is not None and last.active else None,
        "failed": operation_view(parts, failed) if (failed := failed_step(facts)) else None,
        "unrescuable": unrescuable,
        "orders": [_order_view(order) for order in found.orders],
        "returning": found.returning,
        "guests": [task_view(task, facts.name, facts.with_old_volumes) for task in facts.open_tasks],
        "failback": failback,
        "has_unfinished_steps": facts.has_unfinished_steps,
        "unfinished_replication": parts.store.read(lambda db: _unfinished_replication(db, host_id)),
    }


def _unfinished_replication(db: Db, host_id: HostId) -> Literal["paused", "copying"] | None:
    """Return how far the replication of the host's guests is back, or None unless only that is unfinished."""
    steps = unfinished_steps.steps(db, host_id)
    paused = {
        unfinished_steps.paused_replication_step(vmid): guest
        for vmid, guest in paused_replication.by_guest(db).items()
    }
    if not steps or not steps <= paused.keys():
        return None
    return "copying" if all(paused[step].copying and not paused[step].jobs for step in steps) else "paused"


def _order_view(order: GuestOrder) -> RecommendedOrderView:
    return {
        "vmid": order.vmid,
        "action": order.action,
        "backup": order.backup,
        "start": order.start,
        "without": order.without,
    }


def add_routes(api: Blueprint, parts: Parts) -> None:
    @api.post("/hosts/<id:host_id>/recovery/check")
    @endpoint
    async def check_next_step(host_id: HostId, body: NextStepRequest) -> NextStepView:
        """Look at the cluster, and name the next step of a dead node's recovery. Starts nothing."""
        return await _check(parts, host_id, body)
