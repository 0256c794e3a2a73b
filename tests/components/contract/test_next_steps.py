"""The commands that close a gap of the forecast, run as the owner gets them."""

import json

from components.contract.scratch import SIZE, until
from provd.domain.recovery.forecast.result import Cause, GapReason, GuestForecast, Origin, VolumeForecast, Way
from provd.domain.recovery.forecast.steps import Exposed, step_for
from provd.proxmox.read.backups import read_backups, read_content


async def follow(pve, cause, guests, key="scsi0", *, runs=False, **more):
    volume = VolumeForecast(key=key, name="", origin=Origin.NOTHING)
    named = [
        GuestForecast(
            vmid=guest.vmid,
            kind=guest.kind,
            name=guest.name,
            node=guest.node,
            runs=runs,
            way=Way.NONE,
            **more,
        )
        for guest in guests
    ]
    for command in step_for(cause, [Exposed(guest.node, guest, volume) for guest in named]).commands:
        async with pve.open_node(command.node) as node:
            await node.output(command.line)


async def jobs(pve, scratch):
    rows = json.loads(await pve.nodes[0].output("pvesh get /cluster/backup --output-format json"))
    return [row for row in rows if str(scratch.vmid) in str(row.get("vmid")).split(",")]


async def remove_jobs(pve, scratch):
    for job in await jobs(pve, scratch):
        await pve.nodes[0].output(f"pvesh delete /cluster/backup/{job['id']}")


async def held(pve, vmid):
    """The keys in each of its backups, oldest first."""
    run = pve.nodes[0].run
    backups = sorted(await read_backups(run, pve.shared, [vmid]), key=lambda backup: backup.at)
    return [(await read_content(run, backup)).holds for backup in backups]


async def test_a_job_is_added_enabled_and_freed_from_its_node(pve, scratch):
    (one, two, _) = pve.nodes
    vmids = (scratch.vmid, scratch.vmid + 1)
    for vmid in vmids:
        await scratch.machine(f"--scsi0 {pve.local}:{SIZE}", vmid)
    guests = [await scratch.stored(vmid) for vmid in vmids]
    scratch.afterwards(remove_jobs, pve, scratch)

    await follow(pve, Cause(GapReason.NO_JOB, "", pve.shared), guests)
    [job] = await jobs(pve, scratch)
    assert job["vmid"] == f"{vmids[0]},{vmids[1]}"
    assert job["storage"] == pve.shared
    assert job["enabled"] == 1

    await one.output(f"pvesh set /cluster/backup/{job['id']} --enabled 0 --node {two.name}")
    assert [(job["enabled"], job["node"]) for job in await jobs(pve, scratch)] == [(0, two.name)]
    for reason, node in ((GapReason.JOB_DISABLED, two.name), (GapReason.JOB_ELSEWHERE, None)):
        await follow(pve, Cause(reason, job["id"], pve.shared), guests[:1])
        assert [(job["enabled"], job.get("node")) for job in await jobs(pve, scratch)] == [(1, node)]
    assert [await held(pve, vmid) for vmid in vmids] == [[{"scsi0"}] * 3, [{"scsi0"}]]
    assert "no such vzdump job" in await one.refusal("pvesh set /cluster/backup/contract-none --enabled 1")


async def test_an_excluded_disk_gets_into_the_backup(pve, scratch):
    disks = await scratch.machine(f"--scsi0 {pve.local}:{SIZE} --scsi1 {pve.local}:{SIZE},backup=0,ssd=1")
    await follow(pve, Cause(GapReason.EXCLUDED, "", pve.shared), [await scratch.stored()], "scsi1")
    assert await scratch.disks() == disks
    assert await held(pve, scratch.vmid) == [{"scsi0", "scsi1"}]
    assert (await scratch.stored()).config.options("scsi1")["ssd"] == "1"


async def test_a_mount_point_of_a_running_container_changes_with_its_restart(pve, scratch):
    node = pve.nodes[0]
    vmid = scratch.vmid
    disks = await scratch.container(f"--rootfs {pve.pool}:1 --mp0 {pve.pool}:1,mp=/srv --protection 1")
    include = f"pct set {vmid} --mp0 {disks['mp0']},mp=/srv,backup=1"
    assert "protection mode enabled" in await node.refusal(include)
    await node.output(f"pct set {vmid} --protection 0 && pct start {vmid} && {include}")
    assert "backup=1" in await node.output(f"pct config {vmid}")
    assert "backup=1" not in await node.output(f"pct config {vmid} --current 1")

    await node.output(f"pct set {vmid} --protection 1")
    cause = Cause(GapReason.EXCLUDED, "", pve.shared)
    await follow(pve, cause, [await scratch.stored()], "mp0", runs=True, is_protected=True)
    assert "protection: 1" in await node.output(f"pct config {vmid} && pct set {vmid} --protection 0")
    assert await scratch.disks() == disks
    assert await held(pve, vmid) == [{"rootfs", "mp0"}]


async def test_an_overdue_replication_job_copies_again(pve, scratch):
    one, two, _ = pve.nodes
    disk = (await scratch.machine(f"--scsi0 {pve.pool}:{SIZE}"))["scsi0"]
    job = await scratch.replicate()
    # `schedule-now` only forgets the last run, so the schedule needs a time in the past.
    await one.output(f"pvesr update {job} --schedule '2020-01-01 00:00'")
    await scratch.write(one, disk, "new")
    await follow(pve, Cause(GapReason.REPLICATION, job), [await scratch.stored()])

    async def has_arrived():
        return await scratch.read(two, disk) == "new"

    await until(has_arrived)
