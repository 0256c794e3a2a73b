"""What provd knows about a node outlives the operation that has read it."""

from functools import partial

from deploy.lab.cluster.state import Guest
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from support.daemon.command import provd
from support.fake_root import FakeRoot


async def test_a_retry_keeps_node_id_and_votes(tmp_path):
    """Also if a forced rebuild could not save the files of the node."""
    async with cluster_with(tmp_path, 4, nodes=3) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.nodes["pve4"].nodeid = 9
            state.nodes["pve4"].votes = 2
        FakeRoot(machine.root).program("tar", "exit 2\n")
        world.set_faults(corosync_fails=True)
        first = await world.until_over(await world.rebuild(host, force="pve4"))
        assert first["outcome"] == "failed"
        assert Event.SETTINGS_NOT_SAVED in await world.events(first)
        world.set_faults(corosync_fails=False)
        await world.until_over(await world.call("POST", "/api/hosts/1/rejoin", expect=202))
        node = world.cluster.read().nodes["pve4"]
        assert node.nodeid == 9
        assert node.votes == 2
        assert machine.wipes() == 1


async def test_a_repair_brings_back_the_guests_of_a_failed_rebuild(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        run = partial(provd, "host", config=world.lab.configuration)
        with world.cluster.edit() as state:
            state.guests += [
                Guest(vmid=100, node="pve3"),
                Guest(vmid=101, node="pve3", type="lxc", shuts_down=False),
            ]
        before = world.cluster.read().guests
        over = await world.until_over(await world.rebuild(host, drain=True, restart_guests=True))
        left = f"Its guests are on other nodes: VM 100 (guest100) on {world.cluster.read().guests[0].node}."
        assert over["evidence"] == [left]
        assert over["unfinished_steps"] == [{"step": "return_guests", "message": left}]
        assert (await world.host(host))["attention"] == "leftovers"
        assert left in (await run("unfinished", "pve3")).out
        assert "It has: return_guests" in (await run("unfinished", "pve3", "--dismiss", "guests")).err
        assert (await run("repair", "pve3", "--wait")).status == 0
        assert world.cluster.read().guests == before
        assert machine.wipes() == 0
        assert (await world.host(host))["attention"] is None
        assert "no unfinished step" in (await run("repair", "pve3")).err
