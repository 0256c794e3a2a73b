"""Takes a snapshot of each member daily and after each operation, for the day on which it dies."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial

import trio
from attrs import evolve, frozen

from provd.cluster.access import ClusterAccess
from provd.cluster.status.machine import describe_command, parse_machine
from provd.cluster.status.monitor import ClusterMonitor
from provd.cluster.status.risks import parse_risks, risks_command
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.snapshot import Attempt, Membership, NodeFacts, Snapshot
from provd.domain.errors import (
    ClusterFailed,
    Conflict,
    NotFound,
    OutsideFailed,
    ProfileFailed,
    StoreError,
    StoreUnavailable,
)
from provd.domain.hosts import Host, HostId
from provd.domain.installation.restore import Restore
from provd.domain.lifecycle import State
from provd.preflight.address import address_of
from provd.profile.cluster_files.save import (
    cluster_changes,
    cluster_part,
    own_part,
    read_cluster_files,
    with_cluster_files,
)
from provd.profile.old_system import OldSystem
from provd.profile.restore.archive import Files
from provd.profile.restore.changes import changes, lost_essentials, with_machine
from provd.profile.restore.forecast import shown
from provd.profile.restore.save import READ_SECONDS, read_settings
from provd.profile.restore.settings import Settings
from provd.store import hosts, leftovers, operations
from provd.store.cluster import snapshots
from provd.store.database import Db, now
from provd.store.host_changes import Change, Fleet

LOOK_SECONDS = 60.0
EVERY = timedelta(days=1)
RETRY = timedelta(hours=1)
FAILURES_UNTIL_NOTICE = 3


def is_due(attempt: Attempt | None, last_operation: datetime | None, at: datetime) -> bool:
    """`last_operation` is when the host's last operation ended."""
    if attempt is None or (last_operation is not None and attempt.tried_at < last_operation <= at):
        return True
    # An attempt in the future means that the clock was set back.
    return not timedelta() <= at - attempt.tried_at < (RETRY if attempt.failures else EVERY)


