"""Disables, enables and runs replication jobs (pve-manager 9.2, `pvesr`). No job or volume is removed."""

from collections.abc import Sequence

import trio

from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.ssh.shell import shell

SYNC_SECONDS = 24 * 3600.0
"""Time limit for one job. After a rebuild it may have to copy whole disks, with a rate limit."""
ATTEMPTS = 4
"""How often a job is tried. A node that has just joined may need a moment for its storages."""
RETRY_SECONDS = 10.0

_SWITCH = """\
verb="$1"
shift
for job; do pvesr "$verb" "$job" || exit; done
"""

_BUSY = "can't lock file"
"""The error while the scheduler runs a job, or the guest migrates."""


async def set_enabled(admin: ClusterAdmin, jobs: Sequence[str], *, enabled: bool, avoid: str) -> None:
    """Enable or disable these replication jobs, through a node other than `avoid`. Raises `ClusterFailed`."""
    if jobs:
        await admin.run(switch_command(jobs, enabled=enabled), avoid=avoid)


def switch_command(jobs: Sequence[str], *, enabled: bool) -> str:
    """Return the shell command that enables or disables these replication jobs with `pvesr`."""
    return shell(_SWITCH, "enable" if enabled else "disable", *jobs)


def schedule_command(job: str) -> str:
    """Return the shell command that lets the scheduler of the job's source run it within a minute."""
    return shell(_SWITCH, "schedule-now", job)


async def synchronize(admin: ClusterAdmin, job: ReplicationJob) -> None:
    """Run the job on its source node, with retries, until its replica is complete. Raises `ClusterFailed`."""
    failures = 0
    with trio.move_on_after(SYNC_SECONDS):
        while problem := await _run(admin, job):
            failures += _BUSY not in problem
            if failures == ATTEMPTS:
                raise ClusterFailed(problem)
            await trio.sleep(RETRY_SECONDS)
        return
    raise ClusterFailed(f"it took longer than {duration(SYNC_SECONDS)}")


async def _run(admin: ClusterAdmin, job: ReplicationJob) -> str:
    """Run the replication job once on its source node. Return why it failed, or "" on success."""
    try:
        async with admin.open_node(job.source) as session:
            done = await session.run(shell('LC_ALL=C pvesr run --id "$1"', job.id))
    except SshFailed as exc:
        return str(exc)
    if done.exit_status == 0:
        return ""
    return one_line(" ".join(done.stderr.strip().splitlines()[-2:]), 400) or f"exit status {done.exit_status}"
