"""The result of an operation names each guest that has not moved as planned, and why."""

import re

import pytest
import trio

from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.state import Guest
from provd.monitoring.health import watch
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import share
from scenarios.recovery.faulty_programs import faulty
from support.daemon.command import provd

pytestmark = pytest.mark.simulated

HOST = "/api/hosts/1"


def add_machines(world, *vmids):
    with world.cluster.edit() as state:
        state.storages.append(share("nas", []))
        for vmid in vmids:
            config = {"scsi0": f"nas:{vmid}/vm-{vmid}-disk-0.qcow2,size=1G", "memory": "64"}
            state.guests.append(Guest(vmid=vmid, node="pve3", config=config))


async def result_of(world, method, action):
    """Run an operation, and return the result on its page."""
    operation = await world.until_over(await world.call(method, f"{HOST}/{action}", {}, expect=202))
    assert operation["outcome"] == "done", operation["detail"]
    page = (await world.client.get(f"/ops/{operation['id']}")).text
    return re.search(r'id="result".*?</section>', page, re.DOTALL)[0]


async def test_a_maintenance_names_the_stopped_guest_that_no_node_has_taken(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        add_machines(world, 100, 113)
        with world.cluster.edit() as state:
            state.guests[1].status = "stopped"
        with faulty(machine.root, "qm", "migrate?113*", "echo 'ERROR: no route'; exit 1"):
            result = await result_of(world, "POST", "maintenance")
        assert [guest.node == "pve3" for guest in world.cluster.read().guests] == [False, True]
        assert "with warnings" in result
        assert "VM 113 (guest113) stays on pve3, because its migration has failed" in result
        assert all(f"could not migrate to {node}: no route" in result for node in ("pve1", "pve2"))
        assert "VM 100" not in result


@pytest.mark.parametrize("polls", [0, 3])
async def test_the_end_of_a_maintenance_names_the_guest_that_was_deleted(tmp_path, polls):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        add_machines(world, 100, 101)
        assert "warnings" not in await result_of(world, "POST", "maintenance")
        with world.cluster.edit() as state:
            del state.guests[1]
        await trio.sleep(polls * watch.EVERY)
        result = await result_of(world, "DELETE", "maintenance")
        assert re.search(r"no longer has them: (VM|guest) 101|101[^<]* will not return", result)
        assert "100" not in result


async def test_the_return_of_rescued_guests_names_the_one_that_ha_has_moved(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        add_machines(world, 100, 101)
        await world.call("POST", f"{HOST}/snapshots")
        await world.power_off(machine)
        with world.cluster.edit() as state:
            ha.move_guest(state, 100, "pve2")
            state.guests[0].status = "running"
        line = "host rescue pve3 --old-system-is-off -y --wait"
        done = await provd(*line.split(), config=world.lab.configuration)
        assert done.status == 0, done.out + done.err
        await world.power_on_node(machine)
        result = await result_of(world, "POST", "return")
        assert [guest.node for guest in world.cluster.read().guests] == ["pve2", "pve3"]
        assert result.count("VM 100 (guest100) stays on pve2, because HA or you have placed it there") == 1
        assert "101" not in result
