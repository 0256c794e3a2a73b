"""High availability: its status, and how services leave a node that goes into maintenance.

No CRM is running. Instead, `Cluster.read` calls `settle`, which makes all changes that are due. The texts are
from PVE::API2::HA::Status and PVE::CLI::ha_manager of PVE 8 and 9.
"""

import time
from collections import Counter
from typing import Any

from deploy.lab.cluster.corosync import history
from deploy.lab.cluster.guests import migration
from deploy.lab.cluster.state import ClusterNode, ClusterState, Guest, HaResource, HaRule
from deploy.lab.cluster.storage import contents, node_offer, transfers
from deploy.lab.runtime import true_time

RUNNING = ("started", "migrate", "relocate")
"""The states of a service that HA keeps running."""


def wake_master(state: ClusterState, now: float) -> None:
    """Make the HA master active, and restart its idle timer.

    Any command does that, also one that changes nothing (CRM.pm, `can_get_active`).
    """
    state.ha_idle_at = now + history.MASTER_IDLE_SECONDS


def enter_maintenance(state: ClusterState, node: str, now: float) -> None:
    if node not in state.ha_maintenance and not state.ha_disarmed:
        state.ha_maintenance.append(node)
        state.ha_moves_at[node] = now + state.timings.ha_move


def leave_maintenance(state: ClusterState, node: str, now: float) -> None:
    """Services that were moved away for it return after a moment."""
    if node in state.ha_maintenance:
        state.ha_maintenance.remove(node)
        state.ha_moves_at[node] = now + state.timings.ha_move


def settle(state: ClusterState, now: float) -> None:
    """Execute all due moves. The same state and a later time give the same result."""
    for node, moment in sorted(state.ha_moves_at.items()):
        if moment > now or state.ha_disarmed:
            continue
        del state.ha_moves_at[node]
        for resource in state.ha_resources:
            if node in state.ha_maintenance:
                # Stopped and disabled services stay (pve-ha-manager, Manager.pm).
                moves = resource.node == node and resource.state == "started"
                target = best_target(state, resource) if moves else None
                if target is not None and _can_move(state, resource, target):
                    resource.maintenance_node = resource.maintenance_node or node
                    _move(state, resource, target, moment)
            elif resource.maintenance_node == node and _is_online(state, node):
                resource.maintenance_node = None
                _move(state, resource, node, moment)


def fence(state: ClusterState, node: str) -> None:
    """The node has been offline for a minute. HA now waits another one for its lock (NodeStatus.pm)."""
    for resource in state.ha_resources:
        if resource.node == node and resource.state in RUNNING:
            resource.state = "fence"


def recover(state: ClusterState, node: str) -> None:
    """HA has fenced this node. It chooses targets without looking at their disks (Manager.pm)."""
    fence(state, node)
    for resource in [
        resource for resource in state.ha_resources if (resource.node, resource.state) == (node, "fence")
    ]:
        guest = next(guest for guest in state.guests if resource.sid.endswith(f":{guest.vmid}"))
        if (target := best_target(state, resource)) is None:
            resource.state = "recovery"
            continue
        move_guest(state, guest.vmid, target)
        fails = any(node_offer.start_problems(state, guest, target))
        resource.state, guest.status = ("error", "stopped") if fails else ("started", "running")


def waiting_services(state: ClusterState, node: str) -> list[tuple[HaResource, Guest]]:
    """Return the services that should run on this node, and whose guests are off."""
    off = {guest.vmid: guest for guest in state.guests if (guest.node, guest.status) == (node, "stopped")}
    return [
        (resource, off[resource.vmid])
        for resource in state.ha_resources
        if resource.state == "started" and resource.vmid in off
    ]


def start_service(state: ClusterState, resource: HaResource, guest: Guest) -> None:
    """Start the guest on its node, or put its service into the error state."""
    if guest.starts_on and guest.node not in guest.starts_on:
        return  # The service shows as started while HA tries again.
    fails = any(node_offer.start_problems(state, guest, guest.node))
    resource.state, guest.status = ("error", "stopped") if fails else ("started", "running")


def rule_of(state: ClusterState, resource: HaResource) -> HaRule | None:
    """Return its node affinity rule or its group. It can have only one."""
    rules = (rule for rule in state.ha_rules if rule.type == "node-affinity")
    return next((rule for rule in rules if resource.sid in rule.resources), None)


def allowed_nodes(state: ClusterState, resource: HaResource) -> dict[str, int]:
    """Return the priority of each node on which HA may run this service now."""
    rule = rule_of(state, resource)
    return {
        name: rule.priority(name) if rule else 0
        for name, node in state.nodes.items()
        if node.online and name not in state.ha_maintenance
        if rule is None or not rule.strict or rule.allows(name)
    }


def best_target(state: ClusterState, leaving: HaResource) -> str | None:
    """Return the other allowed node with the highest priority, and then with the fewest services."""
    priorities = allowed_nodes(state, leaving)
    loads = Counter(resource.node for resource in state.ha_resources)
    others = priorities.keys() - {leaving.node}
    return min(others, key=lambda name: (-priorities[name], loads[name], name), default=None)


