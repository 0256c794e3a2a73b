"""Volumes and their data. They exist on a storage whether or not a guest names them.

A test declares a guest through its `config`, `lost` and `replicas`, and a backup through `Storage.backups`.
`realize` makes the volumes agree with that. Programs change the volumes, and `describe` then updates those
fields.
"""

import re
from itertools import count

from deploy.lab.cluster.state import ClusterState, Guest, Storage, Volume

DISK = re.compile(r"rootfs|(?:scsi|virtio|sata|ide|efidisk|tpmstate|unused|mp)\d+")
UNITS = {"": 1, "K": 1 << 10, "M": 1 << 20, "G": 1 << 30, "T": 1 << 40}


def read(state: ClusterState, node: str, volid: str) -> str | None:
    """The data of a volume as this node sees it. None: it does not exist there."""
    volume = find(state, node, volid)
    return volume.data if volume else None


def write(state: ClusterState, node: str, volid: str, data: str) -> None:
    """Write to a volume, like its guest. A missing one is created."""
    realize(state)
    overwrite(state, ensure(state, node, volid), data)
    describe(state)


def overwrite(state: ClusterState, volume: Volume, data: str) -> None:
    state.writes.append((owner_of(volume.volid), volume.data, data))
    volume.data = data


def erase(state: ClusterState, node: str, storages: list[str]) -> None:
    """The disk that has held these storages of the node is gone."""
    realize(state)
    for storage in (
        storage for storage in state.storages if storage.storage in storages and not is_shared(storage)
    ):
        for volume in on_storage(state, node, storage.storage):
            free(state, node, volume.volid)
        for backup in [name for name, detail in storage.backup_details.items() if detail.get("node") == node]:
            del storage.backups[backup], storage.backup_details[backup]
    describe(state)
    for guest in (guest for guest in state.guests if guest.node == node and guest.lost):
        guest.status = "stopped"


def realize(state: ClusterState) -> None:
    """A volume that is created here holds the text `data of VOLID`."""
    replicas = _replicas(state)
    for guest in state.guests:
        for key, volid in named(guest).items():
            ensure(state, guest.node, volid, size_of(guest.config[key]))
        for volid in guest.lost:
            free(state, guest.node, volid)
        for volume in replicas.get(guest.vmid, []):
            if volume.node != guest.node and volume.volid not in guest.replicas.get(volume.node, {}):
                free(state, volume.node, volume.volid)
        for node, times in guest.replicas.items():
            for volid, at in times.items():
                _realize_replica(state, guest, node, volid, at)
        for storage in state.storages:
            for backup in (backup for backup in storage.backups if guest_in(backup) == guest.vmid):
                details = storage.backup_details.setdefault(backup, {})
                details.setdefault("config", dict(guest.config))
                details.setdefault("name", guest.name)
                details.setdefault("data", _saved_data(state, guest, details["config"]))
    describe(state)


def describe(state: ClusterState) -> None:
    replicas = _replicas(state)
    for guest in state.guests:
        guest.lost = [volid for volid in named(guest).values() if not find(state, guest.node, volid)]
        guest.replicas = {}
        for volume in replicas.get(guest.vmid, []):
            if volume.node != guest.node:
                guest.replicas.setdefault(volume.node, {})[volume.volid] = max(volume.snapshots.values())


def _replicas(state: ClusterState) -> dict[int, list[Volume]]:
    found: dict[int, list[Volume]] = {}
    for volume in state.volumes.values():
        if volume.snapshots:
            found.setdefault(owner_of(volume.volid), []).append(volume)
    return found


def _realize_replica(state: ClusterState, guest: Guest, node: str, volid: str, at: float) -> None:
    source = find(state, guest.node, volid)
    replica = ensure(state, node, volid, source.size if source else 0)
    if at not in replica.snapshots.values():
        jobs = (job.id for job in state.replication if (job.guest, job.target) == (guest.vmid, node))
        replica.snapshots = {next(jobs, f"{guest.vmid}-0"): at}
    if source and source.is_declared:
        source.snapshots |= replica.snapshots


