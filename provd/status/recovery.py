"""Collects how far the recovery of a node has come, from what provd has last seen. It queries no node."""

from provd.domain.cluster.cluster import Cluster
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.recovery.next_step.decide import NodePresence, RecoveryFacts
from provd.recovery.repair.operation import why_no_repair
from provd.status.hosts import displayed_host, unresolved_hosts
from provd.store import operations
from provd.store.database import Db
from provd.store.guests import guest_orders
from provd.store.recovery import failback, move


def recovery_facts(parts: Parts, host: Host) -> RecoveryFacts:
    """Return the facts, assuming that a rescue has work and that each rescued guest can return."""
    read = parts.store.read
    state = displayed_host(parts, host).state
    cluster = parts.monitoring.cluster_monitor.cluster
    report = parts.monitoring.node_watch.reports().get(host.hostname)
    remembered = {node.name.lower() for node in parts.proxmox.connection.remembered()}
    is_listed = cluster is not None and cluster.node(host.hostname) is not None
    return RecoveryFacts(
        name=host.hostname,
        presence=_presence(cluster, host.hostname),
        is_node=is_listed
        or host.hostname in remembered
        or report is not None
        or state is not State.REGISTERED,
        has_other_nodes=len(remembered) > 1,
        has_quorum=cluster is not None and (cluster.quorate or cluster.is_standalone),
        down_since=report.health.since if report is not None else None,
        last_operation=next(iter(read(lambda db: operations.latest(db, 1, host_id=host.id))), None),
        can_rejoin=host.retry_until is not None,
        has_failed=state is State.FAILED,
        is_moving=read(lambda db: move.of(db, host.id)) is not None,
        tasks=read(lambda db: guest_orders.of(db, host.id)),
        with_old_volumes=read(lambda db: guests_with_old_volumes(db, host)),
        rescued=tuple(read(lambda db: failback.of(db, host.id))),
        has_unfinished_steps=parts.store.read_cached(unresolved_hosts).get(host.id) == "leftovers",
        can_repair=not read(lambda db: why_no_repair(db, parts.proxmox.access, host)),
    )


def guests_with_old_volumes(db: Db, host: Host) -> set[int]:
    return {old.guest.vmid for old in failback.old_volumes(db, host.id)}


def _presence(cluster: Cluster | None, name: str) -> NodePresence:
    if cluster is None:
        return NodePresence.SILENT
    if cluster.is_frozen:
        return NodePresence.UNKNOWN
    if (node := cluster.node(name)) is None:
        return NodePresence.UNLISTED
    return NodePresence.ONLINE if node.online else NodePresence.OFFLINE
