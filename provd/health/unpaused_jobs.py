"""Warns against starting an offline node while a replication job can overwrite newer data on it.

It judges by the jobs that it sees, whatever has kept provd from pausing them.
"""

from collections.abc import Sequence

from provd.cluster.changes import ClusterAdmin
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed
from provd.operations.old_volumes.suspects import find_suspects
from provd.preflight.replacement.witnesses import ClusterView


async def read_warnings(admin: ClusterAdmin) -> dict[str, str]:
    """Return the warning for each such node, by its name in lower case. Raises `ClusterFailed`."""
    view = await ClusterView.read(admin)
    if view.cluster is None or not view.cluster.quorate:
        raise ClusterFailed("without quorum, no guest moves and no job changes")
    jobs = view.jobs or ()
    suspects, errors = await find_suspects(admin, view, jobs)
    if errors and not suspects:
        raise ClusterFailed("; ".join(errors))
    needs_key = "" if admin.key is not None else " It needs `provd cluster connect` for that."
    return {
        node.lower(): f"Leave {node} off until provd has paused the replication that can overwrite newer "
        f"data there.{needs_key} {_other_way(node, own)}"
        for node in view.cluster.offline
        if (own := [job for job in jobs if job.id in suspects and job.involves(node)])
    }


def _other_way(node: str, jobs: Sequence[ReplicationJob]) -> str:
    """Return what the owner can do instead. A job whose guest is still on the node stays, for a rescue."""
    if commands := [f"`pvesr delete {job.id} --force`" for job in jobs if job.target == node]:
        return (
            "If it has not done so after a minute, and reports no cause that you can correct, run "
            f"{' and '.join(commands)} on a node with quorum. Save the volumes on {node} before you create "
            "such a job again."
        )
    return f"You can also start it if HA has not moved any guest from {node} after five minutes."
