"""Clusters in which provd knows every node, and what the tests of restarts share."""

from contextlib import asynccontextmanager

from deploy.lab.cluster.state import Guest
from scenarios.cluster.clusters import cluster_with

SHUT_DOWN = {"restart_guests": True, "shut_down_guests": True}


@asynccontextmanager
async def cluster_of(directory, *numbers):
    """Of release 9.2. Its first node only tells provd about the others."""
    async with cluster_with(directory, *numbers, nodes=1) as (world, machines, hosts):
        await drop_first_node(world)
        world.begun = len(world.cluster.history())
        yield world, machines, hosts


async def drop_first_node(world):
    """Let provd learn the other nodes from pve1, and then take pve1 out of the cluster."""
    await world.call("POST", "/api/cluster")
    await world.node_down("pve1")
    with world.cluster.edit() as state:
        del state.nodes["pve1"]
        state.expected_votes = state.configured_votes
        state.profile = "pve92"
    await world.call("POST", "/api/cluster")


def with_gpu(vmid, node, *, config=(), **more):
    return Guest(vmid=vmid, node=node, config={"hostpci0": "0000:01:00.0", **dict(config)}, **more)


def running(world):
    return {guest.vmid for guest in world.cluster.read().guests if guest.status == "running"}


def moments(world):
    return world.cluster.history()[world.begun :]


async def run(world, path, body=None, outcome="done"):
    over = await world.until_over(await world.call("POST", path, body or {}, expect=202))
    assert over["outcome"] == outcome, await world.messages(over)
    return over


async def dry_run(world, path, body=None):
    """The answer, and its checks that are not OK by name."""
    report = await world.call("POST", f"{path}?dry_run=true", body or {})
    return report, {check["name"]: check for check in report["checks"] if check["result"] != "ok"}
