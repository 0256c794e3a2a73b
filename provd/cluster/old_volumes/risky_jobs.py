"""Finds the replication jobs that may point at a volume with newer data. It changes nothing."""

from collections.abc import Collection, Sequence

from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.probe import ClusterView

FENCED = ("fence", "recovery")
"""The states in which HA takes a service from its node, even if that node is back."""


async def find_risky_jobs(
    admin: ClusterAdmin,
    view: ClusterView,
    jobs: Sequence[ReplicationJob],
    resumed: Collection[tuple[str, str, str]] = (),
    *,
    to_online_nodes: bool = False,
) -> tuple[set[str], list[str]]:
    """Return the IDs of the jobs that may point at newer data, and the errors of nodes that did not tell.

    Those are the jobs that HA will turn around, and those without a run from their present source. A first
    run to an online node does not count if it has begun, or if its ID, source and target are in `resumed`.
    """
    suspects, errors = {job.id for job in jobs if will_reverse(view, job)}, []
    asked = {job.guest for job in jobs if to_online_nodes or job.target not in view.online}
    for source in sorted({job.source for job in jobs if job.guest in asked}.intersection(view.online)):
        try:
            runs_now = await admin.jobs_without_run(source, view.cluster.offline if view.cluster else ())
        except ClusterFailed as exc:
            errors.append(str(exc))
            continue
        for job in (job for job in jobs if job.guest in asked and job.id in runs_now):
            is_new = runs_now[job.id] or (job.id, job.source, job.target) in resumed
            if job.target not in view.online or not is_new:
                suspects.add(job.id)
    return suspects, errors


def will_reverse(view: ClusterView, job: ReplicationJob) -> bool:
    """Whether HA is about to start the job's guest from a replica, which reverses the job's direction.

    If the HA master has died, HA shows no `fence` before that.
    """
    state = ha_state(view, job.guest)
    return state in FENCED or (state == "started" and job.source not in view.online)


def removal_can_reverse(view: ClusterView, job: ReplicationJob) -> bool:
    """Whether a job's pending removal can still reverse, because a node is offline or HA moves its guest.

    It then deletes the volumes on its new target.
    """
    return will_reverse(view, job) or not {job.source, job.target}.issubset(view.online)


def ha_state(view: ClusterView, vmid: int) -> str:
    """Return the state of the guest's HA service, or an empty string if it has none."""
    return service.state if (service := view.service(vmid)) else ""
