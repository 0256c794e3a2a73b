"""Removes a node from its cluster (`pvecm delnode`), and what it left there.

Other nodes may reboot, another change may hold the configuration lock, and a node counts as online for some
seconds after it has stopped. So each round reads the cluster and takes one step, until the node is not
listed.
"""

from collections.abc import Awaitable, Callable
from functools import partial

import trio

from provd.cluster.quorum_guard import guard_quorum
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.quorum import quorum_without
from provd.domain.errors import ClusterFailed
from provd.domain.operations import BUILDS, Kind
from provd.domain.provisioning.restore import Restore
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.client import LoginRefused
from provd.proxmox.commands import leave as leave_commands
from provd.proxmox.context import OperationContext
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import Session

POLL_SECONDS = 1.0
OFFLINE_SECONDS = 180.0
"""How long the cluster may take to see a node offline and to remove it: a token timeout takes seconds,
another change of the configuration up to two minutes (pve-cluster 9.1, cfs_lock)."""

Progress = tuple[Event, str]


class ManualStepNeeded(ClusterFailed):
    """Only the operator can continue: trying again does not help."""


async def remove_node(
    context: OperationContext, admin: ClusterAdmin, old_system: Session | None = None
) -> None:
    """Remove the operation's node from the cluster and clean up its files, retrying for `OFFLINE_SECONDS`.

    The caller holds the membership lock. `old_system` is a session on the node itself, to stop its corosync.
    Without one, the node must be switched off. Raises `ClusterFailed`.
    """
    await _repeat(context, partial(_next_step, context, admin, old_system), "removed from the cluster")


async def stop_voting(context: OperationContext, admin: ClusterAdmin, old_system: Session) -> None:
    """Stop the node's corosync, and wait until the others have quorum without it. Raises `ClusterFailed`."""

    async def next_step() -> Progress | None:
        cluster = await admin.cluster(context.password, avoid=context.node)
        return await _next_offline_step(context, admin, cluster, old_system)

    await _repeat(context, next_step, "taken offline")


async def _repeat(
    context: OperationContext, next_step: Callable[[], Awaitable[Progress | None]], goal: str
) -> None:
    """Take and log steps until none is left. Raises `ClusterFailed` after `OFFLINE_SECONDS`."""
    reported: set[Progress] = set()
    failure = ""
    with trio.move_on_after(OFFLINE_SECONDS):
        pauses = Pauses(POLL_SECONDS)
        while True:
            try:
                step = await next_step()
                if step is None:
                    return
            except LoginRefused, ManualStepNeeded:
                raise
            except ClusterFailed as exc:
                failure = str(exc)
                step = Event.CLUSTER_REMOVAL_WAITS, failure
            if step not in reported:
                reported.add(step)
                await context.report(*step)
            await pauses.wait()
    raise ClusterFailed(
        f"{context.node} could not be {goal} within {OFFLINE_SECONDS:.0f} s: "
        + (failure or "the cluster still sees it online; power it off, or stop its corosync")
    )


async def _next_step(
    context: OperationContext, admin: ClusterAdmin, old_system: Session | None
) -> Progress | None:
    """Take the next removal step and return its log entry, or None when the node is gone and cleaned up.

    Corosync stops before `pvecm delnode`, in a cluster of any size: delnode would kill it without a leave
    message, and a cluster of two would lose its quorum in the middle of the change.
    """
    node = context.node
    cluster = await admin.cluster(context.password, avoid=node)
    if cluster.node(node) is None:
        await _clean_up(context, admin)
        return None
    if progress := await _next_offline_step(context, admin, cluster, old_system):
        return progress
    await admin.remove_node(node, context.password)
    return Event.CLUSTER_NODE_REMOVED, f"removed {node} from the cluster (pvecm delnode)"


async def _next_offline_step(
    context: OperationContext, admin: ClusterAdmin, cluster: Cluster, old_system: Session | None
) -> Progress | None:
    """Take the next step towards a cluster that has quorum while the node is offline. None: it has."""
    node = context.node
    if (entry := cluster.node(node)) is not None and entry.online:
        if old_system is not None:
            # A node can fail in the seconds since the last check.
            if not quorum_without(cluster, node, can_lower_expected=True).allows_change:
                missing = ", ".join(cluster.without_node(node).offline) or "its other votes"
                raise ClusterFailed(f"without {node} the cluster would have no quorum: bring {missing} back")
            await guard_quorum(context, admin, cluster, entry.votes)
            await old_system.run(leave_commands.stop_corosync_command())
        return Event.CLUSTER_REMOVAL_WAITS, f"waiting until the cluster sees {node} offline"
    if not cluster.quorate:
        votes = await _lower_expected_votes(context, admin, cluster)
        return (
            Event.CLUSTER_EXPECTED_VOTES,
            f"the other nodes have quorum again without {node} (pvecm expected {votes})",
        )
    return None


async def _lower_expected_votes(context: OperationContext, admin: ClusterAdmin, cluster: Cluster) -> int:
    """Restore quorum with `pvecm expected`, and return the new number of expected votes.

    Raises `ClusterFailed` if more than this node's vote is missing.
    """
    node = context.node
    rest = cluster.without_node(node)
    missing = [other.name for other in rest.nodes if not other.online]
    if missing:
        raise ClusterFailed(
            f"{node} cannot be removed while the cluster has no quorum: bring {', '.join(missing)} back"
        )
    if rest.qdevice_votes and not rest.qdevice_online:
        # It may be voting for the other half. Its vote would also be expected again after the removal.
        raise ClusterFailed(
            f"{node} cannot be removed while the cluster has no quorum: bring the QDevice back"
        )
    votes = rest.votes_without()
    try:
        await admin.expect_votes(votes, avoid=node, password=context.password)
    except ClusterFailed as exc:
        if admin.key is not None:
            raise
        raise ManualStepNeeded(
            f"the cluster has no quorum without {node}: run `pvecm expected {votes}` and then "
            f"`pvecm delnode {node}` on another node ({exc})"
        ) from exc
    return votes


async def _clean_up(context: OperationContext, admin: ClusterAdmin) -> None:
    """Remove what the node has left in /etc/pve, and log it. Does nothing without an SSH key.

    Its own settings stay if a new system is to get them, and its directory stays if it has guests.
    """
    if admin.key is None:
        return
    # The cluster's firewall applies within seconds of the join, and the node's own rules may let provd in.
    backup = context.config_backup if context.operation.kind in BUILDS else None
    keep = backup is not None and backup.facts.restore is not Restore.CLEAN
    cleaned = await admin.clean_up(context.node, str(context.operation.id), keep_settings=keep)
    kept = ", except its own settings" if keep else ""
    if cleaned.copy:
        await context.report(
            Event.CLUSTER_FILES_REMOVED,
            f"what {context.node} left in /etc/pve was removed{kept}; a copy is on {cleaned.cluster_node}: "
            f"{cleaned.copy}",
        )
    if cleaned.guests:
        await context.report(
            Event.CLUSTER_FILES_REMAIN,
            f"/etc/pve/nodes/{context.node} was kept, because it has guests: {', '.join(cleaned.guests)}",
            Level.INFO if context.operation.kind is Kind.REBUILD else Level.WARNING,
        )