def _saved_data(state: ClusterState, guest: Guest, config: dict[str, str]) -> dict[str, str]:
    """By the keys of the disks that vzdump includes."""
    saved = {}
    for key, value in config.items():
        volid, *options = value.split(",")
        if key.startswith("mp"):
            is_held = "backup=1" in options and not volid.startswith("/")
        else:
            is_held = not key.startswith("unused") and not {"backup=0", "media=cdrom"} & set(options)
        if DISK.fullmatch(key) and is_held:
            data = read(state, guest.node, volid)
            saved[key] = f"data of {volid}" if data is None else data
    return saved


# --- for programs, which end with `describe` ------------------------------------------------------------


def find(state: ClusterState, node: str, volid: str) -> Volume | None:
    return state.volumes.get(key_of(state, node, volid))


def ensure(state: ClusterState, node: str, volid: str, size: int = 0) -> Volume:
    new = Volume(volid=volid, node=_place(state, node, volid), data=f"data of {volid}", size=size or 1 << 30)
    return state.volumes.setdefault(key_of(state, node, volid), new)


def put(state: ClusterState, node: str, volid: str, data: str, size: int) -> Volume:
    volume = Volume(volid=volid, node=_place(state, node, volid), data=data, size=size, is_declared=False)
    state.volumes[key_of(state, node, volid)] = volume
    return volume


def free(state: ClusterState, node: str, volid: str) -> None:
    state.volumes.pop(key_of(state, node, volid), None)


def free_name(state: ClusterState, node: str, storage: Storage, guest: Guest, size: int) -> str:
    """The ID for a new volume, with the lowest number that this storage does not have."""
    own = " ".join(volume.volid for volume in on_storage(state, node, storage.storage))
    taken = re.findall(rf"-{guest.vmid}-disk-(\d+)", own)
    name = f"{guest.vmid}-disk-{next(number for number in count() if str(number) not in taken)}"
    if not has_files(storage):
        kind = "subvol" if (guest.type, storage.type) == ("lxc", "zfspool") else "vm"
        return f"{storage.storage}:{kind}-{name}"
    file = f"subvol-{name}.subvol" if guest.type == "lxc" and not size else f"vm-{name}.raw"
    return f"{storage.storage}:{guest.vmid}/{file}"


def on_storage(state: ClusterState, node: str, storage: str) -> list[Volume]:
    start = key_of(state, node, f"{storage}:")
    return [state.volumes[key] for key in sorted(state.volumes) if key.startswith(start)]


def owned_by(state: ClusterState, node: str, vmid: int) -> list[Volume]:
    return [
        volume
        for volume in state.volumes.values()
        if volume.node in (node, "") and owner_of(volume.volid) == vmid
    ]


def key_of(state: ClusterState, node: str, volid: str) -> str:
    return f"{_place(state, node, volid)} {volid}"


def _place(state: ClusterState, node: str, volid: str) -> str:
    return "" if is_shared(storage_of(state, volid)) else node


def storage_of(state: ClusterState, volid: str) -> Storage:
    """Return the storage of a volume. A storage that the test has not defined is a local directory."""
    name = volid.partition(":")[0]
    return next((storage for storage in state.storages if storage.storage == name), Storage(storage=name))


def is_shared(storage: Storage) -> bool:
    return storage.shared and storage.type != "dir"  # Marking a directory does not share it.


def has_files(storage: Storage) -> bool:
    return storage.type in ("dir", "nfs", "cifs", "cephfs", "btrfs")


def named(guest: Guest) -> dict[str, str]:
    """Its volume IDs by their keys, without paths and empty drives."""
    found = {key: value.partition(",")[0] for key, value in guest.config.items() if DISK.fullmatch(key)}
    return {key: volid for key, volid in found.items() if re.match(r"[\w.-]+:", volid)}


def owner_of(volid: str) -> int:
    """Return the ID of the guest that owns the volume, or 0 if it is not a guest's disk."""
    found = re.search(r"[:/](?:vm|subvol|base|basevol)-(\d+)-[^/]+$", volid)
    return int(found[1]) if found else 0


def guest_in(backup: str) -> int:
    found = re.search(r"(?:-qemu-|-lxc-|/vm/|/ct/)(\d+)", backup)
    return int(found[1]) if found else 0


def size_of(options: str) -> int:
    found = re.search(r"size=(\d+)([KMGT]?)", options)
    return int(found[1]) * UNITS[found[2]] if found else 0
