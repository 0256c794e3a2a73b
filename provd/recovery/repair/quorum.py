"""The step of a repair that waits for corosync, which can connect well after sshd answers."""

from contextlib import suppress

import trio

from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.operations.step import Step
from provd.system.polling import Pauses

POLL_SECONDS = 2.0
QUORUM_SECONDS = 120.0


async def _is_online_with_quorum(context: Context) -> bool:
    with suppress(ClusterFailed):
        cluster = await context.services.admin.cluster(None)
        entry = cluster.node(context.node)
        return cluster.is_standalone or (cluster.quorate and entry is not None and entry.online)
    return False


async def _wait_for_quorum(context: Context) -> str:
    """Wait a limited time until the node is online in a cluster with quorum.

    It does not fail, because the other nodes may be enough to arm HA. Each later step reports its own error.
    """
    if await _is_online_with_quorum(context):
        return ""
    await context.report(Event.OPERATION_WAITS, f"waiting until {context.node} has quorum")
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(QUORUM_SECONDS):
        while not await _is_online_with_quorum(context):
            await pauses.wait()
        return ""
    return f"it has no quorum after {duration(QUORUM_SECONDS)}"


WAIT_FOR_QUORUM = Step(name="wait_for_quorum", title="Wait for quorum", do=_wait_for_quorum)
