"""What the return of a rescued guest does to the volumes that it has left on its node."""

import time
from datetime import UTC, datetime

from components.contract.backends import ROOT
from components.contract.scratch import SIZE
from provd.cluster.guests.move_config import take_over_command
from provd.cluster.old_volumes import undo_files
from provd.cluster.old_volumes.datasets import read_datasets, rename_snapshots_command
from provd.cluster.old_volumes.rename_command import rename_command
from provd.cluster.replication.commands import switch_command
from provd.cluster.rescued_guests import commands
from provd.domain.recovery.old_volume_names import dated
from provd.domain.recovery.paused_replication import PausedJob, PausedReplication
from provd.proxmox.commands.leave import migrate_command
from provd.proxmox.read.cluster.survey import read_jobs_without_run
from provd.proxmox.read.storage_definitions import read_storages


async def test_a_renamed_volume_outlives_each_job_and_migration(pve, scratch):
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    disk = (await scratch.machine(f"--scsi0 {pve.pool}:{SIZE}"))["scsi0"]
    pool = (await read_storages(one.run))[pve.pool]
    kept = dated(disk, datetime.now(UTC))
    await scratch.write(one, disk, "replicated")
    job_id = await scratch.replicate()
    options = await commands.read_job_options(one.run, job_id)
    guids = {snapshot.guid for snapshot in (await read_datasets(two.run, pool, vmid))[disk].snapshots}
    assert not (await read_datasets(one.run, pool, vmid))[disk].has_own_data(guids)
    assert job_id not in await read_jobs_without_run(pve.api, one.name)
    await scratch.write(one, disk, "newer")
    await two.output(f"pvesr disable {job_id}")
    await two.output(take_over_command(await scratch.stored(), []))
    assert job_id in await read_jobs_without_run(pve.api, two.name)
    for _ in range(2):
        await two.output(commands.remove_job_command(job_id))

    old = (await read_datasets(one.run, pool, vmid))[disk]
    assert old.has_own_data(guids)
    await one.output(rename_snapshots_command(old))
    await one.output(rename_command(vmid, disk, kept))
    assert (await read_datasets(one.run, pool, vmid))[kept].replication_snapshots == []
    job = PausedJob(id=job_id, target=one.name, was_enabled=False, options=options)
    await two.output(commands.create_job_command(job))
    await two.output(switch_command([job_id], enabled=True))
    assert await commands.read_job_options(one.run, job_id) == options
    await two.output(f"pvesr run --id {job_id}")
    await two.output(migrate_command(await scratch.guest(), one.name, shutdown=None))
    assert job_id not in await read_jobs_without_run(pve.api, one.name)
    await one.output(migrate_command(await scratch.guest(), two.name, shutdown=None))
    await two.output(f"pvesr run --id {job_id}")
    assert [await scratch.read(one, name) for name in (kept, disk)] == ["newer", "replicated"]
    times = await commands.read_times(one.run, one.name, pool)
    assert times[kept] <= times[disk] < time.time() + 3600


async def test_the_undo_of_a_paused_job_is_written_on_one_node_and_read_on_another(pve, scratch):
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    job = PausedJob(id=f"{vmid}-0", target=two.name, was_enabled=True, options=(("--comment", "Ö \\n $x"),))
    undo = undo_files.UndoFile(
        PausedReplication(vmid=vmid, settings={"name": "a\nb"}, jobs=(job,)), ("pve1",)
    )
    for written, removed in (([], []), ([undo], []), ([undo], []), ([], [job.id]), ([], [job.id])):
        assert (await one.run(*undo_files.save_command(written, removed))).exit_status == 0
        assert undo_files.parse_undos(await two.output(undo_files.LIST_COMMAND)) == written


async def test_a_taken_name_survives_a_failed_migration_and_a_good_one(pve, scratch):
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    local = pve.local
    disk = (await scratch.machine(f"--scsi0 {local}:{SIZE}"))["scsi0"]
    drive = f"{local}:{vmid}/vm-{vmid}-cloudinit.raw"
    for node, name in ((two, disk), (one, drive), (two, drive)):
        await node.output(f"pvesm alloc {local} {vmid} {name.rpartition('/')[2]} 4M")
    await one.output(
        commands.refit_command(await scratch.stored(), [("ide2", f"{drive},media=cdrom")], [], {}, 9)
    )
    await scratch.write(one, disk, "restored")
    await scratch.write(two, disk, "survivor")
    guest = await scratch.guest()
    refused = await one.run(migrate_command(guest, two.name, shutdown=None, storages=[(local, pve.pool)]))
    assert "cannot migrate from storage type 'dir' to 'zfspool'" in refused.stdout
    assert "already exists" in (await one.run(migrate_command(guest, two.name, shutdown=None))).stdout
    await two.output(f"pvesm free {drive}")
    await one.output(migrate_command(guest, two.name, shutdown=None))
    await two.output(commands.refit_command(await scratch.stored(), [("scsi1", disk)], [], {}, 9))
    disks = await scratch.disks()
    assert [await scratch.read(two, disks[key]) for key in ("scsi0", "scsi1")] == ["restored", "survivor"]


