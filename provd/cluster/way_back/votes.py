"""Lowers the expected votes of the other node of two again, because they do not survive its reboot."""

from provd.cluster.dead_node.power_check import votes_to_lower
from provd.cluster.quorum_guard import guard_quorum
from provd.cluster.way_back import old_system
from provd.cluster.way_back.record import note_system, own_record
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.old_system import OldSystem
from provd.domain.cluster.way_back import WayBack
from provd.domain.lifecycle import State
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext


async def keep_quorum(
    admin: ClusterAdmin, context: OperationContext, record: WayBack, cluster: Cluster
) -> None:
    """Give the other nodes quorum if only this node's vote is missing, and its old system cannot have quorum.

    Raises `ClusterFailed` and `HostKeyMismatch`.
    """
    entry = cluster.node(record.node)
    if entry is None or entry.online or not (votes := votes_to_lower(cluster, record.node)):
        return
    if (system := await old_system.probe(admin, record.node)) is not None:
        is_safe = system.is_disabled
        if not is_safe and record.state is OldSystem.DISABLED:
            await note_system(context, system)
    elif context.operation.paused:  # The record may be from an old backup of provd.
        is_safe = False
    else:
        # The owner can have enabled it out of provd's sight. With most of the votes, it has quorum then.
        is_booting = context.host.state is State.PXE_BOOTED
        current = own_record(context)
        is_unused = current is not None and (
            current.state is OldSystem.DISABLED or (is_booting and current.state.allows_rebuild)
        )
        is_safe = is_unused and entry.votes <= votes
    if is_safe:
        await context.app_state.authority.require()
        await admin.expect_votes(votes, avoid=record.node)
        message = f"the cluster had no quorum without {record.node}, so provd ran `pvecm expected {votes}`"
        await context.report(Event.CLUSTER_EXPECTED_VOTES, message, Level.WARNING)
        if entry.votes <= votes:  # A reboot has ended the guard, too.
            await guard_quorum(context, admin, cluster, entry.votes)
