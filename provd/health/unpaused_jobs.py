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
    if view.cluster is None or not view.cluster.quorate:  # No guest can move, and no job can be changed.
        return {}
    jobs = [
        job for job in view.jobs or () if not (job.removing or (job.disabled and job.guest in view.paused))
    ]
    suspects, errors = await find_suspects(admin, view, jobs)
    if errors and not suspects:
        raise ClusterFailed("; ".join(errors))
    return {
        node.lower(): _leave_it_off(node, own)
        for node in view.cluster.offline
        if (own := [job for job in jobs if job.id in suspects and job.involves(node)])
    }


def _leave_it_off(node: str, jobs: Sequence[ReplicationJob]) -> str:
    """Return the warning. It names no job whose guest is still on the node, because a rescue needs that."""
    warning = f"Leave {node} off until provd has paused the replication that can overwrite newer data there."
    if commands := [f"`pvesr delete {job.id} --force`" for job in jobs if job.target == node]:
        return (
            f"{warning} If it has not done so after a minute, and reports no cause that you can correct, run "
            f"{' and '.join(commands)} on another node. Save the volumes on {node} before you create such a "
            "job again."
        )
    return f"{warning} HA is about to start a replica."
