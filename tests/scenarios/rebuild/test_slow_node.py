"""The checks of a rebuild wait for a node whose disks are slow to read."""

from unittest.mock import patch

import pytest
import trio

from provd.proxmox.read.node.machine import describe_command
from scenarios.rebuild.failed_boots import HOST, node_of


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
        slow = await check_after(20)
        assert slow["result"] == "ok", slow["message"]
        hanging = await check_after(3600)
        assert hanging["result"] == "unknown"
        assert "did not describe its hardware and disks in time" in hanging["message"]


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
