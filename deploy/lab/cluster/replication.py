"""`pvesr` (pve-manager 9.2). A job completes at once, and only when it is asked to run."""

import sys
from pathlib import Path

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.machine import Machine
from deploy.lab.cluster.state import ClusterState, ReplicationJob


def job_row(job: ReplicationJob) -> dict[str, object]:
    """A row of GET /cluster/replication."""
    row = {"id": job.id, "guest": job.guest, "source": job.source, "target": job.target, "type": "local"}
    return row | {"disable": 1} if job.disable else row


def pvesr(machine: Machine, words: list[str]) -> int:
    """Returns the exit status."""
    with Cluster(Path(machine.read().cluster_dir)).edit() as state:
        job = next((one for one in state.replication if one.id == words[-1]), None)
        problem = ""
        if job is None:
            problem = f"no such job '{words[-1]}'"
        elif words[:-1] == ["run", "--id"]:
            problem = _why_not_run(state, job, machine.read().hostname)
            job.complete = job.complete or not problem
        else:
            assert words[:-1] in (["enable"], ["disable"]), f"not simulated: {words}"
            job.disable = words[0] == "disable"
    if problem:
        sys.stderr.write(f"{problem}\n")
    return 255 if problem else 0


def _why_not_run(state: ClusterState, job: ReplicationJob, here: str) -> str:
    if job.disable:
        return f"job '{job.id}' is disabled"
    if job.source != here:
        return f"guest '{job.guest}' is not on local node"
    if job.target not in state.nodes or not state.nodes[job.target].online:
        return f"command 'ssh root@{job.target} -- pvesr prepare-local-job {job.id}' failed: exit code 255"
    return job.error
