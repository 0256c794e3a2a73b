"""Where HA's manager wants each running service, which includes its failback (pve-ha-manager 5.2).

A test calls `run_round`, so it decides whether HA or provd is faster. Resource affinity is not simulated.
"""

from deploy.lab.cluster.guests import ha, migration
from deploy.lab.cluster.state import ClusterState, HaResource
from deploy.lab.cluster.storage import contents


def run_round(state: ClusterState, now: float) -> dict[str, str]:
    """Migrate each service that belongs on another node. Returns the refusals by service ID.

    HA repeats a refused migration without a pause, so that service stays in `migrate` or `relocate`.
    """
    refusals: dict[str, str] = {}
    if state.ha_disarmed or not state.quorate:
        return refusals
    contents.realize(state)
    for resource in sorted(state.ha_resources, key=lambda resource: resource.sid):
        node = state.nodes.get(resource.node)
        if resource.state not in ha.RUNNING or node is None or not node.online:
            continue
        resource.state = "started"
        if resource.node in state.ha_maintenance:
            resource.maintenance_node = resource.node
        target = _wanted_node(state, resource)
        if target != resource.node and (refusal := _migrate(state, resource, target, now)):
            refusals[resource.sid] = refusal
    return refusals


def _wanted_node(state: ClusterState, resource: HaResource) -> str:
    priorities = ha.allowed_nodes(state, resource)
    if resource.node in priorities and not _has_failback(state, resource):
        return resource.node
    for node in (resource.maintenance_node, resource.node):
        if node in priorities and priorities[node] == max(priorities.values()):
            return node
    return ha.best_target(state, resource) or resource.node


def _has_failback(state: ClusterState, resource: HaResource) -> bool:
    if state.release.has_ha_rules:
        return resource.failback
    group = ha.rule_of(state, resource)
    return group is None or not group.nofailback


def _migrate(state: ClusterState, resource: HaResource, target: str, now: float) -> str:
    """Move a virtual machine live, or a container with a restart. Returns the refusal, if there is one."""
    guest = next(guest for guest in state.guests if guest.vmid == resource.vmid)
    if resource.maintenance_node != resource.node:
        resource.maintenance_node = None
    is_live = guest.type == "qemu"
    refusal = migration.refusal(state, guest, target, online=is_live, force=True)
    if lock := guest.config.get("lock"):
        refusal = f"{'VM' if is_live else 'CT'} is locked ({lock})"
    if not refusal:
        ha.move_guest(state, guest.vmid, target, migrated_at=now)
    elif _wanted_node(state, resource) != resource.node:
        resource.state = "migrate" if is_live else "relocate"
    return refusal
