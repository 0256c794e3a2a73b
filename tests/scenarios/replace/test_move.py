"""A running node moves to new hardware. `test_only_node_advice.py` has the same for a single node."""

import json

import trio

from deploy.lab.cluster.state import Guest, HaResource
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.following_advice import commands, follow
from scenarios.replace.lost_nodes import install
from scenarios.updates.small_clusters import dry_run, running
from support.daemon.command import provd
from support.timeouts import TIMEOUT


def places(world):
    return {guest.node for guest in world.cluster.read().guests}


async def test_one_of_two_nodes_moves_to_another_machine(tmp_path):
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [old], [host]):
        path = f"/api/hosts/{host['id']}"
        config = world.lab.configuration
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve2")]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve2"))
        await world.call("DELETE", f"{path}/move", expect=409)
        [move] = commands((await dry_run(world, f"{path}/replace"))[1]["old system"])
        file = await world.call("GET", "/api/hosts/export")
        await follow(world, *move, "-y", "--wait")

        assert world.node_states() == {"pve1": True, "pve2": False}
        assert places(world) == {"pve1"}
        assert world.cluster.history()[-1].quorate is True
        assert (await world.host(host))["attention"] == "maintenance"
        assert "`provd host move pve2`" in (await world.host(host))["health"]["message"]
        assert "--back" in (await provd(*move, config=config)).err
        await world.call("DELETE", f"{path}/move", expect=409)
        await world.call("POST", f"{path}/rebuild", {"force": "pve2"}, expect=409)
        report, checks = await dry_run(world, f"{path}/replace", {"disks": [old.hardware.disks[0].serial]})
        assert report["overridable"] is False
        assert checks["move"]["result"] == "blocked"

        new = world.machine(4)
        options = ["--mac", new.mac, "--serial", new.serial, "-y", "-o", "json"]
        started = json.loads(await follow(world, "host", "replace", "pve2", *options))
        await world.until(host, "pxe_ready")
        assert not (await world.call("GET", f"{path}/move"))["can_go_back"]
        over = await install(world, host, new, started)

        assert over["outcome"] == "done", await world.messages(over)
        assert over["detail"] == "", await world.messages(over)
        with trio.fail_after(TIMEOUT):
            while world.cluster.read().ha_moves_at:
                await trio.sleep(0.05)
        assert places(world) == {"pve2"}
        assert running(world) == {100, 101}
        assert old.wipes() == 0
        assert (await world.call("GET", f"{path}/leftovers"))["leftovers"] == []
        applied = await world.call("POST", "/api/hosts/apply", file)
        assert (applied["changes"], applied["unlisted"]) == ([], [])
        assert f"pve2 has moved to the machine {new.mac}" in applied["notes"][0]
