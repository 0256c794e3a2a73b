"""A host gets one entry in a service whose requests provisioning.yaml describes."""

import re
import shlex

import trio

from provd.domain.activity import Event
from support.daemon.command import provd
from support.daemon.world import open_world
from support.described_inventory import REST, TOKEN, RestService, add_inventory, section_of


async def test_one_entry_after_a_crash_during_create_and_a_rebuild(tmp_path):
    """Without `find`, so the owner follows provd's advice. An entry that the owner has named stays."""
    service = RestService(afterwards={"POST": trio.Event()})
    other = dict(service.add(name="nas"))
    section = section_of(REST, service.base_url, "nuc", find=None)
    async with service.up(), open_world(tmp_path, nodes=2, trusted=True) as world:

        async def run(line):
            ended = await provd(*shlex.split(line), config=world.lab.configuration, COLUMNS="200")
            assert TOKEN not in ended.out + ended.err
            return ended.status, " ".join(f"{ended.out} {ended.err}".split())

        world.configure(lambda document: add_inventory(document, world.lab.directory, section))
        await world.start()
        await run("host register 52:54:00:00:07:07 --name nuc7 --type nuc")
        saved = "Saved the ID 999. provd uses it when it has installed or rebuilt nuc7."
        assert await run("host inventory nuc7 --id 999") == (0, saved)
        machine = world.machine()
        host, operation = await world.whole_rebuild(machine)
        await service.has_acted.wait()
        await world.restart_killed()
        await world.reported(operation, Event.INVENTORY_PENDING, "may have arrived")
        status, refusal = await run("host inventory nuc1")
        assert status == 1
        advice = re.search("`provd (.*?) ID`", refusal)[1]
        assert await run(f"{advice} 2") == (0, "nuc1 is in the inventory")
        assert (await world.host(host))["inventory_pending"] is False

        _, requests = await run("host inventory nuc1 --dry-run")
        assert f"remove: DELETE {service.base_url}/servers/2 " in requests
        _, plan = await run("host rebuild nuc1 --dry-run")
        assert f'create: POST {service.base_url}/servers {{"ip": "{machine.ip}", ' in plan
        await world.reported(await world.rebuild(host), Event.INVENTORY_TOLD)
        assert [server["name"] for server in service.servers.values()] == ["nas", "nuc1"]

        removal = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=202)
        assert (await world.until_over(removal))["outcome"] == "done", await world.messages(removal)
        assert "it stays" in str(await world.messages(removal))
        assert TOKEN not in world.log.read_text()
    assert service.servers[1] == other
    assert service.requests == ["POST /api/servers", *["PUT /api/servers/2"] * 2]
