"""The API for the next step of a node's recovery."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Literal, TypedDict

import trio
from attrs import evolve, frozen
from quart import Blueprint

from provd.cluster.way_back import old_system
from provd.domain.errors import Conflict, Invalid, NotFound
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.hosts import HostId
from provd.domain.recovery.rescue import RescuePlan, RescueRequest, Verdict
from provd.parts import Parts
from provd.proxmox.read.cache import one_dry_run
from provd.recovery.next_step import decide
from provd.recovery.next_step.decide import (
    NodePresence,
    StepName,
    failed_step,
    needs_rescue,
    next_step,
)
from provd.recovery.replace.facts import ReplaceRequest
from provd.status.recovery import recovery_facts
from provd.store import unfinished_steps
from provd.store.cluster import paused_replication, way_back
from provd.store.database import Db
from provd.web.hosts.host_views import check_password
from provd.web.http.endpoints import endpoint
from provd.web.json_views import OperationView, operation_view
from provd.web.recovery.failback import ReturnView, plan_failback
from provd.web.recovery.guests import GuestTaskView, task_view
from provd.web.recovery.replace import ReplacementView, replacement_view
from provd.web.recovery.rescue import PlannedGuestView, RescueView, rescue_view


@frozen(kw_only=True)
class NextStepRequest(decide.NextStepRequest):
    rescue: RescueRequest | None = None
    """If a rescue is next, also return the dry run of this request."""
    assume_confirmed: bool = False
    """Like that parameter of the rescue's route."""
    replace: ReplaceRequest | None = None
    """If a rescue may be next, also return the dry run of this replacement."""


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
    rescue: RescueView | None
    replacement: ReplacementView | None
    """Null also if its request is refused. Its own route says why."""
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


async def _plan(
    parts: Parts, host_id: HostId, request: NextStepRequest
) -> tuple[RescuePlan, RescueView | None, ReplacementView | None]:
    """Return the plain plan of a rescue, and the dry runs that the request names, from one observation."""
    rescues = parts.recovery.rescues
    rescue = replacement = None

    async def plan_replacement(wanted: ReplaceRequest) -> None:
        nonlocal replacement
        with suppress(Conflict, Invalid, NotFound):
            await check_password(parts, host_id, wanted.cluster_password)
            replacement = replacement_view(
                parts, *await parts.recovery.replace_starter.check(host_id, wanted)
            )

    async def read_ahead() -> None:
        with suppress(Invalid, NotFound):  # The next call raises it outside of the nursery.
            await rescues.plan(host_id, RescueRequest())

    with one_dry_run():
        if request.replace is not None:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(plan_replacement, request.replace)
                nursery.start_soon(read_ahead)
        if request.rescue is not None:
            rescue = rescue_view(
                await rescues.plan(host_id, request.rescue, confirmed=request.assume_confirmed)
            )
        return await rescues.plan(host_id, RescueRequest()), rescue, replacement


async def _check(parts: Parts, host_id: HostId, request: NextStepRequest) -> NextStepView:
    """Ask the cluster for what the decision needs, and return the next step."""
    facts = recovery_facts(parts, parts.app_state.host(host_id))
    failback: ReturnView = {"guests": [], "volumes": []}
    unrescuable = []
    rescue = replacement = None
    if not next_step(facts, request).is_begun:
        await parts.monitoring.node_watch.check_everything()
        facts = recovery_facts(parts, parts.app_state.host(host_id))
        record = parts.store.read(lambda db: way_back.of(db, host_id))
        if record is not None and not record.is_back:
            facts = evolve(facts, is_old_system_waiting=await old_system.answers(parts.proxmox.admin, record))
    found = next_step(facts, request)
    if found.step is StepName.RESCUE:
        plan, rescue, replacement = await _plan(parts, host_id, request)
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
        "rescue": rescue if found.step is StepName.RESCUE else None,
        "replacement": replacement,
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


def blueprint(parts: Parts) -> Blueprint:
    api = Blueprint("next_step", __name__, url_prefix="/api")

    @api.post("/hosts/<id:host_id>/recovery/check")
    @endpoint
    async def check_next_step(host_id: HostId, body: NextStepRequest) -> NextStepView:
        """Look at the cluster, and name the next step of a dead node's recovery. Starts nothing."""
        return await _check(parts, host_id, body)

    return api
