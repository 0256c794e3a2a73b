"""Lets the real search for disks and backups see only what a failure would leave."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from functools import cached_property
from pathlib import PurePosixPath
from typing import Self

from attrs import evolve, fields, frozen

from provd.cluster.dead_node.boot_disk import boot_disk
from provd.cluster.dead_node.guests import Located, RecoveryReader
from provd.cluster.storage.layout import ClusterLayout
from provd.cluster.storage.location import Location, backups_in
from provd.cluster.storage.survival import Loss, Survival, survives
from provd.domain.guests.recovery_options import Place
from provd.domain.recovery.forecast.expendable import EXCLUDE_PATH
from provd.domain.recovery.forecast.result import Failure, GuestForecast, Origin, VolumeForecast, Way
from provd.proxmox.read.backups import ListedBackup
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StorageDefinition, StoredGuest, read_replicas
from provd.proxmox.read.probe import ClusterView, NoAnswer
from provd.recovery.forecast.assume_dead import AssumedOutage, Death
from provd.recovery.forecast.devices import volumes_at

CEPH_NODES = 3
"""With fewer, Ceph stops when one fails."""

_ON_THE_NODE = {Survival.NO: Origin.NOTHING, Survival.YES: Origin.DATA_DISK}


@frozen
class Left:
    """What remains of the data in a place."""

    origin: Origin
    data_at: datetime | None = None

    def as_volume(self, key: str, name: str) -> VolumeForecast:
        survives = self.origin in (Origin.SHARED, Origin.DATA_DISK)
        return VolumeForecast(key=key, name=name, origin=self.origin, data_at=self.data_at, survives=survives)


@frozen(kw_only=True, eq=False)
class Aftermath(RecoveryReader):
    """One moment after a death. Once the node counts as replaced, it answers for its successor."""

    death: Death
    failure: Failure
    way: Way
    known: Mapping[int, GuestForecast]
    """What has become of the guests so far."""

    @classmethod
    def at(cls, death: Death, failure: Failure, way: Way, known: Mapping[int, GuestForecast]) -> Self:
        """By hand, the owner can also reach the data of a server that does not come back."""
        view = ClusterView.of(death.afterwards)
        back = {vmid for vmid, one in known.items() if one.way not in (Way.NONE, Way.BY_HAND)}
        assumed = evolve(
            death.today,
            view=view if way is Way.RESCUE else evolve(view, cluster=death.survey.cluster),
            down=() if way is Way.BY_HAND else death.stricken.keys() - back,
            is_rescue=way is Way.RESCUE,
        )
        inherited = {field.name: getattr(assumed, field.name) for field in fields(RecoveryReader)}
        return cls(**inherited, death=death, failure=failure, way=way, known=known)

    @cached_property
    def outage(self) -> AssumedOutage:
        return self.death.outage(self.down)

    @property
    def layout(self) -> ClusterLayout:
        return self.death.today.layout

    @property
    def loss(self) -> Loss:
        return Loss(
            node=self.node, is_whole_machine=self.failure is Failure.MACHINE, guests=self.death.stricken
        )

    async def backups_on(
        self, storage: str, nodes: Sequence[str], guest: StoredGuest
    ) -> Sequence[ListedBackup] | NoAnswer:
        """A server that comes from a copy only has the backups that are older."""
        listed = await super().backups_on(storage, nodes, guest)
        if not nodes or not listed:
            return listed
        if (left := await self.left_of(backups_in(storage), nodes[0])).origin is Origin.NOTHING:
            return []
        if isinstance(listed, NoAnswer):
            return listed
        if left.origin is Origin.UNKNOWN:
            return NoAnswer(f"provd cannot tell whether {storage} survives")
        return [one for one in listed if left.data_at is None or one.at < left.data_at]

    async def _look_for(self, home: str, volume: Volume) -> Located:
        if reason := self.outage.why_dead(volume.name, home):
            return Place.UNREACHABLE, reason
        left = await self.left_of(volume.name, home)
        if left.origin is Origin.NOTHING:
            return Place.SYSTEM_DISK, ""
        if left.origin is Origin.UNKNOWN:
            return Place.UNKNOWN, ""
        return await super()._look_for(home, volume)

    async def _missing_paths(self, guest: StoredGuest) -> list[str]:
        """Return none, because today's system cannot tell what its successor would lack."""
        return []

    async def left_of(self, place: str, node: str) -> Left:
        """For a storage, a volume, or a path of `node`."""
        storage, location = self.storages.get(place.partition(":")[0]), self.locate(place, node)
        survival = survives(location, self.loss)
        if survival is Survival.WITH_GUEST:
            server = self.death.stricken[location.guests[0]]
            each = [self._on_server(server, one) for one in self.holders(server, place)]
            worst = max((one.origin for one in each), key=list(Origin).index, default=Origin.NOTHING)
            return Left(worst, min((one.data_at for one in each if one.data_at), default=None))
        if not location.is_exported_by(self.node):
            if self._may_stop(storage, location):
                return Left(Origin.UNKNOWN)
            # The running node can know better than its saved settings.
            if node != self.node or await self._is_elsewhere(place, storage, location):
                return Left(Origin.SHARED)
            if location.share:  # It is not mounted.
                return Left(Origin.UNKNOWN)
        is_on_node = location.node == self.node.lower()
        return Left(_ON_THE_NODE.get(survival, Origin.UNKNOWN) if is_on_node else Origin.SHARED)

    async def in_replica(self, volume: Volume, node: str) -> Left:
        datasets = await self.probe.ask([node], read_replicas)
        if isinstance(datasets, NoAnswer):
            return Left(Origin.UNKNOWN)
        at = datasets.get(self._dataset(node, volume))
        return Left(Origin.REPLICA, at) if at else Left(Origin.NOTHING)

    async def absent_share(self, place: str, node: str) -> str:
        """The mount point of the share on which it should be, if that does not answer or is not mounted."""
        share = self.locate(place, node).share
        return share if share and not await self.is_remote([node], self._directory_of(place, share)) else ""

    async def may_stay_silent(self, storage: str, node: str) -> bool:
        """A server that lacks its data may not serve. No plan restores a disk that it cannot look for."""
        if storage not in self.storages:
            return False
        if self.server_of(storage, node) is not None:
            return (await self.left_of(storage, node)).origin in (Origin.UNKNOWN, Origin.NOTHING)
        return self._may_stop(self.storages[storage], self.locate(storage, node))

    def server_of(self, place: str, node: str) -> StoredGuest | None:
        """The guest that serves it, if that stops."""
        location = self.locate(place, node)
        is_served = survives(location, self.loss) is Survival.WITH_GUEST
        return self.death.stricken[location.guests[0]] if is_served else None

    def holders(self, server: StoredGuest, place: str) -> list[VolumeForecast]:
        """The volumes in which it keeps what it serves. Unless an export tells, all but its system count."""
        volumes = self.known[server.vmid].volumes if server.vmid in self.known else ()
        storage, system = self.storages.get(place.partition(":")[0]), boot_disk(server)
        data = [one for one in volumes if not one.key.startswith(("efidisk", "tpmstate", "unused"))]
        data = [one for one in data if one.key not in (system, EXCLUDE_PATH)]
        if server.kind == "lxc" and storage is not None and storage.export:
            paths = {one: PurePosixPath("/", server.config.options(one.key).get("mp", "")) for one in data}
            export = PurePosixPath(storage.export)
            near = [
                one for one, it in paths.items() if export.is_relative_to(it) or it.is_relative_to(export)
            ]
            data = near or [*data, *(one for one in volumes if one.key == system)]
        data = data or [one for one in volumes if one.key == system]
        restored = {one.key for one in data if one.origin is Origin.BACKUP}
        excluded = (one for one in volumes if one.key == EXCLUDE_PATH)
        return [*data, *(one for one in excluded if restored & volumes_at(server, one.name))]

    def _on_server(self, server: StoredGuest, volume: VolumeForecast) -> Left:
        if self.is_rescue and any(one.key == volume.key for one in self.known[server.vmid].without):
            return Left(Origin.NOTHING)
        if self.way is Way.BY_HAND and volume.survives and volume.data_at:
            return Left(Origin.DATA_DISK)
        return Left(volume.origin, volume.data_at)

    def _may_stop(self, storage: StorageDefinition | None, location: Location) -> bool:
        """Whether a shared storage that does not name its server may need the node."""
        if location.targets:
            return survives(Location(targets=location.targets), self.loss) is not Survival.YES
        return storage is not None and storage.type in ("rbd", "cephfs") and self._may_stop_ceph()

    def _may_stop_ceph(self) -> bool:
        nodes = self.death.survey.ceph_nodes
        if nodes is None or (self.node in self.death.survey.ceph_unread and len(nodes) < CEPH_NODES - 1):
            return True
        return self.node in nodes and len(nodes & {self.node, *self.death.survivors}) < CEPH_NODES

    def _directory_of(self, place: str, share: str) -> str:
        """Return the path whose file system tells whether the place is on this share, or on any."""
        storage = self.storages.get(place.partition(":")[0])
        return place if storage is None else max(storage.path, share, key=len)

    async def _is_elsewhere(self, place: str, storage: StorageDefinition | None, location: Location) -> bool:
        """Only another node can tell a disk of a SAN from a local one."""
        if storage is None or storage.is_directory:
            path = self._directory_of(place, location.share)
            is_file = path.startswith("/") and not path.startswith("/dev/")
            return is_file and await self.is_remote([self.node], path)
        if not storage.is_shared or not storage.needs_shared_flag or storage.base:
            return storage.is_shared
        survivors = evolve(self, view=ClusterView.of(self.death.afterwards))
        found, _ = await survivors._look_on_shared(storage, Volume("", place, 0, shared=True))
        return found is Place.SHARED
