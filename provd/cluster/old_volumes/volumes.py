"""Finds the old volumes of one guest on a node, and renames them."""

from collections.abc import Collection, Mapping
from functools import partial
from itertools import count

from attrs import evolve, frozen

from provd.cluster.old_volumes.datasets import read_datasets, rename_snapshots_command
from provd.cluster.old_volumes.nodes import host_of, register_advice, run_on_node
from provd.cluster.old_volumes.rename_command import rename_command
from provd.cluster.old_volumes.room import PoolRoom, RoomReader
from provd.cluster.rescued_guests.devices import HomeNode
from provd.cluster.rescued_guests.observe import observe_home
from provd.cluster.rescued_guests.record import save_observation
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import ClusterFailed
from provd.domain.hosts import Host
from provd.domain.recovery.failback import OldVolume, RescuedGuest, UnusedVolume
from provd.domain.recovery.old_volume_names import dated, is_dated, is_template, without_base
from provd.domain.recovery.paused_replication import REPLICATION_SNAPSHOT, Dataset, PausedJob
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guest_config import GuestConfig, Volume
from provd.proxmox.read.guests import Run, StorageDefinition, StoredGuest
from provd.store.host_changes import AppState, Change
from provd.store.recovery import discarded_old_data, failback

_MAKE_ROOM = "Make room there. Or copy what you need from the old data"


