"""Scripts start guests that provd has started already."""

from functools import partial

from scenarios.recovery.dead_nodes import container, died_with, share
from scenarios.updates.small_clusters import run, running
from support.daemon.command import provd


async def test_starting_a_guest_that_runs_is_a_success(tmp_path):
    async with died_with(tmp_path, [container(111), container(153)], share("nas", [111, 153])) as (world, _):
        orders = [{"vmid": 153, "action": "rescue"}]
        await run(world, "/api/hosts/1/guests", {"guests": orders, "old_system_is_off": True})
        guests = partial(provd, "host", "guests", "pve3", "--wait", config=world.lab.configuration)
        assert (await guests("--start", "153")).status == 0
        assert 153 in running(world)
        assert world.cluster.read().starts == [153]

        with world.cluster.edit() as state:
            state.guests[1].status = "stopped"
        for unlisted in ("153", "999"):
            refused = await guests("--start", unlisted)
            assert refused.status == 1
            assert "not on the list" in refused.err
