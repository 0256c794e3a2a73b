"""Tells from the configuration backup of a dead node on which of its disks a volume was."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import tzinfo
from functools import cached_property

from attrs import evolve, frozen

from provd.cluster.storage.layout import ClusterLayout, Mount, NodeLayout
from provd.cluster.storage.location import Location
from provd.cluster.storage.survival import NodeLoss, Survival, survives
from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.cluster import Node
from provd.domain.disks.contents import RUNNING_SYSTEM, installer_pools
from provd.domain.disks.recognition import find_again, stable_name
from provd.domain.guests.condition import Place
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import Host
from provd.domain.provisioning.timezones import TIMEZONES
from provd.host_os.config_backup.browse.diff_versions import machine_of
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore.mounts import Devices, mounted, unescape
from provd.proxmox.read.guests import StorageDefinition
from provd.system.time_zone import zone_named


@frozen
class DeadNode:
    """What provd knows about the disks, mounts and addresses of a dead node."""

    settings: SystemFiles | None = None
    """The contents of its configuration backup, or None if there is none."""
    new_disks: Sequence[Disk] | None = None
    """The disks of its next machine, or None if provd has not seen them."""
    addresses: frozenset[str] = frozenset()

    @cached_property
    def zone(self) -> tzinfo | None:
        """Its time zone, in which it has named its backup files. None if that is unknown."""
        if (settings := self.settings) is None:
            return None
        link = settings.entries["etc/localtime"].link if "etc/localtime" in settings.entries else ""
        names = (
            link.rpartition("zoneinfo/")[2],
            settings.read("etc/timezone"),
            settings.read("provd/timezone"),
        )
        name = next(filter(None, names), "").strip().replace("Etc/UTC", "UTC")
        return zone_named(name) if name in TIMEZONES else None

    def in_cluster(
        self,
        name: str,
        storages: Mapping[str, StorageDefinition],
        servers: InfrastructureGuests,
        cluster_nodes: Iterable[Node] = (),
    ) -> ClusterLayout:
        """Return the layout of its cluster, in which the other nodes only have shares and no disks."""
        parsed = {storage.storage: storage.parsed() for storage in storages.values()}
        layouts = {name.lower(): self._layout} if name else {}
        for node in cluster_nodes:
            layouts.setdefault(node.name.lower(), NodeLayout(addresses=node.addresses))
        nodes = {
            node: layout.with_shares(node, servers.services, parsed.values())
            for node, layout in layouts.items()
        }
        return ClusterLayout(storages=parsed, infrastructure_guests=servers, nodes=nodes)

    def place_of(self, location: Location, name: str) -> Place:
        """Return whether a location was on the system disk, a data disk or a missing disk of the node `name`.

        A share that the node had mounted counts as a data disk. Anything else is `UNKNOWN`.
        """
        if location.node != name.lower():
            return Place.DATA_DISK if location.share in self._layout.mounts else Place.UNKNOWN
        match survives(location, NodeLoss(node=name)):
            case Survival.NO:
                return Place.SYSTEM_DISK
            case Survival.YES:
                is_missing = survives(location, NodeLoss(node=name, data_disks=self._missing)) is Survival.NO
                return Place.MISSING_DISK if is_missing else Place.DATA_DISK
        return Place.UNKNOWN

    @cached_property
    def _layout(self) -> NodeLayout:
        """The node's addresses, mounts and disks according to its configuration backup."""
        if self.settings is None:
            return NodeLayout(addresses=self.addresses)
        disks = disks_of(self.settings)
        types = {unescape(point): kind for _, point, kind in self.settings.rows("etc/fstab", 3)}
        return NodeLayout(
            addresses=self.addresses,
            mounts={
                point: Mount(source, types.get(point, "")) for point, source in mounted(self.settings).items()
            },
            contents={disk.device: disk.contents or () for disk in disks},
            disks=disks,
            system_devices=Devices.of(self.settings).system,
        )

    @cached_property
    def _missing(self) -> frozenset[str]:
        """The devices of the node's old disks whose data is certainly not in its next machine."""
        disks = disks_of(self.settings)
        return frozenset(disk.device for disk in missing_disks(disks, disks, self.new_disks))


def node_name(host: Host, old: SystemFiles | None) -> str:
    """Return a host's node name as its configuration backup spells it, or else its hostname.

    It is for a node that the cluster no longer lists. Hosts have names in lower case, but nodes need not.
    """
    saved = old.read("etc/hostname").strip().partition(".")[0] if old is not None else ""
    return saved if saved.lower() == host.hostname else host.hostname


def disks_of(old: SystemFiles | None) -> Sequence[Disk]:
    """Return the disks in a configuration backup, with their contents. Empty if they are unknown."""
    machine = machine_of(old) if old is not None else None
    if machine is None:
        return ()
    held = {disk: tuple(machine.contents.get(disk.device, ())) for disk in machine.identity.disks}
    return [
        evolve(disk, contents=contents, system=RUNNING_SYSTEM in contents) for disk, contents in held.items()
    ]


def missing_disks(wanted: Sequence[Disk], old: Sequence[Disk], new: Sequence[Disk] | None) -> list[Disk]:
    """Return the `wanted` disks of the `old` machine whose data is certainly not in the `new` one."""
    if new is None:
        return []
    pairs = ((disk, find_again(disk, old, new, same_boot=False)) for disk in wanted if stable_name(disk, old))
    return [disk for disk, now in pairs if now is None or _is_overwritten(disk, now)]


def overwritten_disks(wanted: Sequence[Disk], old: Sequence[Disk], new: Sequence[Disk]) -> list[Disk]:
    """Return the `wanted` disks of the `old` machine that are in the `new` one, but were installed over."""
    return [disk for disk in missing_disks(wanted, old, new) if find_again(disk, old, new, same_boot=False)]


def _is_overwritten(before: Disk, now: Disk) -> bool:
    """Whether a system was installed on this disk since `before`, also by an earlier installation.

    Apart from the running system, only the installer's own ZFS pool or volume group proves that.
    """
    return now.system or bool(installer_pools(now.contents) - installer_pools(before.contents))
