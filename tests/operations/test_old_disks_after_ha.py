"""A replacement keeps the surviving disks of a guest that HA has started from its replica."""

import re

import pytest
from attrs import evolve

from operations.step_lab import context_on
from preflight.test_fates import JOB, cluster, lab
from provd.domain.cluster.cluster import HaService, ReplicationJob
from provd.operations.steps.replication import keep_old_disks
from web.conftest import parts

__all__ = ["lab", "parts"]


@pytest.mark.parametrize(
    ("pool", "disabled", "expected"), [("tank", False, True), ("tank", True, False), ("fast", False, False)]
)
async def test_only_an_active_job_to_a_data_disk_is_a_danger(lab, pool, disabled, expected):
    job = evolve(JOB, source="pve2", target="pve3", disabled=disabled)
    lab.view = evolve(lab.view, jobs=[job], services=[HaService(sid="vm:100", node="pve2", state="started")])
    lab.has(pool, "vm-100-disk-0")
    found = await lab.fate(f"scsi0: {pool}:vm-100-disk-0\n", node="pve2")
    assert (found.guest.is_replicated_over, "disables its replication" in found.message) == (expected,) * 2


async def test_the_job_to_the_dead_node_is_disabled_at_each_death(parts):
    context = await context_on(parts, None)
    admin = context.services.admin
    admin.replication_jobs.return_value = [
        ReplicationJob(id=job, guest=int(job[:3]), source="pve2", target=target)
        for job, target in (("100-0", "pve1"), ("100-1", "pve3"), ("101-0", "pve1"))
    ]
    jobs = admin.replication_jobs.return_value
    for disabled in (False, True, False):
        jobs[0] = evolve(jobs[0], disabled=disabled)
        await keep_old_disks(context, [100])
    assert [call.args[0].split()[-2:] for call in admin.run.call_args_list] == [["disable", "100-0"]] * 2
    [message] = context.leftovers().values()
    assert "`pvesr enable 100-0`" in message


async def test_jobs_that_cannot_be_read_count_as_a_danger(lab):
    lab.view = evolve(lab.view, jobs=None, services=[HaService(sid="vm:100", node="pve2", state="started")])
    lab.has("tank", "vm-100-disk-0")
    assert (await lab.fate("scsi0: tank:vm-100-disk-0\n", node="pve2")).guest.is_replicated_over


@pytest.mark.parametrize("jobs", [[JOB], None])
async def test_the_way_home_cannot_overwrite_what_a_silent_node_has(lab, jobs):
    lab.view = evolve(lab.view, cluster=cluster(3), jobs=jobs)
    lab.has("tank", "vm-100-disk-0")
    for file in (lab.nodes["pve2"].root / "api").glob("storage_tank_content*"):
        file.unlink()
    found = await lab.fate("scsi0: tank:vm-100-disk-0\n", node="pve2")
    assert "pve2 may have it too" in found.message
    assert ("mv " in found.message) == ("`pvesr disable 100-0 && mv " in found.message) == bool(jobs)
    assert ("could not read the replication jobs" in found.message) == (jobs is None)
    for line in re.findall("`(pvesr disable .*?)`", found.message):
        home = lab.nodes["pve3"]
        file = home.put("etc/pve/nodes/pve3/qemu-server/other", "").with_name("100.conf")
        for status in (1, 0):  # The guest must not move while its job may still run.
            home.program("pvesr", f"exit {status}")
            await home.run(line.replace(" /etc/", f" {home.root}/etc/"))
            assert file.exists() == (status == 0)
        assert file.read_text() == "scsi0: tank:vm-100-disk-0\n"