async def test_a_container_restarts_with_its_volume_and_not_with_a_line_that_stops_it(pve, scratch):
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    disks = await scratch.container(f"--rootfs {pve.shared}:{SIZE} --mp0 {pve.pool}:{SIZE},mp=/data")
    line = ("mp0", (await scratch.stored()).config.settings["mp0"])
    await scratch.write(one, disks["mp0"], "photos")
    await two.output(take_over_command(await scratch.stored(), ["mp0"]))
    await two.output(f"pct start {vmid}")
    storages = [(pve.local, pve.pool)]
    await two.output(
        migrate_command(await scratch.guest("running"), one.name, shutdown=60, storages=storages)
    )
    await one.output(
        commands.refit_command(await scratch.stored(), [line], ["mp0"], {"rootfs": pve.local}, 60)
    )
    good = await scratch.stored()
    assert good.config.settings["mp0"] == line[1]
    assert await scratch.read(one, disks["mp0"]) == "photos"
    assert good.config.settings["rootfs"].startswith(f"{pve.local}:")

    failed = await one.run(commands.refit_command(good, [("net0", "name=eth0,bridge=nowhere")], [], {}, 60))
    assert failed.exit_status == 1
    assert (await scratch.stored()).config == good.config
    assert await one.output(f"pct status {vmid}") == "status: running"
    await one.output(commands.shutdown_command(good, 60))
    await one.output(commands.wait_command(vmid))
    assert await one.output(f"pct status {vmid}") == "status: stopped"


async def test_a_disk_moves_to_another_storage(pve, scratch):
    node = pve.nodes[0]
    old = (await scratch.machine(f"--scsi0 {pve.shared}:{SIZE}"))["scsi0"]
    await scratch.write(node, old, "restored")
    await node.output(commands.refit_command(await scratch.stored(), [], [], {"scsi0": pve.local}, 9))
    new = (await scratch.disks())["scsi0"]
    assert [await scratch.read(node, disk) for disk in (old, new)] == [None, "restored"]


async def test_a_migration_that_cannot_allocate_frees_an_old_volume_unless_that_is_renamed(pve, scratch):
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    disk = (await scratch.machine(f"--scsi0 {pve.local}:{SIZE}"))["scsi0"]
    images = f"{ROOT}{(await read_storages(two.run))[pve.local].path}/images/{vmid}"
    migrate = migrate_command(await scratch.guest(), two.name, shutdown=None)
    allocate = f"pvesm alloc {pve.local} {vmid} vm-{vmid}-disk-0.raw 4M"
    kept = dated(disk, datetime.now(UTC))

    async def fail_to_allocate(number):
        await two.output(f"mkdir -p {images} && ln -s missing/file {images}/vm-{vmid}-disk-{number}.raw")
        assert "Could not create" in await one.refusal(migrate)

    await two.output(allocate)
    await fail_to_allocate(1)
    assert await scratch.read(two, disk) is None

    await two.output(allocate)
    await scratch.write(one, disk, "restored")
    await scratch.write(two, disk, "survivor")
    await two.output(rename_command(vmid, disk, kept))
    await fail_to_allocate(0)
    await one.output(migrate)
    assert f"uses {disk}" in await two.refusal(rename_command(vmid, disk, kept))
    assert "already exists" in await two.refusal(rename_command(vmid, kept, disk))
    await two.output(commands.refit_command(await scratch.stored(), [("scsi1", kept)], [], {}, 9))
    await two.output(f"qm start {vmid} && qm stop {vmid}")
    assert [await scratch.read(two, name) for name in (disk, kept)] == ["restored", "survivor"]


async def test_a_bind_mount_is_marked_as_shared_only_for_its_migration(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.container(f"--rootfs {pve.shared}:{SIZE} --mp0 /tmp,mp=/films")
    before = await scratch.stored()
    guest = await scratch.guest()
    await one.refusal(migrate_command(guest, two.name, shutdown=None))
    await one.output(migrate_command(guest, two.name, shutdown=None, shares=["mp0"]))
    after = await scratch.stored()
    assert after.node == two.name
    assert after.config.settings["mp0"] == before.config.settings["mp0"]
