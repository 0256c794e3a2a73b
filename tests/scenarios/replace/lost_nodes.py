"""Destroys the system of a node, and installs its replacement."""

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.runtime import true_time


def add_container(world, vmid, node):
    with world.cluster.edit() as state:
        if len(state.storages) == 1:
            nas = Storage(storage="nas", type="nfs", content="backup", shared=True)
            state.storages += [Storage(storage="local-lvm", type="lvmthin"), nas]
        state.storages[-1].backups[f"nas:backup/vzdump-lxc-{vmid}-2026_01_01-03_00_00.tar.zst"] = true_time()
        config = {"rootfs": f"local-lvm:vm-{vmid}-disk-0", "onboot": "1"}
        state.guests.append(Guest(vmid=vmid, node=node, type="lxc", name="wiki", config=config))


async def destroy(world, machine):
    name = world.hostname(machine)
    await world.power_off(machine)
    machine.replace_disk("nvme0n1", serial=f"NEW{name.upper()}")
    with world.cluster.edit() as state:
        for guest in (guest for guest in state.guests if guest.node == name):
            guest.lost = [guest.config["rootfs"]]
            guest.status = "stopped"


async def install(world, host, machine, operation):
    await world.until(host, "pxe_ready")
    world.power_on(machine)
    return await world.until_over(operation)
