"""The mounts, disks and addresses of nodes, and the storages of their cluster."""

from collections.abc import Collection, Iterable, Mapping
from pathlib import PurePosixPath
from typing import Self

from attrs import Factory, evolve, field, frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.cluster import Storage
from provd.domain.disks.contents import Content
from provd.domain.disks.system_disk import is_system_device
from provd.domain.guests.infrastructure_guests import InfrastructureGuests, Service
from provd.proxmox.read.node.services import FILE_SERVER, server_of


@frozen
class Mount:
    """A mounted file system or network share of a node."""

    source: str = ""
    type: str = ""
    """Its file system. A configuration backup only has that for the mounts in /etc/fstab."""
    address: str = ""
    """The address of its file server, if that is known."""
    storage: str = ""
    """The storage for which Proxmox VE mounts it, if only that is known."""

    @property
    def server(self) -> str:
        """The name or address of its file server. Empty if it is no network share."""
        return self.address or server_of(self.source)

    @property
    def export(self) -> str:
        """What its file server exports: a path or `smb:SHARE`. Empty if that is unknown."""
        share = FILE_SERVER.fullmatch(self.source)
        return (share["export"] or f"smb:{share['share']}") if share else ""


@frozen(kw_only=True)
class NodeLayout:
    """Where things are on one node. An unread field has its default. All names are untrusted text."""

    addresses: frozenset[str] = frozenset()
    neighbours: Mapping[str, str] = frozendict()
    """MAC addresses by IP address."""
    hosts: Mapping[str, frozenset[str]] = frozendict()
    """The addresses of the names that it can resolve."""
    paths: Mapping[str, str] = frozendict()
    """The paths, shares, datastores and mappings that it was asked for, each as a path without links."""
    mounts: Mapping[str, Mount] = frozendict()
    """By mount point."""
    contents: Mapping[str, Collection[Content]] = frozendict()
    """What is on each disk, by its device."""
    disks: Collection[Disk] = ()
    """The disks with their serial numbers, which resolve a link in /dev/disk without `paths`."""
    system_devices: frozenset[str] | None = None
    """All names of the block devices on the disks of the root file system. None: they were not listed."""

    def mount_point_of(self, path: str) -> str:
        """Return the mount point of the file system that has this path, or "" if it is unknown."""
        above = map(str, (PurePosixPath(path), *PurePosixPath(path).parents))
        return next((directory for directory in above if directory in self.mounts), "")

    def holders(self, *contents: Content) -> frozenset[str]:
        """Return the disks that have any of these contents."""
        return frozenset(disk for disk, held in self.contents.items() if not set(held).isdisjoint(contents))

    def is_system_device(self, source: str) -> bool:
        """Whether a device or ZFS dataset is known to belong to the system."""
        if "/" not in self.mounts and self.system_devices is None:
            return False
        root = self.mounts.get("/", Mount()).source
        return is_system_device(source, {root, *(self.system_devices or ())}, root.partition("/")[0])

    def with_shares(self, node: str, services: Iterable[Service], storages: Iterable[Storage]) -> Self:
        """Return a copy with the shares that this node is configured to mount, mounted or not."""
        shares = {
            storage.path or f"/mnt/pve/{storage.id}": Mount(storage=storage.id)
            for storage in storages
            if storage.server and storage.is_on(node)
        }
        for service in services:
            is_listed = self.mounts.get(service.path, Mount()).server
            if service.path and service.node == node.lower() and not is_listed:
                shares[service.path] = Mount(service.source, address=service.host)
        return evolve(self, mounts={**self.mounts, **shares})


@frozen(kw_only=True, eq=False)
class ClusterLayout:
    """The storages of a cluster, its infrastructure guests, and the layouts of its nodes."""

    storages: Mapping[str, Storage] = frozendict()
    infrastructure_guests: InfrastructureGuests = Factory(InfrastructureGuests)
    nodes: Mapping[str, NodeLayout] = frozendict()
    """The nodes that were read, by name in lower case."""
    _identified: dict[Service, tuple[Service, tuple[int, ...]]] = field(init=False, factory=dict)

    def of(self, node: str) -> NodeLayout:
        """Return the layout of a node. If it was not read, that only has the shares that it should mount."""
        own = self.nodes.get(node.lower())
        return own or NodeLayout().with_shares(
            node, self.infrastructure_guests.services, self.storages.values()
        )

    def identify(self, service: Service) -> tuple[Service, tuple[int, ...]]:
        """Return the service with its addresses resolved, and the IDs of the guests that have them.

        It is cached.
        """
        if service not in self._identified:
            resolved = self.resolve(service)
            self._identified[service] = resolved, tuple(self.infrastructure_guests.guests_at(resolved))
        return self._identified[service]

    def resolve(self, service: Service) -> Service:
        """Return the service with the IP and MAC addresses that the nodes see, or else the recorded ones."""
        nodes = self.nodes.values()
        resolved = frozenset(address for node in nodes for address in node.hosts.get(service.host, ()))
        addresses = service.addresses | resolved
        macs = frozenset(
            node.neighbours[address] for node in nodes for address in addresses & node.neighbours.keys()
        )
        return self.infrastructure_guests.completed(evolve(service, resolved=resolved, macs=macs))
