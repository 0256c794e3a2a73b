"""Backups, and what a restore does to the volumes that still exist."""

import pytest

from components.contract.backends import ROOT
from components.contract.restored_data import data, opened
from components.contract.scratch import SIZE
from provd.cluster.guests.restore import restore, settle
from provd.cluster.guests.restore_volumes.commands import progress_command
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.backups import read_backups, read_content, why_unfit


async def saved_and_changed(pve, scratch, disks):
    """The backup has `old` in the first volume. All volumes have `new` now."""
    await scratch.write(pve.nodes[0], disks.get("rootfs") or disks["scsi0"], "old")
    backup = await scratch.backup()
    for volid in disks.values():
        await scratch.write(pve.nodes[0], volid, "new")
    return disks, backup


async def machine(pve, scratch):
    disks = await scratch.machine(f"--scsi0 {pve.local}:{SIZE} --scsi1 {pve.pool}:{SIZE},backup=0")
    return await saved_and_changed(pve, scratch, disks)


async def container(pve, scratch):
    disks = await scratch.container(f"--rootfs {pve.pool}:1 --mp0 {pve.pool}:1,mp=/srv")
    return await saved_and_changed(pve, scratch, disks)


async def lose_and_restore(pve, scratch, disks, storages, change=""):
    """Each volume has its key in the backup. Those that are not in `storages` survive, and have `new`."""
    node = pve.nodes[0]
    for key, volid in disks.items():
        await scratch.write(node, volid, key)
    listed = await scratch.backup()
    for key, volid in disks.items():
        await (node.output(f"pvesm free {volid}") if key in storages else scratch.write(node, volid, "new"))
    await node.output(change or "true")
    assert await restore(node.run, *await opened(pve, scratch, listed), storages=storages, is_home=True) == []
    assert await settle(node.run, scratch.vmid) == []
    await node.output(progress_command(scratch.vmid))
    rows = [
        row
        for storage in (pve.local, pve.pool)
        for row in await pve.api.get(f"/nodes/{node.name}/storage/{storage}/content")
    ]
    owned = {row["volid"] for row in rows if int(row.get("vmid", 0)) == scratch.vmid}
    assert owned == set((await scratch.disks()).values())


async def test_a_forced_restore_overwrites_the_disks_that_the_backup_has(pve, scratch):
    _, backup = await machine(pve, scratch)
    command = f"qmrestore {backup.volume} {scratch.vmid}"
    assert "already exists" in await pve.nodes[0].refusal(command)
    await pve.nodes[0].output(f"{command} --force")
    assert await data(pve, scratch) == {"scsi0": "old", "unused0": "new"}


@pytest.mark.parametrize("is_detached", [False, True])
async def test_a_forced_restore_frees_every_volume_of_a_container(pve, scratch, is_detached):
    (disks, backup) = await container(pve, scratch)
    node = pve.nodes[0]
    if is_detached:
        await node.output(f"pct set {scratch.vmid} --delete mp0")
    await node.output(f"pct restore {scratch.vmid} {backup.volume} --storage {pve.pool} --force")
    assert await data(pve, scratch) == {"rootfs": "old", "mp0": ""}
    assert await scratch.read(node, disks["mp0"]) is None


async def test_naming_a_volume_does_not_save_it_from_a_forced_restore(pve, scratch):
    (disks, backup) = await container(pve, scratch)
    node = pve.nodes[0]
    named = f"--rootfs {pve.pool}:1 --mp0 {disks['mp0']},mp=/srv"
    await node.refusal(f"pct restore {scratch.vmid} {backup.volume} {named} --force")
    assert await scratch.read(node, disks["mp0"]) is None


async def test_provd_restores_a_machine_onto_several_storages_beside_its_survivors(pve, scratch):
    local = f"{pve.local}:{SIZE}"
    pool = f"{pve.pool}:{SIZE}"
    disks = await scratch.machine(
        f"--scsi0 {local},ssd=1 --scsi1 {pool} --scsi2 {local} --scsi3 {pool},backup=0"
    )
    change = f"qm set {scratch.vmid} --cores 2 --protection 1"
    await lose_and_restore(pve, scratch, disks, {"scsi0": pve.local, "scsi2": pve.pool}, change)
    assert await data(pve, scratch) == {"scsi0": "scsi0", "scsi1": "new", "scsi2": "scsi2", "scsi3": "new"}
    config = (await scratch.stored()).config
    assert config.settings["cores"] == "2"
    assert config.settings["protection"] == "1"
    assert config.options("scsi0")["ssd"] == "1"


