"""What HA does when the owner shuts a node down or reboots it (pve-ha-manager 5.2, LRM.pm).

A test calls `before_shutdown` and turns the node off. If the node stays away for two minutes, the test calls
`ha.recover`. When the node is on again, it calls `after_boot` and `ha_rounds.run_round`.
"""

from deploy.lab.cluster.guests import ha, ha_rounds
from deploy.lab.cluster.state import ClusterState, Guest, HaResource
from deploy.lab.cluster.storage import node_offer

POLICIES = ("conditional", "freeze", "failover", "migrate")
"""The values of `shutdown_policy` in datacenter.cfg. The first is the default."""


def before_shutdown(state: ClusterState, node: str, now: float, *, policy: str, reboot: bool = False) -> bool:
    """Stop, freeze or migrate the node's services. Returns False if one cannot leave, so the node hangs."""
    assert policy in POLICIES, policy
    if policy == "migrate":
        if node not in state.ha_maintenance:
            state.ha_maintenance.append(node)
            state.ha_maintenance_until_boot.append(node)
        ha_rounds.run_round(state, now)
        return not _services(state, node, *ha.RUNNING)
    freezes = policy == "freeze" or (policy == "conditional" and reboot)
    for resource, guest in _services(state, node, *ha.RUNNING):
        guest.status = "stopped"
        resource.state = "freeze" if freezes and node not in state.ha_maintenance else "started"
    return True


def after_boot(state: ClusterState, node: str) -> None:
    """End the maintenance of the policy `migrate`, and start the services that are still on the node."""
    if node in state.ha_maintenance_until_boot:
        state.ha_maintenance_until_boot.remove(node)
        state.ha_maintenance = [name for name in state.ha_maintenance if name != node]
    for resource, guest in _services(state, node, *ha.RUNNING, "freeze", "recovery"):
        fails = any(node_offer.start_problems(state, guest, node))
        resource.state, guest.status = ("error", "stopped") if fails else ("started", "running")
        if resource.maintenance_node == node:
            resource.maintenance_node = None


def _services(state: ClusterState, node: str, *states: str) -> list[tuple[HaResource, Guest]]:
    guests = {guest.vmid: guest for guest in state.guests}
    return [
        (resource, guests[resource.vmid])
        for resource in state.ha_resources
        if resource.node == node and resource.state in states
    ]
