"""Finds the fate of each guest of a member that has died, by asking the members that run.

The member itself can be among them, once it has a new system. It can be the only one.
"""

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from itertools import compress
from pathlib import PurePosixPath
from types import MappingProxyType

from attrs import evolve, frozen

from provd.cluster.dead_node.backup_search import with_backup
from provd.cluster.dead_node.detaching import with_way_to_detach
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.free_space import missing_at_home
from provd.cluster.dead_node.lost_storages import known_servers, stopped_servers
from provd.cluster.dead_node.misplaced_guests import with_advice_to_return
from provd.cluster.dead_node.missing_paths import missing_paths
from provd.cluster.dead_node.query import GuestQuery
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.errors import ClusterFailed
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.infrastructure_guests import Service
from provd.domain.guests.recovery_options import (
    GONE,
    GuestCondition,
    GuestRecovery,
    Place,
    Replica,
    VolumeCondition,
    recovery_of,
)
from provd.domain.text.untrusted_json import one_line
from provd.host_os.restore.mounts import unescape
from provd.proxmox.read import guests as remains
from provd.proxmox.read import services
from provd.proxmox.read.guest_config import Volume, is_true
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import ClusterView, NoAnswer, Probe, RunOn, each

Located = tuple[Place, str]
"""With a note."""


async def read_recoveries(
    run_on: RunOn,
    view: ClusterView,
    node: str,
    others: Collection[int] = (),
    *,
    dead: DeadNode | None = None,
    backed_up_guests: Mapping[int, BackedUpGuest] = MappingProxyType({}),
) -> Sequence[GuestRecovery]:
    """Of the guests on `node`, and of the `others` wherever they are. Raises `ClusterFailed`."""
    guests, reader = await RecoveryReader.open(run_on, view, node, others, dead=dead)

    async def fate(guest: StoredGuest) -> GuestRecovery:
        """Another backup only counts if the final one is known to be of no use."""
        if (backed_up_guest := backed_up_guests.get(guest.vmid)) is not None and backed_up_guest.backup:
            found = await reader.fate(guest, backed_up_guest.backup)
            if found.guest.backup or backed_up_guest.backup.partition(":")[0] in found.guest.unsearched:
                return found
        return await reader.fate(guest)

    return await each(fate, guests)


