"""Simulates a failure for the real search for disks and backups, which then sees only what would be left."""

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
from provd.cluster.storage.survival import NodeLoss, Survival, survives
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Place
from provd.domain.guests.copy_time import earliest_of
from provd.domain.recovery.forecast.expendable import EXCLUDE_PATH
from provd.domain.recovery.forecast.result import Failure, GuestForecast, Origin, VolumeForecast, Way
from provd.proxmox.read.backups import ListedBackup
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StorageDefinition, StoredGuest, read_replicas
from provd.recovery.forecast.assume_dead import AssumedDeath, AssumedOutage
from provd.recovery.forecast.devices import volumes_at

CEPH_NODES = 3
"""The number of nodes below which Ceph stops when one of them fails."""

_ON_THE_NODE = {Survival.NO: Origin.NOTHING, Survival.YES: Origin.DATA_DISK}


@frozen
class RemainingData:
    """What remains of the data in a storage, volume or path after a failure, and how old it is."""

    origin: Origin
    data_at: datetime | None = None
    earliest: datetime | None = None

    def as_volume(self, key: str, name: str) -> VolumeForecast:
        """Return this result as the forecast for the volume with that key and name."""
        survives = self.origin in (Origin.SHARED, Origin.DATA_DISK)
        return VolumeForecast(
            key=key,
            name=name,
            origin=self.origin,
            data_at=self.data_at,
            earliest=self.earliest,
            survives=survives,
        )


