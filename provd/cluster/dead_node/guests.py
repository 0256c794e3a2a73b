"""Finds the recovery option for each guest of a dead node, by querying the nodes that run.

The node itself can be among them, once it has a new system. It can be the only one.
"""

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from itertools import compress
from pathlib import PurePosixPath

from attrs import evolve, frozen

from provd.cluster.dead_node.backup_search import read_ahead, with_backup
from provd.cluster.dead_node.detaching import with_advice_to_detach
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.free_space import missing_room_on_own_node
from provd.cluster.dead_node.lost_storages import known_servers, stopped_servers
from provd.cluster.dead_node.misplaced_guests import with_advice_to_return
from provd.cluster.dead_node.missing_paths import missing_paths
from provd.cluster.dead_node.query import GuestQuery
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import GONE, GuestCondition, Place, Replica, VolumeCondition
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.infrastructure_guests import Service
from provd.domain.guests.recovery_options import GuestRecovery, recovery_of
from provd.domain.text.untrusted_json import one_line
from provd.host_os.restore.mounts import unescape
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.cache import shared_in_dry_run
from provd.proxmox.read.guest_config import Volume, is_runtime_path, is_true
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.node import services
from provd.proxmox.read.paths import ApiReader
from provd.proxmox.read.probe import ClusterObservation, Probe, RunOn, each
from provd.proxmox.read.storage_definitions import read_storages

Located = tuple[Place, str]
"""Where a volume is, and a note for the owner."""


async def read_recoveries(
    run_on: RunOn,
    view: ClusterObservation,
    node: str,
    others: Collection[int] = (),
    *,
    dead: DeadNode | None = None,
    backed_up_guests: Mapping[int, BackedUpGuest] = frozendict(),
    api: ApiReader | None = None,
) -> Sequence[GuestRecovery]:
    """Return the recovery options of the guests on `node`, and of the `others` wherever they are.

    Raises `ClusterFailed`.
    """
    guests, reader = await RecoveryReader.open(run_on, view, node, others, dead=dead, api=api)
    settled = {vmid for vmid, guest in backed_up_guests.items() if guest.backup}
    settled |= {
        guest.vmid for guest in view.guests if guest.status == "running" and guest.node in view.online
    }
    unsettled = [guest for guest in guests if guest.vmid not in settled]
    disks = zip(unsettled, await each(reader.disks, unsettled), strict=True)
    await read_ahead(reader, [guest for guest, own in disks if not all(disk.is_found for disk in own)])

    async def recovery(guest: StoredGuest) -> GuestRecovery:
        """Return the guest's recovery option. Another backup only counts if its final backup is of no use."""
        if (backed_up_guest := backed_up_guests.get(guest.vmid)) is not None and backed_up_guest.backup:
            recovery = await reader.recovery(guest, backed_up_guest.backup)
            if recovery.guest.backup or backed_up_guest.backup.partition(":")[0] in recovery.guest.unsearched:
                return recovery
        return await reader.recovery(guest)

    return await each(recovery, guests)


