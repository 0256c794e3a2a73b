"""Where the data of a guest is after a migration."""

from components.contract.scratch import SIZE
from provd.cluster.drain.migrate import errors_in
from provd.proxmox.commands.leave import HAS_STARTED, migrate_command
from provd.proxmox.read.guests import is_running
from provd.proxmox.read.placement.migrations import read_migrations


async def test_local_disks_move_and_overwrite_no_volume_of_the_same_name(pve, scratch):
    (one, two, three) = pve.nodes
    vmid = scratch.vmid
    before = await scratch.machine(f"--scsi0 {pve.pool}:{SIZE} --scsi1 {pve.shared}:{SIZE}")
    await two.output(f"pvesm alloc {pve.pool} {vmid} vm-{vmid}-disk-0 4M")
    await scratch.write(one, before["scsi0"], "own")
    await scratch.write(two, before["scsi0"], "left behind")
    guest = await scratch.guest()
    [plan] = (await read_migrations(pve.open_node, one.name, [guest])).each
    assert plan.obstacle == ""
    assert plan.nodes == {two.name, three.name}
    assert plan.copied == {pve.pool: 64 << 20}

    await one.output(migrate_command(guest, two.name, shutdown=None))
    after = await scratch.disks()
    assert after["scsi1"] == before["scsi1"]
    assert await scratch.read(two, after["scsi0"]) == "own"
    assert [await scratch.read(node, before["scsi0"]) for node in (one, two)] == [None, "left behind"]


async def test_a_container_takes_its_unused_volume_along_but_no_unnamed_one(pve, scratch):
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    disks = await scratch.container(f"--rootfs {pve.pool}:1 --mp0 {pve.pool}:1,mp=/srv")
    await scratch.write(one, disks["mp0"], "files")
    await one.output(f"pct set {vmid} --delete mp0 && pvesm alloc {pve.pool} {vmid} vm-{vmid}-disk-7 4M")
    await one.output(migrate_command(await scratch.guest(), two.name, shutdown=60))
    assert [await scratch.read(node, disks["mp0"]) for node in (one, two)] == [None, "files"]
    assert [await scratch.read(node, f"{pve.pool}:vm-{vmid}-disk-7") for node in (one, two)] == ["", None]


async def test_a_running_machine_moves_live(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.machine(f"--scsi0 {pve.shared}:{SIZE}")
    await one.output(f"qm start {scratch.vmid}")
    await one.output(migrate_command(await scratch.guest("running"), two.name, shutdown=None))
    assert await is_running(two.run, "qemu", scratch.vmid)


async def test_a_machine_with_a_lock_or_without_its_disk_stays(pve, scratch):
    one, two, _ = pve.nodes
    disks = await scratch.machine(f"--scsi0 {pve.local}:{SIZE}")
    command = migrate_command(await scratch.guest(), two.name, shutdown=None)
    await one.output(f"qm set {scratch.vmid} --lock backup")
    assert "locked (backup)" in await one.refusal(command)
    await one.output(f"qm unlock {scratch.vmid} && pvesm free {disks['scsi0']}")
    await one.refusal(command)
    assert "does not exist" in await one.refusal(f"qm start {scratch.vmid}")
    assert (await scratch.stored()).node == one.name


async def test_a_machine_that_has_stopped_since_the_plan_moves_offline(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.machine(f"--scsi0 {pve.shared}:{SIZE}")
    await one.output(migrate_command(await scratch.guest("running"), two.name, shutdown=None))
    assert (await scratch.stored()).node == two.name
    assert not await is_running(two.run, "qemu", scratch.vmid)


async def test_a_machine_that_has_started_since_the_plan_stays(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.machine(f"--scsi0 {pve.shared}:{SIZE}")
    await one.output(f"qm start {scratch.vmid}")
    done = await one.run(migrate_command(await scratch.guest(), two.name, shutdown=None))
    assert done.exit_status == 1
    assert HAS_STARTED in errors_in(done.stdout)
    assert await is_running(one.run, "qemu", scratch.vmid)


async def test_a_container_that_has_stopped_since_the_plan_is_not_started(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.container(f"--rootfs {pve.local}:1")
    await one.output(migrate_command(await scratch.guest("running"), two.name, shutdown=60))
    assert (await scratch.stored()).node == two.name
    assert not await is_running(two.run, "lxc", scratch.vmid)
