"""provd waits for a slow node, and nothing overrides its timeout."""

from contextlib import asynccontextmanager
from unittest.mock import patch

import pytest
import trio

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.packages import KERNEL, TOOLS, offer_updates
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.node.machine import describe_command
from scenarios.cluster.clusters import cluster_with
from scenarios.rebuild.failed_boots import HOST, node_of
from scenarios.recovery.dead_nodes import share
from support.simulator import network
from support.simulator.charges import slowed

HOURS = 3 * 3600


@pytest.mark.simulated
async def test_slow_disks_do_not_block_a_rebuild_but_hanging_ones_do(tmp_path, simulation):
    execute = simulation.execute

    async def check_after(seconds):
        async def slowly(server, command, stdin):
            if command == describe_command():
                await trio.sleep(seconds)
            return await execute(server, command, stdin)

        with patch.object(simulation, "execute", slowly):
            plan = await node.world.call("POST", f"{HOST}/rebuild?dry_run=true", {})
        return next(check for check in plan["checks"] if check["name"] == "system")

    async with node_of(tmp_path, 3) as node:
        node.world.client.timeout = HOURS
        slow = await check_after(20)
        assert slow["result"] == "ok", slow["message"]
        hanging = await check_after(3600)
        assert hanging["result"] == "unknown"
        assert "has not reported its hardware and disks within 10 min" in hanging["message"]


@pytest.mark.simulated
async def test_the_last_check_before_the_reboot_waits_for_them_too(tmp_path, simulation):
    execute = simulation.execute
    descriptions = []

    async def slowly(server, command, stdin):
        if command == describe_command():
            descriptions.append("cut off")
            await trio.sleep(20)
            descriptions[-1] = "read"
        return await execute(server, command, stdin)

    async with node_of(tmp_path, 3) as node:
        request = {"drain": True, "back_up_guests": True, "accept_untested": ["replication"]}
        with patch.object(simulation, "execute", slowly):
            await node.world.rebuild({"id": 1}, **request)
            of_the_plan = len(descriptions)
            await node.world.until({"id": 1}, "pxe_ready")
        assert set(descriptions[of_the_plan:]) == {"read"}


@asynccontextmanager
async def slow_node(directory, simulation, times, **more):
    """Yield the world of a slow pve3, which has a VM on a share."""
    simulation.limit = HOURS
    async with cluster_with(directory, 3, nodes=2) as (world, [machine], _):
        world.time_limit = world.client.timeout = HOURS
        with world.cluster.edit() as state:
            state.storages.append(share("nas", []))
            disk = "nas:100/vm-100-disk-0.qcow2,size=1G"
            state.guests.append(Guest(vmid=100, node="pve3", config={"scsi0": disk, "memory": "64"}))
        offer_updates(machine.root, [*TOOLS, *KERNEL])
        with slowed(simulation, machine, times, **more):
            yield world


async def succeeds(world, path, request):
    """Run an operation that has to leave nothing unfinished, and return its log."""
    operation = await world.call("POST", f"{HOST}/{path}", request, expect=202)
    ended = await world.until_over(operation)
    assert (ended["outcome"], ended["detail"]) == ("done", "")
    with world.cluster.edit() as state:
        assert [(guest.node, guest.status) for guest in state.guests] == [("pve3", "running")]
    return await world.messages(operation)


@pytest.mark.simulated
async def test_a_node_that_is_20_times_slower_is_rebuilt_with_its_guests(tmp_path, simulation):
    async with slow_node(tmp_path, simulation, 20, listing_seconds=50) as world:
        log = await succeeds(world, "rebuild", {"drain": True})
        assert "restore verified" in log
        assert any(line.startswith("waiting for pve3 to report its configuration") for line in log)


@pytest.mark.simulated
async def test_a_node_that_is_20_times_slower_is_updated(tmp_path, simulation):
    async with slow_node(tmp_path, simulation, 20, listing_seconds=50) as world:
        await succeeds(world, "update", {})


@pytest.mark.simulated
async def test_no_override_passes_a_timeout_and_a_longer_limit_does(tmp_path, simulation):
    async with slow_node(tmp_path, simulation, 40) as world:

        async def restart_with(limit):
            await world.stop()
            world.configure(lambda document: document.setdefault("deadlines", {}).update(read=limit))
            await world.start()

        await restart_with("1m")
        request = {"drain": True}
        refusal = await world.call("POST", f"{HOST}/rebuild", request, expect=409)
        assert "pve3 is slow" in refusal["detail"]
        assert "raise `deadlines.read`" in refusal["detail"]
        assert "force" not in refusal["detail"]
        await world.call("POST", f"{HOST}/rebuild", request | {"force": "pve3"}, expect=409)
        assert world.rows("SELECT id FROM activity WHERE event = 'node.slow' AND operation_id IS NULL")

        await restart_with("10m")
        plan = await world.call("POST", f"{HOST}/rebuild?dry_run=true", request)
        assert plan["verdict"] != "blocked", plan["message"]
        assert plan["migrating"]


async def test_no_override_drops_a_migration_that_provd_cannot_plan(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        request = {"drain": True, "force": "pve3", "accept_untested": ["replication"]}
        with patch.object(ClusterAdmin, "migrations", side_effect=ClusterFailed("it has failed")):
            refusal = await world.call("POST", f"{HOST}/rebuild", request, expect=409)
            assert '"drain": false' in refusal["detail"]
            plan = await world.call("POST", f"{HOST}/rebuild?dry_run=true", request | {"drain": False})
        assert plan["overridable"]
        assert [guest["vmid"] for guest in plan["given_up"]] == [100, 101, 102]


@pytest.mark.parametrize(
    "failure",
    [
        patch(
            "provd.proxmox.read.placement.capacity.once_per_dry_run", side_effect=ClusterFailed("no login")
        ),
        patch("provd.provisioning.preflight.collect._survey_beside", return_value=NoAnswer("no response")),
    ],
    ids=["targets", "cluster"],
)
async def test_no_override_discards_guests_because_another_node_was_not_read(tmp_path, failure):
    async with node_of(tmp_path, 3) as node:
        request = {"restart_guests": True, "force": "pve3", "accept_untested": ["replication"]}
        await node.world.call("POST", f"{HOST}/rebuild?dry_run=true", request)
        with failure:
            refusal = await node.world.call("POST", f"{HOST}/rebuild", request, expect=409)
        assert '"drain": false' in refusal["detail"]


@pytest.mark.simulated
async def test_a_cluster_whose_requests_are_all_slow_is_read(tmp_path, simulation):
    delay = simulation.delay

    async def slowly(seconds, subject):
        await delay(12 if seconds == network.REQUEST_SECONDS else seconds, subject)

    simulation.limit = HOURS
    async with node_of(tmp_path, 3) as node:
        node.world.client.timeout = HOURS
        await node.world.stop()
        with patch.object(simulation, "delay", slowly):
            await node.world.start()
            plan = await node.world.call("POST", f"{HOST}/rebuild?dry_run=true", {})
        assert plan["member"], plan["message"]
