"""Backups, and what a restore does to the volumes that still exist."""

import pytest

from contract.scratch import SIZE
from provd.cluster.replace.backups import read_backups, read_content, why_unfit
from provd.cluster.replace.commands import restore_command
from provd.domain.errors import ClusterFailed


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


async def data(pve, scratch):
    return {key: await scratch.read(pve.nodes[0], volid) for key, volid in (await scratch.disks()).items()}


async def restore(pve, scratch, volume):
    guest = await scratch.stored()
    return await pve.nodes[0].run(restore_command(guest.kind, guest.vmid, volume, pve.pool, guest.checksum))


async def test_a_forced_restore_overwrites_the_disks_that_the_backup_has(pve, scratch):
    _, backup = await machine(pve, scratch)
    command = f"qmrestore {backup.volume} {scratch.vmid}"
    assert "already exists" in await pve.nodes[0].refusal(command)
    await pve.nodes[0].output(f"{command} --force")
    assert await data(pve, scratch) == {"scsi0": "old", "unused0": "new"}


@pytest.mark.parametrize("is_detached", [False, True])
async def test_a_forced_restore_frees_every_volume_of_a_container(pve, scratch, is_detached):
    (disks, backup), node = await container(pve, scratch), pve.nodes[0]
    if is_detached:
        await node.output(f"pct set {scratch.vmid} --delete mp0")
    await node.output(f"pct restore {scratch.vmid} {backup.volume} --storage {pve.pool} --force")
    assert await data(pve, scratch) == {"rootfs": "old", "mp0": ""}
    assert await scratch.read(node, disks["mp0"]) is None


async def test_naming_a_volume_does_not_save_it_from_a_forced_restore(pve, scratch):
    (disks, backup), node = await container(pve, scratch), pve.nodes[0]
    named = f"--rootfs {pve.pool}:1 --mp0 {disks['mp0']},mp=/srv"
    await node.refusal(f"pct restore {scratch.vmid} {backup.volume} {named} --force")
    assert await scratch.read(node, disks["mp0"]) is None


async def test_provd_restores_a_machine_beside_the_disks_that_exist(pve, scratch):
    _, backup = await machine(pve, scratch)
    content = await read_content(pve.nodes[0].run, backup)
    assert (backup.kind, backup.defect, content.holds) == ("qemu", "", {"scsi0"})
    assert why_unfit(content, await scratch.stored()) == ""
    assert (await restore(pve, scratch, backup.volume)).exit_status == 0
    assert await data(pve, scratch) == {"scsi0": "old", "unused0": "new", "unused1": "new"}


async def test_provd_restores_a_container_beside_the_volume_that_has_survived(pve, scratch):
    (disks, backup), node = await container(pve, scratch), pve.nodes[0]
    content = await read_content(node.run, backup)
    assert (backup.kind, backup.defect, content.holds) == ("lxc", "", {"rootfs"})
    await node.output(f"pvesm free {disks['rootfs']}")
    assert (await restore(pve, scratch, backup.volume)).exit_status == 0
    assert await data(pve, scratch) == {"rootfs": "old", "mp0": ""}

    await node.output(f"pct set {scratch.vmid} --mp0 {disks['mp0']},mp=/srv")
    assert await data(pve, scratch) == {"rootfs": "old", "mp0": "new", "unused0": ""}


@pytest.mark.parametrize("create", [machine, container])
async def test_a_restore_that_fails_leaves_the_guest_as_it_was(pve, scratch, create):
    (disks, backup), node = await create(pve, scratch), pve.nodes[0]
    before = await scratch.stored()
    await node.output(f"pvesm free {backup.volume}")
    with pytest.raises(ClusterFailed):
        await read_content(node.run, backup)
    assert (await restore(pve, scratch, backup.volume)).exit_status != 0
    assert (await scratch.stored(), await data(pve, scratch)) == (before, dict.fromkeys(disks, "new"))


async def test_a_local_backup_is_only_on_its_node_and_outlives_its_guest(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.machine(f"--scsi0 {pve.local}:{SIZE}")
    backup = await scratch.backup(pve.local)
    await one.output(f"qm destroy {scratch.vmid} --purge 1")
    assert await read_backups(two.run, pve.local, [scratch.vmid]) == []

    await scratch.machine(f"--scsi0 {pve.local}:{SIZE}")
    assert why_unfit(await read_content(one.run, backup), await scratch.stored()) == "it is of another guest"
