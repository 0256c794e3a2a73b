"""Inspected machines, and the clusters that they are to join."""

from attrs import evolve

from deploy.lab.cluster.commands import qdevice
from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.hardware import Disk
from deploy.lab.machine.machine import Machine
from provd.domain.provisioning.layout import Layout
from provd.store import hosts
from provd.store.database import open_store
from support.daemon.world import Json, World

SLOTS = ("nvme0n1", "nvme1n1", "nvme2n1", "nvme3n1")


async def inspect_beside_a_mirror(world: World) -> tuple[Machine, Json]:
    """Returns the machine and its host. Disk 0 has data, 1 and 2 are blank, and 3 is blank and larger."""
    node = await world.register_bare_node("pve1")
    await world.call("GET", "/api/cluster")
    with open_store(world.database) as store:
        layout = Layout(filesystem="zfs", raid="raid1", disks=("A", "B"))
        await store.write(lambda db: hosts.set_layout(db, node["id"], layout))
    *equal, last = (
        Disk(name=name, size=1 << 40, serial=f"S6B0NX{n}", model="Lab SSD") for n, name in enumerate(SLOTS)
    )
    machine = world.machine(2, disks=(*equal, evolve(last, size=2 << 40)))
    write_data(machine, SLOTS[0], Kind.ZFS, "<b>tank</b>")
    return machine, await inspect(world, machine, server_type=await add_type(world, "any"))


async def add_type(world: World, key: str, **more: object) -> str:
    """Stores a server type that leaves the choice of the disk to provd, and returns its key."""
    values = {"display_name": key, "boot_disk": "system disk", "hostname_prefix": key, **more}
    await world.call("PATCH", "/api/settings", {"settings": {f"server_types.{key}": values}})
    return key


async def inspect_beside_a_qdevice(world: World) -> tuple[Machine, Json]:
    """Returns a fourth machine for a cluster of three with a QDevice, and its host."""
    await world.more_nodes(3)
    qdevice.set_up(world.cluster)
    machine = world.machine(4)
    return machine, await inspect(world, machine)


async def inspect(world: World, machine: Machine, **more: object) -> Json:
    host = await world.register(machine, hostname="new", **more)
    inspection = await world.call("POST", f"/api/hosts/{host['id']}/inspect", expect=202)
    world.power_on(machine)
    assert (await world.until_over(inspection))["outcome"] == "done"
    return host


def wipes(machine: Machine) -> list[int]:
    return [machine.wipes(slot) for slot in SLOTS]
