"""Troubles that begin after an override, after the gate, or while operations wait for each other."""

import pytest

from deploy.lab.cluster.state import Guest, HaResource, Task
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.ok_to_stop.held_gate import HOLDS
from scenarios.ok_to_stop.held_gate import hold as hold
from scenarios.ok_to_stop.troubles import TANK


def on_tank(vmid):
    return Guest(vmid=vmid, node="pve1", config={"scsi0": f"tank:{vmid}/a.raw"})


async def test_a_failed_read_gives_up_no_further_guest(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests += [
                Guest(vmid=101, node="pve3"),
                Guest(vmid=102, node="pve3", config={"hostpci0": "0000:01:00"}),
            ]
            state.tasks.append(Task(node="pve3"))
        operation = await world.rebuild(host, drain=True, force="pve3", give_up=[102])
        await world.reported(operation, Event.OPERATION_WAITS, "vzdump")
        with world.cluster.edit() as state:
            state.tasks = []
            state.faults.broken_paths = ["/cluster/resources"]
        over = await world.until_over(operation)
        assert over["outcome"] == "failed"
        assert machine.wipes() == 0
        assert "could not read the guests" in over["detail"]


@pytest.mark.usefixtures("hold")
async def test_an_override_does_not_cover_another_result(tmp_path):
    async with cluster_with(tmp_path / "lab", 3, nodes=2) as (world, _, [host]):
        with world.cluster.edit() as state:
            state.storages.append(TANK)
            state.guests.append(on_tank(4713))
            state.faults.broken_paths = ["/cluster/tasks"]
        operation = await world.rebuild(host, force="pve3", force_only=["storage", "tasks"], give_up=[4713])
        await world.reported(operation, Event.OPERATION_WAITS, HOLDS)
        with world.cluster.edit() as state:
            state.faults.broken_paths = ["/storage"]
            state.tasks.append(Task(node="pve3", type="qmrestore"))
        (tmp_path / "hold").unlink()
        await world.reported(operation, Event.OPERATION_WAITS, "could not read the storage")
        await world.reported(operation, Event.OPERATION_WAITS, "qmrestore")
        wait = (await world.operation(operation))["waiting_for"]
        assert wait["reason"] == "blocked"
        assert "could not read the storage" in wait["message"]
        assert "qmrestore" not in wait["message"]  # That ends by itself.
        with world.cluster.edit() as state:
            state.faults.broken_paths = []
            state.tasks = []
        await world.reported(operation, Event.CLUSTER_RELEASED)
        assert (await world.operation(operation))["waiting_for"] is None


@pytest.mark.usefixtures("hold")
async def test_an_offline_node_comes_back_before_its_removal(tmp_path):
    async with cluster_with(tmp_path / "lab", 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3"))
        await world.power_off(machine)
        operation = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=202)
        await world.reported(operation, Event.OPERATION_WAITS, HOLDS)
        await world.power_on_node(machine)
        (tmp_path / "hold").unlink()
        await world.reported(operation, Event.OPERATION_WAITS, "has guests: VM 101")
        assert Event.CLUSTER_RELEASED not in await world.events(operation)


async def test_a_guest_that_arrives_after_the_gate_is_not_erased(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        operation = await world.rebuild(host, keep_entry=True)
        await world.reported(operation, Event.CLUSTER_RELEASED)
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3"))
        await world.power_off(machine)
        world.power_on(machine)
        over = await world.until_over(operation)
        assert over["outcome"] == "failed"
        assert machine.wipes() == 0
        assert "after the checks: VM 101" in over["detail"]


async def test_a_return_overtakes_an_operation_that_waits_for_it(tmp_path):
    """The maintenance of pve4 waits for the rebuild of pve3, which needs the vote of pve2."""
    async with cluster_with(tmp_path, 2, 3, 4, nodes=1) as (world, machines, hosts):
        two, _, four = (f"/api/hosts/{host['id']}/maintenance" for host in hosts)
        (world.cluster.pve / "ceph.conf").touch()
        for machine, host in zip(machines[1:], hosts[1:], strict=True):
            (machine.root / f"var/lib/ceph/mon/ceph-{host['hostname']}").mkdir(parents=True)
        with world.cluster.edit() as state:
            state.ceph_nodes = ["pve3", "pve4"]
            state.tasks.append(Task(node="pve3"))
        rebuild = await world.rebuild(hosts[1], force="pve3", drain=True)
        await world.reported(rebuild, Event.OPERATION_WAITS, "vzdump")
        await world.until_over(await world.call("POST", two, {}, expect=202))
        second = await world.call("POST", four, {}, expect=202)
        await world.reported(second, Event.OPERATION_WAITS, "until Ceph has pve3 back")
        assert (await world.until_over(await world.call("DELETE", two, expect=202)))["outcome"] == "done"


async def test_ha_ignores_a_service_that_is_given_up_before_its_node_leaves(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, [host]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=102, node="pve3", config={"hostpci0": "0000:01:00"}))
            state.ha_resources.append(HaResource(sid="vm:102", node="pve3"))
            state.timings.ha_move = 1000.0
        operation = await world.rebuild(host, drain=True, force="pve3", give_up=[102])
        await world.reported(operation, Event.CLUSTER_SERVICES_DISABLED)
        assert [resource.state for resource in world.cluster.read().ha_resources] == ["ignored"]
        await world.reported(operation, Event.MAINTENANCE_DRAINED, "discarded")
