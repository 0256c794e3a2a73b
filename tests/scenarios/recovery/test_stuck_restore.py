"""A restore that hangs keeps no other guest down."""

import sqlite3
from contextlib import closing

import pytest

from provd.store.database import now
from provd.store.guests import guest_orders
from scenarios.recovery.dead_nodes import container, died_with, rescue, share, unfinished_work, until_stages
from scenarios.recovery.faulty_programs import held
from scenarios.recovery.guest_tasks import guest
from scenarios.updates.small_clusters import run
from support.daemon.long_waits import skipping_waits

pytestmark = pytest.mark.simulated


async def test_a_rescue_does_not_wait_for_a_restore_that_it_leaves_out(tmp_path):
    async with died_with(tmp_path, [container(100), container(101)], share("nas", [100, 101])) as (world, _):
        async with held([world.nodes["pve1"].root], "pct", "restore*") as restoring:
            first = await rescue(world, {100: "pve1", 101: "pve1"})
            await restoring()
            await world.call("POST", f"/api/operations/{first['id']}/cancel")
            body = {
                "old_system_is_off": True,
                "leave_out": [100],
                "guests": [{"vmid": 101, "target": "pve2"}],
            }
            second = await run(world, "/api/hosts/1/rescue", body)
            assert "restore of CT 100 (CT100) still runs on pve1" in " ".join(await world.messages(second))
            assert "settle_rescue" in await unfinished_work(world)
            # Unlike the lab, Proxmox VE lists no guest whose configuration a restore has put aside.
            with closing(sqlite3.connect(world.database)) as db, db:
                db.row_factory = sqlite3.Row
                guest_orders.drop_settled(db, [], now())
        assert (await world.until_over(await rescue(world, {100: "pve1"})))["outcome"] == "done"
        assert "settle_rescue" not in await unfinished_work(world)


async def test_a_restore_without_progress_is_reported_and_lets_the_next_one_begin(tmp_path):
    async with died_with(tmp_path, [container(100), container(101)], share("nas", [100, 101])) as (world, _):
        world.time_limit = 1500
        async with held([world.nodes["pve1"].root], "pct", "restore*") as restoring:
            operation = await rescue(world, {100: "pve1", 101: "pve1"})
            await restoring()
            async with skipping_waits(world):
                await until_stages(world, operation, {100: "restoring", 101: "done"})
            assert (await world.events(operation)).count("operation.stalled") == 1
        assert (await world.until_over(operation))["outcome"] == "done"
        assert guest(world, 100).node == "pve1"
