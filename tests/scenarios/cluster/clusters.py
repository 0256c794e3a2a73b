"""Starts a cluster whose nodes provd knows, and checks its quorum."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from deploy.lab.machine.machine import Machine
from support.daemon.world import Json, World, open_world


@asynccontextmanager
async def cluster_with(
    directory: Path, *numbers: int, nodes: int, trusted: bool = True
) -> AsyncIterator[tuple[World, list[Machine], list[Json]]]:
    """A cluster of `nodes`, and of running machines `pve<number>` that are registered as hosts."""
    async with open_world(directory, nodes=nodes, trusted=trusted) as world:
        await world.start()
        machines = []
        hosts = []
        for number in numbers:  # one after the other: a node that is off misses changes of the cluster
            machines.append(world.node_machine(number))
            hosts.append(await world.register_node(machines[-1]))
            await world.power_on_node(machines[-1])
        assert all(world.node_states().values())
        world.begun = len(world.cluster.history())
        yield world, machines, hosts


def never_below_quorum(world: World) -> bool:
    return all(moment.quorate for moment in world.cluster.history()[world.begun :])
