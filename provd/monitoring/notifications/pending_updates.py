"""Reports pending updates: one message for all members, once for each package, at most once a day."""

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
from provd.store.host_changes import Change, Fleet
from provd.store.updates import announced_packages, rollouts
from provd.store.updates import pending as updates

EVERY = 300.0
"""Longer than a member may take to answer."""
PAUSE = timedelta(days=1)

ANNOUNCING = BackgroundJob(
    name="update_news",
    done="looked for new updates to notify",
    every=timedelta(seconds=EVERY),
    overdue_after=timedelta(days=2),
)

Pending = Mapping[str, Sequence[Package]]
"""By host name, without the members that have none."""


async def serve(
    fleet: Fleet, members: Callable[[], Sequence[Host]], clock: Callable[[], datetime] = now
) -> None:
    """Until cancelled. Members answer one by one, so only what two looks in a row have found is reported."""
    before: Pending = {}
    while True:
        pending = fleet.store.read(partial(_pending, members()))
        if pending == before and (message := fleet.store.read(partial(_due, pending, clock()))):
            await fleet.change(partial(_announce, pending, message, clock()))
        before = pending
        await fleet.background_jobs.report(ANNOUNCING)
        await trio.sleep(EVERY)


def announcement(pending: Pending, announced: frozenset[str], last: datetime | None, at: datetime) -> str:
    """Empty: none is due. `last` is the time of the one before."""
    if _versions(pending) <= announced or (last is not None and abs(at - last) < PAUSE):
        return ""
    members = ", ".join(f"{name} has {counted(packages, 'update')}" for name, packages in pending.items())
    new = sorted({one.partition("=")[0] for one in _versions(pending) - announced})
    return f"{members}. New: {listed(new)}"


def _versions(pending: Pending) -> frozenset[str]:
    return frozenset(f"{one.name}={one.new}" for packages in pending.values() for one in packages)


def _pending(members: Sequence[Host], db: Db) -> Pending:
    """Nothing while an update runs."""
    renewal = rollouts.latest(db)
    is_rolling = renewal and renewal.active and not renewal.paused and renewal.kind is Kind.UPDATE
    if is_rolling or any(one.kind is Kind.UPDATE for one in operations.active(db)):
        return {}
    return {
        host.hostname: report.updates.packages
        for host in members
        if (report := updates.report_of(db, host.id))
        and isinstance(report.updates, Updates)
        and report.updates.packages
    }


def _due(pending: Pending, at: datetime, db: Db) -> str:
    return announcement(pending, announced_packages.everything(db), announced_packages.last_time(db), at)


def _announce(pending: Pending, message: str, at: datetime, change: Change) -> None:
    announced_packages.add(change.db, _versions(pending), at)
    change.note(NewActivity(event=Event.CLUSTER_UPDATES_PENDING, message=message))