@frozen(kw_only=True, eq=False)
class RegularSnapshots:
    fleet: Fleet
    access: ClusterAccess
    monitor: ClusterMonitor
    old_system: OldSystem

    async def serve(self) -> None:
        """Take the snapshots that are due, until cancelled."""
        while True:
            await trio.sleep(LOOK_SECONDS)
            await self.look()

    async def look(self) -> None:
        """One host at a time, to spare memory and disk."""
        for host in self.fleet.store.read(hosts.everyone):
            with suppress(Conflict, NotFound):  # An operation has started, or the host was removed.
                if self.fleet.store.read(partial(self._is_due, host)):
                    await self.take(host.id)

    def obstacle(self, db: Db, host: Host) -> str:
        """Why provd takes no snapshot of the host now. Empty: it does."""
        if not self.access.joins(host, db):
            return f"{host.hostname} is not in a cluster"
        if busy := operations.busy(db, host):
            return busy
        if host.state is State.FAILED or snapshots.pinned(db, host.id) is not None:
            return f"{host.hostname} is not completely restored. Repair it, or dismiss its unfinished steps"
        return ""

    async def take(self, host_id: HostId) -> None:
        """Store a snapshot if it differs from the last one. A failure is recorded as the last attempt.

        Raises `Conflict` if there is an obstacle.
        """
        host, began = self.fleet.host(host_id), now()
        last_operation = self.fleet.store.read(partial(self._require_idle, host_id))

        def record(change: Change, error: str) -> None:
            if self._require_idle(host_id, change.db) != last_operation:
                raise Conflict(f"an operation has changed {host.hostname} meanwhile")
            _record_attempt(change, host, began, error)

        try:
            with trio.fail_after(READ_SECONDS):
                system, cluster, facts = await self._read(host)
        except (OutsideFailed, trio.TooSlowError) as exc:
            await self.fleet.change(partial(record, error=str(exc) or "it did not answer in time"))
            return
        await self._note_address(host, system, began)
        before, found, lost = await self._compare(host_id, system, cluster, facts)
        if not found:
            await self.fleet.change(partial(record, error=""))
            return

        def write(change: Change) -> None:
            record(change, "")
            new = snapshots.add(change.db, host_id, None, facts, change.at)
            snapshots.set_tree(change.db, new, tree)
            snapshots.set_changes(change.db, new, found)
            message = f"saved its settings: {'; '.join(found)}"
            change.note(NewActivity(event=Event.SNAPSHOT_SAVED, message=message, host_id=host_id))
            if lost and before is not None:
                snapshots.set_lost(change.db, new, lost, before.id)
                change.note(_loss(host, lost, before))
            snapshots.prune(change.db)

        files = self.old_system.snapshots
        async with files.saving(with_cluster_files(system, cluster)) as tree:
            await self.fleet.change(write)
        await files.sweep()
        if any(one.damaged for one in self.fleet.store.read(lambda db: snapshots.history(db, host_id))):
            await files.verify()  # The new content may have healed them.

    async def _note_address(self, host: Host, system: Settings, at: datetime) -> None:
        """An option that the node already has is no wish for another address."""

        def write(db: Db) -> None:
            if hosts.get(db, host.id).options.address == option:
                hosts.use_address(db, host.id, at)

        option = host.options.address
        if option is not None and host.address_used_at is None and address_of(system, option) == option:
            await self.fleet.store.write(write)

    def _is_due(self, host: Host, db: Db) -> bool:
        if self.access.credentials.key is None or self.obstacle(db, host):
            return False
        attempt = snapshots.last_attempt(db, host.id)
        # The cluster check reports an offline member. Without any answer, former members count as failing.
        is_unreachable = self.monitor.last is not None and bool(self.monitor.last.failure)
        if not (self.monitor.has_online(host.hostname) or (is_unreachable and attempt is not None)):
            return False
        ended = [one.finished_at for one in operations.latest(db, 1, host_id=host.id)]
        return is_due(attempt, next(iter(ended), None), now())

    def _require_idle(self, host_id: HostId, db: Db) -> list[int]:
        """Returns the ID of its last operation, if there is one."""
        if reason := self.obstacle(db, hosts.get(db, host_id)):
            raise Conflict(reason)
        return [one.id for one in operations.latest(db, 1, host_id=host_id)]

    async def _read(self, host: Host) -> tuple[Settings, Files, NodeFacts]:
        admin = self.old_system.admin
        node = (await admin.cluster(None)).node(host.hostname)
        if node is None or not node.online:
            raise ClusterFailed(f"{host.hostname} is not online in the cluster")
        async with admin.open_node(node.name) as session:
            machine = parse_machine(await session.run(describe_command()))
            if machine.unread:
                raise ProfileFailed(f"provd could not read the disks of {node.name}: {machine.unread}")
            if not machine.identity.has(host.mac):
                raise ProfileFailed(f"the node {node.name} has no network card with the address {host.mac}")
            risks = parse_risks(await session.run(risks_command(node.name)))
            system = await read_settings(session.run)
            cluster = await read_cluster_files(session.run)
        entry = Membership(nodeid=node.nodeid, votes=node.votes, links=dict(node.links))
        facts = NodeFacts(membership=entry, ceph=system.ceph, guests=self._own(host, risks.guests))
        return with_machine(system, machine), cluster, facts

    def _own(self, host: Host, present: Collection[int]) -> tuple[int, ...]:
        """A guest that provd has moved for a maintenance still belongs to its home."""

        def read(db: Db) -> set[int]:
            at_home = {vmid for vmid in present if leftovers.home_of(db, vmid) is None}
            return at_home | leftovers.guests(db, host.id).keys()

        return tuple(sorted(self.fleet.store.read(read)))

    async def _compare(
        self, host_id: HostId, system: Settings, cluster: Files, facts: NodeFacts
    ) -> tuple[Snapshot | None, list[str], list[str]]:
        """The newest readable regular snapshot, the changes since then, and the lost essential files."""
        history = self.fleet.store.read(lambda db: snapshots.history(db, host_id))
        unread: list[str] = []
        for last in (one for one in history if one.is_regular):
            try:
                stored = await self.old_system.snapshots.open(last)
            except StoreUnavailable:
                raise
            except (StoreError, ProfileFailed):
                unread = ["the one before cannot be read"]
                continue
            before = own_part(stored)
            found = await trio.to_thread.run_sync(changes, before, last.facts, system, facts)
            found += cluster_changes(cluster_part(stored), cluster)
            if any(one.id > last.id and one.facts.restore is Restore.CLEAN for one in history):
                return last, unread + found, []  # The operator has chosen that loss.
            return last, unread + found, await trio.to_thread.run_sync(lost_essentials, before, system)
        return None, unread or ["for the first time"], []


def _loss(host: Host, lost: Sequence[str], before: Snapshot) -> NewActivity:
    message = (
        f"{host.hostname} has lost essential files: {shown(lost)}. "
        f"provd keeps the saved settings {before.id}, which have them"
    )
    return NewActivity(event=Event.SNAPSHOT_LOST_FILES, message=message, level=Level.WARNING, host_id=host.id)


def _record_attempt(change: Change, host: Host, at: datetime, error: str) -> None:
    before = snapshots.last_attempt(change.db, host.id) or Attempt(tried_at=at)
    attempt = Attempt(tried_at=at, succeeded_at=at)
    if error:
        attempt = evolve(before, tried_at=at, failures=before.failures + 1, error=error)
    snapshots.set_attempt(change.db, host.id, attempt)
    if attempt.failures == FAILURES_UNTIL_NOTICE:
        last = f"are from {before.succeeded_at:%Y-%m-%d}" if before.succeeded_at else "are missing"
        message = (
            f"the last {attempt.failures} attempts to save the settings of {host.hostname} have failed, so "
            f"those for a replacement {last}: {error}"
        )
        change.note(
            NewActivity(event=Event.SNAPSHOT_FAILS, message=message, level=Level.WARNING, host_id=host.id)
        )
