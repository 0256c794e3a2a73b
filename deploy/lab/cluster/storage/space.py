"""The space of storages.

On ZFS, each volume takes space, also a replica or a renamed one, and the storages of one pool share it.
Elsewhere only a restore takes space. `Storage.free` accounts for the volumes that exist when a test sets it.
"""

from typing import Any

from deploy.lab.cluster.state import ClusterState, Storage, Volume
from deploy.lab.cluster.storage import contents
from deploy.lab.cluster.storage.node_offer import definition

EXT4_USABLE = 0.92
"""The share of an image that an unprivileged container can fill."""


def free(state: ClusterState, node: str, storage: Storage) -> int:
    return max(balance(state, node, storage), 0)


def balance(state: ClusterState, node: str, storage: Storage) -> int:
    """Return the free bytes of a storage. They are negative if its volumes do not fit."""
    in_pool = _taken_in_pool(state, node, storage)
    if node not in storage.free:
        return storage.size - in_pool
    counted = storage.counted.get(node, in_pool) if storage.type == "zfspool" else 0
    return storage.free[node] + counted - in_pool


def total(state: ClusterState, node: str, storage: Storage) -> int:
    """Return the size that Proxmox VE shows. It lacks what other storages take of the same ZFS pool."""
    return storage.size - _taken_in_pool(state, node, storage) + _taken_in_storage(state, node, storage)


def taken(storage: Storage, volume: Volume) -> int:
    """Return the bytes that a volume takes of its storage. An empty one takes none."""
    return volume.restored_bytes or (volume.size if storage.type == "zfspool" and volume.data else 0)


def pool_of(storage: Storage) -> str:
    """Return the name of its ZFS pool, or an empty string for another type."""
    return str(definition(storage)["pool"]).partition("/")[0] if storage.type == "zfspool" else ""


def note_declared(before: ClusterState, after: ClusterState) -> None:
    """Record which bytes each new value of `Storage.free` accounts for."""
    earlier = {storage.storage: storage.free for storage in before.storages}
    for storage in filter(pool_of, after.storages):
        for node, declared in storage.free.items():
            if node not in storage.counted or earlier.get(storage.storage, {}).get(node) != declared:
                storage.counted[node] = _taken_in_pool(after, node, storage)


def _taken_in_pool(state: ClusterState, node: str, storage: Storage) -> int:
    pool = pool_of(storage)
    storages = [other for other in state.storages if pool_of(other) == pool] if pool else [storage]
    return sum(_taken_in_storage(state, node, other) for other in storages)


def _taken_in_storage(state: ClusterState, node: str, storage: Storage) -> int:
    return sum(taken(storage, volume) for volume in contents.on_storage(state, node, storage.storage))


def status(state: ClusterState, node: str, storage: Storage) -> dict[str, int]:
    """Return the bytes in a row of GET /nodes/NODE/storage."""
    size = total(state, node, storage)
    available = free(state, node, storage)
    return {"total": size, "used": size - available, "avail": available}


def listed(state: ClusterState, node: str, storage: Storage) -> dict[str, Any]:
    """Return a row of GET /nodes/NODE/storage, which also lists the storages of other nodes."""
    is_enabled = node in (storage.nodes or [node]) and storage.options.get("disable") in (None, "0")
    is_active = is_enabled and state.serves(storage) and state.can_use(node, storage)
    row = {"storage": storage.storage, "type": storage.type, "shared": int(storage.shared)}
    return row | {"enabled": int(is_enabled), "active": int(is_active)}


def used(backup: dict[str, Any], key: str) -> int:
    """Return the uncompressed bytes of a volume in a backup. Unless `used` has them, it is half full."""
    return int(backup.get("used", {}).get(key, contents.size_of(backup["config"].get(key, "")) // 2))


def listed_size(volid: str, backup: dict[str, Any]) -> int:
    """Return the size of a backup in the content of its storage."""
    data = sum(used(backup, key) for key in backup.get("data", ()))
    return int(backup.get("size", (data // 2 if volid.endswith(".zst") else data) or 1 << 20))


def fill(state: ClusterState, node: str, volume: Volume, count: int, *, has_files: bool = False) -> bool:
    """Write `count` bytes to a new volume. Returns whether they fit into it and its storage."""
    storage = contents.storage_of(state, volume.volid)
    if "subvol-" in volume.volid:
        count = min(count, volume.size or count)  # It compresses them as well as the original did.
    elif has_files and count > volume.size * EXT4_USABLE:
        return False
    needed = volume.size if storage.type == "lvm" else count
    if needed > max(balance(state, node, storage) + taken(storage, volume), 0):
        return False
    volume.restored_bytes = needed
    return True
