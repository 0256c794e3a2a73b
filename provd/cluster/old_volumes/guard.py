"""Pauses the replication jobs that could overwrite an old volume, and resumes them once it is protected."""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import Factory, evolve, frozen

from provd.cluster.old_volumes import records
from provd.cluster.old_volumes.risky_jobs import (
    FENCED,
    find_risky_jobs,
    ha_state,
    removal_can_reverse,
    will_reverse,
)
from provd.cluster.old_volumes.undo_files import UndoFiles
from provd.cluster.old_volumes.volumes import (
    AnyNode,
    GuestVolumes,
    host_of,
    register_advice,
    run_on_node,
)
from provd.cluster.replication import commands as replication
from provd.cluster.rescued_guests import commands
from provd.domain.activity import Event, NewActivity
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import ClusterFailed, Conflict, SshFailed
from provd.domain.hosts import Host
from provd.domain.recovery.paused_replication import PausedJob, PausedReplication
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read import guests
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterView
from provd.store.cluster import paused_replication
from provd.store.host_changes import Change, Fleet

AT_ONCE = 4
UNDO_SECONDS = 10.0
"""How long the pause of a job waits for its undo to be written to /etc/pve."""
_MOVES = (*FENCED, "migrate", "relocate")


@frozen(eq=False)
class ReplicationGuard:
    """Pauses, removes and resumes replication jobs, so that none overwrites newer data.

    Its methods check before they act, can be repeated, and raise `ClusterFailed` and `SshFailed`.
    """

    fleet: Fleet
    admin: ClusterAdmin
    _any_node: AnyNode = Factory(lambda self: AnyNode(self.admin), takes_self=True)
    _undo_files: UndoFiles = Factory(lambda self: UndoFiles(self.fleet.store), takes_self=True)
    _locks: defaultdict[int, trio.Lock] = Factory(lambda: defaultdict(trio.Lock))
    _resumed: set[tuple[str, str, str]] = Factory(set)
    """The ID, source and target of each job that is back. It has no run yet, but its target is protected."""

    async def pause(
        self, host: Host, guest: StoredGuest, job_ids: Collection[str], *, only_lists: bool = False
    ) -> None:
        """Disable these jobs of the guest, and list that as an unfinished step of the host.

        Unless it `only_lists` that step, the host may have newer data of the guest.
        """
        async with self._locks[guest.vmid]:
            view = await ClusterView.read(self.admin)
            existing = view.jobs_of(guest.vmid)
            await self._update_record(guest, existing)
            if jobs := [job for job in existing if job.id in job_ids]:
                await self.fleet.change(
                    partial(records.record_pause, host, guest, jobs, only_lists=only_lists)
                )
                await self._try_to_write_undo(view, guest.vmid)
                staying = [job.id for job in jobs if not job.removing]
                await replication.set_enabled(self.admin, staying, enabled=False, avoid="")

    async def check_jobs(
        self, view: ClusterView, *, to_online_nodes: bool = False, waits: bool = True
    ) -> None:
        """Pause each job that may point at newer data, whoever has moved its guest.

        No guest waits for another. Unless it `waits`, a guest that provd is busy with is an error.
        """
        jobs = [job for job in view.jobs or () if not job.removing or removal_can_reverse(view, job)]
        self._resumed.difference_update([ends for ends in self._resumed if ends[2] not in view.online])
        suspects, errors = await find_risky_jobs(
            self.admin, view, jobs, self._resumed, to_online_nodes=to_online_nodes
        )
        limiter = trio.CapacityLimiter(AT_ONCE)

        async def attempt(vmid: int, action: Callable[[], Awaitable[None]]) -> None:
            """Run an action for a guest within the limit on concurrency, and collect its error."""
            try:
                if not waits and self._locks[vmid].locked():
                    raise ClusterFailed("provd is still looking at its volumes")
                async with limiter:
                    await action()
            except (ClusterFailed, SshFailed) as exc:
                errors.append(f"guest {vmid}: {exc}")

        async def pause(vmid: int) -> None:
            """Pause the guest's risky jobs, and remove the paused ones that a migration could run."""
            if self._is_unrecorded(vmid):
                await attempt(vmid, partial(self._adopt, vmid))
            own = [job for job in view.jobs_of(vmid) if job.id in suspects]
            is_urgent = any(job.target not in view.online or will_reverse(view, job) for job in own)
            if (active := self._not_yet_paused(vmid, own)) and (to_online_nodes or is_urgent):
                await attempt(vmid, partial(self._pause_suspects, view, active))
            # An outdated record can have a job that is back. One that runs then has to be a suspect.
            running = {job.id for job in view.jobs_of(vmid) if job.is_active and job not in own}
            spared = running if self.fleet.authority.refusal else set()
            if any(job.id not in spared for job in self._to_remove(view, vmid)):
                await attempt(vmid, partial(self.remove_jobs, vmid, spared=spared))

        async with trio.open_nursery() as nursery:
            for vmid in sorted({job.guest for job in view.jobs or ()}):
                nursery.start_soon(pause, vmid)
        if errors:
            raise ClusterFailed("; ".join(sorted(errors)))

    async def remove_jobs(self, vmid: int, *, is_leaving: bool = False, spared: Collection[str] = ()) -> None:
        """Remove the paused jobs of a guest that can migrate, because that also runs a disabled job.

        If it `is_leaving` its offline node, it can migrate from then on. Only the entries of the jobs go.
        All volumes and snapshots stay, and so do the jobs whose IDs are `spared`.
        """
        async with self._locks[vmid]:
            if self._paused(vmid) is None:
                return
            view = await ClusterView.read(self.admin)
            guest, run = await self._guest(view, vmid), partial(self._any_node.run, view.online)
            # A guest whose restore fails goes back to its dead node, so its record must not follow it yet.
            # Its lock prevents a migration, but not the run of a job that is marked for removal.
            is_urgent = is_leaving or any(job.removing for job in self._to_remove(view, vmid))
            if guest is None or (guest.config.settings.get("lock") == "create" and not is_urgent):
                return
            paused = await self._update_record(guest, view.jobs_of(vmid))
            assert paused is not None
            for job in self._to_remove(view, vmid, is_leaving=is_leaving):
                if job.id in spared:
                    continue
                options = await commands.read_job_options(run, job.id)
                [before] = (record for record in paused.jobs if record.id == job.id)
                removed = evolve(before, is_removed=True, is_gone=False, options=options)
                paused = paused.with_job(removed)
                await self.fleet.change(partial(records.save, paused))
                await self._try_to_write_undo(view, vmid)
                await guests.output_of(run, commands.remove_job_command(job.id))
                paused = paused.with_job(evolve(removed, is_gone=True))
                await self.fleet.change(partial(records.save, paused))
                await self._note(
                    job.target, f"the replication job {job.id} to {job.target} is removed for now"
                )

    @property
    def has_adopted(self) -> bool:
        """Whether the database has all paused jobs that /etc/pve had at the start of provd."""
        return self._undo_files.are_adopted

    async def adopt_undo_files(self) -> None:
        """Correct the records of paused jobs by those in /etc/pve, which may be newer, unless that is done.

        It has to be repeated if provd is busy with a guest, or without quorum: /etc/pve can be old then.
        """
        if self.has_adopted or not (await ClusterView.read(self.admin)).is_quorate:
            return
        found = await self._undo_files.read(self.admin)
        vmids = {undo.paused.vmid for undo in found if not self._undo_files.is_known(undo)}
        vmids.update(self._undo_files.removed_without_file(found))
        is_complete = True
        for vmid in sorted(vmids):
            if self._locks[vmid].locked():
                is_complete = False
                continue
            async with self._locks[vmid]:
                await self._adopt_undo_files_of(vmid)
        self._undo_files.are_adopted |= is_complete

    async def _adopt_undo_files_of(self, vmid: int) -> None:
        """Add the guest's jobs that only /etc/pve knows to its record, and drop those that are back."""
        found = await self._undo_files.read(self.admin)  # Its jobs may have come back meanwhile.
        if job_ids := self._undo_files.removed_without_file(found).get(vmid):
            for job in (await ClusterView.read(self.admin)).jobs_of(vmid):
                if job.id in job_ids and (paused := self._paused(vmid)) and paused.is_back(job):
                    await self.fleet.change(partial(records.save, paused.without_job(job.id)))
        for undo in found:
            if undo.paused.vmid == vmid and not self._undo_files.is_known(undo):
                is_adopted = await self.fleet.change(partial(records.adopt, undo.paused, undo.hosts))
                (self._undo_files.remember if is_adopted else self._undo_files.leave_alone)(undo)

    async def update_undo_files(self) -> None:
        """Make the files in /etc/pve agree with the database, for each guest that provd is not busy with."""
        vmids = self._undo_files.outdated_guests()
        if vmids and self.has_adopted and (view := await ClusterView.read(self.admin)).is_quorate:
            for vmid in (vmid for vmid in vmids if not self._locks[vmid].locked()):
                async with self._locks[vmid]:
                    await self._undo_files.update(vmid, partial(self._any_node.run, view.online))

    async def _try_to_write_undo(self, view: ClusterView, vmid: int) -> None:
        """Write the undo of a guest's jobs to /etc/pve. A failure must not keep a job running.

        The database has the undo already, and `update_undo_files` reports the failure.
        """
        with trio.move_on_after(UNDO_SECONDS), suppress(ClusterFailed, SshFailed):
            await self._undo_files.update(vmid, partial(self._any_node.run, view.online))

    async def take_over(self, host: Host, guest: StoredGuest, job: PausedJob, former_node: str) -> None:
        """Add a job that a return of 0.7.0 has removed to those that `resume` puts back."""
        await self._adopt(guest.vmid)

        def save(change: Change) -> None:
            records.record_pause(host, guest, (), change)
            paused = paused_replication.by_guest(change.db)[guest.vmid]
            records.save(evolve(paused.with_job(job), nodes=(*paused.nodes, former_node)), change)

        async with self._locks[guest.vmid]:
            await self.fleet.change(save)

    async def resume(self, vmid: int) -> dict[str, str]:
        """Protect the guest's old volumes on the online nodes, and put its jobs to those nodes back.

        Returns the error of each node on which that has failed. If no unfinished step shows why a job has to
        wait, that reason comes without a node.
        """
        if vmid not in self.fleet.store.read(records.unprotected):
            return {}
        if not self.has_adopted and (await ClusterView.read(self.admin)).is_quorate:
            async with self._locks[vmid]:
                await self._adopt_undo_files_of(vmid)
        await self._adopt(vmid)
        errors = await self._resume(vmid)
        await self.remove_jobs(vmid)
        return errors

    async def _resume(self, vmid: int) -> dict[str, str]:
        """Protect the guest's old volumes and put its jobs back, and return the errors by node.

        It does nothing while the guest's node is offline, or while the guest is being restored or lacks a
        disk.
        """
        async with self._locks[vmid]:
            view = await ClusterView.read(self.admin)
            guest, paused = await self._guest(view, vmid), self._paused(vmid)
            if (state := ha_state(view, vmid)) in _MOVES:
                raise ClusterFailed(f"HA is moving guest {vmid} (state: {state})")
            if guest and (guest.node not in view.online or guest.config.settings.get("lock") == "create"):
                return {}
            if guest and (lock := guest.config.settings.get("lock", "")) not in ("", "suspended"):
                raise ClusterFailed(f"guest {vmid} is locked ({lock})")
            volumes = GuestVolumes(
                fleet=self.fleet,
                admin=self.admin,
                vmid=vmid,
                guest=guest,
                former_settings=paused.settings if paused else {},
                storages=await guests.read_storages(partial(self._any_node.run, view.online)),
            )
            if guest:
                await self._update_record(guest, view.jobs_of(vmid))
            elif paused:
                await self.fleet.change(partial(records.save, evolve(paused, jobs=())))
            if reason := await volumes.why_needed():
                await self.fleet.change(partial(records.describe, vmid, [reason], ()))
                return self._unlisted(vmid, [reason])
            return await self._resume_on_online_nodes(view, volumes)

    async def _resume_on_online_nodes(self, view: ClusterView, volumes: GuestVolumes) -> dict[str, str]:
        """On each online node that waits for it, protect the old volumes and put the job back.

        It updates the guest's unfinished steps, and returns the errors by node.
        """
        waiting = self.fleet.store.read(records.unprotected).get(volumes.vmid, set())
        reasons, protected = [], []
        errors: dict[str, str] = {}
        # The guest's own node comes first: with its next migration, a job turns towards that node.
        own_node = volumes.guest.node if volumes.guest else ""
        if (paused := self._paused(volumes.vmid)) and paused.jobs:
            waiting.add(own_node.lower())
        nodes = (node for node in view.online if node.lower() in waiting)
        for node in sorted(nodes, key=lambda node: node != own_node):
            try:
                await volumes.protect(node)
                protected.append(node.lower())
                if own_node not in errors:
                    reasons.append(await self._put_back(view, volumes, node))
            except (ClusterFailed, SshFailed, Conflict) as exc:
                errors[node] = str(exc)
        await self._try_to_write_undo(view, volumes.vmid)
        await self.fleet.change(
            partial(records.describe, volumes.vmid, [*reasons, *errors.values()], protected)
        )
        return errors | self._unlisted(volumes.vmid, reasons)

    def _unlisted(self, vmid: int, reasons: Sequence[str]) -> dict[str, str]:
        """Return the reasons to wait under an empty node name, unless an unfinished step shows them."""
        is_hidden = any(reasons) and not self.fleet.store.read(partial(records.listed_on, vmid=vmid))
        return {"": "; ".join(filter(None, reasons))} if is_hidden else {}

    async def _put_back(self, view: ClusterView, volumes: GuestVolumes, target: str) -> str:
        """Enable or create the paused job to this node. Returns why it has to wait, or an empty string."""
        paused, guest = self._paused(volumes.vmid), volumes.guest
        job = next((job for job in paused.jobs if job.target == target), None) if paused else None
        if paused is None or guest is None or job is None:
            return ""
        if job.stays_removed:
            await self.fleet.change(partial(records.save, paused.without_job(job.id)))
            return ""
        # A job that still exists has to wait too: a migration runs it even if it is disabled.
        if target != guest.node and (reason := await volumes.why_no_job(target)):
            return reason
        existing = next((other for other in view.jobs_of(guest.vmid) if other.id == job.id), None)
        if existing is None or (existing.disabled and job.was_enabled):
            enable = replication.switch_command([job.id], enabled=True)
            command = enable if existing else commands.create_job_command(job)
            await guests.output_of(run_on_node(self.admin, guest.node), command)
            await self._note(target, f"the replication job {job.id} to {target} is back")
        self._resumed.add((job.id, guest.node, target))
        await self.fleet.change(partial(records.save, paused.without_job(job.id)))
        return ""

    def _not_yet_paused(self, vmid: int, jobs: Sequence[ReplicationJob]) -> list[ReplicationJob]:
        """Return those of the jobs that still run, or that are not in the guest's record of paused jobs."""
        paused = self._paused(vmid) if jobs else None
        return [job for job in jobs if not ((job.disabled or job.removing) and paused and paused.job(job.id))]

    async def _pause_suspects(self, view: ClusterView, jobs: Sequence[ReplicationJob]) -> None:
        """Pause jobs of one guest. The unfinished step goes to one of their ends, at best an offline one.

        If none of those is a host, another host lists it.
        """
        if (guest := await self._guest(view, jobs[0].guest)) is None:
            return
        ends = [job.source for job in jobs if will_reverse(view, job)]
        ends += [node for job in jobs for node in (job.target, job.source)]
        others = [node.name for node in view.cluster.nodes] if view.cluster else []
        for node in (*sorted(ends, key=lambda node: node in view.online), *others):
            if host := self.fleet.store.read(partial(host_of, node=node)):
                await self.pause(host, guest, [job.id for job in jobs], only_lists=node not in ends)
                return
        raise ClusterFailed(f"provd cannot pause the job {jobs[0].id}: {register_advice(jobs[0].target)}")

    def _is_unrecorded(self, vmid: int) -> bool:
        """Whether the guest has an unfinished step for its replication, but no record of paused jobs.

        Until 0.7.0, provd disabled the jobs of a guest in that way.
        """
        return (
            bool(self.fleet.store.read(partial(records.listed_on, vmid=vmid))) and self._paused(vmid) is None
        )

    async def _adopt(self, vmid: int) -> None:
        """Record the jobs that an earlier release has disabled."""
        async with self._locks[vmid]:
            view = await ClusterView.read(self.admin) if self._is_unrecorded(vmid) else None
            if view is not None and (guest := await self._guest(view, vmid)):
                staying = (job for job in view.jobs_of(vmid) if not job.removing)
                jobs = [evolve(job, disabled=False) for job in staying if job.disabled]
                for host in self.fleet.store.read(partial(records.listed_on, vmid=vmid))[:1]:
                    await self.fleet.change(partial(records.record_pause, host, guest, jobs))

    async def _update_record(
        self, guest: StoredGuest, existing: Sequence[ReplicationJob]
    ) -> PausedReplication | None:
        """Update the record of the guest's paused jobs to its present node and jobs, and return it."""
        if (before := self._paused(guest.vmid)) is None:
            return None
        is_other_guest = GuestConfig(before.settings, False).is_of(guest.config) is False
        paused = evolve(before, jobs=()) if is_other_guest else before.following(guest.node, existing)
        if paused != before:
            await self.fleet.change(partial(records.save, paused))
        return paused

    def _to_remove(self, view: ClusterView, vmid: int, *, is_leaving: bool = False) -> list[ReplicationJob]:
        """Return the guest's paused jobs that still exist and could run, and so have to be removed.

        A job could run if its source is online, if HA is about to move its guest, or if that `is_leaving`.
        """
        paused = self._paused(vmid)
        jobs = (job for job in view.jobs_of(vmid) if paused and paused.job(job.id))
        return [job for job in jobs if is_leaving or job.source in view.online or will_reverse(view, job)]

    def _paused(self, vmid: int) -> PausedReplication | None:
        """Return the record of the guest's paused replication jobs, or None without one."""
        return self.fleet.store.read(paused_replication.by_guest).get(vmid)

    async def _guest(self, view: ClusterView, vmid: int) -> StoredGuest | None:
        """Read the guest's configuration on any online node. None if it is gone. Raises without quorum."""
        if not view.is_quorate:
            raise ClusterFailed("the cluster has no quorum")
        return next(
            iter(await guests.read_guests(partial(self._any_node.run, view.online), "", [vmid])), None
        )

    async def _note(self, node: str, message: str) -> None:
        """Log a replication event in the activity of the node's host."""
        host = self.fleet.store.read(partial(host_of, node=node))
        host_id = host.id if host else None
        await self.fleet.note(NewActivity(event=Event.CLUSTER_REPLICATION, message=message, host_id=host_id))
