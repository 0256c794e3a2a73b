"""Clusters of one, two and three whose node pve3 has guests, and the ways in which its PXE boot fails."""

import re
from contextlib import asynccontextmanager
from functools import partial

import trio
from attrs import frozen

from deploy.lab.cluster.node.machine import environment_of
from deploy.lab.cluster.state import Guest, HaResource, ReplicationJob
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Machine, Phase
from scenarios.cluster.clusters import cluster_with
from scenarios.replace.lost_nodes import add_container
from scenarios.updates.small_clusters import drop_first_node
from support.daemon.world import World

NAME = "pve3"
HOST = "/api/hosts/1"
VOLUME = "local-lvm:vm-101-disk-0"
MARKER = "newer than its nightly backup"

ANSWERED = "first_boot_script"
"""The only stage after the answer file. The installer stops before it writes."""
STAGES = {
    "firmware": {"ignores_boot_entry": True},
    "offer": {"no_boot_offer": True},
    "loader": {"hangs_in": "loader"},
    "live_system": {"hangs_in": "live_system"},
    "memory": {"defective_memory": True},
    "iso": {"hangs_in": "installer"},
    "network": {"port_forwards_late": True},
    ANSWERED: {"first_boot_script_lost": True},
}


@frozen
class Node:
    world: World
    machine: Machine
    before: dict

    async def rebuild(self, stage, **request):
        """Start a rebuild whose boot fails at this stage."""
        self.machine.faults = Faults(**STAGES[stage])
        request = {"drain": True, "back_up_guests": True, "test_minutes": int(stage == "memory"), **request}
        return await self.world.rebuild({"id": 1}, accept_untested=["replication"], **request)

    async def until(self, phase):
        with trio.fail_after(self.world.time_limit):
            await self.machine.wait_phase(phase)

    async def cancel(self, operation):
        return await self.world.call("POST", f"/api/operations/{operation['id']}/cancel")

    async def press_reset(self):
        await self.world.power_off(self.machine)
        self.machine.faults = Faults()
        self.world.nursery.start_soon(self.machine.run_until_off)

    async def type_at_console(self, line, *, root=None, check=True):
        """Run a line on pve3, or on the node with this root directory."""
        root = root or self.machine.root
        command = ["sh", "-c", re.sub(r" (?=/(etc|var)/)", f" {root}", line)]
        with self.world.judge.while_owner_types():
            await trio.run_process(command, env=environment_of(root), check=check)

    async def unfinished(self):
        listed = await self.world.call("GET", f"{HOST}/leftovers")
        return {entry["step"]: entry["message"] for entry in listed["leftovers"]}

    async def repair(self):
        return await self.world.until_over(await self.world.call("POST", f"{HOST}/repair", expect=202))

    async def until_repaired(self):
        """Wait for the end of the repair that provd starts by itself."""
        latest = partial(self.world.call, "GET", "/api/operations?limit=1")
        listed = await self.world.when(latest, lambda listed: listed["operations"][0]["kind"] == "repair")
        repair = await self.world.until_over(listed["operations"][0])
        assert repair["outcome"] == "done", repair["detail"]

    async def assert_unchanged(self):
        with trio.fail_after(self.world.time_limit):
            while self.world.cluster.read().ha_moves_at:
                await trio.sleep(0.2)
        assert await self.unfinished() == {}
        assert observe(self.world, self.machine) == self.before


def observe(world, machine):
    state = world.cluster.read()
    return {
        "nodes": {name: (node.online, node.nodeid, node.votes) for name, node in state.nodes.items()},
        "corosync": (state.config_version, state.expected_votes),
        "guests": {guest.vmid: (guest.node, guest.status, dict(guest.config)) for guest in state.guests},
        "ha": ([service.state for service in state.ha_resources], state.ha_maintenance, state.ha_disarmed),
        "jobs": [(job.target, job.disable) for job in state.replication],
        "data": contents.read(state, NAME, VOLUME),
        "erasures": machine.wipes(),
        "files": sorted(
            [*machine.root.glob("etc/corosync/*"), *machine.root.glob("etc/systemd/*/*/provd-*")]
        ),
    }


@asynccontextmanager
async def node_of(directory, size, *, ha=False):
    """CT 101 cannot migrate live. With other nodes, VM 100 and the replicated VM 102 do."""
    async with cluster_with(directory, 3, nodes=max(1, size - 1)) as (world, [machine], _):
        if size == 1:
            await drop_first_node(world)
        machine.needs_loader = True
        add_container(world, 101, NAME)
        with world.cluster.edit() as state:
            state.profile = "pve92"
            contents.write(state, NAME, VOLUME, MARKER)
            if size > 1:
                state.guests.append(Guest(vmid=100, node=NAME, config={} if ha else {"onboot": "1"}))
                state.guests.append(Guest(vmid=102, node=NAME, config={"onboot": "1"}))
                state.replication = [ReplicationJob(id="102-0", guest=102, source=NAME, target="pve1")]
            if ha:
                state.ha_resources.append(HaResource(sid="vm:100" if size > 1 else "ct:101", node=NAME))
        yield Node(world, machine, observe(world, machine))


async def hanging(node, stage="iso", **request):
    """Return a running rebuild whose machine hangs."""
    operation = await node.rebuild(stage, **request)
    await node.until(Phase.HANGING)
    return operation
