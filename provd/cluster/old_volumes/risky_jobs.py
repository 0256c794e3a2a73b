"""Finds the replication jobs that may point at a volume with newer data. It changes nothing."""

from collections.abc import Collection
from contextlib import suppress
from functools import partial

from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed, SshFailed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guests import read_jobs_with_snapshots
from provd.proxmox.read.probe import ClusterObservation

FENCED = ("fence", "recovery")
"""The states in which HA takes a service from its node, even if that node is back."""
SNAPSHOTS_SECONDS = 5.0


async def find_reversed_jobs(
    admin: ClusterAdmin, view: ClusterObservation, node: str
) -> list[ReplicationJob]:
    """Return the jobs that point at this offline node because their guests have left it without a migration.

    Such a job has no run from its present source. Raises `ClusterFailed` if a source does not tell.
    """
    jobs = [job for job in view.jobs or () if job.target.lower() == node.lower()]
    found = []
    for source in sorted({job.source for job in jobs}.intersection(view.online)):
        without_run = await admin.jobs_without_run(source, view.cluster.offline if view.cluster else ())
        suspects = [job for job in jobs if job.source == source and job.id in without_run]
        # Once a run has reached the node, removing its job saves nothing.
        if suspects := [job for job in suspects if not (without_run[job.id] and job.target in view.online)]:
            with_run = {job.id for job in view.jobs or () if job.id not in without_run}
            found += await _without_new_jobs(admin, suspects, with_run)
    return found


async def _without_new_jobs(
    admin: ClusterAdmin, suspects: list[ReplicationJob], with_run: Collection[str]
) -> list[ReplicationJob]:
    """Leave out the jobs of one source that the owner has just added. If that is unknown, all of them stay.

    A guest that has started from a replica has a snapshot that none of the jobs `with_run` has made.
    """
    if admin.key is not None:
        with suppress(ClusterFailed, SshFailed):
            run = partial(admin.ask, suspects[0].source, seconds=SNAPSHOTS_SECONDS)
            received = (await read_jobs_with_snapshots(run)).difference(with_run)
            return [job for job in suspects if any(name.startswith(f"{job.guest}-") for name in received)]
    return suspects


def will_reverse(view: ClusterObservation, job: ReplicationJob) -> bool:
    """Whether HA is about to start the job's guest from a replica, which reverses the job's direction.

    If the HA master has died, HA shows no `fence` before that.
    """
    state = ha_state(view, job.guest)
    return state in FENCED or (state == "started" and job.source not in view.online)


def ha_state(view: ClusterObservation, vmid: int) -> str:
    """Return the state of the guest's HA service, or an empty string if it has none."""
    return service.state if (service := view.service(vmid)) else ""
