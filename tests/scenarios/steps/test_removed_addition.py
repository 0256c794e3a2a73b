"""An addition fails after its join, and the owner removes the node from the cluster."""

import pytest

from deploy.lab.cluster.programs import main as run_program
from scenarios.steps.faults import install
from scenarios.steps.scenarios import HOST, NAME
from scenarios.steps.small_scenarios import Addition
from support.daemon.world import open_world, patch_daemons

pytestmark = pytest.mark.simulated


async def test_it_can_be_installed_and_added_again_as_advised(tmp_path, monkeypatch):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        addition = Addition(world)
        patch_daemons(monkeypatch, install, addition.faults)
        await world.start()
        await addition.set_up()
        addition.break_step("finish_profile", "fail")
        await addition.start()
        await addition.wait()
        await world.power_off(addition.machine)
        assert run_program(world.cluster.machine_root("pve1"), "pvecm", "delnode", NAME) == 0
        refused = await world.call("POST", f"{HOST}/ready", expect=409)
        assert "Remove this host, install the machine again, and add it" in refused["detail"]
        await world.call("DELETE", HOST, expect=204)
        addition.manual_install = await world.install_by_hand(addition.machine, NAME)
        await addition.start()
        await addition.wait()
        assert world.rows("SELECT state FROM hosts") == [("ready",)]
        assert world.node_states()[NAME] is True
