"""The advice for a guest that HA has moved to a node without its disks."""

import re

import pytest
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import JOB
from package.cluster.dead_node.dead_node_lab import lab as lab
from package.provisioning.preflight.rebuild_facts import cluster


@pytest.mark.parametrize("jobs", [[JOB], None])
async def test_the_way_home_cannot_overwrite_what_a_silent_node_has(lab, jobs):
    lab.view = evolve(lab.view, cluster=cluster(3), jobs=jobs)
    lab.has("tank", "vm-100-disk-0")
    for file in (lab.nodes["pve2"].root / "api").glob("storage_tank_content*"):
        file.unlink()
    found = await lab.recovery("scsi0: tank:vm-100-disk-0\n", node="pve2")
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
