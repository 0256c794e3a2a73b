"""The space that a restore takes. `Storage.free` already accounts for all other volumes."""

from typing import Any

from deploy.lab.cluster import contents
from deploy.lab.cluster.state import ClusterState, Storage, Volume

EXT4_USABLE = 0.92
"""The share of an image that an unprivileged container can fill."""


def free(state: ClusterState, node: str, storage: Storage) -> int:
    restored = sum(volume.restored_bytes for volume in contents.on_storage(state, node, storage.storage))
    return max(storage.free.get(node, storage.size) - restored, 0)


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
    taken = volume.size if storage.type == "lvm" else count
    if taken > free(state, node, storage):
        return False
    volume.restored_bytes = taken
    return True
