"""Warns against starting an offline node while a replication job can overwrite newer data on it.

It judges by the jobs that it sees, whatever has kept provd from pausing them.
"""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress

import trio
from attrs import define, evolve, field

from provd.cluster.old_volumes.risky_jobs import FENCED, find_risky_jobs
from provd.domain.cluster.cluster import ReplicationJob, Survey
from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact, Reading
from provd.domain.recovery.paused_replication import WITHOUT_PROVD
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.probe import ClusterView

READ_SECONDS = 10.0
_MAY_BE_OFF = (Contact.OFFLINE, Contact.SILENT, Contact.UNKNOWN)


@define(eq=False)
class StartWarnings:
    """Says why an offline node must not be started now. The names of nodes are in lower case."""

    admin: ClusterAdmin
    _by_node: Mapping[str, str] = field(init=False, factory=dict)
    """The warning by node.

    It is empty if the node's jobs are harmless, and missing if provd could not check them.
    """

    def of(self, node: str, contact: Contact, survey: Survey | None) -> str:
        """Return the warning against starting a node, or an empty text if it may be started."""
        if node in self._by_node or contact is not Contact.OFFLINE:
            return self._by_node.get(node, "")
        if _has_no_job(node, survey):
            return ""
        return f"provd has not checked the replication to {node}. Do so before you start it. {WITHOUT_PROVD}"

    async def update(self, readings: Mapping[str, Reading], survey: Survey | None) -> bool:
        """Check the replication jobs of the offline nodes, and return whether a warning has changed.

        A failure ends no warning.
        """
        before = self._by_node
        away = [node for node, reading in readings.items() if reading.contact in _MAY_BE_OFF]
        warnings = {node: warning for node in away if (warning := before.get(node))}
        offline = [node for node in away if readings[node].contact is Contact.OFFLINE]
        if all(_has_no_job(node, survey) for node in offline):
            warnings |= dict.fromkeys(offline, "")
        else:
            with trio.move_on_after(READ_SECONDS), suppress(ClusterFailed):
                warnings |= await _read(self.admin, offline)
        self._by_node = warnings
        return warnings != before


def _has_no_job(node: str, survey: Survey | None) -> bool:
    """Whether a survey has found no replication job from or to a node since that node went offline."""
    if survey is None or survey.cluster is None or survey.replication is None:
        return False
    saw_it_offline = node in map(str.lower, survey.cluster.offline)
    return saw_it_offline and not any(job.involves(node) for job in survey.replication)


async def _read(admin: ClusterAdmin, offline: Collection[str]) -> dict[str, str]:
    """Return the warning of each offline node that provd can judge. Raises `ClusterFailed`."""
    view = await ClusterView.read(admin, avoid=offline)
    if (cluster := view.cluster) is None:
        return {}
    if not cluster.quorate:  # HA then begins no recovery, and the node may bring the quorum back.
        view = evolve(view, services=[service for service in view.services if service.state in FENCED])
    jobs = view.jobs or ()
    suspects, errors = await find_risky_jobs(admin, view, jobs)
    warnings = {}
    for node in cluster.offline:
        own = [job for job in jobs if job.id in suspects and job.involves(node)]
        if own and cluster.quorate:
            warnings[node.lower()] = _until_paused(node, own, has_key=admin.key is not None)
        elif own:
            warnings[node.lower()] = _without_quorum(node, own)
        elif not errors:
            warnings[node.lower()] = ""
    return warnings


def _without_quorum(node: str, jobs: Sequence[ReplicationJob]) -> str:
    """Return the warning against starting a node while the cluster has no quorum.

    It lets the owner decide, because the quorum may need this very node.
    """
    guests = " or ".join(map(str, sorted({job.guest for job in jobs})))
    return (
        f"Leave {node} off if guest {guests} ran there when {node} failed. Replication can overwrite its "
        f"newer data, and provd cannot pause that without quorum. Otherwise you can start {node}."
    )


def _until_paused(node: str, jobs: Sequence[ReplicationJob], *, has_key: bool) -> str:
    """Return the warning to leave the node off until provd has paused its replication jobs, with an
    alternative.
    """
    needs_key = "" if has_key else " It needs `provd cluster connect` for that."
    return (
        f"Leave {node} off until provd has paused the replication that can overwrite newer data there."
        f"{needs_key} {_other_way(node, jobs)}"
    )


def _other_way(node: str, jobs: Sequence[ReplicationJob]) -> str:
    """Return what the owner can do instead of waiting for provd to pause the jobs.

    A job whose guest is still on the node stays, for a rescue.
    """
    if commands := [f"`pvesr delete {job.id} --force`" for job in jobs if job.target == node]:
        return (
            "If it has not done so after a minute, and reports no cause that you can correct, run "
            f"{' and '.join(commands)} on a node with quorum. Save the volumes on {node} before you create "
            "such a job again."
        )
    return f"You can also start it if HA has not moved any guest from {node} after five minutes."