async def test_provd_restores_firmware_and_cloud_init_beside_a_disk_that_has_survived(pve, scratch):
    node = pve.nodes[0]
    local = f"{pve.local}:{SIZE}"
    drive = f"vm-{scratch.vmid}-cloudinit"
    await node.output(f"pvesm alloc {pve.pool} {scratch.vmid} {drive} 4096")
    firmware = f"--tpmstate0 {pve.local}:1,version=v2.0"
    disks = await scratch.machine(f"--scsi0 {local} --scsi1 {pve.pool}:{SIZE} {firmware}")
    file = f"{ROOT}/etc/pve/nodes/{node.name}/qemu-server/{scratch.vmid}.conf"
    await node.output(f"echo 'ide2: {pve.pool}:{drive},media=cdrom' >>{file}")
    await lose_and_restore(pve, scratch, disks, {"scsi0": pve.local, "tpmstate0": pve.local})
    assert await data(pve, scratch) == {
        "scsi0": "scsi0",
        "scsi1": "new",
        "tpmstate0": "tpmstate0",
        "ide2": "",
    }


async def test_provd_restores_a_container_beside_its_survivors(pve, scratch):
    new = f"{pve.pool}:1"
    disks = await scratch.container(f"--rootfs {new} --mp0 {new},mp=/srv,backup=1 --mp1 {new},mp=/opt")
    await lose_and_restore(pve, scratch, disks, {"rootfs": pve.pool})
    assert await data(pve, scratch) == {"rootfs": "rootfs", "mp0": "new", "mp1": "new"}
    root = (await scratch.disks())["rootfs"]
    await pve.nodes[0].output(f'root="$(pvesm path {root})" && test ! -e "$root/srv/data"')


async def test_provd_restores_a_mount_point_beside_the_root_disk_that_has_survived(pve, scratch):
    disks = await scratch.container(f"--rootfs {pve.pool}:1 --mp0 {pve.pool}:1,mp=/srv,backup=1")
    await lose_and_restore(pve, scratch, disks, {"mp0": pve.pool})
    assert await data(pve, scratch) == {"rootfs": "new", "mp0": "mp0"}


@pytest.mark.parametrize("create", [machine, container])
async def test_a_restore_that_fails_leaves_the_guest_as_it_was(pve, scratch, create):
    (disks, backup) = await create(pve, scratch)
    node = pve.nodes[0]
    before, saved = await opened(pve, scratch, backup)
    await node.output(f"pvesm free {backup.volume}")
    with pytest.raises(ClusterFailed):
        await read_content(node.run, backup)
    with pytest.raises(ClusterFailed, match="its restore failed"):
        await restore(node.run, before, saved, storages=dict.fromkeys(saved.holds, pve.pool), is_home=True)
    assert await scratch.stored() == before
    assert await data(pve, scratch) == dict.fromkeys(disks, "new")


async def test_a_local_backup_is_only_on_its_node_and_outlives_its_guest(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.machine(f"--scsi0 {pve.local}:{SIZE}")
    backup = await scratch.backup(pve.local)
    await one.output(f"qm destroy {scratch.vmid} --purge 1")
    assert await read_backups(two.run, pve.local, [scratch.vmid]) == []

    await scratch.machine(f"--scsi0 {pve.local}:{SIZE}")
    assert why_unfit(await read_content(one.run, backup), await scratch.stored()) == "it is of another guest"


async def test_a_storage_shows_its_free_space_where_a_restore_reads_it(pve):
    row = (await pve.nodes[0].output(f"pvesm status --storage {pve.local}")).splitlines()[-1]
    name, _, status, total, used, free, _ = row.split()
    assert name == pve.local
    assert status == "active"
    assert 0 < int(free) <= int(total) - int(used)
