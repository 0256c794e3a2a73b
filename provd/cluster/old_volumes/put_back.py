"""Protects the old volumes of one guest, puts its jobs back, and then returns it to HA."""

from collections import defaultdict
from functools import partial

import trio
from attrs import Factory, evolve, frozen

from provd.cluster.old_volumes import records
from provd.cluster.old_volumes.nodes import host_of, run_on_node
from provd.cluster.old_volumes.volumes import GuestVolumes
from provd.cluster.replication import commands as replication
from provd.cluster.rescued_guests import commands
from provd.domain.errors import ClusterFailed, Conflict, SshFailed
from provd.domain.recovery.paused_replication import PausedJob, PausedReplication
from provd.proxmox.read import guests
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterObservation
from provd.proxmox.ssh.shell import shell
from provd.store.cluster import paused_replication


@frozen(eq=False)
class Resumption:
    """One attempt for a guest that was deleted, or that has all its disks on an online node."""

    view: ClusterObservation
    volumes: GuestVolumes
    filling: defaultdict[str, trio.Lock]
    """A lock for each node, so that no two guests count on the same free space."""
    reasons: list[str] = Factory(list)
    """Why jobs have to wait."""
    errors: dict[str, str] = Factory(dict)
    """What has failed, by node."""
    protected: list[str] = Factory(list)
    """The nodes that have no endangered old volume, in lower case."""

    async def run(self, *, returns_to_ha: bool) -> None:
        """Do what is possible with the nodes that are online. Raises `ClusterFailed` and `SshFailed`."""
        guest = self.volumes.guest
        waiting = self.volumes.app_state.store.read(records.unprotected).get(self.volumes.vmid, set())
        # The guest's own node comes first: with its next migration, a job turns towards that node.
        own_node = guest.node if guest else ""
        if self._paused.jobs:
            waiting.add(own_node.lower())
        nodes = (node for node in self._cluster_nodes if node.lower() in waiting)
        for node in sorted(nodes, key=lambda node: node != own_node):
            try:
                await self._resume_on(node)
            except (ClusterFailed, SshFailed, Conflict) as exc:
                self.errors[node] = str(exc)
        await self._drop_jobs_to_removed_nodes()
        if guest is not None and returns_to_ha:
            await self._finish(guest)

    @property
    def _cluster_nodes(self) -> list[str]:
        return [node.name for node in self.view.cluster.nodes] if self.view.cluster else []

    @property
    def _paused(self) -> PausedReplication:
        """The guest's present record, or an empty one."""
        stored = self.volumes.app_state.store.read(paused_replication.by_guest).get(self.volumes.vmid)
        return stored or PausedReplication(vmid=self.volumes.vmid, settings={})

    async def _resume_on(self, node: str) -> None:
        volumes = self.volumes
        guest = self.volumes.guest
        job = next((job for job in self._paused.jobs if job.target == node), None)
        if guest is None or guest.node in self.errors:
            job = None
        if node not in self.view.online:
            if not volumes.is_discarded_on(node):
                return
            if guest and job and not job.stays_removed and await volumes.began_as_replica(job):
                await self._put_back(guest, job)
            elif job:
                self.reasons.append(
                    f"no job can update the old volumes on {node}, so start or replace it. If it never "
                    f"returns, remove it with `provd host remove {node.lower()} --cluster remove`"
                )
            if not any(job.target == node for job in self._paused.jobs):
                self.protected.append(node.lower())
        elif guest is None or job is None or job.stays_removed:
            await self._protect(node)
            if job is not None:
                await self._save(self._paused.without_job(job.id))
        elif node == guest.node:
            await self._protect(node)
            await self._put_back(guest, job)
        else:
            async with self.filling[node]:
                await self._put_back_if_it_fits(guest, job)

    async def _put_back_if_it_fits(self, guest: StoredGuest, job: PausedJob) -> None:
        """Protect the old volumes on the job's online target, and put the job back or note why it waits."""
        volumes = self.volumes
        node = job.target
        shortage = await volumes.shortage(node)
        # Under its own name, an old volume can become the replica again without room, if the owner wants.
        # But HA would start the guest from it.
        is_open_to_choice = self.view.service(guest.vmid) is None and not volumes.is_discarded_on(node)
        if shortage and is_open_to_choice and await volumes.has_replica_on(node):
            await volumes.protect(node, renames=False)
        else:
            await self._protect(node)
        if job.lacks_room != bool(shortage):
            job = evolve(job, lacks_room=bool(shortage))
            await self._save(self._paused.with_job(job))
        # A job that still exists has to wait too: a migration runs it even if it is disabled.
        if shortage:
            self.reasons.append(f"{shortage}. {volumes.advice_for(shortage)}")
        elif reason := await volumes.why_no_job(node):
            self.reasons.append(reason)
        else:
            await self._put_back(guest, job)

    async def _protect(self, node: str) -> None:
        await self.volumes.protect(node)
        self.protected.append(node.lower())

    async def _put_back(self, guest: StoredGuest, job: PausedJob) -> None:
        """Enable or create the job, and let it run soon."""
        existing = next((other for other in self.view.jobs_of(guest.vmid) if other.id == job.id), None)
        if existing is None or (existing.disabled and job.was_enabled):
            enable = replication.switch_command([job.id], enabled=True)
            await self._run(guest, enable if existing else commands.create_job_command(job))
            await self._note(job.target, f"the replication job {job.id} to {job.target} is back")
        await self._save(self._paused.with_job_back(job))
        if job.was_enabled and job.target in self.view.online:
            await self._run(guest, replication.schedule_command(job.id))

    async def _drop_jobs_to_removed_nodes(self) -> None:
        """Forget each paused job whose target the owner has removed from the cluster and from provd."""
        read = self.volumes.app_state.store.read
        paused = self._paused
        if paused.unlisted_hosts or paused.listed_by:  # Its target may never have been a host.
            return
        for job in paused.jobs:
            if job.target not in self._cluster_nodes and read(partial(host_of, node=job.target)) is None:
                await self._save(self._paused.without_job(job.id))
                await self._note(job.target, f"the job {job.id} does not come back: {job.target} was removed")

    async def _finish(self, guest: StoredGuest) -> None:
        """Forget the jobs whose first run has completed, and return the guest to HA after the last one."""
        paused = self._paused
        if not (paused.copying or paused.ignored_service):
            return
        view = await ClusterObservation.read(self.volumes.admin)
        paused = evolve(paused, copying=await self._still_copying(view, guest))
        if self._paused.copying and not paused.copying:
            await self._note(guest.node, f"provd no longer waits for a replica of {guest.label}")
        states = {service.sid: service.state for service in view.services}
        if states.get(paused.ignored_service) != "ignored":
            if all(job.is_removed for job in paused.jobs):  # The pause is complete, so it was the owner.
                paused = evolve(paused, ignored_service="")
        elif not paused.copying and not any(map(self._may_be_stale, paused.jobs)):
            await self._return_to_ha(guest, paused.ignored_service)
            paused = evolve(paused, ignored_service="")
        await self._save(paused)

    async def _still_copying(self, view: ClusterObservation, guest: StoredGuest) -> tuple[PausedJob, ...]:
        """Return the jobs that are back and have made no replica yet. One that is off is not awaited."""
        active = {job.id: job.target for job in view.jobs_of(guest.vmid) if job.is_active}
        jobs = [evolve(job, target=active[job.id]) for job in self._paused.copying if job.id in active]
        without_run = await self.volumes.admin.jobs_without_run(guest.node) if jobs else {}
        copying = []
        for job in jobs:
            if job.target in view.online:
                is_awaited = job.id in without_run or not await self.volumes.has_replica_on(job.target)
            else:
                is_awaited = job.id in without_run and not self.volumes.is_discarded_on(job.target)
            if is_awaited and job.target in self._cluster_nodes:
                copying.append(job)
        return tuple(copying)

    def _may_be_stale(self, job: PausedJob) -> bool:
        """Whether HA could move the guest to the target of this paused job, now or after a replacement."""
        may_return = partial(records.may_return_stale, vmid=self.volumes.vmid, node=job.target)
        return job.target in self._cluster_nodes or self.volumes.app_state.store.read(may_return)

    async def _return_to_ha(self, guest: StoredGuest, sid: str) -> None:
        """Give the service its former state, unless that would stop its guest."""
        runs = await guests.is_running(run_on_node(self.volumes.admin, guest.node), guest.kind, guest.vmid)
        state = "started" if runs else self._paused.former_ha_state
        await self._run(guest, shell('ha-manager set "$1" --state "$2"', sid, state))
        await self._note(guest.node, f"HA manages {sid} again, with the state {state}")

    async def _run(self, guest: StoredGuest, command: str) -> None:
        await guests.output_of(run_on_node(self.volumes.admin, guest.node), command)

    async def _save(self, paused: PausedReplication) -> None:
        if paused != self._paused:
            await self.volumes.app_state.change(partial(records.save, paused))

    async def _note(self, node: str, message: str) -> None:
        await self.volumes.app_state.change(partial(records.note, node, message))
