"""Gives the survivors of a dead node their quorum back for a rescue."""

import trio

from provd.cluster.dead_node.is_dead import is_dead
from provd.cluster.dead_node.power_check import OldMachines, votes_to_lower
from provd.domain.activity import Event, Level
from provd.domain.cluster.quorum import reboot_warning
from provd.domain.errors import ClusterFailed
from provd.operations.context import Context
from provd.recovery.rescue.quorum import quorum_for_rescue
from provd.system.polling import Pauses

QUORUM_SECONDS = 60.0
POLL_SECONDS = 1.0


async def lower_votes(context: Context, *, declared_off: bool) -> None:
    """Lower the expected votes so that the survivors regain quorum, and wait until they have it.

    It does nothing if they have quorum, and first checks again that the node is dead. The owner has allowed
    it. Nothing undoes it, because HA would reset a node without quorum. Raises `ClusterFailed`.
    """
    admin = context.services.admin
    node = context.node
    if (await admin.cluster(None, avoid=node)).quorate:
        return
    life = await context.services[OldMachines].observe(context.host)
    cluster = await admin.cluster(None, avoid=node)
    if cluster.quorate:
        return
    for check in (
        is_dead(node, cluster.node(node), life, declared_off=declared_off, other_machine=False),
        quorum_for_rescue(node, cluster, may_lower=True),
    ):
        if check.blocks:
            raise ClusterFailed(f"{check.message} Nothing was changed.", advice=[check.advice])
    await admin.expect_votes(votes_to_lower(cluster, node), avoid=node)
    with trio.move_on_after(QUORUM_SECONDS) as waiting:
        pauses = Pauses(POLL_SECONDS)
        while not (await admin.cluster(None, avoid=node)).quorate:
            await pauses.wait()
    if waiting.cancelled_caught:
        message = "The cluster has no quorum although its expected votes were lowered."
        raise ClusterFailed(message, advice=["Look at `pvecm status` on a node that runs."])
    message = f"the cluster has quorum without {node}, with lowered votes. {reboot_warning(cluster)}"
    await context.report(Event.CLUSTER_EXPECTED_VOTES, message, Level.WARNING)
