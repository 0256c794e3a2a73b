"""Waits until provd has seen the cluster as it is now, and has done what it wants to do about it."""

from functools import partial

import trio

from deploy.lab.runtime import SIMULATOR
from provd.domain.background_jobs import due_in
from provd.store.database import now

_ONLINE = "SELECT name FROM node_readings WHERE json_extract(reading, '$.contact') = 'online'"
_READERS = ("watch", "survey")
"""The background jobs that read the nodes, the guests, their jobs and HA."""
TIME_LIMIT = 1200


async def until_provd_has_reacted(world, seconds):
    """Let this time pass in one step. Then wait for new readings, and for each background job that is due."""
    registry = world.daemon.parts.app_state.background_jobs
    since = now()
    online = {(name,) for name, is_online in world.node_states().items() if is_online}
    with trio.move_on_after(2 * seconds + 60):  # While the quorum guard runs, no step is possible.
        await SIMULATOR.get().skip(seconds)
    await _until_empty(lambda: online.symmetric_difference(world.rows(_ONLINE)))
    await _until_empty(partial(_waiting_readers, registry, since))
    await _until_empty(partial(_due_jobs, registry, now()))


async def _until_empty(outstanding):
    """Nothing signals an attempt of a background job, so this polls."""
    deadline = trio.current_time() + TIME_LIMIT
    while left := outstanding():
        assert trio.current_time() < deadline, f"provd has not got to {left}"
        await trio.sleep(10)


def _waiting_readers(registry, since):
    records = {name: registry.record(registry.scheduled_jobs[name].job) for name in _READERS}
    return [name for name, record in records.items() if not _was_tried(record, since)]


def _due_jobs(registry, since):
    """Return the jobs that want to run, and have not completed an attempt that began after this time."""
    return [
        (name, status.subject)
        for name, scheduled in registry.scheduled_jobs.items()
        if scheduled.work
        for status in registry.statuses_of(scheduled.job)
        if not status.deferral and not _was_tried(status.record, since)
        if not due_in(scheduled.job, status.record, since)
        or scheduled.is_wanted(status.subject, status.record)
    ]


def _was_tried(record, since):
    return record is not None and record.tried_at is not None and record.tried_at > since
