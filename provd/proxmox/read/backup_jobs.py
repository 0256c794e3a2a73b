"""Reads the backup jobs. They explain why a backup is missing, and never count as one."""

import re
from collections.abc import Mapping, Sequence

from attrs import frozen

from provd.proxmox.read.guests import Run
from provd.proxmox.read.paths import BACKUP_JOBS, RESOURCES, ApiReader, read_paths


@frozen(kw_only=True)
class BackupJob:
    """A row of `/cluster/backup`."""

    id: str
    enabled: bool = True
    storage: str = ""
    node: str = ""
    all: bool = False
    vmid: str = ""
    exclude: str = ""
    exclude_path: tuple[str, ...] = ()
    pool: str = ""


@frozen
class _Resource:
    vmid: int = 0
    pool: str = ""


@frozen
class BackupJobs:
    """The cluster's backup jobs, and the resource pool of each guest by its ID."""

    jobs: Sequence[BackupJob]
    pools: Mapping[int, str]

    def of(self, vmid: int) -> list[BackupJob]:
        """Return the jobs that select this guest, also those that are disabled or run on another node."""

        def selects(job: BackupJob) -> bool:
            """Whether the job includes the guest: by its pool, by its ID, or by not excluding it."""
            if job.pool:
                return job.pool == self.pools.get(vmid)
            if job.vmid:
                return str(vmid) in re.findall(r"\d+", job.vmid)
            return (job.all or bool(job.exclude)) and str(vmid) not in re.findall(r"\d+", job.exclude)

        return list(filter(selects, self.jobs))


async def read_jobs(run: Run, api: ApiReader | None = None) -> BackupJobs:
    """Read the cluster's backup jobs and the pools of its guests. Raises `ClusterFailed`."""
    answers = await read_paths(run, [BACKUP_JOBS, RESOURCES], api)
    pools = {row.vmid: row.pool for row in answers.table(_Resource, RESOURCES)}
    return BackupJobs(answers.table(BackupJob, BACKUP_JOBS), pools)
