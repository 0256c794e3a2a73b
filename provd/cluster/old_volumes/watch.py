"""The background jobs that protect old volumes, also after HA or the owner has moved a guest."""

from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio
from attrs import define, field

from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.old_volumes.records import unprotected
from provd.domain.background_jobs import BackgroundJob, Record
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.health import Contact
from provd.proxmox.read.probe import ClusterView
from provd.store import operations
from provd.store.background_jobs.deferrals import cluster_deferral, host_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.host_changes import Fleet
from provd.store.monitoring import node_readings

FIRST_ADOPTION_SECONDS, UNDO_FILES_SECONDS = 10.0, 45.0
"""The time limits for the undo of paused jobs: before the check of the jobs, and after it."""

_ON_THE_CLUSTER = partial(
    BackgroundJob,
    advice="Make sure that provd can log in to the nodes, and that their storages work.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)
JOBS = _ON_THE_CLUSTER(
    name="replication_jobs",
    done="checked that no replication job overwrites newer data",
    every=timedelta(hours=1),
    retry=timedelta(minutes=1),
    overdue_after=timedelta(hours=3),
)
VOLUMES = _ON_THE_CLUSTER(
    name="volume_protection",
    done="protected the old volumes of guest {subject}, and put its replication jobs back",
    every=timedelta(minutes=10),
    retry=timedelta(minutes=1),
    overdue_after=timedelta(hours=1),
    can_accept=True,
)


@define(eq=False)
class OldVolumeWatch:
    """Schedules the checks of replication jobs, and the protection of old volumes."""

    fleet: Fleet
    guard: ReplicationGuard
    _tried_with: frozenset[str] | None = field(init=False, default=None)
    """The nodes that were online at the last check of the jobs."""
    _checked_with: frozenset[str] | None = field(init=False, default=None)
    """The nodes that were online at the last check that succeeded."""
    _has_jobs: bool = field(init=False, default=False)
    _visited: dict[str, tuple[frozenset[str], object]] = field(init=False, factory=dict)
    """For each guest, the online nodes and its paused jobs at the last attempt."""

    @property
    def scheduled_jobs(self) -> list[ScheduledJob]:
        """The background jobs that pause risky replication jobs, and that protect volumes and resume them."""
        no_cluster = partial(cluster_deferral, self.fleet.store)
        return [
            ScheduledJob(JOBS, self._check_jobs, self._clusters, no_cluster, self._are_jobs_due, pause=10),
            ScheduledJob(
                VOLUMES, self._protect, self._guests, self._deferral, self._is_due, pause=5, at_once=1
            ),
        ]

    def _nodes(self, *contacts: Contact) -> frozenset[str]:
        """Return the names of the nodes whose last reading has one of these contact states."""
        readings = self.fleet.store.read_cached(node_readings.everyone)
        return frozenset(name for name, reading in readings.items() if reading.contact in contacts)

    def _clusters(self) -> list[str]:
        """Return the one empty subject of the check of jobs, or none without an SSH key or a second node."""
        return [""] if self.guard.admin.key is not None and len(self._nodes(*Contact)) > 1 else []

    def _are_jobs_due(self, _subject: str, record: Record) -> bool:
        """Whether to check the replication jobs ahead of their schedule.

        That is so if the online nodes have changed, until the jobs in /etc/pve are adopted, or if there are
        jobs while a node is not online or a paused one is only disabled.
        """
        online = self._nodes(Contact.ONLINE)
        is_whole = self._nodes(Contact.ONLINE, Contact.UNLISTED) == self._nodes(*Contact)
        paused = self.guard.admin.paused_replication
        is_any_only_disabled = any(not job.is_removed for record in paused.values() for job in record.jobs)
        if online != self._tried_with or not (self.guard.has_adopted or record.failures):
            return True
        return self._has_jobs and (is_any_only_disabled or not is_whole)

    async def _check_jobs(self, _subject: str) -> str:
        """Pause the replication jobs that may overwrite newer data, and return the error or an empty string.

        It does so even if provd's state is outdated, because a pause destroys nothing and leaves its undo in
        /etc/pve. A node can have returned before provd has seen that its guests were taken.
        """
        online = self._tried_with = self._nodes(Contact.ONLINE)
        with trio.move_on_after(FIRST_ADOPTION_SECONDS), suppress(ClusterFailed):  # A pause must not wait.
            await self.guard.adopt_undo_files()
        self._has_jobs, error = bool(await self.guard.admin.replication_jobs(None, avoid="")), ""
        if self._has_jobs:
            view = await ClusterView.read(self.guard.admin)
            if not view.is_quorate:  # No guest can move, and no job can run.
                return ""
            await self.fleet.authority.observe()
            try:
                await self.guard.check_jobs(view, to_online_nodes=online != self._checked_with, waits=False)
            except ClusterFailed as exc:
                error = str(exc)
        if not error:
            self._checked_with = online
        return "; ".join(filter(None, (error, await self._update_undo_files())))

    async def _update_undo_files(self) -> str:
        """Make the paused jobs in /etc/pve and in the database agree. Returns the error, if any."""
        with trio.move_on_after(UNDO_FILES_SECONDS):
            try:
                await self.guard.adopt_undo_files()
                await self.guard.update_undo_files()
            except (ClusterFailed, SshFailed) as exc:
                return str(exc)
            return ""
        return "no node has read and noted the paused jobs in /etc/pve in time"

    def _guests(self) -> list[str]:
        """Return the guests that may have unprotected old volumes, and forget the attempts for others."""
        guests = list(map(str, self.fleet.store.read_cached(unprotected))) if self.guard.admin.key else []
        self._visited = {guest: seen for guest, seen in self._visited.items() if guest in guests}
        return guests

    def _deferral(self, guest: str) -> str:
        """Return why the protection of the guest's volumes has to wait, or an empty string.

        It waits while their nodes are offline or have an operation, which can still need a replica under its
        name.
        """
        nodes = self.fleet.store.read_cached(unprotected).get(int(guest), set())
        paused = self.guard.admin.paused_replication.get(int(guest))
        ends = nodes.union(map(str.lower, paused.nodes if paused else ()))
        if any(operation.hostname in ends for operation in self.fleet.store.read_cached(operations.active)):
            self._visited.pop(guest, None)
            return "an operation runs on a node that has its volumes"
        is_offline = nodes and all(host_deferral(self.fleet.store, node) for node in nodes)
        return "its volumes are on nodes that are not online" if is_offline else ""

    def _is_due(self, guest: str, _record: Record) -> bool:
        """Whether the online nodes or the guest's paused jobs have changed since the last attempt."""
        return self._visited.get(guest) != self._situation(guest)

    def _situation(self, guest: str) -> tuple[frozenset[str], object]:
        """Return the online nodes and the guest's paused jobs, whose change triggers a new attempt."""
        return self._nodes(Contact.ONLINE), self.guard.admin.paused_replication.get(int(guest))

    async def _protect(self, guest: str) -> str:
        """Protect the guest's old volumes and resume its replication, and return the errors as one text."""
        self._visited[guest] = self._situation(guest)
        await self.fleet.authority.require()
        return "; ".join((await self.guard.resume(int(guest))).values())
