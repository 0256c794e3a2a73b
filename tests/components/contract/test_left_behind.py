"""What provd reads about a container for the time after the death of its node."""

from components.contract.backends import ROOT
from components.contract.scratch import SIZE
from provd.cluster.final_backup.commands import read_left_options
from provd.domain.cluster.temporary_options import TemporaryOption
from provd.proxmox.read.guests import read_logical_sizes
from provd.proxmox.read.storage_definitions import read_storages


async def test_zfs_tells_the_uncompressed_size_of_a_subvolume(pve, scratch):
    node = pve.nodes[0]
    disks = await scratch.container(f"--rootfs {pve.pool}:{SIZE}")
    pool = (await read_storages(node.run))[pve.pool].pool
    assert (await read_logical_sizes(node.run))[f"{pool}/{disks['rootfs'].partition(':')[2]}"] > 0


async def test_another_node_reads_the_undo_of_a_final_backup(pve, scratch):
    first, second, _ = pve.nodes
    await scratch.container(f"--rootfs {pve.pool}:{SIZE}")
    assert await read_left_options(second.run, scratch.vmid) == []
    file = f"{ROOT}/etc/pve/nodes/{first.name}/lxc/{scratch.vmid}.conf.before-backup"
    await first.output(f"printf '%s\\n' 'mp0: a:b,backup=1,mp=/a' 'mp0: a:b,mp=/a,backup=0' >{file}")
    assert await read_left_options(second.run, scratch.vmid) == [TemporaryOption("mp0", "backup", "0", "1")]
