"""Finds out why a volume has no recent copy, and on which storage a backup would survive its node."""

from collections.abc import Mapping
from datetime import timedelta

from attrs import evolve, frozen

from provd.cluster.dead_node.backup_listing import list_backups
from provd.cluster.storage.location import backups_in
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Place
from provd.domain.recovery.forecast.result import (
    BackupPlace,
    Cause,
    Failure,
    GapReason,
    GuestForecast,
    Origin,
    VolumeForecast,
    Way,
)
from provd.proxmox.read.backup_jobs import BackupJob, read_jobs
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.recovery.forecast import backup_capacity
from provd.recovery.forecast.after_failure import SimulatedRecoveryReader
from provd.recovery.forecast.assume_dead import AssumedDeath
from provd.recovery.rescue.sources import backed_up

OUTDATED = timedelta(days=8)
"""The age above which a copy is outdated. A weekly job stays below it.

A guest that is off may have run an hour ago, but no template has.
"""
AHEAD = timedelta(days=1)
"""How far in the future a copy's date may be.

A copy can be made during a forecast run, and the name of a backup has the local time of its node.
"""


@frozen(eq=False)
class Causes:
    """Finds the reasons why volumes would be lost or outdated if a node died."""

    death: AssumedDeath
    ends: Mapping[Failure, SimulatedRecoveryReader]
    """The state after each kind of failure, when provd has brought back all that it can."""

    async def explain(self, guest: GuestForecast) -> GuestForecast:
        """Return the guest's forecast with a cause added to each volume that lacks a good copy."""
        volumes = [
            evolve(volume, cause=volume.cause or await self._cause(guest, volume)) for volume in guest.volumes
        ]
        return evolve(guest, volumes=tuple(volumes))

    async def backup_places(self) -> tuple[BackupPlace, ...]:
        """Describe each backup storage of the node: its location, servers, and the failures it survives."""
        node = self.death.node
        servers = self.death.today.infrastructure_guests
        places = []
        for storage in self._storages(node):
            name = storage.storage
            parsed = storage.parsed()
            inside = f", namespace {storage.namespace}" if storage.namespace else ""
            if parsed.server:
                location = f"{parsed.server}:{storage.export or storage.share or storage.datastore}{inside}"
            else:
                location = storage.path
            place = BackupPlace(
                storage=name,
                kind=storage.type,
                location=location,
                survives=tuple([failure for failure in Failure if await self._survives(name, node, failure)]),
                infrastructure_guests=tuple(
                    servers.candidates[vmid].label for vmid in sorted(servers.needed_for(name))
                ),
                is_encrypted=bool(storage.encryption_key),
            )
            places.append(place)
        return tuple(places)

    async def _cause(self, guest: GuestForecast, volume: VolumeForecast) -> Cause | None:
        """Return why this volume has no recent, usable copy. None if it has one or its server is at fault."""
        today = self.death.today
        stored = self.death.affected_guests[guest.vmid]
        if volume.data_at is not None and volume.data_at - today.view.at > AHEAD:
            return Cause(GapReason.CLOCK)
        can_change = not is_true(stored.config.settings.get("template"))
        is_old = can_change and volume.data_at is not None and today.view.at - volume.data_at > OUTDATED
        is_locked_in = (
            guest.way is Way.BY_HAND
            and volume.origin is Origin.BACKUP
            and self._needs_node(guest.backup, stored)
        )
        if volume.is_saved and not is_old and not is_locked_in and guest.way is not Way.NONE:
            return None
        if guest.way is Way.NONE:
            for disk in await today.disks(stored):
                if disk.key == volume.key and disk.place is Place.UNREACHABLE:
                    return Cause(GapReason.UNREAD, disk.name.partition(":")[0])
            if volume.is_saved:
                return None
        if volume.origin is Origin.UNKNOWN and (share := await self._absent_share(volume.name, stored)):
            return Cause(GapReason.UNREAD, share)
        if not guest.runs and any(
            (disk.key, disk.place) == (volume.key, Place.ABSENT) for disk in await today.disks(stored)
        ):
            may_have_copy = (
                guest.way is not Way.NONE or today.view.jobs is None or today.view.jobs_of(guest.vmid)
            )
            return Cause(
                GapReason.MISSING, is_final=not (may_have_copy or any(await list_backups(today, stored)))
            )
        if is_old and self._needs_node(volume.name, stored):
            return None  # The gap is that of its server.
        if volume.origin is Origin.REPLICA and (jobs := today.view.jobs_of(guest.vmid)):
            job = min(jobs, key=lambda job: job.target != guest.target)
            return Cause(GapReason.REPLICATION, job.id, is_disabled=job.disabled)
        if volume.is_unused:
            return Cause(GapReason.UNUSED)
        if volume.key in backed_up(stored) and any(disk.name == volume.name for disk in stored.disks):
            return await self._of_included(stored)
        if served := await self._saved_into(stored, volume):
            return Cause(GapReason.HOLDS_BACKUPS, served)
        for excluded in backup_capacity.excluded(stored):
            if excluded.name == volume.name:
                storage = (await self._why_no_backup(stored)).storage
                if small := await backup_capacity.too_small_to_include(self.death, stored, excluded, storage):
                    return Cause(GapReason.TOO_LARGE, small)
                return Cause(GapReason.EXCLUDED, storage=storage)
        return Cause(GapReason.OUTSIDE)

    async def _of_included(self, guest: StoredGuest) -> Cause:
        """Return why a volume has no recent copy although it is included in the guest's backups."""
        cause = await self._why_no_backup(guest)
        if cause.reason is GapReason.JOB_WITHOUT_RESULT:
            is_shared = cause.storage in (await self.ends[Failure.MACHINE].recovery(guest)).guest.shares_id_on
            return Cause(GapReason.SHARED_ID, cause.storage, cause.storage) if is_shared else cause
        if cause.storage and await backup_capacity.has_oversized_disk(self.death, guest, cause.storage):
            return Cause(GapReason.TOO_LARGE, cause.storage)
        return cause

    async def _why_no_backup(self, guest: StoredGuest) -> Cause:
        """Return why the guest has no backup that survives its node, such as no job or no safe storage.

        The cause also names the storage to use for backups, if there is one.
        """
        today = self.death.today
        listed, unread = await list_backups(today, guest)
        safe = [
            storage.storage
            for storage in self._storages(guest.node)
            if await self._is_safe(storage.storage, guest)
        ]
        usable = sorted(
            set(safe).difference(unread),
            key=lambda name: (len(today.infrastructure_guests.needed_for(name)), name),
        )
        jobs = await self._jobs(guest)
        # A script often enables a storage only while its server is awake.
        disabled = [name for name, storage in today.storages.items() if storage.disable and name in unread]
        if not any(job.enabled and job.storage in usable for job in jobs):
            for name in (job.storage for job in jobs if job.enabled):
                if name in disabled:
                    return Cause(GapReason.STORAGE_DISABLED, name)
                if share := await self._absent_share(backups_in(name), guest):
                    return Cause(GapReason.UNREAD, share)
        jobs = [job for job in jobs if job.storage in safe]
        if job := min(
            jobs, key=lambda job: (job.node not in ("", guest.node), not job.enabled), default=None
        ):
            if job.storage in unread:
                return Cause(GapReason.UNREAD, job.storage)
            if job.node in ("", guest.node):
                return Cause(
                    GapReason.JOB_WITHOUT_RESULT if job.enabled else GapReason.JOB_DISABLED,
                    job.id,
                    job.storage,
                )
            if job.enabled:
                return Cause(GapReason.JOB_ELSEWHERE, job.id, job.storage)
        if safe and not usable:
            return Cause(GapReason.UNREAD, safe[0])
        if disabled and not usable:
            return Cause(GapReason.STORAGE_DISABLED, disabled[0])
        dying = next((name for backup in listed if (name := backup.volume.partition(":")[0]) not in safe), "")
        if not usable:
            return Cause(GapReason.NO_STORAGE, dying, job="" if dying else await self._nearby_job(guest))
        existing = next((job for job in await self._other_jobs(guest) if job.storage in usable), None)
        reason = GapReason.STORAGE_DIES if dying else GapReason.NO_JOB
        return (
            Cause(reason, dying, existing.storage, job=existing.id)
            if existing
            else Cause(reason, dying, usable[0])
        )

    async def _other_jobs(self, guest: StoredGuest) -> list[BackupJob]:
        """Return the enabled backup jobs that run on the guest's node, and leave the guest out."""
        answer = await self.death.today.probe.ask_cluster(self.death.today.view.online, read_jobs)
        if isinstance(answer, NoAnswer):
            return []
        others = (job for job in answer.jobs if job not in answer.of(guest.vmid))
        return [job for job in others if job.enabled and job.node in ("", guest.node)]

    async def _nearby_job(self, guest: StoredGuest) -> str:
        """Return a job whose storage is large enough for the guest, and survives the node's system disk."""
        names = {storage.storage for storage in self._storages(guest.node)}
        for job in await self._other_jobs(guest):
            if (
                job.storage in names
                and not self._needs_node(job.storage, guest)
                and await self._survives(job.storage, guest.node, Failure.SYSTEM_DISK)
                and not await backup_capacity.has_oversized_disk(self.death, guest, job.storage)
            ):
                return job.id
        return ""

    async def _jobs(self, guest: StoredGuest) -> list[BackupJob]:
        """Return the backup jobs that cover the guest, or none if they cannot be read."""
        answer = await self.death.today.probe.ask_cluster(self.death.today.view.online, read_jobs)
        return [] if isinstance(answer, NoAnswer) else answer.of(guest.vmid)

    async def _saved_into(self, guest: StoredGuest, volume: VolumeForecast) -> str:
        """Return the storage inside this volume to which a job backs up the guest itself, or ""."""
        end = self.ends[Failure.MACHINE]
        for name in (job.storage for job in await self._jobs(guest) if job.enabled):
            if end.server_of(name, guest.node) == guest and any(
                holder.key == volume.key for holder in end.holders(guest, name)
            ):
                return name
        return ""

    async def _absent_share(self, place: str, guest: StoredGuest) -> str:
        """Return the mount point of the share that should hold `place`, if it is silent or not mounted."""
        return await self.ends[Failure.MACHINE].absent_share(place, guest.node)

    def _storages(self, node: str) -> list[StorageDefinition]:
        """Return the enabled storages of a node that take backups, sorted by name."""
        enabled = (
            storage
            for storage in self.death.today.storages.values()
            if not storage.disable and storage.is_on(node)
        )
        return sorted(
            (storage for storage in enabled if "backup" in storage.content.split(",")),
            key=lambda storage: storage.storage,
        )

    def _needs_node(self, place: str, guest: StoredGuest) -> bool:
        """Whether the guest reaches this storage or volume only through a server that stops with the node."""
        return bool(self.death.outage(self.death.affected_guests).why_dead(place, guest.node))

    async def _is_safe(self, storage: str, guest: StoredGuest) -> bool:
        """Whether a backup of the guest on this storage would survive the loss of the whole machine.

        Two servers could each keep the backup of the other, so a server relies on none that stops with the
        node.
        """
        if self.death.today.infrastructure_guests.of_guest(guest.vmid) and self._needs_node(storage, guest):
            return False
        if guest.node != self.death.node and not self.death.today.storages[storage].is_shared:
            return False  # It would die with the guest's own node.
        return (
            await self.ends[Failure.MACHINE].remaining_data(backups_in(storage), guest.node)
        ).origin is Origin.SHARED

    async def _survives(self, storage: str, node: str, failure: Failure) -> bool:
        """Whether the backups on this storage would exist and be reachable after the recovery."""
        end = self.ends[failure]
        left = await end.remaining_data(backups_in(storage), node)
        return left.origin not in (Origin.UNKNOWN, Origin.NOTHING) and not end.outage.why_dead(storage, node)
