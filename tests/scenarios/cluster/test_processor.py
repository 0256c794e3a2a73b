"""An image for another processor is noticed before a node leaves its cluster."""

from pathlib import Path

from scenarios.cluster.clusters import cluster_with
from support.daemon.world import Json, World


async def checks_of(world: World, host: Json) -> list[tuple[str, str]]:
    report = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true", {})
    return [(check["result"], check["message"]) for check in report["checks"] if check["name"] == "processor"]


async def test_blocks_a_node_and_warns_a_new_machine(tmp_path: Path) -> None:
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, [cluster_node]):
        new = await world.register(world.machine(4))
        assert await checks_of(world, cluster_node) == []
        with world.cluster.edit() as state:
            state.nodes["pve3"].machine = "aarch64"
        assert await checks_of(world, cluster_node) == [
            ("blocked", "The image is for amd64, but pve3 runs on arm64.")
        ]
        assert await checks_of(world, new) == []
        with world.cluster.edit() as state:
            for node in state.nodes.values():
                node.machine = "aarch64"
        assert await checks_of(world, new) == [
            ("warning", "The image is for amd64, but the cluster runs on arm64.")
        ]
