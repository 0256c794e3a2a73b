"""A node that has died with its guests, and their rescue."""

from contextlib import asynccontextmanager
from functools import partial

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.runtime import true_time
from scenarios.cluster.clusters import cluster_with


def container(vmid, storage="local-lvm", **config):
    config = {"rootfs": f"{storage}:vm-{vmid}-disk-0,size=1G", "memory": "64", "onboot": "1", **config}
    return Guest(vmid=vmid, node="pve3", type="lxc", config=config)


def share(name, vmids, **options):
    """It has a backup of each of these containers."""
    names = (f"{name}:backup/vzdump-lxc-{vmid}-2026_01_01-03_00_00.tar.zst" for vmid in vmids)
    backups = dict.fromkeys(names, true_time() - 3600)
    content = "images,rootdir,backup"
    return Storage(storage=name, type="nfs", content=content, shared=True, backups=backups, options=options)


@asynccontextmanager
async def died_with(directory, guests, *storages):
    async with cluster_with(directory, 3, nodes=2) as (world, [machine], _):
        with world.cluster.edit() as state:
            state.storages += [Storage(storage="local-lvm", type="lvmthin"), *storages]
            state.guests += guests
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        yield world, machine


async def rescue(world, targets):
    guests = [{"vmid": vmid, "target": target} for vmid, target in targets.items()]
    body = {"old_system_is_off": True, "guests": guests}
    return await world.call("POST", "/api/hosts/1/rescue", body, expect=202)


async def until_stages(world, operation, wanted):
    def are_reached(progress):
        return wanted.items() <= {guest["vmid"]: guest["stage"] for guest in progress["guests"]}.items()

    await world.when(partial(world.call, "GET", f"/api/operations/{operation['id']}/progress"), are_reached)


async def unfinished_work(world):
    return [step["step"] for step in (await world.call("GET", "/api/hosts/1/leftovers"))["leftovers"]]
