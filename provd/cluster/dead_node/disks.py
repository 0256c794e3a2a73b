"""Tells from the snapshot of a dead member on which of its disks a volume was."""

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property

from attrs import evolve, frozen

from provd.cluster.storage.layout import ClusterLayout, Mount, NodeLayout
from provd.cluster.storage.location import Location
from provd.cluster.storage.survival import Loss, Survival, survives
from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.cluster import Node
from provd.domain.disks.contents import RUNNING_SYSTEM, installer_pools
from provd.domain.disks.recognition import find_again, stable_name
from provd.domain.guests.infrastructure_guests import Servers
from provd.domain.guests.recovery_options import Place
from provd.domain.hosts import Host
from provd.host_os.config_backup.diff_versions import machine_of
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore.mounts import Devices, mounted, unescape
from provd.proxmox.read.guests import StorageDefinition


@frozen
class DeadNode:
    settings: Settings | None = None
    """None: there is no snapshot."""
    new_disks: Sequence[Disk] | None = None
    """Those of its next machine. None: provd has not seen them."""
    addresses: frozenset[str] = frozenset()

    def in_cluster(
        self,
        name: str,
        storages: Mapping[str, StorageDefinition],
        servers: Servers,
        members: Iterable[Node] = (),
    ) -> ClusterLayout:
        """Return the layout of its cluster, in which the other nodes only have shares and no disks."""
        parsed = {storage.storage: storage.parsed() for storage in storages.values()}
        layouts = {name.lower(): self._layout} if name else {}
        for member in members:
            layouts.setdefault(member.name.lower(), NodeLayout(addresses=member.addresses))
        nodes = {
            node: layout.with_shares(node, servers.services, parsed.values())
            for node, layout in layouts.items()
        }
        return ClusterLayout(storages=parsed, servers=servers, nodes=nodes)

    def place_of(self, location: Location, name: str) -> Place:
        """Return what has become of a location. A share that it had mounted counts as a data disk."""
        if location.node != name.lower():
            return Place.DATA_DISK if location.share in self._layout.mounts else Place.UNKNOWN
        match survives(location, Loss(node=name)):
            case Survival.NO:
                return Place.SYSTEM_DISK
            case Survival.YES:
                is_missing = survives(location, Loss(node=name, data_disks=self._missing)) is Survival.NO
                return Place.MISSING_DISK if is_missing else Place.DATA_DISK
        return Place.UNKNOWN

    @cached_property
    def _layout(self) -> NodeLayout:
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
        disks = disks_of(self.settings)
        return frozenset(disk.device for disk in missing_disks(disks, disks, self.new_disks))


def node_name(host: Host, old: Settings | None) -> str:
    """For a node that the cluster no longer lists. Hosts have names in lower case, but nodes need not."""
    saved = old.read("etc/hostname").strip().partition(".")[0] if old is not None else ""
    return saved if saved.lower() == host.hostname else host.hostname


def disks_of(old: Settings | None) -> Sequence[Disk]:
    """With their contents. Empty: unknown."""
    machine = machine_of(old) if old is not None else None
    if machine is None:
        return ()
    held = {one: tuple(machine.contents.get(one.device, ())) for one in machine.identity.disks}
    return [evolve(one, contents=what, system=RUNNING_SYSTEM in what) for one, what in held.items()]


def missing_disks(wanted: Sequence[Disk], old: Sequence[Disk], new: Sequence[Disk] | None) -> list[Disk]:
    """Those of the `old` machine whose data is certainly not in the `new` one."""
    if new is None:
        return []
    found = ((one, find_again(one, old, new, same_boot=False)) for one in wanted if stable_name(one, old))
    return [one for one, now in found if now is None or _is_overwritten(one, now)]


def overwritten_disks(wanted: Sequence[Disk], old: Sequence[Disk], new: Sequence[Disk]) -> list[Disk]:
    return [one for one in missing_disks(wanted, old, new) if find_again(one, old, new, same_boot=False)]


def _is_overwritten(before: Disk, now: Disk) -> bool:
    """Also by an earlier installation. Only the installer's own pool and group prove that."""
    return now.system or bool(installer_pools(now.contents) - installer_pools(before.contents))
