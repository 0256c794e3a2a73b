"""Suspends the replication to a node while it is away, and completes its replicas afterwards.

A migration to the target of a job turns the job around. So once its guests have moved, the node is the target
of all its jobs.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.replication import commands
from provd.domain.activity import Event
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.steps import Idle
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store import unfinished_steps

NO_JOBS = Idle("no job replicates to it")


async def _jobs(context: Context) -> Sequence[ReplicationJob]:
    """Return all replication jobs of the cluster, as another node lists them."""
    return await context.services.admin.replication_jobs(context.password, avoid=context.node)


async def _active_jobs(context: Context) -> Sequence[ReplicationJob]:
    """Return the active replication jobs whose target is the operation's node."""
    return [
        job for job in await _jobs(context) if job.is_active and job.target.lower() == context.node.lower()
    ]


def _suspended(context: Context) -> Sequence[str]:
    """Return the IDs of the replication jobs that provd has disabled for this host."""
    return context.store.read(lambda db: unfinished_steps.jobs(db, context.host_id))


async def _suspend(context: Context) -> str:
    """Record and disable the active replication jobs to the node, and return their IDs as text.

    Jobs that the operator has disabled are not recorded, so they stay disabled.
    """
    context = await context.with_password()
    if jobs := [job.id for job in await _active_jobs(context)]:
        await context.app_state.change(
            lambda change: unfinished_steps.put_jobs(change.db, context.host_id, jobs)
        )
        await commands.set_enabled(context.services.admin, jobs, enabled=False, avoid=context.node)
        message = f"replication to {context.node} is suspended: {', '.join(jobs)}"
        await context.report(Event.CLUSTER_REPLICATION, message)
    return ", ".join(_suspended(context)) or NO_JOBS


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
    suspended = _suspended(context)
    jobs = [job.id for job in await _jobs(context) if job.id in suspended and job.disabled]
    await commands.set_enabled(context.services.admin, jobs, enabled=True, avoid=context.node)


def _can_undo(context: Context) -> bool:
    """Whether replication to the node is suspended, and the node has neither left nor been erased."""
    return context.has_unfinished(RESUME_REPLICATION.name) and not context.has_lost_old_system


async def _undo(context: Context) -> None:
    """Enable the suspended replication jobs if the node is still in the cluster with its old system."""
    if _can_undo(context) and await context.services[ClusterLeave].is_listed(context):
        await _enable(context)
        await context.report(Event.CLUSTER_UNDO, f"replication to {context.node} is enabled again")
        await context.resolve(RESUME_REPLICATION.name)


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the sentence that tells the owner whether a cancellation enables the replication again."""
    if _can_undo(context):
        yield f"provd enables the replication to {context.node} again."
    elif context.has_unfinished(RESUME_REPLICATION.name):
        yield f"Replication to {context.node} may stay suspended until you repair or rebuild it."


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
    await context.mark_unfinished(RESUME_REPLICATION.name, "Replication to it is enabled, but not complete.")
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


SUSPEND_REPLICATION = Step(
    name="suspend_replication",
    title="Suspend replication",
    do=_suspend,
    when=lambda situation: situation.options.replication,
    undo=Undo(_undo, 60),
    on_cancel=_on_cancel,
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
