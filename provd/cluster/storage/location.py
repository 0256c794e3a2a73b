"""Finds where the data of a volume really is: on disks of a node, on a server, or in a guest.

`shared` is only the operator's claim, or follows from the type of a storage. A directory can be on the node
all the same, and a file server can be the node itself or one of its guests.
"""

import re
from collections.abc import Collection

from attrs import evolve, frozen

from provd.cluster.storage.layout import ClusterLayout, NodeLayout
from provd.domain.cluster.cluster import BLOCK_TARGETS, Storage
from provd.domain.disks.contents import LVM, RUNNING_SYSTEM, ZFS, content
from provd.domain.disks.file_systems import is_shared_without_server
from provd.domain.disks.names import whole_disk
from provd.domain.disks.recognition import is_called
from provd.domain.disks.system_disk import SYSTEM_MOUNTS
from provd.domain.guests.infrastructure_guests import InfrastructureRole, Service
from provd.proxmox.read.node.services import of_storage

MOST_HOPS = 3
"""A node can pass on the share of another server. After so many nodes, provd assumes a loop."""

_LOOPBACK = frozenset({"localhost", "127.0.0.1", "::1"})
_IN_MEMORY = ("tmpfs", "ramfs")


@frozen(kw_only=True)
class Location:
    """Where some data is. The default needs no certain node or guest, as for a NAS, Ceph or /etc/pve."""

    node: str = ""
    """The node that has it, in lower case."""
    on_system_disk: bool | None = None
    """Whether any of it is on the system disk of that node. None: provd cannot tell where it is there."""
    data_disks: frozenset[str] = frozenset()
    """The other disks of that node that it is known to be on."""
    may_be_shared: bool = False
    """It is marked as shared, so its disk may belong to a SAN. `survives` takes it for a local one."""
    targets: tuple[Location, ...] = ()
    """The iSCSI or NVMe targets that it may be on. With multipath, a volume group does not name its own."""
    exported_by: frozenset[str] = frozenset()
    """The node that is its file server, and those that pass its share on, in lower case."""
    guests: tuple[int, ...] = ()
    """The guests that serve it. If the owner has named its server, it can also have a `node`."""
    unknown_server: str = ""
    """Its file server, if provd cannot tell whether that is a node, a guest or another machine."""
    share: str = ""
    """The mount point of its share, if it was reached through one."""

    def is_exported_by(self, node: str) -> bool:
        """Whether this node is the data's file server, or passes its share on."""
        return node.lower() in self.exported_by

    def needs(self, node: str) -> bool:
        """Whether the data is out of reach while this node is off."""
        return bool(node) and node.lower() in (self.node, *self.exported_by)


def locate(volume: str, node: str, layout: ClusterLayout) -> Location:
    """Return where `STORAGE:NAME`, a whole storage or a path is, as this node sees it."""
    node = node.lower()
    storage = layout.storages.get(volume.partition(":")[0])
    if storage is None:
        return locate_path(volume, node, layout)
    if storage.server or storage.base:
        return locate_server(storage, node, layout)
    found = _without_server(storage, volume, node, layout)
    # The owner can name the server of any storage.
    if not (layout.infrastructure_guests.corrections or storage.hides_server):
        return found
    named = locate_server(storage, node, layout)
    return evolve(
        found,
        guests=named.guests or found.guests,
        unknown_server=named.unknown_server or found.unknown_server,
    )


def backups_in(storage: str) -> str:
    """Return the name under which `locate` finds the backups of a storage, which can have their own disk."""
    return f"{storage}:backup/"


def locate_server(storage: Storage, node: str, layout: ClusterLayout, hops: int = 0) -> Location:
    """Return where a storage is that names its server, or is on top of such a storage."""
    below = layout.storages.get(storage.base, storage)
    found = locate_service(of_storage(storage, layout.storages), below.export, node, layout, hops)
    if below.hides_server and not found.guests:
        return evolve(found, unknown_server=f"the server of the type {below.kind}")
    return found


def locate_service(
    service: Service, export: str, node: str, layout: ClusterLayout, hops: int = 0
) -> Location:
    """Return where an export of a machine on the network is, as this node sees that machine."""
    service, guests = layout.identify(service)
    nodes = (name for name, other in layout.nodes.items() if service.is_machine(name, other.addresses))
    is_loopback = service.names & _LOOPBACK
    server = node.lower() if is_loopback else next(nodes, "")
    if server:
        found = locate_path(export, server, layout, hops + 1)
        return evolve(
            found, exported_by=found.exported_by | {server}, guests=found.guests or guests, share=""
        )
    is_known = service.macs or guests or is_loopback
    return Location(guests=guests, unknown_server="" if is_known else service.host)


