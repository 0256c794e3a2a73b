"""A replacement is interrupted while corosync loads its new key, in a cluster of two with lowered votes."""

from contextlib import asynccontextmanager

import pytest
import trio

from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import unfinished_work
from scenarios.recovery.faulty_programs import held
from scenarios.replace.lost_nodes import install
from support.daemon.command import provd

pytestmark = pytest.mark.simulated

WATCHDOG_SECONDS = 60
IS_OFF = {"old_system_is_off": True}


@asynccontextmanager
async def rescued_cluster(directory):
    async with cluster_with(directory, 2, nodes=1) as (world, [machine], [host]):
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        body = {**IS_OFF, "lower_expected_votes": True}
        await world.until_over(await world.call("POST", "/api/hosts/1/rescue", body, expect=202))
        assert world.cluster.read().quorate
        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        yield world, machine, host


@pytest.mark.parametrize("interruption", ["cancel", "kill"])
async def test_the_survivor_keeps_its_quorum(tmp_path, interruption):
    async with rescued_cluster(tmp_path) as (world, machine, host):
        survivor = world.nodes["pve1"]
        key = world.cluster.directory / "authkey"
        old_key = key.read_bytes()
        async with held([survivor.root], "corosync-cfgtool", "-R") as reloading:
            operation = await world.call("POST", "/api/hosts/1/replace", IS_OFF, expect=202)
            await reloading()
            if interruption == "cancel":
                await world.call("POST", f"/api/operations/{operation['id']}/cancel")
            else:
                await world.kill()
        await trio.sleep(WATCHDOG_SECONDS)
        assert await world.verdict() == []
        assert key.read_bytes() != old_key
        assert world.cluster.read().quorate

        if interruption == "kill":
            await world.start()
        else:
            await world.until_over(operation)
            assert "former machine" not in " ".join(await world.messages(operation))
            assert "remove_dead" in await unfinished_work(world)
            assert "Start pve2" not in (await provd("status", config=world.lab.configuration)).out
            operation = await world.call("POST", "/api/hosts/1/replace", IS_OFF, expect=202)
        assert (await install(world, host, machine, operation))["outcome"] == "done"
        assert "remove_dead" not in await unfinished_work(world)
