"""When replication overwrites or deletes the copy on another node."""

from components.contract.backends import ROOT
from components.contract.scratch import SIZE, until
from provd.cluster.guests.move_config import take_over_command
from provd.proxmox.commands.leave import migrate_command
from provd.proxmox.read.cluster.survey import survey
from provd.proxmox.read.guests import is_running, read_replicas, read_volumes


async def jobs(pve, scratch):
    found = (await survey(pve.api)).replication
    return [(job.source, job.target, job.disabled) for job in found if job.guest == scratch.vmid]


async def test_a_migration_runs_a_disabled_job_and_overwrites_newer_data(pve, scratch):
    one, two, _ = pve.nodes
    disk = (await scratch.machine(f"--scsi0 {pve.pool}:{SIZE}"))["scsi0"]
    await scratch.write(one, disk, "old")
    job = await scratch.replicate()
    await scratch.write(one, disk, "new")
    await two.output(f"pvesr disable {job}")
    await two.output(take_over_command(await scratch.stored(), []))
    assert "is disabled" in await two.refusal(f"pvesr run --id {job}")
    assert [await scratch.read(node, disk) for node in (one, two)] == ["new", "old"]

    await two.output("pvesr status")  # This turns the job around, as the scheduler does within a minute.
    assert await jobs(pve, scratch) == [(two.name, one.name, True)]
    await two.output(migrate_command(await scratch.guest(), one.name, shutdown=None))
    assert [await scratch.read(node, disk) for node in (one, two)] == ["old", "old"]
    assert await jobs(pve, scratch) == [(one.name, two.name, True)]


async def test_a_job_deletes_the_replica_of_a_disk_that_it_no_longer_covers(pve, scratch):
    one, two, _ = pve.nodes
    disks = await scratch.machine(f"--scsi0 {pve.pool}:{SIZE} --scsi1 {pve.pool}:{SIZE}")
    job = await scratch.replicate()
    for node in (one, two):
        assert sum(f"/vm-{scratch.vmid}-" in name for name in await read_replicas(node.run)) == 2
    await one.output(f"qm set {scratch.vmid} --scsi1 {disks['scsi1']},replicate=0 && pvesr run --id {job}")
    assert await read_volumes(two.run, pve.pool) & set(disks.values()) == {disks["scsi0"]}


async def test_a_job_does_not_overwrite_a_replica_with_a_new_disk_of_its_name(pve, scratch):
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    disk = (await scratch.machine(f"--scsi0 {pve.pool}:{SIZE}"))["scsi0"]
    await scratch.write(one, disk, "only copy")
    job = await scratch.replicate()
    await one.output(f"pvesm free {disk} && pvesm alloc {pve.pool} {vmid} vm-{vmid}-disk-0 64M")
    assert "No common base snapshot" in await one.refusal(f"pvesr run --id {job}")
    assert "replication job" in await one.refusal(f"qm destroy {vmid}")
    await one.output(f"pvesr delete {job} --force")
    assert await jobs(pve, scratch) == []
    assert await scratch.read(two, disk) == "only copy"


async def test_deleting_a_disabled_job_deletes_its_replica(pve, scratch):
    one, two, _ = pve.nodes
    disk = (await scratch.machine(f"--scsi0 {pve.pool}:{SIZE}"))["scsi0"]
    job = await scratch.replicate()
    await one.output(f"pvesr disable {job} && pvesr delete {job}")

    async def is_removed():
        return all(row["id"] != job for row in await pve.api.get("/cluster/replication"))

    await until(is_removed)
    assert [await scratch.read(node, disk) for node in (one, two)] == ["", None]


async def test_the_failover_of_provds_container_starts_the_replica_and_keeps_the_newer_volume(pve, scratch):
    """`deploy/proxmox-container` prints these commands."""
    (one, two, _) = pve.nodes
    vmid = scratch.vmid
    volume = (await scratch.container(f"--rootfs {pve.pool}:{SIZE}"))["rootfs"]
    await scratch.write(one, volume, "old")
    job = await scratch.replicate()
    await scratch.write(one, volume, "new")
    await two.output(f"mkdir -p {ROOT}/etc/pve/local/lxc")  # The simulator has it only with a container.
    await two.output(
        f"pvesr delete {job} --force 1 && "
        f"mv {ROOT}/etc/pve/nodes/*/lxc/{vmid}.conf {ROOT}/etc/pve/local/lxc/ && pct start {vmid}"
    )
    assert await is_running(two.run, "lxc", vmid)
    assert await jobs(pve, scratch) == []
    assert [await scratch.read(node, volume) for node in (one, two)] == ["new", "old"]
