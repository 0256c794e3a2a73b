"""Suspends the replication to a member while it is away, and completes its replicas afterwards.

A migration to the target of a job turns the job around. So once its guests have moved, the member is the
target of all its jobs.
"""

from collections.abc import Iterator, Sequence
from functools import partial

from provd.cluster import replication
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed
from provd.domain.lifecycle import ANSWERED
from provd.operations.steps.context import Context
from provd.operations.steps.step import Step, Undo
from provd.store import leftovers
from provd.store.host_changes import Change

NO_JOBS = "no job replicates to it"


async def _jobs(context: Context) -> Sequence[ReplicationJob]:
    return await context.services.admin.replication_jobs(context.password, avoid=context.node)


async def _active_jobs(context: Context) -> Sequence[ReplicationJob]:
    return [
        job for job in await _jobs(context) if job.is_active and job.target.lower() == context.node.lower()
    ]


def _suspended(context: Context) -> Sequence[str]:
    return context.fleet.store.read(lambda db: leftovers.jobs(db, context.host_id))


async def _suspend(context: Context) -> str:
    """Jobs that the operator has disabled are not recorded, so they stay disabled."""
    context = await context.with_password()
    if jobs := [job.id for job in await _active_jobs(context)]:
        await context.fleet.change(lambda change: leftovers.put_jobs(change.db, context.host_id, jobs))
        await replication.set_enabled(context.services.admin, jobs, enabled=False, avoid=context.node)
        message = f"replication to {context.node} is suspended: {', '.join(jobs)}"
        await context.report(Event.CLUSTER_REPLICATION, message)
    return ", ".join(_suspended(context)) or NO_JOBS


async def keep_old_disks(context: Context, vmids: Sequence[int]) -> None:
    """HA starts a guest from its replica, and turns its job around. That runs as soon as the node joins.

    The leftover can be that of an earlier death, after which the owner has enabled the job again.
    """
    all_jobs = await _jobs(context) if vmids else ()
    for vmid in vmids:
        found = [job for job in all_jobs if job.guest == vmid and job.involves(context.node)]
        is_done = context.owes(leftovers.set_aside_step(vmid)) and all(job.disabled for job in found)
        if (jobs := [job.id for job in found]) and not is_done:
            await replication.set_enabled(context.services.admin, jobs, enabled=False, avoid=context.node)
            await context.fleet.change(partial(_set_aside, context, vmid, jobs))


def _set_aside(context: Context, vmid: int, jobs: Sequence[str], change: Change) -> None:
    commands = " and ".join(f"`pvesr enable {job}`" for job in jobs)
    message = (
        f"provd has disabled the replication of guest {vmid}, because its old disks on {context.node} can "
        "have newer data than the replica that HA uses. Save what you need from them, and then run "
        f"{commands}. Until then, the guest has no current replica there."
    )
    leftovers.set_aside(change.db, context.host_id, vmid, jobs, message)
    change.note(context.activity(Event.CLUSTER_REPLICATION, message, Level.WARNING))


async def _enable(context: Context) -> None:
    suspended = _suspended(context)
    jobs = [job.id for job in await _jobs(context) if job.id in suspended and job.disabled]
    await replication.set_enabled(context.services.admin, jobs, enabled=True, avoid=context.node)


def _can_undo(context: Context) -> bool:
    return (
        context.owes(RESUME_REPLICATION.name) and not context.has_left and context.host.state not in ANSWERED
    )


async def _undo(context: Context) -> None:
    if _can_undo(context) and await context.services.leave.is_listed(context):
        await _enable(context)
        await context.report(Event.CLUSTER_UNDO, f"replication to {context.node} is enabled again")
        await context.resolve(RESUME_REPLICATION.name)


def _on_cancel(context: Context) -> Iterator[str]:
    if _can_undo(context):
        yield f"provd enables the replication to {context.node} again."
    elif context.owes(RESUME_REPLICATION.name):
        yield f"Replication to {context.node} may stay suspended until you repair or rebuild it."


async def _resume(context: Context) -> str:
    try:
        await _enable(context)
        jobs = await _active_jobs(context)
    except ClusterFailed as exc:
        message = f"replication to {context.node} could not be enabled: {exc}"
        raise context.incomplete(Event.CLUSTER_REPLICATION, message) from exc
    if not jobs:
        return NO_JOBS
    await context.owe(RESUME_REPLICATION.name, "Replication to it is enabled, but not complete.")
    failures = []
    for job in jobs:
        await context.report(Event.CLUSTER_REPLICATION, f"replicating {job}")
        try:
            await replication.synchronize(context.services.admin, job)
        except ClusterFailed as exc:
            failures.append(f"the replication job {job} failed: {exc}")
    if failures:
        raise context.incomplete(Event.CLUSTER_REPLICATION, "; ".join(failures))
    result = f"the replicas on {context.node} are complete: {', '.join(job.id for job in jobs)}"
    await context.report(Event.CLUSTER_REPLICATION, result)
    return result


SUSPEND_REPLICATION = Step(
    name="suspend_replication",
    title="Suspend replication",
    do=_suspend,
    when=lambda it: it.options.replication,
    undo=Undo(_undo, 60),
    on_cancel=_on_cancel,
)
RESUME_REPLICATION = Step(
    name=leftovers.RESUME_REPLICATION,
    title="Complete the replication",
    do=_resume,
    when=lambda it: it.joins and (it.options.replication or leftovers.RESUME_REPLICATION in it.owed),
)
