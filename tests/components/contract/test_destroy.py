"""Which volumes end with a guest, or with a line of its configuration."""

from components.contract.scratch import SIZE
from provd.proxmox.read.guests import is_running, read_volumes


async def test_a_machine_takes_along_only_the_own_volumes_that_it_names(pve, scratch):
    node = pve.nodes[0]
    vmid = scratch.vmid
    foreign = f"{pve.pool}:vm-{vmid + 1}-disk-0"
    unnamed = f"{pve.pool}:vm-{vmid}-disk-7"
    await node.output(f"pvesm alloc {pve.pool} {vmid + 1} vm-{vmid + 1}-disk-0 4M")
    await node.output(f"pvesm alloc {pve.pool} {vmid} vm-{vmid}-disk-7 4M")
    disks = await scratch.machine(f"--scsi0 {pve.pool}:{SIZE} --scsi1 {pve.pool}:{SIZE} --scsi2 {foreign}")
    await node.output(f"qm set {vmid} --delete scsi1")
    await node.output(f"qm destroy {vmid} --purge 1")
    assert await read_volumes(node.run, pve.pool) & {*disks.values(), unnamed} == {foreign, unnamed}


async def test_a_container_with_a_lost_root_takes_its_other_volumes_along(pve, scratch):
    node = pve.nodes[0]
    disks = await scratch.container(f"--rootfs {pve.pool}:1 --mp0 {pve.pool}:1,mp=/srv")
    await node.output(f"pvesm free {disks['rootfs']}")
    await node.output(f"pct destroy {scratch.vmid}")
    assert disks["mp0"] not in await read_volumes(node.run, pve.pool)


async def test_deleting_a_disk_detaches_it_and_deleting_it_again_frees_it(pve, scratch):
    node = pve.nodes[0]
    disk = (await scratch.machine(f"--scsi0 {pve.local}:{SIZE}"))["scsi0"]
    await node.output(f"qm set {scratch.vmid} --delete scsi0")
    assert await scratch.disks() == {"unused0": disk}
    assert await scratch.read(node, disk) == ""
    await node.output(f"qm set {scratch.vmid} --delete unused0")
    assert await scratch.disks() == {}
    assert await scratch.read(node, disk) is None


async def test_a_machine_that_is_protected_locked_or_running_stays(pve, scratch):
    node = pve.nodes[0]
    vmid = scratch.vmid
    disks = await scratch.machine(f"--scsi0 {pve.local}:{SIZE} --protection 1")
    assert "protection" in await node.refusal(f"qm destroy {vmid}")
    await node.output(f"qm set {vmid} --protection 0 --lock backup")
    assert "locked (backup)" in await node.refusal(f"qm destroy {vmid}")
    assert "locked (backup)" in await node.refusal(f"qm start {vmid}")
    await node.output(f"qm unlock {vmid} && qm start {vmid}")
    assert "is running" in await node.refusal(f"qm destroy {vmid}")
    assert "already running" in await node.refusal(f"qm start {vmid}")
    assert await is_running(node.run, "qemu", vmid)
    assert disks["scsi0"] in await read_volumes(node.run, pve.local)