@frozen(kw_only=True)
class GuestVolumes:
    """The volumes of one guest. Its methods raise `ClusterFailed`, `SshFailed` and `Conflict`."""

    app_state: AppState
    admin: ClusterAdmin
    vmid: int
    guest: StoredGuest | None
    """The guest, whose node is online, or None if it was deleted."""
    former_settings: Mapping[str, str]
    """Its configuration before its replication was paused."""
    storages: Mapping[str, StorageDefinition]

    async def why_needed(self) -> str:
        """Return why the guest may still need its copies under their names. Empty: it has all its disks."""
        if (guest := self.guest) is None:
            return ""
        disks = [volume for volume in self._local_volumes if volume in guest.disks]
        present = set(await self._datasets(guest.node, {disk.storage for disk in disks}))
        for storage in sorted({disk.storage for disk in disks if without_base(disk.name) not in present}):
            present |= await guest_reader.read_volumes(self._on(guest.node), storage)
        missing = [disk.name for disk in disks if present.isdisjoint([disk.name, without_base(disk.name)])]
        return f"{guest.node} lacks its disk {missing[0]}" if missing else ""

    async def protect(self, node: str, *, renames: bool = True) -> None:
        """Record the old volumes on this online node, and rename them if it `renames`. It can be repeated."""
        host = self.app_state.store.read(partial(host_of, node=node))
        recorded = {without_base(unused.volume.name): unused for unused in self._recorded(host)}
        datasets, unique = await self._compare(node, recorded)
        last_known_guests = await guest_reader.read_guests(self._on(node), node)
        used = {
            without_base(volume.name) for guest in last_known_guests for volume in guest.config.all_volumes()
        }
        copies = [name for name in sorted(datasets.keys() - used) if datasets[name].replication_snapshots]
        found = [] if unique.isdisjoint(copies) else copies  # The disks of one moment belong together.
        if host is None:
            if found:
                raise ClusterFailed(f"{node} has the old volume {found[0]}: {register_advice(node)}")
            return
        unchanged = (datasets.keys() - unique - {*found}) & self._replicated
        kept_moments = {
            unused.guest.at
            for name, unused in recorded.items()
            if name in unique or dated(name, unused.guest.at) in datasets
        }
        replicas = [
            unused
            for name, unused in recorded.items()
            if name in unchanged and unused.guest.at not in kept_moments
        ]
        if found or replicas:
            await self.app_state.change(partial(self._record, host, found, replicas))
        unused_volumes = [
            unused
            for unused in self._recorded(host)
            if not unused.volume.is_protected or without_base(unused.volume.name) in found
        ]
        if unused_volumes and renames:
            await self._rename(host, unused_volumes, datasets, used)

    async def why_no_job(self, target: str) -> str:
        """Return why no job may replicate the guest to this online node, apart from room. Empty: one may."""
        assert self.guest is not None
        volumes = [volume for volume in self._local_volumes if without_base(volume.name) in self._replicated]
        if not volumes:
            return "it has no disk that can be replicated"
        for volume in volumes:
            if volume.storage not in self._pools or not self.storages[volume.storage].is_on(target):
                return f"{volume.name} is on no ZFS storage that {target} has too"
        copies, unique = await self._compare(target)
        if endangered := [
            name for name in sorted(unique) if name in self._replicated or copies[name].replication_snapshots
        ]:
            return (
                f"{endangered[0]} on {target} has other data, and provd cannot rename it. "
                f"If you no longer need it, run `pvesm free {endangered[0]}` on {target}"
            )
        return ""

    async def shortage(self, target: str) -> PoolRoom | None:
        """Return a pool of this online node without room for a replica once the old volumes are renamed."""
        assert self.guest is not None
        copies, unique = await self._compare(target)
        are_renamed = any(copies[name].replication_snapshots for name in unique)
        missing = self._replicated if are_renamed else (self._replicated - copies.keys()) | unique
        reader = RoomReader(self.admin, self.storages, target)
        return await reader.shortage(self.guest, missing & self._replicated)

    def advice_for(self, room: PoolRoom) -> str:
        """Return the sentence that says how the owner can end this lack of room."""
        host = self.app_state.store.read(partial(host_of, node=room.node))
        command = f"provd host volumes {room.node.lower()}"
        own = [unused.volume for unused in self._recorded(host)]
        if unprotected := [volume.name for volume in own if not volume.is_protected]:
            options = " ".join(f"--give-up {name}" for name in unprotected)
            return f"{_MAKE_ROOM}, and let the job overwrite it with `{command} {options}`"
        if renamed := [old.name for old in own if without_base(old.name) in room.old_volumes]:
            options = " ".join(f"--give-up {name}" for name in renamed)
            return f"{_MAKE_ROOM}, and delete it with `{command} {options} --delete`"
        return f"Make room there. `{command}` lists its old volumes"

    def is_discarded_on(self, node: str) -> bool:
        """Whether the owner lets replication overwrite what the guest has left on this node."""
        return (node.lower(), self.vmid) in self.app_state.store.read(discarded_old_data.everyone)

    async def began_as_replica(self, job: PausedJob) -> bool:
        """Whether all replicated volumes have a snapshot of this job, so that it needs no full copy."""
        own = await self._own_datasets()
        prefix = f"{REPLICATION_SNAPSHOT}{job.id}_"
        return bool(own) and all(
            any(name.startswith(prefix) for name in dataset.replication_snapshots) for dataset in own
        )

    async def has_replica_on(self, node: str) -> bool:
        """Whether this online node has each replicated volume, with a snapshot that the guest has too."""
        copies = await self._datasets(node, {name.partition(":")[0] for name in self._replicated})
        guids = await self._own_snapshots()
        return all(name in copies and copies[name].has_snapshot(guids) for name in self._replicated)

    @property
    def _pools(self) -> set[str]:
        """The names of the ZFS storages."""
        return {name for name, storage in self.storages.items() if storage.type == "zfspool"}

    @property
    def _local_volumes(self) -> list[Volume]:
        """The guest's volumes on storages that are not shared, without CD drives."""
        local = {name for name, storage in self.storages.items() if not storage.is_shared}
        volumes = self.guest.config.all_volumes() if self.guest else ()
        return [volume for volume in volumes if volume.storage in local and not volume.is_cdrom]

    @property
    def _replicated(self) -> set[str]:
        """The volumes that a job copies. It leaves out a cloud-init drive, and those of other guests."""
        names = (without_base(volume.name) for volume in self._local_volumes if volume.replicate)
        return {name for name in names if f"-{self.vmid}-" in name}

    def _on(self, node: str) -> Run:
        """Return a function that runs commands on this node."""
        return run_on_node(self.admin, node)

    def _recorded(self, host: Host | None) -> list[UnusedVolume]:
        """Return the old volumes of this guest that provd has recorded on the host."""
        unused_volumes = (
            self.app_state.store.read(lambda db: failback.old_volumes(db, host.id)) if host else []
        )
        return [unused for unused in unused_volumes if unused.guest.vmid == self.vmid]

    async def _datasets(self, node: str, storages: Collection[str]) -> dict[str, Dataset]:
        """Read the guest's ZFS datasets on these storages of a node, and return them by volume ID."""
        found: dict[str, Dataset] = {}
        for name in sorted(self._pools.intersection(storages)):
            if self.storages[name].is_on(node):
                found |= await read_datasets(self._on(node), self.storages[name], self.vmid)
        return found

    async def _compare(
        self, node: str, recorded: Collection[str] = ()
    ) -> tuple[dict[str, Dataset], set[str]]:
        """Return the guest's datasets on this node, and the names of those with data that the guest lacks.

        Those that the owner has discarded do not count, if a job can overwrite them.
        """
        former = (volume.name for volume in GuestConfig(self.former_settings, False).volumes())
        storages = {name.partition(":")[0] for name in (*recorded, *former, *self._replicated)}
        guids = await self._own_snapshots()
        datasets = await self._datasets(node, storages)
        if datasets:
            guids |= await self._own_snapshots()  # A job that still runs replaces its snapshot.
        unique = {name for name, dataset in datasets.items() if dataset.has_own_data(guids)}
        if self.is_discarded_on(node):
            unique -= {name for name in unique & self._replicated if datasets[name].has_snapshot(guids)}
        return datasets, unique

    async def _own_snapshots(self) -> set[str]:
        """Return the GUIDs of the ZFS snapshots of the guest's replicated volumes on its own node."""
        return {snapshot.guid for dataset in await self._own_datasets() for snapshot in dataset.snapshots}

    async def _own_datasets(self) -> list[Dataset]:
        """Return the datasets of the guest's replicated volumes on its own node."""
        if self.guest is None:
            return []
        own = await self._datasets(self.guest.node, {name.partition(":")[0] for name in self._replicated})
        return [own[name] for name in self._replicated & own.keys()]

    def _record(
        self, host: Host, found: Collection[str], replicas: Collection[UnusedVolume], change: Change
    ) -> None:
        """Record the `found` volumes as old volumes of the host, and forget the mere `replicas`."""
        for unused in replicas:
            failback.forget_volume(change.db, host.id, unused.volume.name)
        known = {without_base(unused.volume.name) for unused in failback.old_volumes(change.db, host.id)}
        current = self.guest.config.without(["cipassword"]).settings if self.guest else {}
        settings = dict(self.former_settings or current)
        volumes = []
        slots = {without_base(volume.name): volume for volume in GuestConfig(settings, False).volumes()}
        for name in (name for name in found if name not in known):
            if name in slots:
                volumes.append(OldVolume(key=slots[name].key, name=slots[name].name))
            else:
                key = next(key for number in count() if (key := f"unused{number}") not in settings)
                settings[key] = name
                volumes.append(OldVolume(key=key, name=name))
        guest = RescuedGuest(
            vmid=self.vmid,
            kind="lxc" if "rootfs" in settings else "qemu",
            name=self.guest.name if self.guest else "",
            at=change.at,
            settings=settings,
        )
        failback.put_unused_volumes(change.db, host.id, guest.unused_volumes(volumes))

    async def _rename(
        self,
        host: Host,
        unused_volumes: Collection[UnusedVolume],
        datasets: Mapping[str, Dataset],
        used: Collection[str],
    ) -> None:
        """Rename these old volumes and their snapshots where allowed, and record them as protected.

        Raises `ClusterFailed` if the node does not list one of them afterwards.
        """
        guests = [unused.guest for unused in unused_volumes]
        observed = await observe_home(self.admin, host, guests)
        names = {}
        node = observed.home.node
        for unused in unused_volumes:
            old = unused.volume.name
            new = dated(unused.volume.name, unused.guest.at)
            dataset = datasets.get(without_base(old))
            if without_base(old) in used or observed.home.has(new) or not (dataset or observed.home.has(old)):
                continue
            # Under a new name and with its old snapshots, a job would delete it.
            if dataset and dataset.replication_snapshots:
                await guest_reader.output_of(self._on(node), rename_snapshots_command(dataset))
            if self._may_rename(host, unused, observed.home):
                await guest_reader.output_of(self._on(node), rename_command(self.vmid, old, new))
                names[old] = new
        if names:
            observed = await observe_home(self.admin, host, guests)
        silent = {
            unused.volume.name for unused in unused_volumes if observed.home.has(unused.volume.name) is None
        }
        silent |= {old for old, new in names.items() if not observed.home.has(new)}

        def save(change: Change) -> None:
            for unused in (unused for unused in unused_volumes if unused.volume.name not in silent):
                failback.put_volume(change.db, host.id, evolve(unused.volume, is_protected=True))
                if new := names.get(unused.volume.name):
                    message = f"the old volume {unused.volume.name} on {node} is kept as {new}"
                    change.note(NewActivity(event=Event.GUEST_MOVES, message=message, host_id=host.id))
            save_observation(change.db, host.id, observed)

        await self.app_state.change(save)
        if silent:
            storage = min(silent).partition(":")[0]
            raise ClusterFailed(f"{node} does not list {min(silent)}{observed.home.why_silent(storage)}")

    def _may_rename(self, host: Host, unused: UnusedVolume, home: HomeNode) -> bool:
        """Whether it is safe to give this old volume its dated name.

        It is not for a template, a volume that has that name already, or one that the guest may still refer
        to. Outside ZFS, the volume must also not be newer than the rescue.
        """
        name = unused.volume.name
        is_on_zfs = unused.volume.name.partition(":")[0] in self._pools
        if is_template(name) or is_dated(name, unused.guest.at):  # Linked clones name their template.
            return False
        waiting = self.app_state.store.read(lambda db: failback.of(db, host.id)).get(self.vmid)
        if waiting and self.guest:
            if name in waiting.taken_along and not is_on_zfs:  # It can be on a share that is not marked.
                return False
            if unused.volume.key in dict(waiting.left) and self.guest.config.has_snapshots:  # They name it.
                return False
        verified = home.verified(unused.volume, unused.guest)
        return is_on_zfs or (verified is not None and not verified.is_newer)
