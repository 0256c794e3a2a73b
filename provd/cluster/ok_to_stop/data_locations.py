"""What it means for the disks, directories and devices of guests that a node goes away."""

from collections.abc import Collection, Iterator, Mapping
from functools import cached_property
from pathlib import PurePosixPath

from attrs import evolve, frozen

from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.replies import NodeView
from provd.cluster.storage.layout import ClusterLayout
from provd.cluster.storage.location import (
    Location,
    backups_in,
    locate,
    locate_path,
    locate_server,
    locate_service,
)
from provd.cluster.storage.survival import NodeLoss, Survival, survives
from provd.domain.cluster.cluster import Guest, Storage
from provd.domain.disks.contents import RUNNING_SYSTEM
from provd.domain.disks.recognition import differ
from provd.domain.guests.infrastructure_guests import (
    InfrastructureGuests,
    InfrastructureRole,
    Service,
    canonical_ip,
)
from provd.proxmox.read.guest_config import GuestConfig, Volume, holds_data
from provd.proxmox.read.node.services import of_storages


@frozen(kw_only=True)
class Dependency:
    """How a storage, volume or path depends on the node that stops. By default, it does not."""

    on_node: bool = False
    """Whether the node has it, or serves it."""
    is_kept: bool = False
    """Whether it is on the node, and known to be on no disk that is erased."""
    guest: Guest | None = None
    """The guest of the node that serves it."""
    unknown_server: str = ""
    """Its file server, if that may be the node or one of its guests."""


@frozen(kw_only=True)
class Use:
    """One disk, directory or device of a guest."""

    guest: Guest
    key: str
    name: str
    """A volume or a path."""
    storage: str = ""
    place: Dependency
    stays_behind: bool
    """Whether a migration moves the guest without it."""
    is_data: bool
    is_open: bool
    """Whether the guest runs and uses it."""
    is_linked: bool = False
    """Whether its path leads through a symbolic link."""