@frozen(kw_only=True, eq=False)
class SimulatedRecoveryReader(RecoveryReader):
    """A reader of disks and backups that simulates one stage of the recovery from a node's death.

    Once the node counts as replaced, it answers for the replacement.
    """

    death: AssumedDeath
    failure: Failure
    way: Way
    known: Mapping[int, GuestForecast]
    """What has become of the guests so far."""
    opens_older_backups: bool = False
    """The owner also takes data from an older backup of a server, if its newest one lacks that volume."""

    @classmethod
    def at(cls, death: AssumedDeath, failure: Failure, way: Way, known: Mapping[int, GuestForecast]) -> Self:
        """Create the simulated reader for a recovery stage (`way`), given what has become of the guests.

        Guests that have not come back count as down. In a manual recovery none does, because the owner can
        also reach the data of a server that does not come back.
        """
        view = death.view
        back = {vmid for vmid, guest in known.items() if guest.way not in (Way.NONE, Way.BY_HAND)}
        assumed = evolve(
            death.today,
            view=view if way is Way.RESCUE else evolve(view, cluster=death.survey.cluster),
            down=() if way is Way.BY_HAND else death.affected_guests.keys() - back,
            is_rescue=way is Way.RESCUE,
        )
        inherited = {field.name: getattr(assumed, field.name) for field in fields(RecoveryReader)}
        return cls(**inherited, death=death, failure=failure, way=way, known=known)

    @cached_property
    def outage(self) -> AssumedOutage:
        """Return the simulated outage of the servers that are still down at this stage."""
        return self.death.outage(self.down)

    @property
    def layout(self) -> ClusterLayout:
        """Return the cluster's storage layout as it is before the failure."""
        return self.death.today.layout

    def locate(self, volume: str, node: str) -> Location:
        """Return where a volume, a storage or a path is before the failure. All stages share one cache."""
        return self.death.today.locate(volume, node)

    @property
    def loss(self) -> NodeLoss:
        """Return what the failure takes: the system disk or the whole machine, and the guests that stop."""
        return NodeLoss(
            node=self.node,
            is_whole_machine=self.failure is Failure.MACHINE,
            guests=self.death.affected_guests,
        )

    async def backups_on(
        self, storage: str, nodes: Sequence[str], guest: StoredGuest
    ) -> Sequence[ListedBackup] | NoAnswer:
        """List the guest's backups on a storage that would survive the failure, or `NoAnswer` if unknown.

        A server that is restored from a copy only has the backups that are older than that copy.
        """
        listed = await super().backups_on(storage, nodes, guest)
        if not nodes or not listed:
            return listed
        if (left := await self.remaining_data(backups_in(storage), nodes[0])).origin is Origin.NOTHING:
            return []
        if isinstance(listed, NoAnswer):
            return listed
        if left.origin is Origin.UNKNOWN:
            return NoAnswer(f"provd cannot tell whether {storage} survives")
        return [backup for backup in listed if left.data_at is None or backup.at < left.data_at]

    async def _find_volume(self, home: str, volume: Volume) -> Located:
        """Return where a volume would be after the failure, with a reason if it would be unreachable."""
        if reason := self.outage.why_dead(volume.name, home):
            return Place.UNREACHABLE, reason
        left = await self.remaining_data(volume.name, home)
        if left.origin is Origin.NOTHING:
            return Place.SYSTEM_DISK, ""
        if left.origin is Origin.UNKNOWN:
            return Place.UNKNOWN, ""
        return await super()._find_volume(home, volume)

    async def _missing_paths(self, guest: StoredGuest) -> list[str]:
        """Return no missing paths, because today's system cannot tell what its replacement would lack."""
        return []

    async def remaining_data(self, place: str, node: str) -> RemainingData:
        """Return what the failure would leave of the data in a storage, a volume, or a path of `node`."""
        storage = self.storages.get(place.partition(":")[0])
        location = self.locate(place, node)
        survival = survives(location, self.loss)
        if survival is Survival.WITH_GUEST:
            server = self.death.affected_guests[location.guests[0]]
            remainders = [self._on_server(server, volume) for volume in self.holders(server, place)]
            worst = max(
                (remainder.origin for remainder in remainders), key=list(Origin).index, default=Origin.NOTHING
            )
            return RemainingData(
                worst,
                min((remainder.data_at for remainder in remainders if remainder.data_at), default=None),
                min(filter(None, (left.earliest or left.data_at for left in remainders)), default=None),
            )
        if not location.is_exported_by(self.node):
            if self._may_stop(storage, location):
                return RemainingData(Origin.UNKNOWN)
            # The running node can know better than its configuration backup.
            if node != self.node or await self._is_elsewhere(place, storage, location):
                return RemainingData(Origin.SHARED)
            if location.share:  # It is not mounted.
                return RemainingData(Origin.UNKNOWN)
        is_on_node = location.node == self.node.lower()
        return RemainingData(_ON_THE_NODE.get(survival, Origin.UNKNOWN) if is_on_node else Origin.SHARED)

    async def in_replica(self, volume: Volume, node: str) -> RemainingData:
        """Return whether and from when `node` has a replica of the volume, as a `RemainingData`."""
        datasets = await self.probe.ask([node], read_replicas)
        if isinstance(datasets, NoAnswer):
            return RemainingData(Origin.UNKNOWN)
        at = datasets.get(self._dataset(node, volume))
        return RemainingData(Origin.REPLICA, at) if at else RemainingData(Origin.NOTHING)

    async def absent_share(self, place: str, node: str) -> str:
        """Return the mount point of the share that should hold `place`, if it is silent or not mounted.

        Otherwise the result is empty.
        """
        share = self.locate(place, node).share
        return share if share and not await self.is_remote([node], self._directory_of(place, share)) else ""

    async def may_not_answer(self, storage: str, node: str) -> bool:
        """Whether the storage might not answer after the failure, even once its server is back.

        A server that lacks its data may not serve. No plan restores a disk that it cannot search for.
        """
        if storage not in self.storages:
            return False
        if self.server_of(storage, node) is not None:
            return (await self.remaining_data(storage, node)).origin in (Origin.UNKNOWN, Origin.NOTHING)
        return self._may_stop(self.storages[storage], self.locate(storage, node))

    def server_of(self, place: str, node: str) -> StoredGuest | None:
        """Return the guest that serves this storage, volume or path, if the failure stops it. Else None."""
        location = self.locate(place, node)
        is_served = survives(location, self.loss) is Survival.WITH_GUEST
        return self.death.affected_guests[location.guests[0]] if is_served else None

    def holders(self, server: StoredGuest, place: str) -> list[VolumeForecast]:
        """Return the volumes in which a server guest is assumed to keep the storage or path that it serves.

        Unless the export path identifies them, all count but its boot disk, which counts if it has no other.
        """
        volumes = self.known[server.vmid].volumes if server.vmid in self.known else ()
        storage = self.storages.get(place.partition(":")[0])
        system = boot_disk(server)
        data = [volume for volume in volumes if not volume.key.startswith(("efidisk", "tpmstate", "unused"))]
        data = [volume for volume in data if volume.key not in (system, EXCLUDE_PATH)]
        if server.kind == "lxc" and storage is not None and storage.export:
            paths = {
                volume: PurePosixPath("/", server.config.options(volume.key).get("mp", "")) for volume in data
            }
            export = PurePosixPath(storage.export)
            near = [
                volume
                for volume, path in paths.items()
                if export.is_relative_to(path) or path.is_relative_to(export)
            ]
            data = near or [*data, *(volume for volume in volumes if volume.key == system)]
        data = data or [volume for volume in volumes if volume.key == system]
        restored = {volume.key for volume in data if volume.origin is Origin.BACKUP}
        excluded = (volume for volume in volumes if volume.key == EXCLUDE_PATH)
        return [*data, *(volume for volume in excluded if restored & volumes_at(server, volume.name))]

    def _on_server(self, server: StoredGuest, volume: VolumeForecast) -> RemainingData:
        """Return what is left of one volume of a server guest, for the guests that store data in it."""
        if self.is_rescue and any(loss.key == volume.key for loss in self.known[server.vmid].without):
            return RemainingData(Origin.NOTHING)
        if self.way is Way.BY_HAND and volume.survives and volume.data_at:
            return RemainingData(Origin.DATA_DISK)
        if self.opens_older_backups and volume.origin is Origin.NOTHING:
            for listed in self.opened:
                if listed.volume == volume.older_backup:
                    return RemainingData(Origin.BACKUP, listed.at, earliest_of(listed))
        return RemainingData(volume.origin, volume.data_at, volume.earliest)

    def _may_stop(self, storage: StorageDefinition | None, location: Location) -> bool:
        """Whether a shared storage that does not name its server may need the node."""
        if location.targets:
            return survives(Location(targets=location.targets), self.loss) is not Survival.YES
        return storage is not None and storage.type in ("rbd", "cephfs") and self._may_stop_ceph()

    def _may_stop_ceph(self) -> bool:
        """Whether Ceph might stop without the node, because its other nodes are too few or unknown."""
        nodes = self.death.survey.ceph_nodes
        if nodes is None or (self.node in self.death.survey.ceph_unread and len(nodes) < CEPH_NODES - 1):
            return True
        return self.node in nodes and len(nodes & {self.node, *self.death.survivors}) < CEPH_NODES

    def _directory_of(self, place: str, share: str) -> str:
        """Return the path whose file system tells whether the place is on this share, or on any."""
        storage = self.storages.get(place.partition(":")[0])
        return place if storage is None else max(storage.path, share, key=len)

    async def _is_elsewhere(self, place: str, storage: StorageDefinition | None, location: Location) -> bool:
        """Whether the data of this storage, volume or path is really stored outside the failing node.

        Only another node can tell a disk of a SAN from a local one.
        """
        if storage is None or storage.is_directory:
            path = self._directory_of(place, location.share)
            is_file = path.startswith("/") and not path.startswith("/dev/")
            return is_file and await self.is_remote([self.node], path)
        if not storage.is_shared or not storage.needs_shared_flag or storage.base:
            return storage.is_shared
        survivors = evolve(self, view=self.death.view)
        found, _ = await survivors._find_on_shared(storage, Volume("", place, 0, shared=True))
        return found is Place.SHARED