@frozen(kw_only=True, eq=False)
class RecoveryReader(GuestQuery):
    @classmethod
    async def open(
        cls,
        run_on: RunOn,
        view: ClusterView,
        node: str,
        others: Collection[int],
        *,
        dead: DeadNode | None = None,
        defined: Mapping[str, StorageDefinition] | None = None,
    ) -> tuple[Sequence[StoredGuest], "RecoveryReader"]:
        """`defined` has the storages, if they were just read. Raises `ClusterFailed`."""
        probe = Probe(run_on)
        guests = await probe.ask(view.online, remains.read_guests, node, tuple(others))
        if isinstance(guests, NoAnswer):
            raise ClusterFailed(guests.reason)
        storages: Mapping[str, StorageDefinition] | NoAnswer = defined or {}
        if guests and not defined:
            storages = await probe.ask(view.online, remains.read_storages)
        if isinstance(storages, NoAnswer):
            raise ClusterFailed(storages.reason)
        vmids = tuple(one.vmid for one in guests)
        servers = known_servers(
            view.servers, guests, storages.values(), node, dead.settings if dead else None
        )
        return guests, cls(
            probe=probe,
            view=view,
            node=node,
            dead=dead or DeadNode(),
            storages=storages,
            vmids=vmids,
            servers=servers,
            down=await stopped_servers(probe, view, servers, guests),
        )

    async def fate(self, guest: StoredGuest, backup: str = "") -> GuestRecovery:
        """With `backup`, no other one counts."""
        listed = next((one for one in self.view.guests if one.vmid == guest.vmid), None)
        service, is_online = self.view.service(guest.vmid), guest.node in self.view.online
        volumes = await self.disks(guest)
        found = GuestCondition(
            vmid=guest.vmid,
            kind=guest.kind,
            name=guest.name or (listed.name if listed else ""),
            node=guest.node,
            is_node_online=is_online,
            has_moved=guest.node != self.node,
            volumes=volumes,
            runs=is_online and listed is not None and listed.status == "running" and await self._runs(guest),
            machine=guest.machine,
            identity=guest.config.identity,
            is_template=is_true(guest.config.settings.get("template")),
            is_unfinished=guest.config.settings.get("lock") == "create",
            ha_state=service.state if service else "",
        )
        if not found.runs and not found.is_template:
            missing = await self._missing_paths(guest) if found.is_whole and is_online else []
            found = evolve(found, start_obstacles=[*await self._start_obstacles(guest), *missing])
        if not found.is_whole and not found.runs:
            found = await with_backup(self, guest, await self._with_replica(guest, found), backup)
            found = evolve(found, missing_room=await missing_at_home(self, guest, found))
        fate = with_way_to_detach(recovery_of(self.outage.explain(found), self.view.at), guest)
        return with_advice_to_return(fate, guest, self.node, self.view)

    async def disks(self, guest: StoredGuest) -> list[VolumeCondition]:
        return await each(partial(self._disk, guest), guest.disks)

    async def _start_obstacles(self, guest: StoredGuest) -> list[str]:
        """A start resumes a suspended guest, and the lock of a restore has its own rule."""
        found = []
        if (lock := guest.config.settings.get("lock", "")) not in ("", "create", "suspended"):
            command = f"{guest.program} unlock {guest.vmid}"
            found.append(f"It has the lock `{one_line(lock)}`. If no task uses it, run `{command}`.")
        for one in guest.config.volumes():
            if one.is_cdrom and ":iso/" in one.name and (await self._volume(guest.node, one)).place in GONE:
                command = f"qm set {guest.vmid} --{one.key} none,media=cdrom"
                found.append(f"Its CD image is gone, so it only starts after `{command}`.")
        return found

    async def _missing_paths(self, guest: StoredGuest) -> list[str]:
        """Return what its node lacks for it. The plan of a rescue compares that with all nodes itself."""
        return [] if self.is_rescue else await missing_paths(self.probe, guest)

    async def _runs(self, guest: StoredGuest) -> bool:
        """The cluster can still list the status that the old system has reported."""
        return await self.probe.ask([guest.node], remains.is_running, guest.kind, guest.vmid) is True

    async def _disk(self, guest: StoredGuest, volume: Volume) -> VolumeCondition:
        """While a guest has the lock of a restore, a volume with the right name can be another one."""
        storage = self.storages.get(volume.storage)
        if guest.config.settings.get("lock") != "create" or storage is None:
            return _unless_hidden(await self._volume(guest.node, volume), guest, storage)
        if guest.node != self.node and not storage.is_shared:
            place, note = await self._look_for(self.node, volume)
            return VolumeCondition(
                volume.key, volume.name, Place.DATA_DISK if place is Place.PRESENT else place, note
            )
        found = await self._volume(guest.node, volume)
        if guest.node != self.node or guest.is_set_aside or not found.is_found:
            return found
        if storage.is_shared:  # A rescue sets that lock too, and keeps such a volume.
            return evolve(found, place=Place.UNKNOWN, note=f"{volume.name} may be half written")
        return evolve(found, place=Place.HALF_WRITTEN, note=volume.name)

    async def _volume(self, home: str, volume: Volume) -> VolumeCondition:
        place, note = await self._look_for(home, volume)
        if home != self.node and place in (Place.ABSENT, Place.UNKNOWN):
            # HA also moves a guest whose disks stay behind.
            behind, _ = await self._look_for(self.node, volume)
            if behind in (Place.PRESENT, Place.DATA_DISK):
                unread = f"; {home} may have it too: {note}" if note and volume.storage else ""
                place, note = Place.DATA_DISK, f"of {self.node}{unread}"
            elif place is Place.ABSENT:
                place = behind
        return VolumeCondition(volume.key, volume.name, place, note)

    async def _look_for(self, home: str, volume: Volume) -> Located:
        if reason := self.outage.why_dead(volume.name, home):
            return Place.UNREACHABLE, reason
        if not volume.storage:
            return await self._look_for_path(home, volume)
        if (storage := self.storages.get(volume.storage)) is None:
            return Place.UNKNOWN, f"there is no storage {volume.storage}"
        if home in self.view.online:
            return await self._look_on(home, storage, volume)
        if storage.is_shared:
            return await self._look_on_shared(storage, volume)
        return self.saved_place(volume.name, home), ""

    async def _look_on(self, home: str, storage: StorageDefinition, volume: Volume) -> Located:
        is_remote = storage.is_shared and not storage.needs_shared_flag
        listed = await self.probe.ask([home], remains.read_volumes, storage.storage)
        if isinstance(listed, NoAnswer):
            return Place.UNREACHABLE if is_remote else Place.UNKNOWN, listed.reason
        if volume.name in listed:
            return Place.SHARED if is_remote else Place.PRESENT, ""
        if storage.is_directory and (problem := await self._why_not_there(home, storage.path)):
            return Place.UNKNOWN, problem
        return Place.ABSENT, ""

    async def _look_on_shared(self, storage: StorageDefinition, volume: Volume) -> Located:
        """`shared` is only a claim. A client can also still show the files of a server that has died."""
        if self.is_served_by_dead(storage.storage):
            place = Place.DATA_DISK if self.is_rescue else Place.UNREACHABLE  # A rescue leaves it there.
            return place, f"{self.node} was the server of {storage.storage}"
        nodes = [one for one in self.view.online if storage.is_on(one)]
        listed = await self.probe.ask(nodes, remains.read_volumes, storage.storage)
        if isinstance(listed, NoAnswer):
            return Place.UNREACHABLE, f"{storage.storage}: {listed.reason}"
        is_local = False
        if storage.is_directory:
            directory = await self.probe.ask(nodes, remains.read_directory, storage.path)
            if isinstance(directory, NoAnswer) and volume.name in listed:
                return Place.UNREACHABLE, f"{storage.storage}: {directory.reason}"
            is_local = isinstance(directory, NoAnswer) or not directory.is_remote
        if volume.name in listed and not is_local:
            return Place.SHARED, ""
        if is_local or (storage.needs_shared_flag and not storage.is_directory):
            is_gone = self.saved_place(volume.name, self.node) is Place.SYSTEM_DISK
            note = f"{storage.storage} may only be marked as shared"
            return Place.SYSTEM_DISK if is_gone else Place.UNKNOWN, note
        return Place.ABSENT, ""

    async def _look_for_path(self, home: str, volume: Volume) -> Located:
        is_online = home in self.view.online
        nodes = [home] if is_online else self.view.online
        nodes = [one for one in nodes if not self.is_served_by_dead(volume.name, one)]
        if not volume.shared:
            others = [node for node in nodes if node != self.node]
            nodes = list(compress(others, await each(partial(self._has_same_share, volume.name), others)))
        if await self.is_remote(nodes, volume.name):
            return Place.SHARED, ""
        if not is_online:
            return self.saved_place(volume.name, home), ""
        if problem := await self._why_not_there(home, volume.name):
            return Place.UNKNOWN, problem
        found = await self.probe.ask([home], remains.read_directory, volume.name)
        if isinstance(found, NoAnswer):
            return Place.UNKNOWN, found.reason
        return Place.PRESENT, f"{volume.name} is empty" if found.is_empty else ""

    async def _has_same_share(self, path: str, node: str) -> bool:
        """As the old system had at that path. Few owners mark a bind mount of a share as `shared`."""
        for one in self.storages.values():
            if one.is_shared and one.path and PurePosixPath(path).is_relative_to(one.path):
                return one.is_on(self.node) and one.is_on(node) and not self.is_served_by_dead(one.storage)
        mounts = [one for one in self.servers.services if one.has_path(path)]
        old, new = ([it for it in mounts if it.node == name.lower()] for name in (self.node, node))
        if old and not _are_same_mounts(old, new) and not self.is_served_by_dead(path, self.node):
            # The record can be a day old, and the plan of a rescue advises to mount the share.
            new = await self._mounted_shares(node, path)
        return _are_same_mounts(old, new)

    async def _mounted_shares(self, node: str, path: str) -> list[Service]:
        """Return the shares that have this path on the node now."""
        mounts = await self.probe.ask([node], remains.read_mounts)
        if isinstance(mounts, NoAnswer):
            return []
        shares = services.of_node(node, "", [(source, unescape(target)) for source, target in mounts])
        return [share for share in shares if share.has_path(path)]

    async def is_remote(self, nodes: Sequence[str], path: str) -> bool:
        found = await self.probe.ask(nodes, remains.read_directory, path)
        return not isinstance(found, NoAnswer) and found.is_remote

    async def _why_not_there(self, node: str, path: str) -> str:
        absent = await self.probe.ask([node], remains.read_absent, (path,))
        if isinstance(absent, NoAnswer):
            return absent.reason
        return f"{path} is missing or not mounted on {node}" if absent else ""

    async def _with_replica(self, guest: StoredGuest, found: GuestCondition) -> GuestCondition:
        """A job shows its new direction only some time after its guest has moved, so all members count."""
        if self.view.jobs is None:
            return evolve(found, unsearched=["other nodes"])
        targets = self.view.replica_nodes(guest.vmid)
        nodes = [one for one in self.view.online if targets and one != guest.node]
        answers = await each(lambda node: self.probe.ask([node], remains.read_replicas), nodes)
        replicas, unsearched = [], targets - {*nodes, guest.node, self.node}
        for node, datasets in zip(nodes, answers, strict=True):
            if isinstance(datasets, NoAnswer):
                unsearched |= targets & {node}
                continue
            names = {one.key: self._dataset(node, one) for one in guest.disks if one.replicate}
            held = {key: datasets[name] for key, name in names.items() if name in datasets}
            if guest.has_system_in(held):
                replicas.append(Replica(node, min(held.values()), frozenset(held)))
        best = max(replicas, key=lambda one: (len(one.holds), one.at), default=None)
        return evolve(found, replica=best, unsearched=sorted(unsearched))

    def _dataset(self, node: str, volume: Volume) -> str:
        storage = self.storages.get(volume.storage)
        if storage is None or storage.type != "zfspool" or not storage.is_on(node):
            return ""
        return storage.dataset_of(volume.name)


def _unless_hidden(
    found: VolumeCondition, guest: StoredGuest, storage: StorageDefinition | None
) -> VolumeCondition:
    """A storage lists only the content that it allows. A container on ZFS runs without that."""
    if found.place is not Place.ABSENT or storage is None:
        return found
    if not storage.content or takes_disks_of(guest.kind, storage.content):
        return found
    title = "Container" if guest.kind == "lxc" else "Disk image"
    note = f"{storage.storage} only lists it if you allow the content “{title}” there"
    return evolve(found, place=Place.UNREACHABLE if storage.is_shared else Place.UNKNOWN, note=note)


def _are_same_mounts(old: Sequence[Service], new: Sequence[Service]) -> bool:
    """Whether both have the same exports at the same mount points. Older records only name the server."""
    has_sources = all(share.source for share in (*old, *new))
    before, now = (
        {(share.source.rstrip("/") if has_sources else share.host, share.path) for share in shares}
        for shares in (old, new)
    )
    return bool(before) and before == now
