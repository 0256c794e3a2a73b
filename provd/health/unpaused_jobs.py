"""Warns against starting an offline node while a replication job can overwrite newer data on it.

It judges by the jobs that it sees, whatever has kept provd from pausing them.
"""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress

import trio
from attrs import define, evolve, field

from provd.cluster.changes import ClusterAdmin
from provd.domain.cluster.cluster import ReplicationJob, Survey
from provd.domain.errors import ClusterFailed
from provd.domain.rescue.replication import WITHOUT_PROVD
from provd.operations.old_volumes.suspects import FENCED, find_suspects
from provd.preflight.replacement.witnesses import ClusterView

READ_SECONDS = 10.0


@define(eq=False)
class StartWarnings:
    """Says why an offline node must not be started now. The names of nodes are in lower case."""

    admin: ClusterAdmin
    _by_node: Mapping[str, str] = field(init=False, factory=dict)
    """It is empty for a node whose jobs are harmless, and missing for one that provd could not check."""

    def of(self, node: str, survey: Survey | None) -> str:
        """Return the warning for an offline node, or nothing if it may be started."""
        if node in self._by_node:
            return self._by_node[node]
        jobs = survey.replication if survey is not None else None
        if jobs is not None and not any(job.involves(node) for job in jobs):
            return ""
        return f"provd has not checked the replication to {node}. Do so before you start it. {WITHOUT_PROVD}"

    async def update(self, offline: Collection[str], survey: Survey | None) -> bool:
        """Look at the jobs, and return whether a warning has changed. A failure ends no warning."""
        before, found = self._by_node, dict.fromkeys(offline, "")
        if offline and (survey is None or survey.replication != ()):
            found = {node: warning for node in offline if (warning := before.get(node))}
            with trio.move_on_after(READ_SECONDS), suppress(ClusterFailed):
                found |= await _read(self.admin)
        self._by_node = found
        return found != before


async def _read(admin: ClusterAdmin) -> dict[str, str]:
    """Return the warning of each offline node that provd can judge. Raises `ClusterFailed`."""
    view = await ClusterView.read(admin)
    if view.cluster is None:
        return {}
    if not view.cluster.quorate:  # HA then begins no recovery, and the node may bring the quorum back.
        view = evolve(view, services=[service for service in view.services if service.state in FENCED])
    jobs = view.jobs or ()
    suspects, errors = await find_suspects(admin, view, jobs)
    needs_key = "" if admin.key is not None else " It needs `provd cluster connect` for that."
    warnings = {}
    for node in view.cluster.offline:
        if own := [job for job in jobs if job.id in suspects and job.involves(node)]:
            warnings[node.lower()] = (
                f"Leave {node} off until provd has paused the replication that can overwrite newer data "
                f"there.{needs_key} {_other_way(node, own)}"
            )
        elif not errors:
            warnings[node.lower()] = ""
    return warnings


def _other_way(node: str, jobs: Sequence[ReplicationJob]) -> str:
    """Return what the owner can do instead. A job whose guest is still on the node stays, for a rescue."""
    if commands := [f"`pvesr delete {job.id} --force`" for job in jobs if job.target == node]:
        return (
            "If it has not done so after a minute, and reports no cause that you can correct, run "
            f"{' and '.join(commands)} on a node with quorum. Save the volumes on {node} before you create "
            "such a job again."
        )
    return f"You can also start it if HA has not moved any guest from {node} after five minutes."
