"""The storage that the installer creates for guests, and how a node gets it back after its join.

A join replaces the new system's list of storages with that of the cluster.
"""

import shlex
from collections.abc import Iterable, Sequence

from attrs import frozen

from provd.domain.cluster.cluster import Storage
from provd.domain.cluster.storage_content import takes_disks_of


@frozen
class LocalStorage:
    id: str
    kind: str
    place: str
    """Its volume group, dataset or directory."""
    options: tuple[str, ...]
    """The installer's settings, as options of `pvesm add`."""
    probe: str
    """A command that fails if the system has no place for it."""
    thinpool: str = ""

    def is_defined_by(self, storage: Storage) -> bool:
        """Whether an entry of the cluster means this storage, whatever its name."""
        return self.has_place_of(storage) and storage.thinpool == self.thinpool

    def has_place_of(self, storage: Storage) -> bool:
        """Whether an entry of the cluster has this kind and place. It may still mean another thin pool."""
        return storage.kind == self.kind and (storage.pool or storage.path).rstrip("/") == self.place


_GUESTS = ("--content", "images,rootdir")
_SUBVOLUME = "/var/lib/pve/local-btrfs"

LOCAL_STORAGES = {
    "lvm": LocalStorage(
        "local-lvm",
        "lvmthin",
        "pve",
        ("--vgname", "pve", "--thinpool", "data", *_GUESTS),
        "lvs pve/data",
        thinpool="data",
    ),
    "zfs": LocalStorage(
        "local-zfs",
        "zfspool",
        "rpool/data",
        ("--pool", "rpool/data", "--sparse", "1", *_GUESTS),
        "zfs list rpool/data",
    ),
    # Proxmox VE creates a missing directory.
    "btrfs": LocalStorage(
        "local-btrfs",
        "btrfs",
        _SUBVOLUME,
        ("--path", _SUBVOLUME, "--content", "iso,vztmpl,backup,images,rootdir"),
        "true",
    ),
}
"""By the kind of file system."""


@frozen
class StorageChange:
    id: str
    command: str


def addition(own: LocalStorage, node: str, storages: Sequence[Storage]) -> StorageChange | None:
    """Return the change that gives `node` its storage, given those of the cluster.

    None if it has it already, the owner has disabled it, or the cluster has no local storage for guests.
    """
    # A second entry for the same place would show each volume under two names.
    if entries := [storage for storage in storages if own.is_defined_by(storage)]:
        entry = min(entries, key=lambda storage: (storage.disabled, storage.id != own.id, storage.id))
        if entry.disabled or any(storage.is_on(node) for storage in entries):
            return None
        return _with_nodes(entry, [*entry.nodes, node])
    if all(storage.shared or not _takes_guests(storage) for storage in storages):
        return None
    name = f"{own.id}-{node.lower()}" if any(storage.id == own.id for storage in storages) else own.id
    return StorageChange(name, shlex.join(["pvesm", "add", own.kind, name, *own.options, "--nodes", node]))


def restriction(storage: Storage, node: str, nodes: Iterable[str]) -> StorageChange:
    """Return the change that takes `storage` away from `node`, in a cluster of these `nodes`."""
    if others := [name for name in storage.nodes or nodes if name.lower() != node.lower()]:
        return _with_nodes(storage, others)
    # An empty list would mean all nodes.
    return StorageChange(storage.id, shlex.join(["pvesm", "set", storage.id, "--disable", "1"]))


def of_other_systems(own: LocalStorage, node: str, storages: Iterable[Storage]) -> list[Storage]:
    """Return the storages that the cluster expects on the system disk of `node`, which lacks them.

    They are the installer's storages of other file systems, and other thin pools in its volume group.
    """
    enabled = (storage for storage in storages if storage.is_on(node) and not storage.disabled)
    others = (storage for storage in enabled if not own.is_defined_by(storage))
    installers = LOCAL_STORAGES.values()
    return [storage for storage in others if any(local.has_place_of(storage) for local in installers)]


def _takes_guests(storage: Storage) -> bool:
    return any(takes_disks_of(kind, ",".join(storage.content)) for kind in ("qemu", "lxc"))


def _with_nodes(storage: Storage, nodes: Iterable[str]) -> StorageChange:
    return StorageChange(
        storage.id, shlex.join(["pvesm", "set", storage.id, "--nodes", ",".join(sorted(nodes))])
    )
