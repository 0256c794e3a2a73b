"""Reports pending updates: one message for all nodes, once for each package, at most once a day."""

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timedelta
from functools import partial

import trio

from provd.domain.activity import Event, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.hosts import Host
from provd.domain.operations import Kind
from provd.domain.text.wording import counted, listed
from provd.domain.updates.packages import Package, Updates
from provd.store import operations
from provd.store.database import Db, now
from provd.store.host_changes import AppState, Change
from provd.store.updates import announced_packages, rollouts
from provd.store.updates import pending as updates

EVERY = 300.0
"""Seconds between two checks. It is longer than a node may take to answer."""
PAUSE = timedelta(days=1)

ANNOUNCING = BackgroundJob(
    name="update_news",
    done="looked for new updates to notify",
    every=timedelta(seconds=EVERY),
    overdue_after=timedelta(days=2),
)

Pending = Mapping[str, Sequence[Package]]
"""The pending packages by host name, without the nodes that have none."""


async def serve(
    app_state: AppState, nodes: Callable[[], Sequence[Host]], clock: Callable[[], datetime] = now
) -> None:
    """Announce new pending updates of the nodes until cancelled.

    Nodes answer one by one, so only what two checks in a row have found is reported.
    """
    before: Pending = {}
    while True:
        pending = app_state.store.read(partial(_pending, nodes()))
        if pending == before and (message := app_state.store.read(partial(_due, pending, clock()))):
            await app_state.change(partial(_announce, pending, message, clock()))
        before = pending
        await app_state.background_jobs.report(ANNOUNCING)
        await trio.sleep(EVERY)


def announcement(pending: Pending, announced: frozenset[str], last: datetime | None, at: datetime) -> str:
    """Return the message about pending updates, or an empty text if nothing is new or the `last` one was less
    than a day ago.
    """
    if _versions(pending) <= announced or (last is not None and abs(at - last) < PAUSE):
        return ""
    counts = ", ".join(f"{name} has {counted(packages, 'update')}" for name, packages in pending.items())
    new = sorted({version.partition("=")[0] for version in _versions(pending) - announced})
    return f"{counts}. New: {listed(new)}"


def _versions(pending: Pending) -> frozenset[str]:
    """Return all pending packages as `name=version`."""
    return frozenset(f"{package.name}={package.new}" for packages in pending.values() for package in packages)


def _pending(nodes: Sequence[Host], db: Db) -> Pending:
    """Return the pending packages of each node that has some, by host name.

    It is empty while an update runs.
    """
    rollout = rollouts.latest(db)
    is_rolling = rollout and rollout.active and not rollout.paused and rollout.kind is Kind.UPDATE
    if is_rolling or any(operation.kind is Kind.UPDATE for operation in operations.active(db)):
        return {}
    return {
        host.hostname: report.updates.packages
        for host in nodes
        if (report := updates.report_of(db, host.id))
        and isinstance(report.updates, Updates)
        and report.updates.packages
    }


def _due(pending: Pending, at: datetime, db: Db) -> str:
    """Return the message about pending updates if one is due, according to what the database has as
    announced, else an empty text.
    """
    return announcement(pending, announced_packages.everything(db), announced_packages.last_time(db), at)


def _announce(pending: Pending, message: str, at: datetime, change: Change) -> None:
    """Record the pending packages as announced, and log the message so that it is notified."""
    announced_packages.add(change.db, _versions(pending), at)
    change.note(NewActivity(event=Event.CLUSTER_UPDATES_PENDING, message=message))