def locate_path(path: str, node: str, layout: ClusterLayout, hops: int = 0) -> Location:
    """Return where a file, a device, or a name in `NodeLayout.paths` is on this node."""
    own = layout.of(node)
    node = node.lower()
    real = own.paths.get(path, path)
    if real.startswith("/dev/"):
        return _of_device(path, node, own)
    if real.startswith("/etc/pve/"):
        return Location()
    if not real.startswith("/") or not (point := own.mount_point_of(real)):
        return Location(node=node)
    mount = own.mounts[point]
    if is_shared_without_server(mount.type):
        return Location(share=point)
    if not mount.storage and not mount.server:
        return _of_file_system(point, node, own)
    if hops == MOST_HOPS:
        return Location(node=node)
    if mount.storage:
        return evolve(locate_server(layout.storages[mount.storage], node, layout, hops), share=point)
    service = Service(role=InfrastructureRole.STORAGE, host=mount.server)
    return evolve(locate_service(service, mount.export, node, layout, hops), share=point)


def _without_server(storage: Storage, volume: str, node: str, layout: ClusterLayout) -> Location:
    """Return where a volume is whose storage names no server, such as a directory, ZFS pool or LVM group."""
    own = layout.of(node)
    if storage.is_directory:
        return locate_path(storage.path_of(volume), node, layout)
    if storage.kind == "zfspool":
        return _of_device(f"/dev/zvol/{storage.pool}", node, own)
    if storage.kind not in ("lvm", "lvmthin"):
        return Location(node="" if storage.shared else node)
    found = _of_device(f"/dev/{storage.pool}/", node, own)
    if storage.kind == "lvmthin" or not storage.shared:
        return found
    targets = (target for target in layout.storages.values() if target.kind in BLOCK_TARGETS)
    return evolve(
        found,
        may_be_shared=storage.pool != "pve",
        targets=tuple(locate_server(target, node, layout) for target in targets),
    )


def _of_file_system(point: str, node: str, own: NodeLayout) -> Location:
    """Return on which disks of the node the local file system at this mount point is."""
    source = own.mounts[point].source
    if point in SYSTEM_MOUNTS or point.startswith("/etc") or source in _IN_MEMORY:
        return Location(node=node, on_system_disk=True)
    if own.is_system_device(source):
        return Location(node=node, on_system_disk=True)
    if source.startswith("/"):
        # lsblk shows one of the mount points of a device.
        points = {other for other, mount in own.mounts.items() if mount.source == source}
        every = [held for contents in own.contents.values() for held in contents]
        mounted = [held for held in every if held.mount_point in points]
        if any(held.kind == "btrfs" for held in mounted):
            # It shows the other devices of a btrfs as not mounted, so each such device may belong to it.
            mounted += [held for held in every if held.kind == "btrfs" and not held.mount_point]
        disks = own.holders(*mounted)
    else:
        disks = own.holders(content(ZFS, source.partition("/")[0]))
    if disks or own.system_devices is None:
        return _on_disks(disks, node, own)
    # bindfs and mergerfs show other directories.
    directories = [path for path in source.split(":") if re.match("/(?!dev/)", path)]
    shows_system = any(own.mount_point_of(path) in (*SYSTEM_MOUNTS, point) for path in directories)
    return Location(node=node, on_system_disk=None if shows_system else False)


def _of_device(path: str, node: str, own: NodeLayout) -> Location:
    """Return where a disk, a partition, a logical volume or a volume of ZFS is."""
    if own.is_system_device(path):
        return Location(node=node, on_system_disk=True)
    match path.split("/")[2:]:
        case ["zvol", pool, *_]:
            return _on_disks(own.holders(content(ZFS, pool)), node, own)
        case [group, _] if disks := own.holders(content(LVM, group)):
            return _on_disks(disks, node, own)
    real = own.paths.get(path, path)
    named = {disk for disk in own.contents if re.fullmatch(rf"{re.escape(disk)}(p?\d+)?", real)}
    named |= {disk.device for disk in own.disks if is_called(disk, whole_disk(path))}
    return _on_disks(named, node, own)


def _on_disks(disks: Collection[str], node: str, own: NodeLayout) -> Location:
    """Return the location of data on these disks of the node, split into system disk and data disks.

    Without any disks, its place on the node is unknown.
    """
    if not disks:
        return Location(node=node)
    system = own.holders(RUNNING_SYSTEM)
    return Location(
        node=node, on_system_disk=not system.isdisjoint(disks), data_disks=frozenset(disks) - system
    )
