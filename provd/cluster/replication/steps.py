"""Suspends the replication to a node while it is away, and completes its replicas afterwards.

A migration to the target of a job turns the job around. So once its guests have moved, the node is the target
of all its jobs.
"""

from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.replication import commands
from provd.domain.activity import Event
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.steps import Idle
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.operations.step import Step
from provd.store import holds, unfinished_steps
from provd.store.host_changes import Change

NO_JOBS = Idle("no job replicates to it")


async def _jobs(context: Context) -> Sequence[ReplicationJob]:
    """Return all replication jobs of the cluster, as another node lists them."""
    return await context.services.admin.replication_jobs(context.password, avoid=context.node)


async def _active_jobs(context: Context) -> Sequence[ReplicationJob]:
    """Return the active replication jobs whose target is the operation's node."""
    return [
        job for job in await _jobs(context) if job.is_active and job.target.lower() == context.node.lower()
    ]


async def _suspend(context: Context) -> str:
    """Record and disable the active replication jobs to the node, and return their IDs as text.

    Jobs that the operator has disabled are not recorded, so they stay disabled.
    """
    context = await context.with_password()
    jobs = [job.id for job in await _active_jobs(context)]
    await JOB_SUSPENDED.take(context, dict.fromkeys(jobs, "enabled"))
    if jobs:
        await commands.set_enabled(context.services.admin, jobs, enabled=False, avoid=context.node)
        message = f"replication to {context.node} is suspended: {', '.join(jobs)}"
        await context.report(Event.CLUSTER_REPLICATION, message)
    return ", ".join(JOB_SUSPENDED.of(context)) or NO_JOBS


async def keep_old_disks(context: Context) -> None:
    """Remove each replication job that would overwrite newer data on the node as soon as it joins."""
    if any(job.involves(context.node) for job in await _jobs(context)):
        await context.services[ReplicationGuard].keep_old_data(context.host)


async def _protect_old_volumes(context: Context) -> None:
    """Try to resume the replication that the guard of old volumes has paused for this host's guests.

    Failures are ignored: the background job waits for the end of the operation, and repeats what fails here.
    """
    for hostname, vmid in sorted(context.store.read(unfinished_steps.guests_with_paused_replication)):
        if hostname == context.host.hostname:
            with suppress(ClusterFailed, SshFailed):
                await context.services[ReplicationGuard].resume(vmid)


async def _enable(context: Context) -> None:
    """Enable the replication jobs that provd has suspended for this host and that are still disabled."""
    suspended = JOB_SUSPENDED.of(context)
    jobs = [job.id for job in await _jobs(context) if job.id in suspended and job.disabled]
    await commands.set_enabled(context.services.admin, jobs, enabled=True, avoid=context.node)


async def _release(context: Context, _: Holds) -> None:
    await _enable(context)
    await context.report(Event.CLUSTER_UNDO, f"replication to {context.node} is enabled again")


def _note_enabled(context: Context, change: Change) -> None:
    """Replace the holds on the jobs with an unfinished step for their next run."""
    step = RESUME_REPLICATION.name
    holds.delete(change.db, holds.select(change.db, host_id=context.host_id, step=step))
    unfinished_steps.put(change.db, context.host_id, step, "Replication to it is enabled, but not complete.")


async def _resume(context: Context) -> str:
    """Enable the suspended jobs, and run each job to the node until its replica is complete.

    Returns a summary. Raises `Incomplete` if a job cannot be enabled or fails.
    """
    await _protect_old_volumes(context)
    try:
        await _enable(context)
        jobs = await _active_jobs(context)
    except ClusterFailed as exc:
        message = f"replication to {context.node} could not be enabled: {exc}"
        raise context.incomplete(Event.CLUSTER_REPLICATION, message) from exc
    if not jobs:
        return NO_JOBS
    await context.app_state.change(partial(_note_enabled, context))
    failures = []
    for job in jobs:
        await context.report(Event.CLUSTER_REPLICATION, f"replicating {job}")
        try:
            await commands.synchronize(context.services.admin, job)
        except ClusterFailed as exc:
            failures.append(f"the replication job {job} failed: {exc}")
    await _protect_old_volumes(context)  # HA gets the guests back whose replicas are complete now.
    if failures:
        raise context.incomplete(Event.CLUSTER_REPLICATION, "; ".join(failures))
    result = f"the replicas on {context.node} are complete: {', '.join(job.id for job in jobs)}"
    await context.report(Event.CLUSTER_REPLICATION, result)
    return result


JOB_SUSPENDED = HoldKind(
    name="job_suspended",
    describe=lambda _, held: f"Replication to it is suspended, so replicas are outdated: {held.subjects}.",
    command=lambda _, held: (
        f"To resume the replication to {held.node}, run "
        f"`{' && '.join(f'pvesr enable {job}' for job in held.originals)}`"
    ),
    release=_release,
    step=unfinished_steps.RESUME_REPLICATION,
    seconds=60,
    needs_node=True,
    command_without_node=lambda _, held: ". ".join(
        f"If the job {job} still has the target {held.node}, run `pvesr delete {job} --force`"
        for job in held.originals
    ),
    on_cancel=lambda _, held: f"provd enables the replication to {held.node} again.",
)
SUSPEND_REPLICATION = Step(
    name="suspend_replication",
    title="Suspend replication",
    do=_suspend,
    when=lambda situation: situation.options.replication,
)
RESUME_REPLICATION = Step(
    name=unfinished_steps.RESUME_REPLICATION,
    title="Complete the replication",
    do=_resume,
    when=lambda situation: (
        situation.joins
        and (
            situation.options.replication
            or unfinished_steps.RESUME_REPLICATION in situation.unfinished
            or any(map(unfinished_steps.is_paused_replication, situation.unfinished))
        )
    ),
)
