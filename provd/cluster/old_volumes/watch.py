"""The background jobs that finish what an operation has begun to protect old volumes."""

from collections.abc import Collection
from datetime import timedelta
from functools import partial

import trio
from attrs import define, field

from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.old_volumes.records import ended_discards, forget_ended_discards, unprotected
from provd.domain.background_jobs import BackgroundJob, Record
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.health import Contact
from provd.proxmox.read.probe import ClusterObservation
from provd.store import operations
from provd.store.background_jobs.deferrals import cluster_deferral, host_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.store.monitoring import node_readings
from provd.store.recovery import discarded_old_data, failback

UNDO_FILES_SECONDS = 45.0
WHILE_COPYING = timedelta(minutes=1)
"""How often provd looks whether the first run of a job has completed."""

_ON_THE_CLUSTER = partial(
    BackgroundJob,
    advice="Make sure that provd can log in to the nodes, and that their storages work.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)
JOBS = _ON_THE_CLUSTER(
    name="replication_jobs",
    done="checked its records of paused replication jobs",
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
    """Schedules the work on paused replication jobs. It pauses none."""

    app_state: AppState
    guard: ReplicationGuard
    _tried_with: frozenset[str] | None = field(init=False, default=None)
    """The nodes that were online at the last check of the jobs."""
    _visited: dict[str, object] = field(init=False, factory=dict)
    """For each guest, its `_situation` at the last attempt."""

    @property
    def scheduled_jobs(self) -> list[ScheduledJob]:
        """The background jobs that keep the records of paused jobs, and that put those jobs back."""
        no_cluster = partial(cluster_deferral, self.app_state.store)
        return [
            ScheduledJob(JOBS, self._check_jobs, self._clusters, no_cluster, self._are_jobs_due, pause=10),
            ScheduledJob(
                VOLUMES, self._protect, self._guests, self._deferral, self._is_due, pause=5, at_once=1
            ),
        ]

    def _nodes(self, *contacts: Contact) -> frozenset[str]:
        """Return the names of the nodes whose last reading has one of these contact states."""
        readings = self.app_state.store.read_cached(node_readings.everyone)
        return frozenset(name for name, reading in readings.items() if reading.contact in contacts)

    def _clusters(self) -> list[str]:
        """Return the one empty subject of the check of jobs, or none without an SSH key or a second node."""
        return [""] if self.guard.admin.key is not None and len(self._nodes(*Contact)) > 1 else []

    def _are_jobs_due(self, _subject: str, record: Record) -> bool:
        """Whether to check the replication jobs ahead of their schedule.

        That is so if the online nodes have changed, while the records in /etc/pve differ, while a paused
        job is only disabled, and when a choice to discard old data has ended.
        """
        online = self._nodes(Contact.ONLINE)
        if online != self._tried_with:
            return True
        paused = self.guard.admin.paused_replication.values()
        is_any_only_disabled = any(not job.is_removed for guest in paused for job in guest.jobs)
        do_files_differ = not self.guard.has_adopted or self.guard.has_outdated_undo_files
        has_work = do_files_differ or is_any_only_disabled or self._has_ended_discards(online)
        return has_work and not record.failures

    def _has_ended_discards(self, online: Collection[str]) -> bool:
        store = self.app_state.store
        return bool(self._discarded and store.read(partial(ended_discards, online=online)))

    @property
    def _discarded(self) -> frozenset[tuple[str, int]]:
        return self.app_state.store.read_cached(discarded_old_data.everyone)

    async def _check_jobs(self, _subject: str) -> str:
        """Update the records of paused jobs, and complete their pause. Returns the error, if any."""
        self._tried_with = self._nodes(Contact.ONLINE)
        error = await self._update_undo_files()
        waiting = self.app_state.store.read_cached(unprotected)
        if waiting or self._discarded:
            view = await ClusterObservation.read(self.guard.admin)
            if self._has_ended_discards(view.online):
                await self.app_state.change(partial(forget_ended_discards, view.online))
            await self.app_state.authority.observe()
            if view.is_quorate and not self.app_state.authority.refusal:
                await self.guard.finish_pauses(view)
        return error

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
        guests = list(map(str, self.app_state.store.read_cached(unprotected))) if self.guard.admin.key else []
        self._visited = {guest: seen for guest, seen in self._visited.items() if guest in guests}
        return guests

    def _deferral(self, guest: str) -> str:
        """Return why the protection of the guest's volumes has to wait, or an empty string.

        It waits while their nodes are offline or have an operation, which can still need a replica under its
        name.
        """
        nodes = self.app_state.store.read_cached(unprotected).get(int(guest), set())
        paused = self.guard.admin.paused_replication.get(int(guest))
        ends = nodes.union(map(str.lower, paused.nodes if paused else ()))
        if any(
            operation.hostname in ends for operation in self.app_state.store.read_cached(operations.active)
        ):
            self._visited.pop(guest, None)
            return "an operation runs on a node that has its volumes"
        is_discarded = any((node, int(guest)) in self._discarded for node in nodes)
        is_any_removed = not nodes <= self._nodes(*Contact)
        if is_discarded or (paused and (paused.copying or paused.ignored_service or is_any_removed)):
            return cluster_deferral(self.app_state.store, guest)
        is_offline = nodes and all(host_deferral(self.app_state.store, node) for node in nodes)
        return "its volumes are on nodes that are not online" if is_offline else ""

    def _is_due(self, guest: str, record: Record) -> bool:
        """Whether the guest's situation has changed since the last attempt, or a first run may have ended."""
        paused = self.guard.admin.paused_replication.get(int(guest))
        if paused is not None and paused.copying and now() - (record.tried_at or now()) >= WHILE_COPYING:
            return True
        return self._visited.get(guest) != self._situation(guest)

    def _situation(self, guest: str) -> object:
        """Return all whose change triggers a new attempt: nodes, paused jobs, and the owner's choices."""
        paused = self.guard.admin.paused_replication.get(int(guest))
        lacks_room = paused is not None and bool(paused.full_nodes)
        old_volumes = self.app_state.store.read_cached(failback.all_old_volumes) if lacks_room else None
        return self._nodes(Contact.ONLINE), self._nodes(Contact.OFFLINE), paused, self._discarded, old_volumes

    async def _protect(self, guest: str) -> str:
        """Protect the guest's old volumes and resume its replication, and return the errors as one text."""
        self._visited[guest] = self._situation(guest)
        await self.app_state.authority.require()
        return "; ".join((await self.guard.resume(int(guest))).values())
