"""Nodes that provd has not installed reach the inventory on request, and keep their entry in a rebuild."""

import json
import shlex

from provd.domain.activity import Event
from support.daemon.command import provd
from support.daemon.inventory import TYPE_ID, new_inventory, plain, use_inventory
from support.daemon.world import open_world


async def test_existing_nodes_are_sent_on_request_with_the_id_of_their_next_installation(tmp_path):
    inventory = new_inventory()
    async with inventory.up(), open_world(tmp_path, nodes=2, trusted=True) as world:

        async def run(line):
            return await provd(*shlex.split(line), config=world.lab.configuration, COLUMNS="200")

        async def status_on_page():
            page = (await world.client.get(f"/hosts/{host['id']}")).text
            return page.partition('<dd id="inventory">')[2].partition("<")[0].strip()

        use_inventory(world, inventory, nuc=TYPE_ID)
        await world.start()
        machine = world.node_machine(3)
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        refused = await run("host inventory pve3")
        assert (refused.status, "`provd cluster import`" in refused.err) == (1, True)
        assert (await run("cluster import --type nuc")).status == 0
        await run("host register 52:54:00:00:07:07 --name blank --type nuc")
        uuid = machine.hardware.system["uuid"]
        assert f"/servers/{uuid} " in (await run("host inventory --all --dry-run")).out
        assert inventory.received == []
        assert await status_on_page() == "not sent, as far as provd knows"
        [gpus] = {
            str(entry["gpus"]) for entry in (await world.call("GET", "/api/hosts/1/hardware"))["hardware"]
        }
        assert gpus == "[]"

        accept = inventory.answer
        inventory.answer = lambda token: (
            plain("422 No", "no such rack")
            if inventory.received[-1].server["hostname"] == "pve1"
            else accept(token)
        )
        ended = await run("host inventory --all -o json")
        assert ended.status == 1
        results = {result["hostname"]: result for result in json.loads(ended.out)}
        assert {name: result["registered"] for name, result in results.items()} == {
            "pve1": False,
            "pve2": True,
            "pve3": True,
        }, ended.out
        assert "no such rack" in results["pve1"]["error"]
        assert "blank: left out" in ended.err
        inventory.answer = accept
        ended = await run("host inventory --all")
        assert (ended.status, ended.out.count(": in the inventory")) == (0, 3)
        assert await status_on_page() == "sent"

        # The hardware ID would mark it as installed by provd, and its static address as a lease.
        assert (await world.host(host))["hardware_id"] is None
        await world.reported(await world.rebuild(host), Event.INVENTORY_TOLD)
    sent = [request for request in inventory.received if request.server["hostname"] == "pve3"]
    assert [request.hardware_id for request in sent] == [uuid] * 3
    assert sent[0].server == sent[-1].server
