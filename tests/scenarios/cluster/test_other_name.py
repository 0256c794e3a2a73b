"""A node is not erased, whatever its host is called."""

import pytest

from deploy.lab.cluster.state import Guest
from provd.domain.activity import Event
from support.daemon.world import open_world


@pytest.mark.parametrize("trusted", [True, False], ids=["key", "password"])
async def test_a_node_under_another_name_is_not_erased(tmp_path, trusted):
    async with open_world(tmp_path, nodes=2, trusted=trusted) as world:
        await world.start()
        machine = world.node_machine(3)
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3"))
        path = f"/api/hosts/{(await world.register(machine, hostname='nuc2'))['id']}"

        async def refusal(method, path, body=None):
            return (await world.call(method, path, body, expect=409))["detail"]

        assert "could not read the network cards of pve3" in await refusal("POST", f"{path}/rebuild")
        for switch in (world.power_on_node, world.power_off):
            await switch(machine)
            for request in (
                ("POST", f"{path}/rebuild", {"force": "nuc2"}),
                ("POST", f"{path}/wipe", {"hostname": "nuc2", "force": True}),
                ("DELETE", f"{path}?cluster=remove&wipe=nuc2"),
            ):
                assert "nuc2 is the node pve3" in await refusal(*request)

        await world.call("DELETE", f"{path}?cluster=keep", expect=204)
        again = {"mac": machine.mac, "server_type": "nuc", "hostname": "nuc2"}
        assert "use the name pve3" in await refusal("POST", "/api/hosts", again)
        assert (await world.register(machine))["hostname"] == "pve3"


async def test_a_node_that_boots_from_a_new_card_gets_no_answer_file(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await world.start()
        node = world.node_machine(3)
        await world.power_on_node(node)
        machine = world.machine(4)
        for part in ("system", "baseboard"):
            getattr(machine.hardware, part).update(getattr(node.hardware, part))
        operation = await world.rebuild(await world.register(machine, serial=None))
        await world.power_off(node)
        world.power_on(machine)
        await world.reported(operation, Event.HOST_OTHER_MACHINE, "pve3")
        assert machine.wipes() == 0
