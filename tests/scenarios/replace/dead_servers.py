"""The replacement of a node that had infrastructure guests."""

from deploy.lab.cluster import versions
from deploy.lab.runtime import true_time
from scenarios.replace.lost_nodes import install

NAMES = "127.77.1.53"
NEWER = versions.IMAGE | {"pve-manager": "9.1.9"}


def backup_of(vmid, storage):
    return {f"{storage}:backup/vzdump-lxc-{vmid}-2026_01_01-03_00_00.tar.zst": true_time() - 7200}


async def post(world, host, action, **body):
    return await world.call("POST", f"/api/hosts/{host['id']}/{action}", body or None, expect=202)


async def replace(world, machine, host, *vmids):
    """Returns the outcome."""
    machine.replace_disk("nvme0n1", serial="NEWDISK1")
    operation = await post(
        world, host, "replace", old_system_is_off=True, restore_guests=vmids, start_restored=True
    )
    return (await install(world, host, machine, operation))["outcome"]
