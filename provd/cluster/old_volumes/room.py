"""Counts whether a pool has room for a new replica, beside the old volumes and all other new replicas."""

from collections.abc import Collection, Mapping
from functools import partial

from attrs import Factory, frozen

from provd.cluster.guests.restore_volumes.capacity import usable
from provd.cluster.old_volumes.datasets import read_datasets
from provd.cluster.old_volumes.nodes import run_on_node
from provd.domain.recovery.old_volume_names import has_date, without_base
from provd.domain.recovery.paused_replication import RESERVE_PERCENT, Dataset
from provd.domain.text.wording import size
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guests import StorageDefinition, StoredGuest, read_guests
from provd.proxmox.read.placement.resources import read_space
from provd.proxmox.read.probe import ClusterObservation


@frozen(kw_only=True)
class PoolRoom:
    """The space of one ZFS pool on a node, in bytes."""

    pool: str
    node: str
    total: int
    free: int
    needed: int
    """For the new replica."""
    promised: int
    """What the existing jobs of other guests still have to copy there."""
    old_volumes: tuple[str, ...]
    """Those of all guests in this pool."""

    @property
    def reserve(self) -> int:
        """What has to stay free. Without old volumes, the replicas only take the space that they had."""
        return self.total * RESERVE_PERCENT // 100 if self.old_volumes else self.free - usable(self.free)

    @property
    def fits(self) -> bool:
        return self.needed + self.promised + self.reserve <= self.free

    def __str__(self) -> str:
        others = f"other replicas still need {size(self.promised)}, and " if self.promised else ""
        return (
            f"a new replica needs {size(self.needed)}. The pool {self.pool} on {self.node} has "
            f"{size(self.free)} free, but {others}{size(self.reserve)} have to stay free"
        )


@frozen(eq=False)
class RoomReader:
    """Reads the room in the pools of one online node. Its methods raise `ClusterFailed` and `SshFailed`."""

    admin: ClusterAdmin
    storages: Mapping[str, StorageDefinition]
    node: str
    _listed: dict[tuple[str, str], dict[str, Dataset]] = Factory(dict)

    async def shortage(self, guest: StoredGuest, volumes: Collection[str]) -> PoolRoom | None:
        """Return a pool that is too small for full copies of these volumes of the guest, if there is one."""
        for pool in sorted({self._pool_of(volume) for volume in volumes} - {""}):
            in_pool = [volume for volume in volumes if self._pool_of(volume) == pool]
            if not (room := await self._room(pool, guest, in_pool)).fits:
                return room
        return None

    async def _room(self, pool: str, guest: StoredGuest, volumes: Collection[str]) -> PoolRoom:
        # The free space is read last, so that what a job copies meanwhile counts twice instead of never.
        promised = await self._promised(pool, except_for=guest.vmid)
        needed = sum([await self._used(guest.node, volume) for volume in volumes])
        storages = sorted({volume.partition(":")[0] for volume in volumes})
        present = [
            name
            for storage in self.storages
            if self._pool_of(storage) == pool
            for name in await self._datasets(self.node, storage)
        ]
        read = partial(read_space, run_on_node(self.admin, self.node))
        spaces = [await read(storage) for storage in storages]
        return PoolRoom(
            pool=pool,
            node=self.node,
            total=max(space.total for space in spaces),
            free=min(space.avail for space in spaces),
            needed=needed,
            promised=promised,
            old_volumes=tuple(sorted(name for name in present if has_date(name) or name in volumes)),
        )

    async def _promised(self, pool: str, *, except_for: int) -> int:
        """Return the bytes that the jobs of other guests still have to copy into the pool in full."""
        view = await ClusterObservation.read(self.admin)
        vmids = {job.guest for job in view.jobs or () if job.target == self.node and not job.removing}
        vmids.discard(except_for)
        promised = 0
        for guest in await read_guests(self.admin.run, "", sorted(vmids)) if vmids else ():
            sizes = {
                without_base(volume.name): volume.size
                for volume in guest.config.all_volumes()
                if volume.replicate and not volume.is_cdrom and self._pool_of(volume.name) == pool
            }
            for name, full_size in sizes.items():
                replica = (await self._datasets(self.node, name)).get(name)
                if replica is None or not replica.replication_snapshots:
                    whole = await self._used(guest.node, name) if guest.node in view.online else full_size
                    promised += max(0, whole - (replica.used if replica else 0))
        return promised

    def _pool_of(self, name: str) -> str:
        """Return the node's ZFS pool for a storage or volume, or an empty string. Storages can share one."""
        storage = self.storages.get(name.partition(":")[0])
        if storage is None or storage.type != "zfspool" or storage.disable or not storage.is_on(self.node):
            return ""
        return storage.pool.partition("/")[0]

    async def _used(self, node: str, volume: str) -> int:
        dataset = (await self._datasets(node, volume)).get(volume)
        return dataset.used if dataset else 0

    async def _datasets(self, node: str, name: str) -> dict[str, Dataset]:
        """Return all datasets of a storage, or of a volume's storage, on a node. They are read once."""
        storage = self.storages[name.partition(":")[0]]
        if (key := (node, storage.storage)) not in self._listed:
            self._listed[key] = await read_datasets(run_on_node(self.admin, node), storage)
        return self._listed[key]