@frozen(kw_only=True, eq=False)
class RecoveryReader(GuestQuery):
    """Queries the cluster for the volumes, backups and replicas of a dead node's guests."""

    @classmethod
    async def open(
        cls,
        run_on: RunOn,
        view: ClusterObservation,
        node: str,
        others: Collection[int],
        *,
        dead: DeadNode | None = None,
        defined: Mapping[str, StorageDefinition] | None = None,
        api: ApiReader | None = None,
    ) -> tuple[Sequence[StoredGuest], RecoveryReader]:
        """Read the guests of `node` and the `others`, and return them with a reader for them.

        `defined` has the storages, if they were just read. The readers of one dry run share their answers.
        Raises `ClusterFailed`.
        """
        probe = shared_in_dry_run(Probe, Probe(run_on, api))
        guests = await probe.ask(view.online, guest_reader.read_guests, node, tuple(others))
        if isinstance(guests, NoAnswer):
            raise ClusterFailed(guests.reason)
        storages: Mapping[str, StorageDefinition] | NoAnswer = defined or {}
        if guests and not defined:
            storages = await probe.ask_cluster(view.online, read_storages)
        if isinstance(storages, NoAnswer):
            raise ClusterFailed(storages.reason)
        vmids = tuple(guest.vmid for guest in guests)
        servers = known_servers(
            view.infrastructure_guests, guests, storages.values(), node, dead.settings if dead else None
        )
        return guests, cls(
            probe=probe,
            view=view,
            node=node,
            dead=dead or DeadNode(),
            storages=storages,
            vmids=vmids,
            infrastructure_guests=servers,
            down=await stopped_servers(probe, view, servers, guests),
        )

    async def recovery(self, guest: StoredGuest, backup: str = "") -> GuestRecovery:
        """Check the guest's volumes, replicas and backups, and return how it can be recovered.

        If `backup` is given, no other backup counts.
        """
        listed = next((other for other in self.view.guests if other.vmid == guest.vmid), None)
        service = self.view.service(guest.vmid)
        is_online = guest.node in self.view.online
        volumes = await self.disks(guest)
        condition = GuestCondition(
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
            starts_at_boot=is_true(guest.config.settings.get("onboot")),
        )
        if not condition.runs and not condition.is_template:
            missing = await self._missing_paths(guest) if condition.is_whole and is_online else []
            condition = evolve(condition, start_obstacles=[*await self._start_obstacles(guest), *missing])
        if not condition.is_whole and not condition.runs:
            condition = await with_backup(self, guest, await self._with_replica(guest, condition), backup)
            condition = evolve(condition, missing_room=await missing_room_on_own_node(self, guest, condition))
        recovery = with_advice_to_detach(recovery_of(self.outage.explain(condition), self.view.at), guest)
        return with_advice_to_return(recovery, guest, self.node, self.view)

    async def disks(self, guest: StoredGuest) -> list[VolumeCondition]:
        """Return for each disk of the guest where it is, or that it is gone."""
        return await each(partial(self._disk, guest), guest.disks)

    async def _start_obstacles(self, guest: StoredGuest) -> list[str]:
        """Return a sentence for each lock or missing CD image that keeps the guest from starting.

        Two locks do not count: a start resumes a suspended guest, and the lock of a restore has its own rule.
        """
        obstacles = []
        if (lock := guest.config.settings.get("lock", "")) not in ("", "create", "suspended"):
            command = f"{guest.program} unlock {guest.vmid}"
            obstacles.append(f"It has the lock `{one_line(lock)}`. If no task uses it, run `{command}`.")
        for volume in guest.config.volumes():
            if (
                volume.is_cdrom
                and ":iso/" in volume.name
                and (await self._volume(guest.node, volume)).place in GONE
            ):
                command = f"qm set {guest.vmid} --{volume.key} none,media=cdrom"
                obstacles.append(f"Its CD image is gone, so it only starts after `{command}`.")
        return obstacles

    async def _missing_paths(self, guest: StoredGuest) -> list[str]:
        """Return a sentence for each bridge, device or directory of the guest that its node lacks.

        It is empty for a rescue, whose plan compares those with all nodes itself.
        """
        return [] if self.is_rescue else await missing_paths(self.probe, guest)

    async def _runs(self, guest: StoredGuest) -> bool:
        """Ask the guest's node whether it runs. The cluster can still list the status from the old system."""
        return await self.probe.ask([guest.node], guest_reader.is_running, guest.kind, guest.vmid) is True

    async def _disk(self, guest: StoredGuest, volume: Volume) -> VolumeCondition:
        """Return where one disk of the guest is, allowing for an unfinished restore.

        While a guest has the lock of a restore, a volume with the right name can be another one.
        """
        storage = self.storages.get(volume.storage)
        if guest.config.settings.get("lock") != "create" or storage is None:
            return _unless_hidden(await self._volume(guest.node, volume), guest, storage)
        if guest.node != self.node and not storage.is_shared:
            place, note = await self._find_volume(self.node, volume)
            return VolumeCondition(
                volume.key, volume.name, Place.DATA_DISK if place is Place.PRESENT else place, note
            )
        condition = await self._volume(guest.node, volume)
        if guest.node != self.node or guest.is_set_aside or not condition.is_found:
            return condition
        if storage.is_shared:  # A rescue sets that lock too, and keeps such a volume.
            return evolve(condition, place=Place.UNKNOWN, note=f"{volume.name} may be half written")
        return evolve(condition, place=Place.HALF_WRITTEN, note=volume.name)

    async def _volume(self, home: str, volume: Volume) -> VolumeCondition:
        """Return where a volume of a guest on `home` is. If it is not there, also check the dead node."""
        place, note = await self._find_volume(home, volume)
        if home != self.node and place in (Place.ABSENT, Place.UNKNOWN):
            # HA also moves a guest whose disks stay behind.
            behind, _ = await self._find_volume(self.node, volume)
            if behind in (Place.PRESENT, Place.DATA_DISK):
                unread = f"; {home} may have it too: {note}" if note and volume.storage else ""
                place = Place.DATA_DISK
                note = f"of {self.node}{unread}"
            elif place is Place.ABSENT:
                place = behind
        return VolumeCondition(volume.key, volume.name, place, note, is_runtime_path(volume.name))

    async def _find_volume(self, home: str, volume: Volume) -> Located:
        """Return where a volume or path is as seen from `home`, by a query or the configuration backup."""
        if reason := self.outage.why_dead(volume.name, home):
            return Place.UNREACHABLE, reason
        if not volume.storage:
            return await self._find_path(home, volume)
        if (storage := self.storages.get(volume.storage)) is None:
            return Place.UNKNOWN, f"there is no storage {volume.storage}"
        if home in self.view.online:
            return await self._find_on_node(home, storage, volume)
        if storage.is_shared:
            return await self._find_on_shared(storage, volume)
        return self.saved_place(volume.name, home), ""

    async def _find_on_node(self, home: str, storage: StorageDefinition, volume: Volume) -> Located:
        """Ask the online node `home` whether this storage has the volume, and return its place."""
        is_remote = storage.is_shared and not storage.needs_shared_flag
        listed = await self.probe.ask([home], guest_reader.read_volumes, storage.storage)
        if isinstance(listed, NoAnswer):
            return Place.UNREACHABLE if is_remote else Place.UNKNOWN, listed.reason
        if volume.name in listed:
            return Place.SHARED if is_remote else Place.PRESENT, ""
        if storage.is_directory and (problem := await self._why_not_there(home, storage.path)):
            return Place.UNKNOWN, problem
        return Place.ABSENT, ""

    async def _find_on_shared(self, storage: StorageDefinition, volume: Volume) -> Located:
        """Ask the online nodes whether a shared storage has the volume, and return its place with a note.

        `shared` is only a claim. A client can also still show the files of a server that has died.
        """
        if self.is_served_by_dead(storage.storage):
            place = Place.DATA_DISK if self.is_rescue else Place.UNREACHABLE  # A rescue leaves it there.
            return place, f"{self.node} was the server of {storage.storage}"
        nodes = [node for node in self.view.online if storage.is_on(node)]
        listed = await self.probe.ask(nodes, guest_reader.read_volumes, storage.storage)
        if isinstance(listed, NoAnswer):
            return Place.UNREACHABLE, f"{storage.storage}: {listed.reason}"
        is_local = False
        if storage.is_directory:
            directory = await self.probe.ask(nodes, guest_reader.read_directory, storage.path)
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

    async def _find_path(self, home: str, volume: Volume) -> Located:
        """Return where a bind mount or device is: on a share, on `home`, or on a disk of the dead node."""
        is_online = home in self.view.online
        nodes = [home] if is_online else self.view.online
        nodes = [node for node in nodes if not self.is_served_by_dead(volume.name, node)]
        if not volume.shared:
            others = [node for node in nodes if node != self.node]
            nodes = list(compress(others, await each(partial(self._has_same_share, volume.name), others)))
        if await self.is_remote(nodes, volume.name):
            return Place.SHARED, ""
        if not is_online:
            return Place.UNKNOWN if is_runtime_path(volume.name) else self.saved_place(volume.name, home), ""
        if problem := await self._why_not_there(home, volume.name):
            return Place.UNKNOWN, problem
        directory = await self.probe.ask([home], guest_reader.read_directory, volume.name)
        if isinstance(directory, NoAnswer):
            return Place.UNKNOWN, directory.reason
        return Place.PRESENT, f"{volume.name} is empty" if directory.is_empty else ""

    async def _has_same_share(self, path: str, node: str) -> bool:
        """Whether the node has the same share at this path as the old system had.

        Few owners mark a bind mount of a share as `shared`.
        """
        for storage in self.storages.values():
            if storage.is_shared and storage.path and PurePosixPath(path).is_relative_to(storage.path):
                return (
                    storage.is_on(self.node)
                    and storage.is_on(node)
                    and not self.is_served_by_dead(storage.storage)
                )
        mounts = [service for service in self.infrastructure_guests.services if service.has_path(path)]
        old, new = ([mount for mount in mounts if mount.node == name.lower()] for name in (self.node, node))
        if old and not _are_same_mounts(old, new) and not self.is_served_by_dead(path, self.node):
            # The record can be a day old, and the plan of a rescue advises to mount the share.
            new = await self._mounted_shares(node, path)
        return _are_same_mounts(old, new)

    async def _mounted_shares(self, node: str, path: str) -> list[Service]:
        """Return the shares that have this path on the node now."""
        mounts = await self.probe.ask([node], guest_reader.read_mounts)
        if isinstance(mounts, NoAnswer):
            return []
        shares = services.of_node(node, "", [(source, unescape(target)) for source, target in mounts])
        return [share for share in shares if share.has_path(path)]

    async def is_remote(self, nodes: Sequence[str], path: str) -> bool:
        """Whether the path is on a network share, according to one of these nodes.

        False without an answer.
        """
        directory = await self.probe.ask(nodes, guest_reader.read_directory, path)
        return not isinstance(directory, NoAnswer) and directory.is_remote

    async def _why_not_there(self, node: str, path: str) -> str:
        """Return why the path is not available on the node, or an empty string if it is."""
        absent = await self.probe.ask([node], guest_reader.read_absent, (path,))
        if isinstance(absent, NoAnswer):
            return absent.reason
        return f"{path} is missing or not mounted on {node}" if absent else ""

    async def _with_replica(self, guest: StoredGuest, condition: GuestCondition) -> GuestCondition:
        """Return the guest's state with its most complete replica, and the nodes that could not be searched.

        A job shows its new direction only some time after its guest has moved, so all nodes are searched.
        """
        if self.view.jobs is None:
            return evolve(condition, unsearched=["other nodes"])
        targets = self.view.replica_nodes(guest.vmid)
        nodes = [node for node in self.view.online if targets and node != guest.node]
        answers = await each(lambda node: self.probe.ask([node], guest_reader.read_replicas), nodes)
        replicas = []
        unsearched = targets - {*nodes, guest.node, self.node}
        for node, datasets in zip(nodes, answers, strict=True):
            if isinstance(datasets, NoAnswer):
                unsearched |= targets & {node}
                continue
            names = {disk.key: self._dataset(node, disk) for disk in guest.disks if disk.replicate}
            held = {key: datasets[name] for key, name in names.items() if name in datasets}
            if guest.has_system_in(held):
                at = min(held.values())
                time_range = await self.range_of_copy(guest, at)
                replicas.append(Replica(node, at, frozenset(held), time_range))
        best = max(replicas, key=lambda replica: (len(replica.holds), replica.at), default=None)
        return evolve(condition, replica=best, unsearched=sorted(unsearched))

    def _dataset(self, node: str, volume: Volume) -> str:
        """Return the name of the volume's ZFS dataset. Empty if the node has no such ZFS storage."""
        storage = self.storages.get(volume.storage)
        if storage is None or storage.type != "zfspool" or not storage.is_on(node):
            return ""
        return storage.dataset_of(volume.name)


def _unless_hidden(
    condition: VolumeCondition, guest: StoredGuest, storage: StorageDefinition | None
) -> VolumeCondition:
    """Mark an absent volume as unknown or unreachable if its storage would not list it anyway.

    A storage lists only the content types that it allows. A container on ZFS runs without that.
    """
    if condition.place is not Place.ABSENT or storage is None:
        return condition
    if not storage.content or takes_disks_of(guest.kind, storage.content):
        return condition
    title = "Container" if guest.kind == "lxc" else "Disk image"
    note = f"{storage.storage} only lists it if you allow the content “{title}” there"
    return evolve(condition, place=Place.UNREACHABLE if storage.is_shared else Place.UNKNOWN, note=note)


def _are_same_mounts(old: Sequence[Service], new: Sequence[Service]) -> bool:
    """Whether both have the same exports at the same mount points. Older records only name the server."""
    has_sources = all(share.source for share in (*old, *new))
    before, now = (
        {(share.source.rstrip("/") if has_sources else share.host, share.path) for share in shares}
        for shares in (old, new)
    )
    return bool(before) and before == now
