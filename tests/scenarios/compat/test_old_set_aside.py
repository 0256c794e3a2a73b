"""Data that a release has set aside stays protected after an update."""

from scenarios.compat.stopped_operations import replayed, stopped
from scenarios.updates.small_clusters import dry_run
from support.daemon.command import provd


@stopped("replica-started")
async def test_the_old_disks_of_a_guest_are_kept_until_they_are_given_up(tmp_path, file):
    """The node has left the cluster and the job is gone, so only the old database knows of them."""
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await world.power_off(replay.machine)
        with world.cluster.edit() as state:
            del state.nodes["pve3"]
            state.expected_votes = state.configured_votes
        for action, body in (("rebuild", {"force": "pve3"}), ("wipe", {"hostname": "pve3", "force": True})):
            refusal = await world.call("POST", f"/api/hosts/1/{action}", body, expect=409)
            assert "the volumes of VM 103 (guest103) on pve3" in refusal["detail"]
        refusal = await world.call("DELETE", "/api/hosts/1?cluster=remove&wipe=pve3", expect=409)
        assert "the volumes of VM 103 (guest103) on pve3" in refusal["detail"]
        _, checks = await dry_run(world, "/api/hosts/1/rebuild")
        for command in checks["set aside"]["advice"].split("`")[1::2]:
            _, *words = command.replace("--give-up", "--yes --give-up").split()
            assert (await provd(*words, config=world.lab.configuration)).status == 0
        assert "set aside" not in (await dry_run(world, "/api/hosts/1/rebuild"))[1]
