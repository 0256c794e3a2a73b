"""Storages and their content, and `pvesm` (pve-storage 9.1)."""

import re
from pathlib import Path
from typing import Any

from attrs import evolve

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands import backups
from deploy.lab.cluster.commands.guest_command import Refused, changing, find_storage, split
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Storage, Volume
from deploy.lab.cluster.storage import contents, space, volume_files
from deploy.lab.cluster.storage.node_offer import definition, digest

SYSTEM_DISK = {"pve", "rpool", "var"}
"""Its volume group, its pool, and the top directory of its storages."""


def content(state: ClusterState, node: str, storage: Storage) -> list[dict[str, Any]]:
    """The response of GET /nodes/NODE/storage/STORAGE/content."""
    return [
        *(_volume_row(state, volume) for volume in contents.on_storage(state, node, storage.storage)),
        *(
            _backup_row(volid, backups.listed_time(state, node, storage, volid), details)
            for volid, details in backups.visible(storage, node).items()
        ),
    ]


def _volume_row(state: ClusterState, volume: Volume) -> dict[str, Any]:
    if not (vmid := contents.owner_of(volume.volid)):
        return {"content": "iso", "format": "iso", "size": volume.size, "volid": volume.volid}
    is_container = any((guest.vmid, guest.type) == (vmid, "lxc") for guest in state.guests)
    return {
        "content": "rootdir" if is_container else "images",
        "format": "subvol" if "subvol-" in volume.volid else "raw",
        "size": volume.size,
        "vmid": vmid,
        "volid": volume.volid,
    }


def _backup_row(volume: str, at: float, details: dict[str, Any]) -> dict[str, Any]:
    verified = {"verification": {"state": details["state"]}} if "state" in details else {}
    return {
        "content": "backup",
        "ctime": int(at),
        "format": volume.partition(".")[2] or f"pbs-{volume.split('/')[1]}",
        **({"notes": details["notes"]} if "notes" in details else {}),
        "size": space.listed_size(volume, details),
        **verified,
        "vmid": contents.guest_in(volume),
        "volid": volume,
    }


def erase(machine: Machine, names: set[str]) -> None:
    """The machine loses its storages in the pools, volume groups and top directories with these names."""
    if _has_cluster(machine):
        with cluster_of(machine).edit() as state:
            if (storages := _storages_in(state, machine, names)) is not None:
                contents.erase(state, machine.read().hostname, storages)


def has_guests(machine: Machine, names: set[str]) -> bool:
    """Whether the machine has volumes of guests in the pools and volume groups with these names."""
    if not _has_cluster(machine):
        return False
    state = cluster_of(machine).read()
    return any(
        contents.owner_of(volume.volid)
        for storage in _storages_in(state, machine, names) or ()
        for volume in contents.on_storage(state, machine.read().hostname, storage)
    )


def _has_cluster(machine: Machine) -> bool:
    return machine.document.exists() and Cluster(Path(machine.read().cluster_dir)).document.exists()


def _storages_in(state: ClusterState, machine: Machine, names: set[str]) -> list[str] | None:
    """Return the storages in the places with these names. None if another machine has become its node."""
    node = machine.read().hostname
    if node in state.nodes and state.nodes[node].root not in (None, str(machine.root.resolve())):
        return None
    rows = map(definition, state.storages)
    places = {row["storage"]: row.get("pool") or row.get("vgname") or row.get("path", "")[1:] for row in rows}
    return [name for name, place in places.items() if place.split("/")[0] in names]


def rename_script(machine: Machine, words: list[str]) -> int:
    """`PVE::Storage::rename_volume`. It does not ask whether a guest uses the volume."""
    node = machine.read().hostname
    (_, old, file, *_) = words[words.index("--") + 1 :]
    new = re.sub(r"[^:/]+$", file, old)
    with changing(machine) as state:
        if contents.find(state, node, new):
            raise Refused(f"target volume '{file}' already exists")
        if (volume := contents.find(state, node, old)) is None:
            raise Refused(f"rename '{old}' to '{new}' failed - No such file or directory")
        state.volumes[contents.key_of(state, node, new)] = evolve(volume, volid=new, is_declared=False)
        contents.free(state, node, old)
    return 0


def _configure(storage: Storage, options: dict[str, str]) -> None:
    if "nodes" in options:
        storage.nodes = options.pop("nodes").replace(",", " ").split()
    storage.content = options.pop("content", storage.content)
    storage.options |= options


def pvesm(machine: Machine, words: list[str]) -> int:
    """Other verbs than these do nothing."""
    (arguments, options) = split(words)
    node = machine.read().hostname
    cluster = cluster_of(machine)
    match arguments:
        case ["list", name]:
            state = cluster.read()
            rows = content(state, node, find_storage(state, node, name))
            print("Volid Format Type Size VMID")
            for row in rows:
                if all(str(row.get(key)) == value for key, value in options.items()):
                    print(*(row.get(key, "") for key in ("volid", "format", "content", "size", "vmid")))
        case ["status"] if "storage" in options:
            storage = find_storage(state := cluster.read(), node, options["storage"])
            total = space.total(state, node, storage) >> 10
            free = space.free(state, node, storage) >> 10
            status = "active"
            point = storage.options.get("is_mountpoint", "")
            if point.startswith("/") and f" {point} " not in machine.path("/proc/mounts").read_text():
                status = "inactive"
                print(f"directory is expected to be a mount point but is not mounted: '{point}'")
            print("Name Type Status Total Used Available %")
            print(storage.storage, storage.type, status, total, total - free, free, f"{1 - free / total:.2%}")
        case ["add", kind, name]:
            with changing(machine) as state:
                if any(storage.storage == name for storage in state.storages):
                    raise Refused(f"create storage failed: storage ID '{name}' already defined")
                if options.get("server") in state.faults.only_nfs4 and "vers=4" not in options.get(
                    "options", ""
                ):
                    raise Refused(f"create storage failed: storage '{name}' is not online")
                state.storages.append(Storage(storage=name, type=kind, shared=kind == "nfs"))
                _configure(state.storages[-1], options)
        case ["set", name]:
            with changing(machine) as state:
                if not (named := [storage for storage in state.storages if storage.storage == name]):
                    raise Refused(f"update storage failed: storage '{name}' does not exist")
                if options.pop("digest", None) not in (None, digest(state)):
                    raise Refused("update storage failed: detected modified configuration")
                _configure(named[0], options)
        case ["remove", name]:
            with changing(machine) as state:
                state.storages = [storage for storage in state.storages if storage.storage != name]
        case ["extractconfig", backup]:
            print(backups.extract_config(cluster.read(), node, backup))
        case ["path", volid]:
            state = cluster.read()
            print(volume_files.expose(cluster.volumes, state, contents.key_of(state, node, volid)))
        case ["alloc", name, vmid, file, size]:
            with changing(machine) as state:
                has_files = contents.has_files(find_storage(state, node, name))
                volid = f"{name}:{vmid}/{file}" if has_files else f"{name}:{file}"
                if contents.find(state, node, volid):
                    raise Refused(f"disk image '{volid}' already exists")
                contents.put(state, node, volid, "", contents.size_of(f"size={size}K"))
            print(f"successfully created '{volid}'")
        case ["free", volid]:  # It does not ask whether a guest uses the volume.
            with changing(machine) as state:
                storage = find_storage(state, node, volid.partition(":")[0])
                contents.free(state, node, volid)
                if volid in backups.visible(storage, node):
                    del storage.backups[volid]
                    storage.backup_details.pop(volid, None)
    return 0
