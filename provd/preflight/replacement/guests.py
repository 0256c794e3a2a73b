"""Finds the fate of each guest of a dead member."""

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial

import trio
from attrs import Factory, frozen

from provd.cluster.changes import ClusterAdmin
from provd.cluster.replace import remains
from provd.cluster.replace.remains import StorageDefinition, StoredGuest
from provd.cluster.status.guest_config import Volume
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.fates import Backup, GuestFate, GuestRemains, Place, Replica, fate_of
from provd.domain.disks.contents import RUNNING_SYSTEM, content
from provd.domain.disks.recognition import find_again, stable_name
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.machines.hardware import Disk
from provd.profile.restore.changes import machine_of
from provd.profile.restore.mounts import Devices, KeptDirectories
from provd.profile.restore.settings import Settings

READ_SECONDS = 45.0


@frozen
class Places:
    """Tells on which disks the storages of the old system are."""

    storages: Mapping[str, StorageDefinition]
    old: Settings | None
    new_disks: Sequence[Disk] | None
    """None: provd has not seen them."""

    def of(self, volume: Volume) -> Place:
        storage = self.storages.get(volume.storage)
        if volume.shared or (storage is not None and storage.shared):
            return Place.SHARED
        if self.old is None or (volume.storage and storage is None):
            return Place.UNKNOWN
        if storage is not None and storage.vgname:
            return self._of_holder(content("LVM2_member", storage.vgname), is_system=storage.vgname == "pve")
        if storage is not None and storage.type == "zfspool":
            pool = storage.pool.partition("/")[0]
            return self._of_holder(
                content("zfs_member", pool), is_system=pool == Devices.of(self.old).root_pool
            )
        path = storage.path if storage is not None else volume.name
        if not path.startswith("/"):
            return Place.UNKNOWN
        is_kept = path.startswith("/dev/") or KeptDirectories.of(self.old).has(path.strip("/"))
        return Place.DATA_DISK if is_kept else Place.SYSTEM_DISK

    def _of_holder(self, holder: str, *, is_system: bool) -> Place:
        """A pool or volume group can also be in a partition of the system disk."""
        machine = machine_of(self.old) if self.old is not None else None
        if is_system or machine is None:
            return Place.SYSTEM_DISK if is_system else Place.DATA_DISK
        disks = [one for one in machine.identity.disks if holder in machine.contents.get(one.device, ())]
        if disks and all(RUNNING_SYSTEM in machine.contents[one.device] for one in disks):
            return Place.SYSTEM_DISK
        missing = missing_disks(disks, machine.identity.disks, self.new_disks)
        return Place.MISSING_DISK if disks and missing == disks else Place.DATA_DISK


def missing_disks(wanted: Sequence[Disk], old: Sequence[Disk], new: Sequence[Disk] | None) -> list[Disk]:
    """Those of the `old` machine that are certainly not in the `new` one."""
    if new is None:
        return []
    return [one for one in wanted if stable_name(one, old) and not find_again(one, old, new, same_boot=False)]


@frozen(eq=False)
class FateReader:
    admin: ClusterAdmin

    async def read(
        self,
        node: str,
        survey: Survey,
        former: Sequence[int],
        old: Settings | None,
        new_disks: Sequence[Disk] | None,
    ) -> Sequence[GuestFate] | str:
        """`former` are the guests in its snapshot. Returns the reason if they cannot be read."""
        run = partial(self.admin.run, avoid=node)
        try:
            with trio.fail_after(READ_SECONDS):
                guests = await remains.read_guests(run, node, former)
                storages = await remains.read_storages(run) if guests else {}
        except (ClusterFailed, trio.TooSlowError) as exc:
            return str(exc) or f"no response within {READ_SECONDS:.0f} s"
        places = Places(storages, old, new_disks)
        local = [one for one in guests if any(places.of(disk) is not Place.SHARED for disk in one.disks)]
        copies = Copies()
        with trio.move_on_after(READ_SECONDS):
            async with trio.open_nursery() as nursery:
                for one in storages.values() if local else ():
                    if one.shared and not one.disable and "backup" in one.content.split(","):
                        copies.backups[one.storage] = None
                        nursery.start_soon(self._find_backups, copies, run, one.storage)
                for member in {name for one in local for name in _replicated_to(survey, one.vmid, node)}:
                    copies.replicas[member] = None
                    nursery.start_soon(self._find_replicas, copies, member)
        return [fate_of(_remains(one, node, survey, places, copies), survey.at) for one in guests]

    async def _find_backups(self, copies: "Copies", run: remains.Run, storage: str) -> None:
        with suppress(ClusterFailed):
            copies.backups[storage] = await remains.read_backups(run, storage)

    async def _find_replicas(self, copies: "Copies", member: str) -> None:
        with suppress(ClusterFailed, SshFailed):
            async with self.admin.open_node(member) as session:
                copies.replicas[member] = await remains.read_replicas(session.run)


@frozen
class Copies:
    """By storage and by member. None: it could not be searched."""

    backups: dict[str, Mapping[tuple[str, int], Backup] | None] = Factory(dict)
    replicas: dict[str, Mapping[str, datetime] | None] = Factory(dict)


def _replicated_to(survey: Survey, vmid: int, node: str) -> set[str]:
    """A job changes its direction when its guest moves."""
    jobs = [job for job in survey.replication or () if job.guest == vmid]
    return {name for job in jobs for name in (job.source, job.target) if name and name != node}


def _remains(guest: StoredGuest, node: str, survey: Survey, places: Places, copies: Copies) -> GuestRemains:
    found = {disk.key: places.of(disk) for disk in guest.disks}
    local = [re.split("[:/]", disk.name)[-1] for disk in guest.disks if found[disk.key] is not Place.SHARED]
    targets = {name: copies.replicas.get(name) for name in _replicated_to(survey, guest.vmid, node)}
    replicas = [
        Replica(name, min(volumes[one] for one in local))
        for name, volumes in targets.items()
        if volumes and local and volumes.keys() >= set(local)
    ]
    backups = filter(None, ((one or {}).get((guest.kind, guest.vmid)) for one in copies.backups.values()))
    unsearched = [name for name, one in (*copies.backups.items(), *targets.items()) if one is None]
    listed = next((one for one in survey.guests or () if one.vmid == guest.vmid), None)
    return GuestRemains(
        vmid=guest.vmid,
        kind=guest.kind,
        name=guest.name or (listed.name if listed else ""),
        places=found,
        moved_to=guest.node if guest.node != node else "",
        runs=listed is not None and listed.status == "running",
        ha_state=next(
            (one.state for one in survey.ha_services or () if one.sid.endswith(f":{guest.vmid}")), ""
        ),
        replica=max(replicas, key=lambda one: (one.node == guest.node, one.at), default=None),
        backup=max(backups, key=lambda one: one.at, default=None),
        unsearched=[*sorted(unsearched), *(["other members"] if survey.replication is None else [])],
    )