@frozen(slots=False)
class Places:
    """Works out how storages, volumes and paths depend on the node that stops."""

    stop_request: StopRequest
    facts: StopFacts

    @cached_property
    def configs(self) -> Mapping[int, GuestConfig]:
        """The configurations of the cluster's guests by ID. Empty if they were not read."""
        return self.facts.configs if isinstance(self.facts.configs, Mapping) else {}

    @cached_property
    def storages(self) -> Mapping[str, Storage]:
        """The storages of the cluster by ID. Empty if they were not read."""
        survey = self.facts.node_survey
        return {storage.id: storage for storage in survey.storages or ()} if survey is not None else {}

    @cached_property
    def infrastructure_guests(self) -> InfrastructureGuests:
        """The infrastructure guests of the cluster."""
        return self.facts.infrastructure_guests()

    @cached_property
    def present_servers(self) -> InfrastructureGuests:
        """The infrastructure guests, also for storages and services that are newer than the record."""
        services = [*self.facts.own_services(), *of_storages(self.storages.values())]
        return self.infrastructure_guests.seeing(services=map(self._layout.resolve, services))

    @property
    def backup_storages(self) -> list[Storage]:
        """The enabled backup storages that the node can use."""
        enabled = (
            storage
            for storage in self.storages.values()
            if "backup" in storage.content and not storage.disabled
        )
        return [storage for storage in enabled if storage.is_on(self.facts.name)]

    def questions(self, guests: Collection[Guest]) -> list[str]:
        """Return the paths that a node has to resolve, so that all that these guests use can be located."""
        # Their file server may be off by now, and the final check compares their configurations instead.
        off = self.stop_request.backed_up_guests or () if self.stop_request.is_due else ()
        configs = [
            self.configs[guest.vmid]
            for guest in guests
            if guest.vmid in self.configs and guest.vmid not in off
        ]
        paths = {self._path(volume) for config in configs for volume in config.all_volumes()}
        paths |= {mount.path for config in configs for mount in config.paths() if not mount.is_common}
        return sorted(paths - {""})

    def server_names_to_resolve(self) -> list[str]:
        """Return the file servers' names and exports, and the backup paths, for the node to resolve."""
        served = [storage for storage in self.storages.values() if storage.server]
        names = {f"host:{storage.server}" for storage in served if not canonical_ip(storage.server)}
        if self.stop_request.final_backup_plan is not None and self.stop_request.backed_up_guests is None:
            names |= {
                storage.path_of(backups_in(storage.id))
                for storage in self.backup_storages
                if storage.is_directory
            }
        return sorted((names | {storage.export for storage in served}) - {""})

    def uses(self, guest: Guest) -> Iterator[Use]:
        """Yield each disk, directory and device of the guest, with how it depends on the node that stops."""
        if (config := self.configs.get(guest.vmid)) is None:
            return
        runs = guest.status != "stopped"
        current = set(config.volumes())
        is_here = self.facts.is_this_host(guest.node)
        view = self._view(guest.node)

        def is_linked(path: str) -> bool:
            is_file = path.startswith("/") and not path.startswith("/dev/")
            return is_file and view is not None and view.paths.get(path, path) != str(PurePosixPath(path))

        for volume in config.all_volumes():
            storage = self.storages.get(volume.storage)
            if storage is None and not volume.storage and not volume.name.startswith("/"):
                continue  # It is an empty CD drive.
            yield Use(
                guest=guest,
                key=volume.key,
                name=volume.name,
                storage=volume.storage,
                place=self._of_volume(volume, storage, guest.node),
                stays_behind=not is_here or volume.shared or (storage is not None and storage.shared),
                is_data=not volume.is_cdrom,
                is_open=runs and volume in current and not volume.key.startswith(("unused", "vmstate")),
                is_linked=is_linked(self._path(volume)),
            )
        for mount in config.paths():
            if not mount.is_common and not (mount.optional and view and mount.path not in view.existing):
                real = view.paths.get(mount.path, mount.path) if view else mount.path
                yield Use(
                    guest=guest,
                    key=mount.key,
                    name=real if mount.is_mapped else mount.path,
                    place=self._place(locate_path(mount.path, guest.node, self._layout)),
                    stays_behind=True,
                    is_data=holds_data(real),
                    is_open=runs and not (mount.is_mapped and is_here),
                    is_linked=is_linked(mount.path),
                )

    def is_lost(self, place: Dependency) -> bool:
        """Whether the data in this place is lost for good: the node is removed or its disk is erased."""
        is_removed = self.stop_request.purpose is Purpose.REMOVAL
        return place.on_node and (is_removed or (self.stop_request.erases and not place.is_kept))

    def of_server(self, storage: Storage, seen_from: str) -> Dependency:
        """Return how a storage on a file server, or on top of such a one, depends on the node that stops."""
        return self._place(locate_server(storage, seen_from, self._layout))

    def of_backups(self, storage: Storage) -> Dependency:
        """Return how the backups that the node writes to this storage depend on the node."""
        return self.of_own_volume(backups_in(storage.id))

    def of_own_volume(self, name: str) -> Dependency:
        """Return how a volume on the node that no guest has, or a whole storage, depends on the node."""
        return self._place(locate(name, self.facts.name, self._layout))

    def of_address(self, address: str, role: InfrastructureRole | None) -> Dependency:
        """Return a place that tells whether this address belongs to the node, or to one of its guests."""
        return self._place(locate_service(Service(role=role, host=address), "", "", self._layout))

    def _path(self, volume: Volume) -> str:
        """Return the volume's path on a node.

        Empty if it is no file, or is on a storage with a file server.
        """
        storage = self.storages.get(volume.storage)
        if storage is None:
            return volume.name if volume.name.startswith("/") else ""
        return storage.path_of(volume.name) if storage.is_directory else ""

    def _of_volume(self, volume: Volume, storage: Storage | None, node: str) -> Dependency:
        """Return how a volume of a guest on `node` depends on the node that stops."""
        path = self._path(volume)
        own = self._view(node)
        ours = self._view(self.facts.name)
        # A migration that trusted the claim `shared` has left the file behind.
        is_only_here = ours and path in ours.existing and not (own and path in own.existing)
        is_left = is_only_here and storage is not None and not volume.is_cdrom
        location = locate(volume.name, self.facts.name if is_left else node, self._layout)
        is_marked_device = storage is None and volume.shared and path.startswith("/dev/")
        return self._place(evolve(location, may_be_shared=True) if is_marked_device else location)

    def _place(self, location: Location) -> Dependency:
        """Classify a location: on the node that stops, served by one of its guests, or independent."""
        serving = [guest for guest in self.facts.guests if guest.vmid in location.guests]
        if serving and not (location.node and location.is_exported_by(self.facts.name)):
            return Dependency(guest=serving[0])
        for target in map(self._place, location.targets):
            if target.on_node or target.guest:
                return target
        if not location.needs(self.facts.name):
            return Dependency(unknown_server=location.unknown_server)
        is_kept = survives(location, self._loss) is Survival.YES
        # The claim holds, unless the disk is erased or provd has failed to read the disks.
        is_unread = self.stop_request.erases and self.facts.machine is not None and not self.facts.contents
        if location.may_be_shared and (is_kept or (location.on_system_disk is None and not is_unread)):
            return Dependency()
        return Dependency(on_node=True, is_kept=is_kept)

    @cached_property
    def _layout(self) -> ClusterLayout:
        """The cluster's storages, with the addresses and mounts of each node and the disks of this one."""
        cluster = self.facts.cluster
        nodes = {}
        unread = ClusterLayout(storages=self.storages, infrastructure_guests=self.infrastructure_guests)
        listed = cluster.nodes if cluster is not None else ()
        for node in sorted(listed, key=lambda node: not self.facts.is_this_host(node.name)):
            view = self._view(node.name) or unread.of(node.name)
            nodes[node.name.lower()] = evolve(
                view,
                addresses=view.addresses | node.addresses,
                contents=self.facts.contents if self.facts.is_this_host(node.name) else {},
            )
        return evolve(unread, nodes=nodes)

    @cached_property
    def _loss(self) -> NodeLoss:
        """The disks that the node loses, with each one that is in doubt. A move loses the system disks."""
        name = self.facts.name
        contents = self.facts.contents
        chosen = self.stop_request.erased_disks
        if self.stop_request.is_move:
            knows_system = any(RUNNING_SYSTEM in held for held in contents.values())
            return NodeLoss(node=name, is_whole_machine=not knows_system)
        present = self.facts.machine.disks if self.facts.machine is not None else ()
        others = {disk.device for disk in present if all(differ(disk, erased) for erased in chosen)}
        return NodeLoss(
            node=name,
            data_disks=frozenset(contents.keys() - others),
            is_whole_machine=self.stop_request.erases and not chosen,
        )

    def _view(self, node: str) -> NodeView | None:
        """Return what a node reports about its paths and mounts, or None if it was not asked or failed."""
        found = next((view for name, view in self.facts.views.items() if name.lower() == node.lower()), None)
        return found if isinstance(found, NodeView) else None
