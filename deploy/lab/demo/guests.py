"""The guests of the demo. Only `test` has no copy.

pve3 has no container and no replica, so that its rebuild needs no further option.
"""

import time

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands import backup_jobs, backups
from deploy.lab.cluster.state import ClusterState, Guest, HaResource, ReplicationJob, Storage
from deploy.lab.cluster.storage import contents
from deploy.lab.demo.steps import MORTAL

DISKS = {
    100: "nas:100/vm-100-disk-0.raw,size=8G",
    101: "local-lvm:vm-101-disk-0,size=64G",
    102: "local-lvm:vm-102-disk-0,size=32G",
    103: "local-lvm:vm-103-disk-0,size=32G",
    110: "nas:110/vm-110-disk-0.raw,size=8G",
    111: "nas:111/vm-111-disk-0.raw,size=16G",
    112: "local-lvm:vm-112-disk-0,size=64G",
    113: "local-lvm:vm-113-disk-0,size=8G",
}
FORGOTTEN = 113
BACKUP_AGE = 9 * 3600


def add(cluster: Cluster) -> None:
    """The cluster needs the guests and storages of `homelab.add_life`."""
    with cluster.edit() as state:
        state.guests.append(Guest(vmid=103, node="pve2", name="home-assistant"))
        for vmid, name in enumerate(("proxy", "wiki", "photos", "test"), 110):
            state.guests.append(Guest(vmid=vmid, node=MORTAL, name=name))
        for guest in state.guests:
            guest.mac = f"BC:24:11:00:00:{guest.vmid:02X}"
            guest.config = {"rootfs" if guest.type == "lxc" else "scsi0": DISKS[guest.vmid], "onboot": "1"}
        state.ha_resources.append(HaResource(sid="vm:110", node=MORTAL))
    _select(cluster)


def add_replicated(cluster: Cluster) -> None:
    disk = "local-zfs:vm-114-disk-0"
    with cluster.edit() as state:
        state.storages.append(Storage(storage="local-zfs", type="zfspool"))
        mail = Guest(vmid=114, node=MORTAL, name="mail", config={"scsi0": f"{disk},size=8G", "onboot": "1"})
        mail.replicas = {"pve2": {disk: time.time() - 300}}
        state.guests.append(mail)
        state.replication.append(ReplicationJob(id="114-0", guest=114, source=MORTAL, target="pve2"))
        _add_backup(state, mail, BACKUP_AGE)
    _select(cluster)


def _select(cluster: Cluster) -> None:
    vmids = ",".join(str(guest.vmid) for guest in cluster.read().guests if guest.vmid != FORGOTTEN)
    job = {"schedule": "03:00", "enabled": "1", "storage": "nas", "vmid": vmids}
    backup_jobs.write(cluster.pve, {"nightly": job})


def back_up(cluster: Cluster) -> None:
    """Make last night's backups. Simulated jobs never run, and a lab may resume after weeks."""
    vmids = _selected(cluster)
    with cluster.edit() as state:
        for guest in (guest for guest in state.guests if str(guest.vmid) in vmids and not guest.lost):
            _add_backup(state, guest, BACKUP_AGE)


def without_job(cluster: Cluster) -> str:
    """Return the name of the guest that the backup job leaves out, if it runs, or else an empty string."""
    if str(FORGOTTEN) in _selected(cluster):
        return ""
    running = (guest for guest in cluster.read().guests if guest.status == "running")
    return next((f"VM {guest.vmid} ({guest.name})" for guest in running if guest.vmid == FORGOTTEN), "")


def close_gap(cluster: Cluster) -> None:
    """Add that guest to the job and back it up now, as the forecast advises its owner to do in Proxmox VE."""
    with cluster.edit() as state:
        _add_backup(state, next(guest for guest in state.guests if guest.vmid == FORGOTTEN), age=0)
    jobs = backup_jobs.read(cluster.pve)
    jobs["nightly"]["vmid"] += f",{FORGOTTEN}"
    backup_jobs.write(cluster.pve, jobs)


def _selected(cluster: Cluster) -> list[str]:
    return backup_jobs.read(cluster.pve).get("nightly", {}).get("vmid", "").split(",")


def _add_backup(state: ClusterState, guest: Guest, age: float) -> None:
    backups.add(contents.storage_of(state, "nas"), guest, time.time() - age, is_compressed=True)


def is_gone(state: ClusterState, guest: Guest) -> bool:
    """Whether it has lost a disk, and has no copy."""
    saved = {contents.guest_in(backup) for storage in state.storages for backup in storage.backups}
    return bool(guest.lost) and not guest.replicas and guest.vmid not in saved


def set_up_again(cluster: Cluster) -> None:
    """Give the guests that are gone a new system, as their owner would in Proxmox VE."""
    with cluster.edit() as state:
        for guest in (guest for guest in state.guests if is_gone(state, guest)):
            for volid in list(guest.lost):
                contents.write(state, guest.node, volid, "a new system")
            guest.status = "running"
