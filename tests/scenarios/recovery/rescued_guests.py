"""Guests with the volumes and devices that a rescue leaves behind."""

from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.state import Guest, ReplicationJob, Storage
from deploy.lab.cluster.storage import contents
from deploy.lab.runtime import true_time
from scenarios.recovery.guest_tasks import guest

ROOT = "fast:vm-102-disk-0"
PHOTOS = "fast:vm-102-disk-1"
DISK = "pool:vm-103-disk-0"
FILMS = "/mnt/pve/media/films,mp=/films"


def add_guests(state):
    """102 is a file server with a backup. 103 has a replica. 104 runs on pve1, with its disk on 102."""
    backups = {"nas:backup/vzdump-lxc-102-2026_01_01-03_00_00.tar.zst": true_time() - 3600}
    media = {"server": "192.0.2.60", "path": "/mnt/pve/media"}
    state.storages += [
        Storage(storage="fast", type="lvmthin", content="images,rootdir", nodes=["pve3"]),
        Storage(storage="slow", type="lvmthin", content="images,rootdir", nodes=["pve1", "pve2"]),
        Storage(storage="pool", type="zfspool", content="images"),
        Storage(storage="nas", type="nfs", content="backup", shared=True, backups=backups),
        Storage(storage="files", type="nfs", content="images", shared=True, options={"server": "192.0.2.50"}),
        Storage(storage="media", type="nfs", content="rootdir", shared=True, options=media),
    ]
    config = {"scsi0": DISK, "usb0": "host=1a86:7523"}
    replicas = {"pve2": {DISK: true_time() - 300}}
    state.guests += [
        server(
            102, "files", "pve3", "192.0.2.50", rootfs=f"{ROOT},size=1G", mp0=f"{PHOTOS},mp=/photos,size=1G"
        ),
        Guest(vmid=103, node="pve3", config=config, replicas=replicas),
        Guest(vmid=104, node="pve1", config={"scsi0": "files:vm-104-disk-0"}),
        Guest(vmid=105, node="pve3", type="lxc", config={"rootfs": "media:vm-105-disk-0", "mp0": FILMS}),
    ]
    state.replication.append(ReplicationJob(id="103-0", guest=103, source="pve3", target="pve2"))
    for volume in (ROOT, PHOTOS, DISK):
        contents.write(state, "pve3", volume, "newer")


def data(world, vmid):
    found = guest(world, vmid)
    state = world.cluster.read()
    assert found.node == "pve3"
    assert found.status == "running"
    return {key: contents.read(state, "pve3", volume) for key, volume in contents.named(found).items()}
