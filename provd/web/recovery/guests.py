"""The API for the guests of a dead node that still need attention, and the actions for them."""

from collections.abc import Collection, Sequence
from typing import Annotated, TypedDict

from quart import Blueprint, g

from provd.domain.guests.guest_orders import GuestAction, GuestOrders, GuestTask
from provd.domain.guests.recovery_options import RecoveryOption
from provd.domain.hosts import Host, HostId
from provd.parts import Parts
from provd.provisioning.preflight.choices import choice
from provd.provisioning.preflight.plan import OperationPlanView, plan_view
from provd.recovery.next_step.guests import recommended_order, why_not_recommended
from provd.status.recovery import guests_with_old_volumes
from provd.store import operations
from provd.store.guests import guest_orders
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, started

_EFFECTS = {"start": "This starts", "replica": "This starts the replica of", "restore": "This restores"}


class GuestTaskView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    node: str
    """The node that has its configuration."""
    template: bool
    was_off: bool
    """It was off on purpose before its node died."""
    fate: RecoveryOption
    message: str
    checked_at: Time
    actions: Sequence[GuestAction]
    backup: str | None
    """What `restore` would restore."""
    backup_lacks: Sequence[str]
    replica: str | None
    """The node on which `replica` would start it."""
    replica_lacks: Sequence[str]
    doubtful_actions: Sequence[GuestAction]
    """Those that may not give it its newest data, because another backup is better or could not be read."""
    recommended: GuestAction | None
    """The action for its best data. null: you have to decide, or there is nothing to do."""
    reason: str
    """Why provd recommends that backup or replica."""
    warning: str
    """What to check first, for example because newer data may exist."""
    has_disks_left: bool
    """Some of its disks may have survived."""
    came_without: Sequence[str]
    """These volumes are empty or detached, because the copy from which it came back lacked them."""
    needs_word: bool
    """`replica` needs `old_system_is_off`, unless a power driver reports that."""


class GuestTaskList(TypedDict):
    guests: Sequence[GuestTaskView]
    offline: bool
    """The host is an offline node, so a check adds its guests."""
    busy: str | None
    """Why no action is possible now."""


def guest_tasks_view(parts: Parts, host: Host) -> GuestTaskList:
    """Return the guests of a dead or replaced node that need attention, and whether it is offline or busy."""
    tasks = parts.store.read(lambda db: guest_orders.of(db, host.id))
    with_old_volumes = parts.store.read(lambda db: guests_with_old_volumes(db, host)) if tasks else ()
    return {
        "guests": [task_view(task, host.hostname, with_old_volumes) for task in tasks],
        "offline": is_offline_node(parts, host),
        "busy": parts.store.read(lambda db: operations.busy(db, host)),
    }


def task_view(task: GuestTask, node: str, with_old_volumes: Collection[int]) -> GuestTaskView:
    """Return the API view of a guest that needs attention, with its recovery options."""
    finding = task.finding
    order = recommended_order(task, node, with_old_volumes)
    return {
        "vmid": task.vmid,
        "name": finding.name,
        "label": task.label,
        "node": finding.node,
        "template": finding.is_template,
        "was_off": finding.was_off,
        "fate": finding.recovery_option,
        "message": finding.message,
        "checked_at": rfc3339(task.checked_at),
        "actions": finding.actions,
        "backup": finding.backup or None,
        "backup_lacks": finding.backup_lacks,
        "replica": finding.replica or None,
        "replica_lacks": finding.replica_lacks,
        "doubtful_actions": finding.doubtful_actions,
        "recommended": order.action if order else None,
        "reason": finding.reason if order else "",
        "warning": why_not_recommended(task, node, with_old_volumes),
        "has_disks_left": finding.has_disks_left,
        "came_without": task.came_without,
        "needs_word": bool(finding.replica) and not finding.is_node_online,
    }


def is_offline_node(parts: Parts, host: Host) -> bool:
    """Whether the cluster listed the host as an offline node at its last check."""
    cluster = parts.monitoring.cluster_monitor.cluster
    node = cluster.node(host.hostname) if cluster is not None else None
    return node is not None and not node.online


def _plan(host: Host, listed: GuestTaskList, request: GuestOrders) -> OperationPlanView:
    """Return the plan for these orders, as of the last check of the guests."""
    tasks = {task["vmid"]: task for task in listed["guests"]}
    labels = {vmid: task["label"] for vmid, task in tasks.items()}
    effects = [
        f"{_EFFECTS[one.action]} {labels.get(one.vmid, f'guest {one.vmid}')}." for one in request.guests
    ]
    copies = [
        (order, tasks[order.vmid])
        for order in request.guests
        if order.action != "start" and order.vmid in tasks
    ]
    lines = [
        f"{task['label']}: {task['message']} {task['warning']}".rstrip()
        + (f" You have chosen {order.backup}." if order.backup not in ("", task["backup"]) else "")
        for order, task in copies
    ]
    off = choice(
        "old_system_is_off",
        request.old_system_is_off,
        label=f"{host.hostname} is off, and stays off",
        question="Is the old system off, and does it stay off?",
    )
    return plan_view(
        [],
        "",
        choices=[off]
        if any(order.action == "replica" and task["needs_word"] for order, task in copies)
        else [],
        changes={"Guests": effects, "Copies": lines},
        losses={
            "Lost": [
                f"{labels.get(order.vmid, order.vmid)} starts without the data of {', '.join(order.without)}."
                for order in request.guests
                if order.without
            ]
        },
        effect="These guests continue from the state of their backup or replica." if copies else "",
        question="Continue?" if copies else "",
    )


def add_routes(api: Blueprint, parts: Parts) -> None:
    """Add the API routes that list, check, recover and dismiss the guests of a dead node."""

    @api.get("/hosts/<id:host_id>/guests")
    @endpoint
    async def list_guest_tasks(host_id: HostId) -> GuestTaskList:
        """List the guests of a dead or replaced node that need attention, as of their last check."""
        return guest_tasks_view(parts, parts.app_state.host(host_id))

    @api.post("/hosts/<id:host_id>/guests/check")
    @endpoint
    async def check_guest_tasks(
        host_id: HostId, *, listed_only: Annotated[bool, "Add no guests of an offline node."] = False
    ) -> GuestTaskList:
        """Look at the cluster again. Guests that run or were deleted leave the list."""
        await parts.recovery.task_list.refresh(host_id, adds=not listed_only)
        return guest_tasks_view(parts, parts.app_state.host(host_id))

    @api.post("/hosts/<id:host_id>/guests")
    @endpoint
    async def recover_guests(
        host_id: HostId, body: GuestOrders, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | OperationPlanView:
        """Start guests on the list, restore them from their backups, or start them from their replicas."""
        if dry_run:
            host = parts.app_state.host(host_id)
            await parts.recovery.rescues.check_orders(host, body)
            return _plan(host, guest_tasks_view(parts, host), body)
        return started(parts, await parts.recovery.rescues.order(host_id, body, g.actor))

    @api.delete("/hosts/<id:host_id>/guests/<id:vmid>")
    @endpoint
    async def dismiss_guest_task(host_id: HostId, vmid: int) -> None:
        """Take a guest off the list. Changes nothing in the cluster."""
        await parts.recovery.task_list.dismiss(host_id, vmid, g.actor)
