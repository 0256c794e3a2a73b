"""Machines with several disks, and the owner's choice among them."""

from deploy.lab.machine.hardware import Disk

ALONE = {"cluster": "none"}


def drives(count):
    return tuple(
        Disk(name=f"nvme{n}n1", size=1 << 40, serial=f"S6B0NX000{n}", model="Lab SSD") for n in range(count)
    )


def erased(machine):
    return {disk.serial: count for disk in machine.hardware.disks if (count := machine.wipes(disk.name))}


async def select(world, operation, *keys, expect=200):
    body = {"hostname": operation["hostname"], "disks": keys}
    return await world.call("POST", f"/api/operations/{operation['id']}/system-disks", body, expect=expect)
