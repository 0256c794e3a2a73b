"""The undo of a suspended replication."""

from unittest.mock import AsyncMock

from attrs import evolve

from package.operations.step_lab import context_on
from provd.cluster.replication import commands, steps
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.lifecycle import State
from provd.operations import holds
from provd.store import hosts
from provd.store.database import now


async def test_a_cancel_enables_exactly_the_jobs_that_provd_has_disabled(parts, monkeypatch):
    context = await context_on(parts, None)
    await context.store.write(lambda db: hosts.set_state(db, context.host_id, State.READY, now()))
    jobs = [
        ReplicationJob(id="100-0", guest=100, source="pve2", target="pve1"),
        ReplicationJob(id="101-0", guest=101, source="pve2", target="pve1", disabled=True),
    ]

    async def set_enabled(_admin, ids, *, enabled, avoid):
        jobs[:] = [evolve(job, disabled=not enabled) if job.id in ids else job for job in jobs]

    monkeypatch.setattr(commands, "set_enabled", set_enabled)
    monkeypatch.setattr(steps, "_jobs", AsyncMock(return_value=jobs))
    await steps.SUSPEND_REPLICATION.do(context)
    assert [job.disabled for job in jobs] == [True, True]
    assert list(context.unfinished()) == [steps.RESUME_REPLICATION.name]
    [held] = context.store.read(lambda db: holds.of_host(db, context.host_id))
    await holds.release(context, held)
    assert [job.disabled for job in jobs] == [False, True]
    assert context.unfinished() == {}
