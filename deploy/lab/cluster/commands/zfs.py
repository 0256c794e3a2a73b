"""The datasets and replication snapshots that `zfs` lists and renames (OpenZFS 2.3)."""

import re
import zlib
from collections.abc import Iterator

from deploy.lab.cluster.commands.guest_command import Refused, changing
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Storage, Volume
from deploy.lab.cluster.storage import contents, space
from deploy.lab.cluster.storage.node_offer import definition


def zfs(machine: Machine, words: list[str]) -> int:
    """A snapshot that was renamed is no longer listed."""
    node = machine.read().hostname
    if words[0] == "rename":
        with changing(machine) as state:
            _rename_snapshot(state, node, words[-2])
        return 0
    state = cluster_of(machine).read()
    columns = words[words.index("-o") + 1].split(",")
    pools = [storage for storage in state.storages if "-d" not in words or _pool(storage) == words[-1]]
    if "-d" in words and not any(node in (storage.nodes or [node]) for storage in pools):
        raise Refused(f"cannot open '{words[-1]}': dataset does not exist")
    for storage in pools:
        for row in _rows(state, node, storage):
            if ("snapshot" if "@" in str(row["name"]) else "filesystem") in words[words.index("-t") + 1]:
                print(*(row[column] for column in columns), sep="\t")
    return 0


def _rows(state: ClusterState, node: str, storage: Storage) -> Iterator[dict[str, object]]:
    """Yield each dataset, and then its snapshots from the oldest."""
    for volume in contents.on_storage(state, node, storage.storage):
        name = _dataset(storage, volume)
        written = volume.size
        if volume.snapshots and volume.data == (volume.snapshot_data or f"data of {volume.volid}"):
            written = 0
        logical = volume.logical_bytes or volume.size // 2
        used = space.taken(storage, volume)
        yield {"name": name, "guid": 1, "written": written, "used": used, "logicalreferenced": logical}
        for snapshot in volume.foreign_snapshots:
            yield {
                "name": f"{name}@{snapshot}",
                "guid": zlib.crc32(snapshot.encode()),
                "written": 0,
                "used": 0,
            }
        for job, at in sorted(volume.snapshots.items(), key=lambda snapshot: snapshot[1]):
            guid = zlib.crc32(f"{job} {at}".encode())
            yield {"name": f"{name}@__replicate_{job}_{int(at)}__", "guid": guid, "written": 4096, "used": 0}


def _rename_snapshot(state: ClusterState, node: str, snapshot: str) -> None:
    [(dataset, job)] = re.findall(r"(.+)@__replicate_([\d-]+)_", snapshot)
    for storage in state.storages:
        for volume in contents.on_storage(state, node, storage.storage):
            if _dataset(storage, volume) == dataset and job in volume.snapshots:
                del volume.snapshots[job]
                volume.is_declared = False
                return
    raise Refused(f"cannot open '{snapshot}': dataset does not exist")


def _pool(storage: Storage) -> str:
    return str(definition(storage).get("pool"))


def _dataset(storage: Storage, volume: Volume) -> str:
    return f"{_pool(storage)}/{volume.volid.partition(':')[2]}"
