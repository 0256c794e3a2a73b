"""What replication and migration do to volumes (pve-guest-common 6.0, Replication.pm; pve-storage 9.1)."""

from collections import Counter
from pathlib import Path

from deploy.lab.cluster.state import ClusterState, Guest, ReplicationJob
from deploy.lab.cluster.storage import contents, space
from deploy.lab.cluster.storage.node_offer import definition


def job_to(state: ClusterState, guest: Guest, target: str) -> ReplicationJob | None:
    """Return the guest's replication job to `target`, or None. A migration runs it even if disabled."""
    return next((job for job in state.replication if (job.guest, job.target) == (guest.vmid, target)), None)


def replicated(state: ClusterState, guest: Guest) -> list[str]:
    return [
        volid
        for key, volid in _local(state, guest).items()
        if contents.storage_of(state, volid).type == "zfspool"
        and {"replicate=0", "media=cdrom"}.isdisjoint(guest.config[key].split(","))
    ]


def replication_problem(state: ClusterState, guest: Guest, target: str) -> str:
    for volid in replicated(state, guest):
        source, copy = (contents.find(state, node, volid) for node in (guest.node, target))
        if source is None:
            return f"zfs error: cannot open '{volid}': dataset does not exist"
        if copy and not source.snapshots.items() & copy.snapshots.items():
            return f"No common base snapshot on volume(s) {volid}"
    needed = missing_bytes(state, guest, target)
    for volid in replicated(state, guest):
        storage = contents.storage_of(state, volid)
        if needed[space.pool_of(storage)] > space.free(state, target, storage):
            return "cannot receive new filesystem stream: out of space"
    return ""


def missing_bytes(state: ClusterState, guest: Guest, target: str) -> Counter[str]:
    """Return what the next run of a job to this node copies in full, by pool."""
    needed = Counter[str]()
    for volid in replicated(state, guest):
        storage = contents.storage_of(state, volid)
        source = contents.find(state, guest.node, volid)
        if source and not contents.find(state, target, volid):
            needed[space.pool_of(storage)] += space.taken(storage, source)
    return needed


def replicate(state: ClusterState, guest: Guest, job: ReplicationJob, now: float) -> str:
    """The target loses what was written there, and each replica that the guest no longer names.

    Returns the problem, if there is one. Those replicas are deleted even then.
    """
    wanted = replicated(state, guest)
    for copy in contents.owned_by(state, job.target, guest.vmid):
        if job.id in copy.snapshots and copy.volid not in wanted:
            contents.free(state, job.target, copy.volid)
    if problem := replication_problem(state, guest, job.target):
        return problem
    for volid in wanted:
        source = contents.ensure(state, guest.node, volid)
        source.snapshots[job.id] = now
        source.is_declared = False
        copy = contents.put(state, job.target, volid, source.data, source.size)
        copy.snapshots = dict(source.snapshots)
        copy.restored_bytes = source.restored_bytes
        copy.snapshot_data = source.snapshot_data = source.data
    job.has_state = True
    return ""


def migration_problem(state: ClusterState, guest: Guest, target: str) -> str:
    if missing := [volid for volid in _local(state, guest).values() if volid in guest.lost]:
        return f"Problem found while scanning volumes - volume '{missing[0]}' does not exist"
    for volid in _local(state, guest).values():
        if "-cloudinit" in volid and contents.find(state, target, volid):
            return f"storage migration for '{volid}' failed - volume already exists"
    return replication_problem(state, guest, target) if job_to(state, guest, target) else ""


def failed_import(state: ClusterState, guest: Guest, target: str) -> str:
    """If a directory cannot create a file, `volume_import` frees the name that it was asked for.

    A test causes that with a dangling link in the place of the new file. Returns the error.
    """
    for volid in _local(state, guest).values():
        storage = contents.storage_of(state, volid)
        root = state.nodes[target].root
        if storage.type != "dir" or root is None:
            continue
        is_taken = contents.find(state, target, volid)
        name = contents.free_name(state, target, storage, guest, 1) if is_taken else volid
        file = Path(f"{root}{definition(storage)['path']}/images/{name.partition(':')[2]}")
        if file.is_symlink():
            file.unlink()
            contents.free(state, target, volid)
            return f"unable to create image: Could not create '{file}': No such file or directory"
    return ""


def migrate(state: ClusterState, guest: Guest, target: str, now: float) -> None:
    """A replicated volume also stays where it was. Another one gets a new name if its own is taken."""
    if job := job_to(state, guest, target):
        replicate(state, guest, job, now)
    for key, volid in _local(state, guest).items():
        source = contents.find(state, guest.node, volid)
        if source is None or (job and volid in replicated(state, guest)):
            continue
        name = volid
        if contents.find(state, target, volid):
            name = contents.free_name(state, target, contents.storage_of(state, volid), guest, source.size)
        copy = contents.put(state, target, name, source.data, source.size)
        copy.snapshots = source.snapshots
        is_live = guest.type == "qemu" and guest.status != "stopped"  # QEMU copies only the present data.
        copy.foreign_snapshots = [] if is_live else source.foreign_snapshots
        copy.snapshot_data = source.snapshot_data
        contents.free(state, guest.node, volid)
        guest.config[key] = guest.config[key].replace(volid, name)


def move_volume(state: ClusterState, guest: Guest, key: str, storage: str, node: str) -> None:
    """Move a guest's volume to a free name on that storage of `node`. The source is deleted."""
    volid = contents.named(guest)[key]
    source = contents.ensure(state, guest.node, volid)
    name = contents.free_name(state, node, contents.storage_of(state, storage), guest, source.size)
    contents.put(state, node, name, source.data, source.size).restored_bytes = source.restored_bytes
    contents.free(state, guest.node, volid)
    guest.config[key] = guest.config[key].replace(volid, name)


def mapped(state: ClusterState, guest: Guest, storages: dict[str, str]) -> dict[str, str]:
    """By key, the new storage of each local volume for which a migration names one."""
    now = {key: volid.partition(":")[0] for key, volid in _local(state, guest).items()}
    return {key: storages[name] for key, name in now.items() if name in storages}


def _local(state: ClusterState, guest: Guest) -> dict[str, str]:
    return {
        key: volid
        for key, volid in contents.named(guest).items()
        if contents.owner_of(volid) and not contents.storage_of(state, volid).shared
    }
