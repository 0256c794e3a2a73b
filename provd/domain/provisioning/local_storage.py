"""The storage that the installer creates for guests, and how a node gets it back after its join.

A join replaces the new system's list of storages with that of the cluster.
"""

import shlex
from collections.abc import Iterable, Sequence

from attrs import frozen

from provd.domain.cluster.cluster import Storage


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

    def is_defined_by(self, storage: Storage) -> bool:
        """Whether an entry of the cluster means this storage, whatever its name."""
        return storage.kind == self.kind and (storage.pool or storage.path).rstrip("/") == self.place


_GUESTS = ("--content", "images,rootdir")
_SUBVOLUME = "/var/lib/pve/local-btrfs"

LOCAL_STORAGES = {
    "lvm": LocalStorage(
        "local-lvm", "lvmthin", "pve", ("--vgname", "pve", "--thinpool", "data", *_GUESTS), "lvs pve/data"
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
    if all(storage.shared or {"images", "rootdir"}.isdisjoint(storage.content) for storage in storages):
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
    """Return the installer's storages of other file systems that the cluster expects on `node`."""
    others = [local for local in LOCAL_STORAGES.values() if local != own]
    enabled = (storage for storage in storages if storage.is_on(node) and not storage.disabled)
    return [storage for storage in enabled if any(local.is_defined_by(storage) for local in others)]


def _with_nodes(storage: Storage, nodes: Iterable[str]) -> StorageChange:
    return StorageChange(
        storage.id, shlex.join(["pvesm", "set", storage.id, "--nodes", ",".join(sorted(nodes))])
    )
