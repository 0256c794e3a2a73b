"""Plans the replacement of a dead node, and holds it at a step."""

from contextlib import asynccontextmanager

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.machine.hardware import Nic
from deploy.lab.runtime import true_time
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.ok_to_stop.held_gate import HOLDS

NICS = (Nic(name="enp2s0", mac="02:00:00:00:01:04"), Nic(name="enp7s0", mac="12:00:00:00:00:04"))


def blockers(report):
    return {check["name"] for check in report["checks"] if check["result"] in ("blocked", "unknown")}


BACKUP = "nas:backup/vzdump-qemu-102-2026_01_01-03_00_00.vma.zst"
DISKS = {"scsi0": "local-lvm:vm-102-disk-0", "scsi1": "local-lvm:vm-102-disk-1"}


@asynccontextmanager
async def held_replacement(directory, **request):
    """The last node has died, and its replacement is about to take its last look."""
    async with cluster_with(directory / "lab", 3, nodes=2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        with world.cluster.edit() as state:
            state.storages += [
                Storage(storage="local-lvm", type="lvmthin"),
                Storage(
                    storage="nas", type="nfs", content="backup", shared=True, backups={BACKUP: true_time()}
                ),
            ]
            state.guests.append(Guest(vmid=102, node=host["hostname"], status="stopped", config=DISKS))
        await world.call("POST", f"{path}/snapshots")
        await world.power_off(machine)
        operation = await world.call(
            "POST", f"{path}/replace", {"old_system_is_off": True, **request}, expect=202
        )
        await world.reported(operation, Event.OPERATION_WAITS, HOLDS)
        yield world, machine, host, operation
