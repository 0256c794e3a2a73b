"""The restores that provd uses when the ordinary one does not fit."""

import pytest

from components.contract.restored_data import data, opened
from components.contract.scratch import SIZE
from provd.cluster.guests.restore import restore
from provd.cluster.guests.restore_volumes.commands import restore_command
from provd.cluster.guests.restore_volumes.recipe import for_single_disks
from provd.proxmox.read.backups import read_backups


def single_disks_command(guest, backup, storages):
    return restore_command(
        guest, for_single_disks(guest, backup, storages, ()), dropped=(), ejected=(), unused=()
    )


@pytest.mark.parametrize("form", ["0", "zstd", "backup server"])
async def test_provd_restores_only_the_lost_disks_of_a_machine(pve, scratch, form):
    node = pve.nodes[0]
    local = f"{pve.local}:{SIZE}"
    storage, compression = (pve.backup_server, "0") if form == "backup server" else (pve.shared, form)
    if not storage:
        pytest.skip("the contract names no backup_server")
    firmware = f"--tpmstate0 {pve.local}:1,version=v2.0"
    disks = await scratch.machine(f"--scsi0 {local} --scsi1 {pve.pool}:{SIZE} {firmware}")
    for key, volume in disks.items():
        await scratch.write(node, volume, key)
    await node.output(f"vzdump {scratch.vmid} --storage {storage} --mode stop --compress {compression}")
    [listed] = await read_backups(node.run, storage, [scratch.vmid])
    scratch.afterwards(node.output, f"pvesm free {listed.volume}")
    await scratch.write(node, disks["scsi1"], "new")
    await node.output(f"pvesm free {disks['scsi0']} && pvesm free {disks['tpmstate0']}")

    storages = {"scsi0": pve.pool, "tpmstate0": pve.local}
    assert await node.output(single_disks_command(*await opened(pve, scratch, listed), storages)) == ""
    assert await data(pve, scratch) == {"scsi0": "scsi0", "scsi1": "new", "tpmstate0": "tpmstate0"}
    assert (await node.output(f"pvesm list {pve.pool} --vmid {scratch.vmid}")).count("-disk-") == 2
    await node.output(f"qm set {scratch.vmid} --cores 2")


async def test_a_failed_restore_of_single_disks_leaves_the_machine_as_it_was(pve, scratch):
    await scratch.machine(f"--scsi0 {pve.local}:{SIZE} --scsi1 {pve.pool}:{SIZE}")
    before, backup = await opened(pve, scratch, await scratch.backup())
    await pve.nodes[0].output(f"pvesm free {backup.volume}")
    await pve.nodes[0].refusal(single_disks_command(before, backup, {"scsi0": pve.pool}))
    assert await scratch.stored() == before


async def test_a_subvolume_without_a_limit_becomes_an_image(pve, scratch):
    await scratch.container(f"--rootfs {pve.pool}:0")
    guest, backup = await opened(pve, scratch, await scratch.backup())
    await restore(pve.nodes[0].run, guest, backup, storages={"rootfs": pve.local}, is_home=False)
    [root] = (await scratch.stored()).disks
    assert root.name.endswith(".raw")
    assert root.size >= backup.size > 0
