"""What someone reads who follows the journal during a rebuild."""

import re

from deploy.lab.cluster.node import shadow
from deploy.lab.cluster.state import Guest, HaResource
from provd.domain.activity import Event
from provd.domain.lifecycle import REBUILD_STATES
from scenarios.cluster.clusters import cluster_with


async def test_an_ordinary_rebuild_reads_in_about_thirty_lines(tmp_path):
    """The node has one guest under HA and one without, and keeps its root password."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        machine.needs_loader = True
        shadow.write(machine.root, shadow.hashed("the old password"))
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve3"), Guest(vmid=102, node="pve3")]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        operation = await world.until_over(await world.rebuild(host, drain=True, keep_root_password=True))
        assert operation["outcome"] == "done", operation["detail"]
        rows = await world.activity(operation)
        progress = await world.call("GET", f"/api/operations/{operation['id']}/progress")
        await world.stop()
        lines = re.findall(rf"(?m)^\w+ pve3 op {operation['id']}: (.*)", world.log.read_text())
    journal = "\n".join(lines)
    assert len(lines) <= 32, journal
    start = rf"rebuild started by {operation['started_by']}: erases /dev/nvme0n1 .*; root keeps its password"
    assert re.fullmatch(start, lines[0])
    assert re.findall(r"(?m)^state (\w+): ", journal) == list(REBUILD_STATES)
    assert "restored from the configuration backup: the root password" in lines
    assert shadow.accepts(machine.root, "the old password")

    idle = {
        step["name"]: step["detail"] for phase in progress["steps"] for step in phase["steps"] if step["idle"]
    }
    assert {"network", "data_disks"} <= idle.keys()
    assert not {"restore_packages", "move_guests", "join"} & idle.keys()
    omitted = [row for row in rows if row["message"] not in journal]
    assert idle["data_disks"] in [row["message"] for row in omitted]
    assert {Event.INSTALLER_PROGRESS, Event.JOIN_PROGRESS} <= {row["event"] for row in omitted}