def _can_move(state: ClusterState, resource: HaResource, target: str) -> bool:
    """HA migrates virtual machines live. If that fails, they stay and it tries again (Manager.pm)."""
    guest = next((guest for guest in state.guests if resource.sid.endswith(f":{guest.vmid}")), None)
    return guest is None or not migration.refusal(
        state, guest, target, online=guest.type == "qemu", force=False
    )


def _is_online(state: ClusterState, name: str) -> bool:
    return name in state.nodes and state.nodes[name].online


def _move(state: ClusterState, resource: HaResource, target: str, now: float) -> None:
    move_guest(state, resource.vmid, target, migrated_at=now)


def move_guest(state: ClusterState, vmid: int, target: str, *, migrated_at: float | None = None) -> None:
    """Move a guest and any HA service of it to `target`. A replication job to the target turns around.

    Only a migration takes the local volumes along. A recovery moves just the configuration.
    """
    contents.realize(state)
    for guest in state.guests:
        if guest.vmid == vmid and guest.node != target and migrated_at is not None:
            transfers.migrate(state, guest, target, migrated_at)
        elif guest.vmid == vmid and guest.status == "running" and guest.node != target:
            state.left_running += [vmid] if state.is_powered(guest.node) else []
            if guest.node in state.faults.cut_off:
                guest.status = "stopped"  # Its process stays behind.
            elif not state.is_powered(guest.node) and guest.config.get("lock") == "create":
                guest.status = "stopped"
    for job in state.replication:
        if job.guest == vmid:
            job.has_state = job.has_state and (migrated_at is not None or job.source == target)
            job.complete = job.complete or job.target == target
            job.target = job.source if job.target == target else job.target
            job.source = target
    for guest in state.guests:
        if guest.vmid == vmid:
            guest.node = target
    for resource in state.ha_resources:
        if resource.sid.endswith(f":{vmid}"):
            resource.node = target
    contents.describe(state)


# --- what is shown ------------------------------------------------------------------------------------


def status_rows(state: ClusterState, me: str) -> list[dict[str, Any]]:
    """The response of GET /cluster/ha/status/current of the node `me`."""
    quorate = state.shows_quorum(true_time(), state.timings.quorum_seen, me)
    ok = "OK" if quorate else f"No quorum on node '{me}'!"
    rows: list[dict[str, Any]] = [
        {"id": "quorum", "type": "quorum", "node": me, "status": ok, "quorate": int(quorate)}
    ]
    active = history.ha_master(state, true_time())
    shows_fencing = state.release_of(me).shows_fencing
    if shows_fencing:
        armed = "disarmed" if state.ha_disarmed else "armed" if active else "standby"
        rows.append(
            {
                "id": "fencing",
                "type": "fencing",
                "node": me,
                "status": f"{armed} (CRM watchdog {'active' if armed == 'armed' else 'released'})",
                "armed-state": armed,
            }
        )
    if not had_master(state):
        return rows
    now = int(true_time())
    master = active or me
    rows.append(
        {
            "id": "master",
            "type": "master",
            "node": master,
            "status": f"{master} ({'active' if active else 'idle'}, {time.ctime(now)})",
            "timestamp": now,
        }
    )
    for name, node in sorted(state.nodes.items()):
        mode = _lrm_mode(state, name, node) + (_watchdog(state, name) if shows_fencing else "")
        rows.append(
            {
                "id": f"lrm:{name}",
                "type": "lrm",
                "node": name,
                "status": f"{name} ({mode}, {time.ctime(now)})",
                "timestamp": now,
            }
        )
    rows += [_service_row(state, resource) for resource in state.ha_resources]
    return rows


def manager_status(state: ClusterState) -> dict[str, str]:
    """The state of each node for the CRM. Maintenance begins before the services have left."""

    def condition(name: str, node: ClusterNode) -> str:
        if name in state.ha_maintenance:
            return "maintenance"
        return "online" if node.online else "unknown"

    return {name: condition(name, node) for name, node in state.nodes.items()} if had_master(state) else {}


def had_master(state: ClusterState) -> bool:
    """Whether HA has ever had a master. A master leaves its status behind when it goes idle."""
    return bool(state.ha_resources or state.ha_idle_at)


def _lrm_mode(state: ClusterState, name: str, node: ClusterNode) -> str:
    if not node.online:
        return "old timestamp - dead?"
    if name in state.ha_maintenance:
        return "maintenance mode"
    return "active" if any(resource.node == name for resource in state.ha_resources) else "idle"


def _watchdog(state: ClusterState, name: str) -> str:
    return f", watchdog {'active' if name in history.watched_nodes(state) else 'standby'}"


def placement_options(state: ClusterState, resource: HaResource) -> dict[str, Any]:
    """Return its `failback`, or its `group` before PVE 9."""
    if state.release.has_ha_rules:
        return {"failback": int(resource.failback)}
    group = rule_of(state, resource)
    return {"group": group.rule} if group else {}


def _service_row(state: ClusterState, resource: HaResource) -> dict[str, Any]:
    shown = "freeze" if state.ha_disarmed and resource.state in ("started", "stopped") else resource.state
    return {
        "id": f"service:{resource.sid}",
        "type": "service",
        "sid": resource.sid,
        "node": resource.node,
        "state": shown,
        "crm_state": shown,
        "request_state": resource.requested_state,
        **placement_options(state, resource),
        "status": f"{resource.sid} ({resource.node}, {resource.state})",
    }
