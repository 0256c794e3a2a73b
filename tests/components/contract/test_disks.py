"""What a node says about its disks and storages. An empty reply differs from a failed one."""

import pytest

from provd.domain.errors import ClusterFailed
from provd.proxmox.read.backups import read_backups
from provd.proxmox.read.guests import is_running, read_guests, read_mounts, read_unmounted, read_volumes
from provd.proxmox.read.node.machine import RUNNING_SYSTEM, describe_command, parse_description
from provd.proxmox.read.storage_definitions import read_storages


async def test_a_node_names_the_disk_of_its_system(pve):
    machine = parse_description(await pve.nodes[0].output(describe_command()))
    system = [disk for disk in machine.identity.disks if RUNNING_SYSTEM in machine.contents[disk.device]]
    assert system
    assert all(disk.size > 1 << 30 for disk in system)
    assert machine.identity.links


async def test_the_mounts_include_the_root_file_system(pve):
    node = pve.nodes[0]
    assert (await node.output("findmnt -nv -o SOURCE /"), "/") in await read_mounts(node.run)


async def test_storages_say_where_their_data_is(pve):
    found = await read_storages(pve.nodes[0].run)
    local = found[pve.local]
    pool = found[pve.pool]
    shared = found[pve.shared]
    assert [storage.is_shared for storage in (local, pool, shared)] == [False, False, True]
    assert local.is_directory is True
    assert local.path.startswith("/")
    assert pool.type == "zfspool"
    assert pool.pool
    assert pool.path == ""


async def test_a_missing_directory_on_a_mounted_file_system_is_not_unmounted(pve):
    node = pve.nodes[0]
    storages = await read_storages(node.run)
    paths = [f"{storages[pve.local].path}/missing", f"/{storages[pve.pool].pool}/missing"]
    assert not await read_unmounted(node.run, paths)


async def test_an_unused_id_has_nothing_and_no_status(pve):
    node = pve.nodes[0]
    vmid = pve.first_id
    assert await read_guests(node.run, "", [vmid]) == []
    assert await read_backups(node.run, pve.shared, [vmid]) == []
    assert not any(f"-{vmid}-" in volume for volume in await read_volumes(node.run, pve.pool))
    for kind in ("qemu", "lxc"):
        with pytest.raises(ClusterFailed, match="does not exist"):
            await is_running(node.run, kind, vmid)


async def test_a_storage_that_cannot_be_read_is_not_empty(pve):
    node = pve.nodes[0]
    with pytest.raises(ClusterFailed, match="does not exist"):
        await read_volumes(node.run, "no-such-storage")
    with pytest.raises(ClusterFailed, match="does not exist"):
        await read_backups(node.run, "no-such-storage", [pve.first_id])
