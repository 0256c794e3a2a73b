"""The guests of a dead node that need attention, and orders for them."""

from contextlib import asynccontextmanager

from deploy.lab.cluster.state import Guest, ReplicationJob, Storage
from deploy.lab.runtime import true_time
from scenarios.cluster.clusters import cluster_with

PATH = "/api/hosts/1/guests"
CONFIGS = {
    100: {"scsi0": "nas:vm-100-disk-0"},
    101: {"scsi0": "pool:vm-101-disk-0", "scsi1": "pool:vm-101-disk-1,replicate=0"},
    102: {"rootfs": "local-lvm:vm-102-disk-0", "mp0": "local-lvm:vm-102-disk-1,mp=/data"},
    103: {"scsi0": "pool:vm-103-disk-0"},
    104: {"scsi0": "local-lvm:vm-104-disk-0"},
    105: {"scsi0": "nas:vm-105-disk-0"},
    106: {"scsi0": "local-lvm:vm-106-disk-0"},
}
"""101 and 103 have replicas on pve2, and 102 has a backup."""


def add_guests(cluster):
    backups = {"nas:backup/vzdump-lxc-102-2026_01_01-03_00_00.tar.zst": true_time() - 3600}
    with cluster.edit() as state:
        state.storages += [
            Storage(storage="local-lvm", type="lvmthin"),
            Storage(storage="pool", type="zfspool"),
            Storage(storage="nas", type="nfs", content="images,backup", shared=True, backups=backups),
        ]
        for vmid, config in CONFIGS.items():
            kind = "lxc" if "rootfs" in config else "qemu"
            guest = Guest(vmid=vmid, node="pve3", type=kind, status="stopped", config=config)
            guest.lost = [value.partition(",")[0] for value in config.values() if not value.startswith("nas")]
            state.guests.append(guest)
            if vmid in (101, 103):
                guest.replicas = {"pve2": {f"pool:vm-{vmid}-disk-0": true_time() - 300}}
                state.replication.append(
                    ReplicationJob(id=f"{vmid}-0", guest=vmid, source="pve3", target="pve2")
                )


@asynccontextmanager
async def replace_steps(directory):
    async with cluster_with(directory, 3, nodes=2) as (world, [machine], [host]):
        add_guests(world.cluster)
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        yield world, machine, host


async def actions(world, query=""):
    return {
        guest["vmid"]: guest["actions"]
        for guest in (await world.call("POST", f"{PATH}/check{query}"))["guests"]
    }


async def order(world, vmid, action, *, word=True, **more):
    body = {"guests": [{"vmid": vmid, "action": action, **more}], "old_system_is_off": word}
    return await world.until_over(await world.call("POST", PATH, body, expect=202))


def guest(world, vmid):
    return next(guest for guest in world.cluster.read().guests if guest.vmid == vmid)
