"""The API for the guests of a dead node that still need attention, and the actions for them."""

from collections.abc import Collection, Sequence
from typing import Annotated, TypedDict

from quart import Blueprint, g

from provd.domain.guests.guest_orders import GuestAction, GuestOrders, GuestTask
from provd.domain.guests.recovery_options import RecoveryOption
from provd.domain.hosts import Host, HostId
from provd.parts import Parts
from provd.recovery.next_step.guests import recommended_order, why_not_recommended
from provd.status.recovery import guests_with_old_volumes
from provd.store import operations
from provd.store.guests import guest_orders
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, operation_view, rfc3339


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
    async def recover_guests(host_id: HostId, body: GuestOrders) -> Accepted[OperationView]:
        """Start guests on the list, restore them from their backups, or start them from their replicas."""
        operation = await parts.recovery.rescues.order(host_id, body, g.actor)
        return Accepted(operation_view(parts, operation), f"/api/operations/{operation.id}")

    @api.delete("/hosts/<id:host_id>/guests/<id:vmid>")
    @endpoint
    async def dismiss_guest_task(host_id: HostId, vmid: int) -> None:
        """Take a guest off the list. Changes nothing in the cluster."""
        await parts.recovery.task_list.dismiss(host_id, vmid, g.actor)
