"""Takes a snapshot of each member daily and after each operation, for the day on which it dies."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial

import trio
from attrs import evolve, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import Record
from provd.domain.cluster.config_backup import SAVING, ConfigBackup, Membership, NodeFacts
from provd.domain.errors import (
    ClusterFailed,
    Conflict,
    OutsideFailed,
    ProfileFailed,
    StoreError,
    StoreUnavailable,
)
from provd.domain.hosts import Host, HostId
from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.collect import READ_SECONDS, read_settings
from provd.host_os.config_backup.diff_versions import changes, lost_essentials, with_machine
from provd.host_os.config_backup.etc_pve.save import (
    cluster_changes,
    cluster_part,
    own_part,
    read_cluster_files,
    with_cluster_files,
)
from provd.host_os.config_backup.read_node import SystemReader
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.config_backup.tar import Files
from provd.host_os.restore.address import address_of
from provd.host_os.restore.preview import shown
from provd.proxmox.access import ClusterAccess
from provd.proxmox.read.machine import describe_command, parse_machine
from provd.proxmox.read.risks import parse_risks, risks_command
from provd.store import hosts, operations, unfinished_steps
from provd.store.background_jobs.deferrals import host_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import Db, now
from provd.store.host_changes import Change, Fleet
from provd.store.host_os import config_backup
from provd.store.monitoring import node_readings


@frozen(kw_only=True, eq=False)
class DailyConfigBackups:
    fleet: Fleet
    access: ClusterAccess
    old_system: SystemReader
    is_on: bool = True

    def __attrs_post_init__(self) -> None:
        # One host at a time, to spare memory and disk.
        self.fleet.background_jobs.add(
            ScheduledJob(
                SAVING,
                lambda name: self._save(self._host(name)),
                self._subjects,
                self._deferral,
                self._is_wanted,
                at_once=1,
            )
        )

    def obstacle(self, db: Db, host: Host) -> str:
        """Why provd takes no snapshot of the host now. Empty: it does."""
        if not self.access.joins(host, db):
            return f"{host.hostname} is not in a cluster"
        return operations.busy(db, host) or ""

    async def take(self, host_id: HostId) -> None:
        """Store a snapshot if it differs from the last one. A failure is recorded as the last attempt.

        Raises `Conflict` if there is an obstacle.
        """
        host, began = self.fleet.host(host_id), now()
        await self.fleet.background_jobs.report(
            SAVING, host.hostname, error=await self._save(host), began=began
        )

    async def catch_up(self, host: Host) -> None:
        """Take the first snapshot, or the one after an operation, without delay. It repeats no failure."""
        name = host.hostname
        record = self.fleet.background_jobs.record(SAVING, name) or Record(owed_since=now())
        if not record.failures and not self._deferral(name) and self._is_wanted(name, record):
            with suppress(Conflict):
                await self.take(host.id)

    async def _save(self, host: Host) -> str:
        """Returns why the host could not be read."""
        host_id, began, read = host.id, now(), self.fleet.store.read
        last_operation = read(partial(self._require_idle, host_id))
        pinned = read(lambda db: config_backup.pinned(db, host_id))

        def require_unchanged(db: Db) -> None:
            if self._require_idle(host_id, db) != last_operation:
                raise Conflict(f"an operation has changed {host.hostname} meanwhile")

        try:
            with trio.fail_after(READ_SECONDS):
                system, cluster, facts = await read_running_node(self.old_system, host)
        except (OutsideFailed, trio.TooSlowError) as exc:
            read(require_unchanged)
            return str(exc) or "it did not answer in time"
        if pinned is None:
            await self._note_address(host, system, began)
        else:
            facts = evolve(facts, half_restored=True, half_revived=pinned.facts.revival is not None)
        before, found, lost = await self._compare(host_id, system, cluster, facts)
        if not found:
            read(require_unchanged)
            return ""

        def write(change: Change) -> None:
            require_unchanged(change.db)
            new = config_backup.add(change.db, host_id, None, facts, change.at)
            config_backup.set_tree(change.db, new, tree)
            config_backup.set_changes(change.db, new, found)
            message = f"saved its settings: {'; '.join(found)}"
            change.note(NewActivity(event=Event.SNAPSHOT_SAVED, message=message, host_id=host_id))
            if lost and before is not None:
                config_backup.set_lost(change.db, new, lost, before.id)
                change.note(_loss(host, lost, before))
            config_backup.prune(change.db)

        files = self.old_system.snapshots
        async with files.saving(with_cluster_files(system, cluster)) as tree:
            await self.fleet.change(write)
        await files.sweep()
        if any(one.damaged for one in self.fleet.store.read(lambda db: config_backup.history(db, host_id))):
            await files.verify()  # The new content may have healed them.
        return ""

    async def _note_address(self, host: Host, system: Settings, at: datetime) -> None:
        """An option that the node already has is no wish for another address."""

        def write(db: Db) -> None:
            if hosts.get(db, host.id).options.address == option:
                hosts.use_address(db, host.id, at)

        option = host.options.address
        if option is not None and host.address_used_at is None and address_of(system, option) == option:
            await self.fleet.store.write(write)

    def _host(self, name: str) -> Host:
        return next(one for one in self.fleet.store.read_cached(hosts.everyone) if one.hostname == name)

    def _subjects(self) -> list[str]:
        """A former member stays, because its last success tells how current its saved settings are."""
        listed = self.fleet.store.read_cached(node_readings.everyone)
        names = (one.hostname for one in self.fleet.store.read_cached(hosts.everyone))
        return [
            name
            for name in names
            if name in listed or self.fleet.background_jobs.record(SAVING, name) is not None
        ]

    def _deferral(self, name: str) -> str:
        record = self.fleet.background_jobs.record(SAVING, name)
        if not self.is_on:
            return "proxmox.snapshots is off"
        if not self.access.joins(self._host(name)):
            return "it is not in a cluster"
        if self.access.credentials.key is None and not (record and record.succeeded_at):
            return "provd was given no SSH key"
        return host_deferral(self.fleet.store, name)

    def _is_wanted(self, name: str, record: Record) -> bool:
        ended, lacks_whole = self.fleet.store.read_cached(_occasions, self._host(name).id)
        if ended is not None and record.tried_at is not None and record.tried_at < ended <= now():
            return True
        return lacks_whole and not record.failures

    def _require_idle(self, host_id: HostId, db: Db) -> list[int]:
        """Returns the ID of its last operation, if there is one."""
        if reason := self.obstacle(db, hosts.get(db, host_id)):
            raise Conflict(reason)
        return [one.id for one in operations.latest(db, 1, host_id=host_id)]

    async def _compare(
        self, host_id: HostId, system: Settings, cluster: Files, facts: NodeFacts
    ) -> tuple[ConfigBackup | None, list[str], list[str]]:
        """The newest readable regular snapshot, the changes since then, and the lost essential files."""
        history = self.fleet.store.read(lambda db: config_backup.history(db, host_id))
        regular = [one for one in history if one.is_regular]
        unread: list[str] = []
        for last in (one for one in regular if facts.half_restored or not one.facts.half_restored):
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
            if facts.half_restored:  # What it lacks is an unfinished step, and no new loss.
                return last, unread + found, []
            if regular[0].facts.half_restored:
                found.append("no restoring step is unfinished any more")
            if any(one.id > last.id and one.facts.restore is Restore.CLEAN for one in history):
                return last, unread + found, []  # The operator has chosen that loss.
            return last, unread + found, await trio.to_thread.run_sync(lost_essentials, before, system)
        return None, unread or ["for the first time"], []


async def read_running_node(old_system: SystemReader, host: Host) -> tuple[Settings, Files, NodeFacts]:
    """With /etc/pve. The caller sets the deadline. Raises `OutsideFailed`."""
    admin = old_system.admin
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
    own = old_system.store.read(lambda db: _own(db, host, risks.guests))
    facts = NodeFacts(membership=entry, ceph=system.ceph, guests=own)
    return with_machine(system, machine), cluster, facts


def _own(db: Db, host: Host, present: Collection[int]) -> tuple[int, ...]:
    """A guest that provd has moved for a maintenance still belongs to its home."""
    at_home = {vmid for vmid in present if unfinished_steps.home_of(db, vmid) is None}
    return tuple(sorted(at_home | unfinished_steps.guests(db, host.id).keys()))


def _loss(host: Host, lost: Sequence[str], before: ConfigBackup) -> NewActivity:
    message = (
        f"{host.hostname} has lost essential files: {shown(lost)}. "
        f"provd keeps the saved settings {before.id}, which have them"
    )
    return NewActivity(event=Event.SNAPSHOT_LOST_FILES, message=message, level=Level.WARNING, host_id=host.id)


def _occasions(db: Db, host_id: HostId) -> tuple[datetime | None, bool]:
    """When the host's last operation ended, and whether it is whole, but was not yet saved like that."""
    ended = next((one.finished_at for one in operations.latest(db, 1, host_id=host_id)), None)
    newest = next((one for one in config_backup.history(db, host_id) if one.is_regular), None)
    return ended, newest is None or (newest.facts.half_restored and config_backup.pinned(db, host_id) is None)
