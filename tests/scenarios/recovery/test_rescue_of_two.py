"""A rescue in a cluster of two, whose survivor has quorum only with lowered votes."""

from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, share
from scenarios.recovery.guest_tasks import guest
from scenarios.replace.lost_nodes import install
from support.daemon.command import provd


async def test_the_votes_are_lowered_again_after_a_restart_and_for_the_replacement(tmp_path):
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [machine], [host]):

        async def rescue(*consents):
            words = ("host", "rescue", "pve2", "--yes", "--wait", *consents)
            return (await provd(*words, config=world.lab.configuration)).status, world.cluster.read().quorate

        with world.cluster.edit() as state:
            state.storages.append(share("nas", []))
            state.guests.append(container(100, "nas"))
            state.guests[0].node = "pve2"
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)

        consents = "--old-system-is-off", "--lower-expected-votes"
        for only in consents:
            assert await rescue(only) == (3, False)
        assert await rescue(*consents) == (0, True)
        assert guest(world, 100).node == "pve1"
        assert guest(world, 100).status == "running"
        assert await rescue("--old-system-is-off") == (0, True)

        await world.node_down("pve1")
        await world.node_up("pve1")
        assert not world.cluster.read().quorate
        assert await rescue(*consents) == (0, True)

        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        operation = await world.call("POST", "/api/hosts/1/replace", {"old_system_is_off": True}, expect=202)
        assert (await install(world, host, machine, operation))["outcome"] == "done"
        assert world.node_states() == {"pve1": True, "pve2": True}
        assert guest(world, 100).node == "pve1"
