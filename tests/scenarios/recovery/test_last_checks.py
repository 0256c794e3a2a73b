"""The last checks before a return migrates a guest, and before a move switches a node off."""

from deploy.lab.cluster.state import Guest
from deploy.lab.cluster.storage import contents
from provd.store.recovery.move import SWITCH_OFF
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, died_with, rescue, share
from scenarios.recovery.faulty_programs import faulty
from scenarios.recovery.following_advice import until
from scenarios.recovery.guest_tasks import guest
from scenarios.steps import faults
from support.daemon.world import patch_daemons


async def test_a_guest_does_not_return_while_its_old_volume_keeps_its_name(tmp_path):
    volume = "local-lvm:vm-100-disk-0"
    async with died_with(tmp_path, [container(100)], share("nas", [100])) as (world, machine):
        with world.cluster.edit() as state:
            contents.write(state, "pve3", volume, "newer")
        assert (await world.until_over(await rescue(world, {100: "pve1"})))["outcome"] == "done"
        await world.power_on_node(machine)
        with faulty(machine.root, "perl", "*rename_volume*", "exit 0"):
            ended = await world.until_over(await world.call("POST", "/api/hosts/1/return", {}, expect=202))
        assert ended["outcome"] == "failed"
        assert guest(world, 100).node == "pve1"
        assert contents.read(world.cluster.read(), "pve3", volume) == "newer"
        assert f"does not list its old volume {volume}" in ended["cause"]


async def test_a_node_stays_on_if_a_guest_has_arrived_while_provd_was_stopped(tmp_path, monkeypatch):
    (orders := tmp_path / "faults").mkdir()
    (order := orders / SWITCH_OFF).write_text("kill before")
    patch_daemons(monkeypatch, faults.install, orders)
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        move = await world.call("POST", "/api/hosts/1/move", {}, expect=202)
        await until(lambda: not order.exists())
        await world.kill()
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
        await world.start()
        ended = await world.until_over(move)
        assert ended["outcome"] == "failed"
        assert world.node_states()["pve3"] is True
        assert "started or arrived since the last check" in ended["cause"]
