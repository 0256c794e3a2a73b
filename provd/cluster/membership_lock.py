"""The lock for changes of the cluster's membership: one host joins or leaves at a time.

Two joins at once can cost a small cluster its quorum, and the second one's corosync stops when the
configuration changes under it (corosync.conf(5), config_version). The lock is in the database: it outlives a
restart of the daemon, and ends with its operation at the latest. A cancelled operation keeps it until
everything that it started has stopped.
"""

from collections.abc import Awaitable, Callable
from contextlib import nullcontext
from datetime import datetime

import trio

from provd.domain.activity import Event, NewActivity
from provd.domain.errors import ClusterFailed
from provd.domain.lifecycle import State
from provd.domain.operations import TRAITS, Operation
from provd.domain.text.wording import duration
from provd.proxmox.api.client import LoginRefused
from provd.store import operations
from provd.store.cluster import departures
from provd.store.cluster.departures import LockHolder
from provd.store.database import now
from provd.store.host_changes import AppState, Change

RETRY_SECONDS = 5.0
"""Pause between two checks of a cluster that is not ready for the change."""

Obstacle = Callable[[frozenset[str]], Awaitable[str | None]]
"""A function that returns why a change has to wait, or None.

Its argument has the nodes that other operations change. If it raises `ClusterFailed`, the operation waits
too.
"""


async def no_obstacle(changing: frozenset[str]) -> str | None:
    """Return None at once: the `Obstacle` for a change that only has to wait for the lock."""
    await trio.lowlevel.checkpoint()
    return None


class MembershipLock:
    """Lets one operation at a time add a node to the cluster or remove one."""

    def __init__(self, app_state: AppState) -> None:
        self._app_state = app_state
        self._first = trio.Lock()
        """Only the first in the queue checks the cluster. The others sleep."""

    def holder(self) -> LockHolder | None:
        """Return the operation that holds the lock, or None if the lock is free."""
        return self._app_state.store.read_cached(departures.lock_holder)

    async def acquire(
        self,
        operation: Operation,
        obstacle: Obstacle = no_obstacle,
        begin: Callable[[Change], None] = lambda change: None,
    ) -> None:
        """Wait until there is no obstacle, then take the lock and run `begin` in one transaction.

        An operation that meets an obstacle goes to the end of the queue, since another change may remove it.
        An operation that has the lock already, from before a restart, continues. Each reason to wait is
        reported once.
        """
        reported: set[str] = set()

        async def report(reason: str, since: datetime | None = None) -> None:
            """Log why the operation waits, and for how long that has lasted. Each reason is logged once."""
            if reason in reported:
                return
            reported.add(reason)
            lasting = f", for {duration((now() - since).total_seconds())}" if since is not None else ""
            await self._app_state.note(
                NewActivity(
                    event=Event.OPERATION_WAITS,
                    message=f"waiting to change the cluster: {reason}{lasting}",
                    host_id=operation.host_id,
                    operation_id=operation.id,
                )
            )

        def take(change: Change) -> None:
            """Store the operation as the lock's holder, and run `begin` in the same transaction."""
            departures.acquire_lock(change.db, operation.id, change.at)
            begin(change)

        while True:
            holder = self.holder()
            is_ours = holder is not None and holder.operation_id == operation.id
            if not is_ours and self._first.locked():
                await report(*self._reason(holder) if holder is not None else ("other hosts come first",))
            async with nullcontext() if is_ours else self._first:
                while (holder := self.holder()) is not None and holder.operation_id != operation.id:
                    changed = self._app_state.change_signal.next()
                    await report(*self._reason(holder))
                    await changed.wait()
                changing = self._app_state.store.read(
                    lambda db: departures.changing(db, except_for=operation.id)
                )
                try:
                    reason = await obstacle(changing)
                except LoginRefused:
                    raise
                except ClusterFailed as exc:
                    reason = str(exc)
                if reason is None:
                    await self._app_state.change(take)
                    return
            if is_ours:
                await self.release(operation)
            await report(reason)
            await trio.sleep(RETRY_SECONDS)

    async def release(self, operation: Operation) -> None:
        """Release the lock. Does nothing if the operation does not hold it."""
        await self._app_state.change(lambda change: departures.release_lock(change.db, operation.id))

    def _reason(self, lock_holder: LockHolder) -> tuple[str, datetime]:
        """Return a clause that says what the lock's holder does, and the time at which it took the lock."""
        holder = self._app_state.store.read(lambda db: operations.get(db, lock_holder.operation_id))
        joins = holder.host_id is not None and self._app_state.host(holder.host_id).state is State.JOINING
        return (
            f"{lock_holder.hostname} is {'joining' if joins else TRAITS[holder.kind].locks}",
            lock_holder.since,
        )
