"""Pauses the replication jobs that could overwrite an old volume, and resumes them once it is protected."""

from collections import defaultdict
from collections.abc import Collection, Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import Factory, evolve, frozen

from provd.cluster.old_volumes import records
from provd.cluster.old_volumes.nodes import AnyNode
from provd.cluster.old_volumes.put_back import Resumption
from provd.cluster.old_volumes.risky_jobs import FENCED, find_reversed_jobs, ha_state, will_reverse
from provd.cluster.old_volumes.undo_files import UndoFiles
from provd.cluster.old_volumes.volumes import GuestVolumes
from provd.cluster.replication import commands as replication
from provd.cluster.rescued_guests import commands
from provd.domain.cluster.cluster import HaService, ReplicationJob
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import Host
from provd.domain.recovery.paused_replication import PausedReplication
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.commands.leave import ignore_command
from provd.proxmox.read import guests
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterObservation
from provd.proxmox.read.storage_definitions import read_storages
from provd.store.cluster import paused_replication
from provd.store.host_changes import AppState, Change
from provd.store.recovery import discarded_old_data

UNDO_SECONDS = 10.0
"""How long the pause of a job waits for its undo to be written to /etc/pve."""


@frozen(eq=False)
class ReplicationGuard:
    """Pauses, removes and resumes replication jobs, so that none overwrites newer data.

    Its methods check before they act, can be repeated, and raise `ClusterFailed` and `SshFailed`.
    """

    app_state: AppState
    admin: ClusterAdmin
    _any_node: AnyNode = Factory(lambda self: AnyNode(self.admin), takes_self=True)
    _undo_files: UndoFiles = Factory(lambda self: UndoFiles(self.app_state.store), takes_self=True)
    _locks: defaultdict[int, trio.Lock] = Factory(lambda: defaultdict(trio.Lock))
    _filling: defaultdict[str, trio.Lock] = Factory(lambda: defaultdict(trio.Lock))

    async def keep_old_data(self, host: Host, vmids: Collection[int] | None = None) -> None:
        """Remove the jobs that would overwrite what guests, by default all, have left on this offline host.

        Their jobs to other nodes go on. Old data that the owner has discarded is not kept.
        """
        view = await ClusterObservation.read(self.admin)
        errors = []
        discarded = self.app_state.store.read(discarded_old_data.everyone)
        jobs = [
            job
            for job in view.jobs or ()
            if (vmids is None or job.guest in vmids) and (host.hostname, job.guest) not in discarded
        ]
        for job in await find_reversed_jobs(self.admin, evolve(view, jobs=jobs), host.hostname):
            try:
                if guest := await self._guest(view, job.guest):
                    await self.pause(host, guest, [job.id], takes_from_ha=True)
                    await self.remove_jobs(job.guest)
            except (ClusterFailed, SshFailed) as exc:
                errors.append(f"guest {job.guest}: {exc}")
        if errors:
            raise ClusterFailed("; ".join(errors))

    async def pause(
        self,
        host: Host,
        guest: StoredGuest,
        job_ids: Collection[str],
        *,
        takes_from_ha: bool = False,
    ) -> None:
        """Disable these jobs of the guest, and list that as an unfinished step of the host.

        If it `takes_from_ha`, HA ignores the guest first.
        """
        async with self._locks[guest.vmid]:
            view = await ClusterObservation.read(self.admin)
            existing = view.jobs_of(guest.vmid)
            await self._update_record(guest, existing)
            if not (jobs := [job for job in existing if job.id in job_ids]):
                return
            home = view.cluster.node(host.hostname) if view.cluster else None
            if home is not None and not any(job.involves(home.name) for job in existing):
                jobs = [evolve(job, source=home.name) for job in jobs]  # HA chose a node without a replica.
            service = view.service(guest.vmid)

            def record(change: Change) -> None:
                records.record_pause(host, guest, jobs, change)
                if takes_from_ha and service is not None and service.state != "error":
                    records.record_ignored(service, change)

            await self.app_state.change(record)
            await self._try_to_write_undo(view, guest.vmid)
            await self._ignore(view, guest.vmid)
            staying = [job.id for job in jobs if not job.removing]
            await replication.set_enabled(self.admin, staying, enabled=False, avoid="")

    def has_paused_jobs(self, vmid: int) -> bool:
        return (paused := self._paused(vmid)) is not None and bool(paused.jobs)

    async def take_from_ha(self, view: ClusterObservation, service: HaService) -> bool:
        """Let HA ignore the service if its guest has paused jobs, and return whether it has."""
        async with self._locks[service.vmid]:
            if not self.has_paused_jobs(service.vmid):
                return False
            await self.app_state.change(partial(records.record_ignored, service))
            await self._try_to_write_undo(view, service.vmid)
            await self._set_ignored(view, service.sid)
            return True

    async def _ignore(self, view: ClusterObservation, vmid: int) -> None:
        """Let HA ignore the guest, if its record asks for that. HA refuses it in the state `error`."""
        paused = self._paused(vmid)
        service = view.service(vmid)
        if paused and paused.ignored_service and service and service.state != "error":
            await self._set_ignored(view, service.sid)

    async def _set_ignored(self, view: ClusterObservation, sid: str) -> None:
        """Give an HA service the state `ignored`, which `resume` undoes.

        HA knows nothing of replicas. It would start the guest from a volume that no job updates, also while
        provd is down. And without a job, its failback copies whole disks, or fails without end.
        """
        await guests.output_of(partial(self._any_node.run, view.online), ignore_command(sid))

    async def finish_pauses(self, view: ClusterObservation) -> None:
        """Remove the jobs that an operation has only disabled, if a migration could run them."""
        for vmid in self.app_state.store.read(records.unprotected):
            if not self._locks[vmid].locked():
                await self._adopt(vmid)
                if self._to_remove(view, vmid):
                    await self.remove_jobs(vmid)

    async def remove_jobs(self, vmid: int, *, is_leaving: bool = False) -> None:
        """Remove the paused jobs of a guest that can migrate, because that also runs a disabled job.

        If it `is_leaving` its offline node, it can migrate from then on. Only the entries of the jobs go.
        All volumes and snapshots stay.
        """
        async with self._locks[vmid]:
            if self._paused(vmid) is None:
                return
            view = await ClusterObservation.read(self.admin)
            guest = await self._guest(view, vmid)
            run = partial(self._any_node.run, view.online)
            # A guest whose restore fails goes back to its dead node, so its record must not follow it yet.
            # Its lock prevents a migration, but not the run of a job that is marked for removal.
            is_urgent = is_leaving or any(job.removing for job in self._to_remove(view, vmid))
            if guest is None or (guest.config.settings.get("lock") == "create" and not is_urgent):
                return
            paused = await self._update_record(guest, view.jobs_of(vmid))
            assert paused is not None
            for job in self._to_remove(view, vmid, is_leaving=is_leaving):
                await self._ignore(view, vmid)  # The pause can have ended before that.
                options = await commands.read_job_options(run, job.id)
                [before] = (record for record in paused.jobs if record.id == job.id)
                removed = evolve(before, is_removed=True, is_gone=False, options=options)
                paused = paused.with_job(removed)
                await self.app_state.change(partial(records.save, paused))
                await self._try_to_write_undo(view, vmid)
                await guests.output_of(run, commands.remove_job_command(job.id))
                paused = paused.with_job(evolve(removed, is_gone=True))
                await self.app_state.change(partial(records.save, paused))
                message = f"the replication job {job.id} to {job.target} is removed for now"
                await self.app_state.change(partial(records.note, job.target, message))

    @property
    def has_adopted(self) -> bool:
        """Whether the database has all paused jobs that /etc/pve had at the start of provd."""
        return self._undo_files.are_adopted

    @property
    def has_outdated_undo_files(self) -> bool:
        return bool(self.admin.paused_replication and self._undo_files.outdated_guests())

    async def adopt_undo_files(self) -> None:
        """Correct the records of paused jobs by those in /etc/pve, which may be newer, unless that is done.

        It has to be repeated if provd is busy with a guest, or without quorum: /etc/pve can be old then.
        """
        if self.has_adopted or not (await ClusterObservation.read(self.admin)).is_quorate:
            return
        found = await self._undo_files.read(self.admin)
        vmids = {undo.paused.vmid for undo in found if not self._undo_files.is_known(undo)}
        vmids.update(self._undo_files.possibly_back(found))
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
        if job_ids := self._undo_files.possibly_back(found).get(vmid):
            for job in (await ClusterObservation.read(self.admin)).jobs_of(vmid):
                if job.id in job_ids and (paused := self._paused(vmid)) and paused.is_back(job):
                    await self.app_state.change(partial(records.save, paused.without_job(job.id)))
        for undo in found:
            if undo.paused.vmid == vmid and not self._undo_files.is_known(undo):
                is_adopted = await self.app_state.change(partial(records.adopt, undo.paused, undo.hosts))
                (self._undo_files.remember if is_adopted else self._undo_files.leave_alone)(undo)

    async def update_undo_files(self) -> None:
        """Make the files in /etc/pve agree with the database, for each guest that provd is not busy with."""
        vmids = self._undo_files.outdated_guests()
        if vmids and self.has_adopted and (view := await ClusterObservation.read(self.admin)).is_quorate:
            for vmid in (vmid for vmid in vmids if not self._locks[vmid].locked()):
                async with self._locks[vmid]:
                    await self._undo_files.update(vmid, partial(self._any_node.run, view.online))

    async def _try_to_write_undo(self, view: ClusterObservation, vmid: int) -> None:
        """Write the undo of a guest's jobs to /etc/pve. A failure must not keep a job running.

        The database has the undo already, and `update_undo_files` reports the failure.
        """
        with trio.move_on_after(UNDO_SECONDS), suppress(ClusterFailed, SshFailed):
            await self._undo_files.update(vmid, partial(self._any_node.run, view.online))

    async def resume(self, vmid: int, *, returns_to_ha: bool = True) -> dict[str, str]:
        """Protect the guest's old volumes on the online nodes, and put its jobs to those nodes back.

        Returns the error of each node on which that has failed. If no unfinished step shows why a job has to
        wait, that reason comes without a node.
        """
        if vmid not in self.app_state.store.read(records.unprotected):
            return {}
        if not self.has_adopted and (await ClusterObservation.read(self.admin)).is_quorate:
            async with self._locks[vmid]:
                await self._adopt_undo_files_of(vmid)
        await self._adopt(vmid)
        errors = await self._resume(vmid, returns_to_ha=returns_to_ha)
        await self.remove_jobs(vmid)
        return errors

    async def _resume(self, vmid: int, *, returns_to_ha: bool) -> dict[str, str]:
        """Protect the guest's old volumes and put its jobs back, and return the errors by node.

        It does nothing while the guest's node is offline, or while the guest is being restored or lacks a
        disk.
        """
        async with self._locks[vmid]:
            view = await ClusterObservation.read(self.admin)
            guest = await self._guest(view, vmid)
            paused = self._paused(vmid)
            if guest and _is_moved_by_ha(view, guest):
                raise ClusterFailed(f"HA is moving {guest.label} (state: {ha_state(view, vmid)})")
            if guest and (guest.node not in view.online or guest.config.settings.get("lock") == "create"):
                return {}
            if guest and (lock := guest.config.settings.get("lock", "")) not in ("", "suspended"):
                raise ClusterFailed(f"{guest.label} is locked ({lock})")
            volumes = GuestVolumes(
                app_state=self.app_state,
                admin=self.admin,
                vmid=vmid,
                guest=guest,
                former_settings=paused.settings if paused else {},
                storages=await read_storages(partial(self._any_node.run, view.online)),
            )
            if guest:
                await self._update_record(guest, view.jobs_of(vmid))
            elif paused:
                await self.app_state.change(partial(records.save, paused.without_guest()))
            if reason := await volumes.why_needed():
                await self.app_state.change(partial(records.describe, vmid, [reason], ()))
                return self._unlisted(vmid, [reason])
            resumption = Resumption(view, volumes, self._filling)
            await resumption.run(returns_to_ha=returns_to_ha)
            await self._try_to_write_undo(view, vmid)
            reasons = [*resumption.reasons, *resumption.errors.values()]
            await self.app_state.change(partial(records.describe, vmid, reasons, resumption.protected))
            return resumption.errors | self._unlisted(vmid, resumption.reasons)

    def _unlisted(self, vmid: int, reasons: Sequence[str]) -> dict[str, str]:
        """Return the reasons to wait under an empty node name, unless an unfinished step shows them."""
        is_hidden = any(reasons) and not self.app_state.store.read(partial(records.listed_on, vmid=vmid))
        return {"": "; ".join(filter(None, reasons))} if is_hidden else {}

    def _is_unrecorded(self, vmid: int) -> bool:
        """Whether the guest has an unfinished step for its replication, but no record of its disabled jobs.

        Until 0.7.0, provd disabled the jobs of a guest in that way.
        """
        paused = self._paused(vmid)
        is_listed = bool(self.app_state.store.read(partial(records.listed_on, vmid=vmid)))
        return is_listed and (paused is None or paused.lacks_disabled_jobs)

    async def _adopt(self, vmid: int) -> None:
        """Record the jobs that an earlier release has disabled."""
        async with self._locks[vmid]:
            view = await ClusterObservation.read(self.admin) if self._is_unrecorded(vmid) else None
            if view is not None and (guest := await self._guest(view, vmid)):
                staying = (job for job in view.jobs_of(vmid) if not job.removing)
                jobs = [evolve(job, disabled=False) for job in staying if job.disabled]
                for host in self.app_state.store.read(partial(records.listed_on, vmid=vmid))[:1]:
                    await self.app_state.change(partial(records.record_pause, host, guest, jobs))

    async def _update_record(
        self, guest: StoredGuest, existing: Sequence[ReplicationJob]
    ) -> PausedReplication | None:
        """Update the record of the guest's paused jobs to its present node and jobs, and return it."""
        if (before := self._paused(guest.vmid)) is None:
            return None
        is_other_guest = GuestConfig(before.settings, False).is_of(guest.config) is False
        paused = before.without_guest() if is_other_guest else before
        for job in existing:  # One that the owner has created again stays.
            if (record := paused.job(job.id)) and record.is_removed and paused.is_back(job):
                paused = paused.with_job_back(record)
        paused = paused.following(guest.node, existing)
        if paused != before:
            await self.app_state.change(partial(records.save, paused))
        return paused

    def _to_remove(
        self, view: ClusterObservation, vmid: int, *, is_leaving: bool = False
    ) -> list[ReplicationJob]:
        """Return the guest's paused jobs that still exist and could run, and so have to be removed.

        A job could run if its source is online, if HA is about to move its guest, or if that `is_leaving`.
        """
        paused = self._paused(vmid)
        jobs = (job for job in view.jobs_of(vmid) if paused and paused.job(job.id))
        return [job for job in jobs if is_leaving or job.source in view.online or will_reverse(view, job)]

    def _paused(self, vmid: int) -> PausedReplication | None:
        """Return the record of the guest's paused replication jobs, or None without one."""
        return self.app_state.store.read(paused_replication.by_guest).get(vmid)

    async def _guest(self, view: ClusterObservation, vmid: int) -> StoredGuest | None:
        """Read the guest's configuration on any online node. None if it is gone. Raises without quorum."""
        if not view.is_quorate:
            raise ClusterFailed("the cluster has no quorum")
        return next(
            iter(await guests.read_guests(partial(self._any_node.run, view.online), "", [vmid])), None
        )


def _is_moved_by_ha(view: ClusterObservation, guest: StoredGuest) -> bool:
    """Whether HA is moving the guest. A live migration with snapshots does not count without its job.

    Proxmox VE refuses that, and HA repeats it until the job is back.
    """
    state = ha_state(view, guest.vmid)
    paused = view.paused.get(guest.vmid)
    if state == "migrate" and guest.config.has_snapshots and paused is not None and paused.jobs:
        return False
    return state in (*FENCED, "migrate", "relocate")
