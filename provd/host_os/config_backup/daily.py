"""Takes a configuration backup of each node daily and after each operation, in case the node dies."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial

import trio
from attrs import evolve, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import Record
from provd.domain.cluster.config_backup import CONFIG_BACKUP_JOB, ClusterEntry, ConfigBackup, NodeFacts
from provd.domain.disks.contents import in_words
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
from provd.host_os.config_backup.browse.diff_versions import (
    changes,
    has_same_files,
    lost_essentials,
    with_machine,
)
from provd.host_os.config_backup.etc_pve.save import (
    cluster_changes,
    cluster_part,
    is_same_but_for_moves,
    own_part,
    read_cluster_files,
    with_cluster_files,
)
from provd.host_os.config_backup.read.collect import read_settings
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Files
from provd.host_os.restore.address import address_of
from provd.host_os.restore.preview import shown
from provd.proxmox.access import ClusterAccess
from provd.proxmox.read.node.machine import describe_command, parse_machine
from provd.proxmox.read.node.risks import parse_risks, risks_command
from provd.proxmox.read_limit import reading
from provd.store import hosts, operations
from provd.store.background_jobs.deferrals import host_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import Db, now
from provd.store.guests import guests_away
from provd.store.host_changes import AppState, Change
from provd.store.host_os import config_backup
from provd.store.monitoring import node_readings


@frozen(kw_only=True, eq=False)
class DailyConfigBackups:
    """The background job that backs up the configuration of each node, daily and after its operations."""

    app_state: AppState
    access: ClusterAccess
    old_system: SystemReader
    is_on: bool = True

    def __attrs_post_init__(self) -> None:
        """Register the background job."""
        # One host at a time, to spare memory and disk.
        self.app_state.background_jobs.add(
            ScheduledJob(
                CONFIG_BACKUP_JOB,
                lambda name: self._save(self._host(name)),
                self._subjects,
                self._deferral,
                self._is_wanted,
                at_once=1,
            )
        )

    def obstacle(self, db: Db, host: Host) -> str:
        """Return why provd takes no configuration backup of the host now, or an empty text if it can."""
        if not self.access.joins(host, db):
            return f"{host.hostname} is not in a cluster"
        return operations.busy(db, host) or ""

    async def take(self, host_id: HostId) -> None:
        """Take a configuration backup of a host now, and store it if it differs from the last one.

        A failure is recorded as the job's last attempt. Raises `Conflict` if the host is busy or in no
        cluster.
        """
        host = self.app_state.host(host_id)
        began = now()
        await self.app_state.background_jobs.report(
            CONFIG_BACKUP_JOB, host.hostname, error=await self._save(host), began=began
        )

    async def catch_up(self, host: Host) -> None:
        """Take a host's first configuration backup, or the one after an operation, at once if it is due.

        It does nothing if the job is deferred, the host is busy, or the last attempt failed.
        """
        name = host.hostname
        record = self.app_state.background_jobs.record(CONFIG_BACKUP_JOB, name) or Record(due_since=now())
        if not record.failures and not self._deferral(name) and self._is_wanted(name, record):
            with suppress(Conflict):
                await self.take(host.id)

    async def _save(self, host: Host) -> str:
        """Read a node, and store a configuration backup if anything has changed. Warns of lost essential
        files.

        Returns why the node could not be read, or an empty text. Raises `Conflict` if it is not idle
        throughout.
        """
        host_id = host.id
        began = now()
        read = self.app_state.store.read
        last_operation = read(partial(self._require_idle, host_id))
        pinned = read(lambda db: config_backup.pinned(db, host_id))

        def require_unchanged(db: Db) -> None:
            """Raise `Conflict` if an operation has run on the host since the backup began."""
            if self._require_idle(host_id, db) != last_operation:
                raise Conflict(f"an operation has changed {host.hostname} meanwhile")

        try:
            with reading(host.hostname, "its configuration"):
                system, cluster, facts = await read_running_node(self.old_system, host)
        except OutsideFailed as exc:
            read(require_unchanged)
            return str(exc)
        if pinned is None:
            await self._note_address(host, system, began)
        else:
            facts = evolve(facts, half_restored=True, half_revived=pinned.facts.revival is not None)
        before, changed, lost, same_files_as = await self._compare(host_id, system, cluster, facts)
        if not changed:
            read(require_unchanged)
            return ""

        def write(change: Change) -> None:
            """Record the new backup with its changes and lost files, and prune the old backups."""
            require_unchanged(change.db)
            new = config_backup.add(
                change.db, host_id, None, evolve(facts, same_files_as=same_files_as), change.at
            )
            config_backup.set_tree(change.db, new, tree)
            config_backup.set_changes(change.db, new, changed)
            message = f"backed up its configuration: {'; '.join(changed)}"
            change.note(NewActivity(event=Event.CONFIG_BACKUP_SAVED, message=message, host_id=host_id))
            if lost and before is not None:
                config_backup.set_lost(change.db, new, lost, before.id)
                change.note(_lost_files_warning(host, lost, before))
            config_backup.prune(change.db)

        files = self.old_system.backup_files
        async with files.saving(with_cluster_files(system, cluster)) as tree:
            await self.app_state.change(write)
        await files.sweep()
        if any(
            past.damaged for past in self.app_state.store.read(lambda db: config_backup.history(db, host_id))
        ):
            await files.verify()  # The new content may have healed them.
        return ""

    async def _note_address(self, host: Host, system: SystemFiles, at: datetime) -> None:
        """Mark the host's `address` option as used if the running node has that address already.

        Such an option is then not taken as a request for another address.
        """

        def write(db: Db) -> None:
            if hosts.get(db, host.id).options.address == option:
                hosts.use_address(db, host.id, at)

        option = host.options.address
        if option is not None and host.address_used_at is None and address_of(system, option) == option:
            await self.app_state.store.write(write)

    def _host(self, name: str) -> Host:
        return next(
            host for host in self.app_state.store.read_cached(hosts.everyone) if host.hostname == name
        )

    def _subjects(self) -> list[str]:
        """Return the names of the hosts this job covers: the cluster's nodes, and hosts it has a record of.

        A former node stays, because its last success tells how current its configuration backup is.
        """
        listed = self.app_state.store.read_cached(node_readings.everyone)
        names = (host.hostname for host in self.app_state.store.read_cached(hosts.everyone))
        return [
            name
            for name in names
            if name in listed or self.app_state.background_jobs.record(CONFIG_BACKUP_JOB, name) is not None
        ]

    def _deferral(self, name: str) -> str:
        """Return why the configuration backup of this host is put off, or an empty text if it is not."""
        record = self.app_state.background_jobs.record(CONFIG_BACKUP_JOB, name)
        if not self.is_on:
            return "proxmox.snapshots is off"
        if not self.access.joins(self._host(name)):
            return "it is not in a cluster"
        if self.access.credentials.key is None and not (record and record.succeeded_at):
            return "provd was given no SSH key"
        return host_deferral(self.app_state.store, name)

    def _is_wanted(self, name: str, record: Record) -> bool:
        """Whether a host needs a configuration backup before the daily one is due.

        It does if an operation has ended since the last attempt, or if it lacks a complete backup and the
        last attempt did not fail.
        """
        ended, lacks_whole = self.app_state.store.read_cached(_backup_triggers, self._host(name).id)
        if ended is not None and record.tried_at is not None and record.tried_at < ended <= now():
            return True
        return lacks_whole and not record.failures

    def _require_idle(self, host_id: HostId, db: Db) -> list[int]:
        """Raise `Conflict` if the host is busy or in no cluster. Else return a list with its last operation's
        ID.

        The list is empty if the host has had no operation.
        """
        if reason := self.obstacle(db, hosts.get(db, host_id)):
            raise Conflict(reason)
        return [operation.id for operation in operations.latest(db, 1, host_id=host_id)]

    async def _compare(
        self, host_id: HostId, system: SystemFiles, cluster: Files, facts: NodeFacts
    ) -> tuple[ConfigBackup | None, list[str], list[str], int | None]:
        """Compare a node's current configuration with its newest readable regular configuration backup.

        Returns that backup or None, descriptions of the changes since then, the lost essential files, and
        the value for `same_files_as`.
        """
        history = self.app_state.store.read(lambda db: config_backup.history(db, host_id))
        regular = [backup for backup in history if backup.is_regular]
        unread: list[str] = []
        for last in (backup for backup in regular if facts.half_restored or not backup.facts.half_restored):
            try:
                stored = await self.old_system.backup_files.open(last)
            except StoreUnavailable:
                raise
            except StoreError, ProfileFailed:
                unread = ["the one before cannot be read"]
                continue
            before = own_part(stored)
            changed = await trio.to_thread.run_sync(changes, before, last.facts, system, facts)
            changed += cluster_changes(cluster_part(stored), cluster)
            same = None
            if is_same_but_for_moves(cluster_part(stored), cluster):
                is_same = await trio.to_thread.run_sync(has_same_files, before, system)
                same = (last.facts.same_files_as or last.id) if is_same else None
            if facts.half_restored:  # What it lacks is an unfinished step, and no new loss.
                return last, unread + changed, [], same
            if regular[0].facts.half_restored:
                changed.append("no restoring step is unfinished any more")
            if any(backup.id > last.id and backup.facts.restore is Restore.CLEAN for backup in history):
                return last, unread + changed, [], same  # The operator has chosen that loss.
            lost = await trio.to_thread.run_sync(lost_essentials, before, system)
            return last, unread + changed, lost, same
        return None, unread or ["for the first time"], [], None


async def read_running_node(old_system: SystemReader, host: Host) -> tuple[SystemFiles, Files, NodeFacts]:
    """Read all that a configuration backup has from an online node: its settings, /etc/pve and its facts.

    It verifies that the node has the host's MAC address. The caller sets the deadline. Raises
    `OutsideFailed`.
    """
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
    entry = ClusterEntry(nodeid=node.nodeid, votes=node.votes, links=dict(node.links))
    own = old_system.store.read(lambda db: _own_guests(db, host, risks.guests))
    disks = {
        disk.serial_number or disk.device: in_words(machine.contents.get(disk.device, ()))
        for disk in machine.identity.disks
    }
    facts = NodeFacts(membership=entry, ceph=system.ceph, guests=own, disks=disks)
    return with_machine(system, machine), cluster, facts


def _own_guests(db: Db, host: Host, present: Collection[int]) -> tuple[int, ...]:
    """Return the sorted IDs of the guests that belong to a host, given those that are `present` on it.

    A guest that provd has moved for maintenance still belongs to its original node.
    """
    at_home = {vmid for vmid in present if guests_away.home_of(db, vmid) is None}
    return tuple(sorted(at_home | guests_away.of(db, host.id).keys()))


def _lost_files_warning(host: Host, lost: Sequence[str], before: ConfigBackup) -> NewActivity:
    message = (
        f"{host.hostname} has lost essential files: {shown(lost)}. "
        f"provd keeps configuration backup {before.id}, which has them"
    )
    return NewActivity(
        event=Event.CONFIG_BACKUP_LOST_FILES, message=message, level=Level.WARNING, host_id=host.id
    )


def _backup_triggers(db: Db, host_id: HostId) -> tuple[datetime | None, bool]:
    """Return when the host's last operation ended, and whether it lacks a complete configuration backup.

    It does if it has no regular backup, or if the newest was taken during a restore that has since finished.
    """
    ended = next((operation.finished_at for operation in operations.latest(db, 1, host_id=host_id)), None)
    newest = next((backup for backup in config_backup.history(db, host_id) if backup.is_regular), None)
    return ended, newest is None or (newest.facts.half_restored and config_backup.pinned(db, host_id) is None)
