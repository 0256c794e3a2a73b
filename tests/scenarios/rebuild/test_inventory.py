"""provd registers ready hosts in the inventory, also after errors and crashes."""

import html
import json
import sqlite3
from collections.abc import Callable
from contextlib import closing
from urllib.parse import quote

import pytest
import trio

from provd.domain.activity import Event
from provd.store.retry import FIRST_DELAY
from scenarios.steps import faults
from support.daemon.canary import Evidence
from support.daemon.inventory import TOKEN, TYPE_ID, Inventory, new_inventory, plain, use_inventory
from support.daemon.world import World, patch_daemons
from support.timeouts import TIMEOUT


async def test_a_host_that_is_marked_as_ready_after_its_join_is_registered(world, tmp_path, monkeypatch):
    (orders := tmp_path / "faults").mkdir()
    (orders / "finish_join").write_text("fail before")
    patch_daemons(monkeypatch, faults.install, orders)
    inventory = new_inventory()
    use_inventory(world, inventory, nuc=TYPE_ID)
    async with inventory.up():
        await world.start()
        host, operation = await world.whole_rebuild(world.machine())
        assert host["state"] == "failed"
        assert inventory.received == []
        await world.call("POST", f"/api/hosts/{host['id']}/ready")
        await world.reported(operation, Event.INVENTORY_TOLD)
    assert [request.server["hostname"] for request in inventory.received] == ["nuc1"]
    assert ("finish_profile",) in world.rows("SELECT step FROM leftovers")


async def test_registers_the_host_when_the_inventory_is_back(world: World) -> None:
    """Once. Until then, the host is ready, and its page shows the error."""
    inventory = new_inventory()
    use_inventory(world, inventory, nuc=TYPE_ID)
    await world.start()
    machine = world.machine()
    host, operation = await world.whole_rebuild(machine)
    assert host["state"] == "ready", await world.messages(operation)
    assert operation["outcome"] == "done", await world.messages(operation)
    await world.reported(operation, Event.INVENTORY_PENDING, f"{FIRST_DELAY:.0f} s")
    assert (await world.host(host))["inventory_pending"] is True
    page = await world.client.get(f"/hosts/{host['id']}")
    assert "Connection refused" in page.text
    async with inventory.up():
        await inventory.asked(1)
        await world.reported(operation, Event.INVENTORY_TOLD)
    assert (await world.host(host))["inventory_pending"] is False
    assert world.rows("SELECT * FROM registrations") == []
    [received] = inventory.received
    assert received.authorization == f"Bearer {TOKEN}"
    assert received.hardware_id == host["hardware_id"]
    assert received.server == {
        "hostname": "nuc1",
        "ip": machine.ip,
        "mac": machine.mac,
        "server_type_id": TYPE_ID,
    }


ANSWERS: dict[str, Callable[[str], bytes]] = {
    "500 Internal Server Error": lambda _: plain("500 Internal Server Error", "<h1>Oops</h1>"),
    "401 Unauthorized": lambda shown: plain(
        "401 Unauthorized", json.dumps({"who": shown}).replace("/", r"\/")
    ),
    "400 Bad": lambda shown: plain(f"400 Bad {shown}", html.escape(shown) + quote(shown, safe="")),
    "cannot be reached": lambda shown: b"\x00\xff not HTTP: " + shown.encode() + b"\r\n\r\n",
}
"""Invalid responses by the error that provd reports. Most repeat the token, in various encodings."""


async def test_pending_registrations_survive_errors_and_kill_9(world: World) -> None:
    """Each start tries again at once. Error messages do not contain the token."""
    inventory = new_inventory()
    use_inventory(world, inventory, nuc=TYPE_ID)
    await world.start()
    host, operation = await world.whole_rebuild(world.machine())
    assert host["state"] == "ready", await world.messages(operation)
    await world.reported(operation, Event.INVENTORY_PENDING, "Connection refused")
    async with inventory.up():
        for times, (said, inventory.answer) in enumerate(ANSWERS.items(), start=1):
            await world.restart_killed()
            await inventory.asked(times)
            await world.reported(operation, Event.INVENTORY_PENDING, said)
            assert (await world.host(host))["inventory_pending"] is True
        inventory.answer = Inventory(0).answer
        await world.restart_killed()
        await world.reported(operation, Event.INVENTORY_TOLD)
    assert (await world.host(host))["inventory_pending"] is False
    assert len({received.hardware_id for received in inventory.received}) == 1
    said_of_it = Evidence()
    said_of_it.add("activity", "\n".join(await world.messages(operation)).encode())
    said_of_it.add("log", world.log.read_bytes())
    assert said_of_it.places_of(b"Bearer ***") == {"activity", "log"}
    assert said_of_it.search({"inventory token": TOKEN.encode()}) == []


async def test_a_host_removed_during_its_registration(world: World) -> None:
    """The late response is ignored, and the next host is registered."""
    inventory = new_inventory()
    use_inventory(world, inventory, nuc=TYPE_ID)
    await world.start()
    gone, there = [await world.register(world.machine(number)) for number in (1, 2)]
    await world.stop()
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute(
            "INSERT INTO registrations "
            "(host_id, hardware_id, hostname, ip, mac, server_type_id, next_try_at) "
            "SELECT id, 'mac-' || mac, hostname, '127.77.1.1', mac, 'x', registered_at FROM hosts"
        )
    inventory.may_answer = trio.Event()
    async with inventory.up():
        await world.start()
        await inventory.asked(1)
        await world.call("DELETE", f"/api/hosts/{gone['id']}", expect=204)
        inventory.may_answer.set()
        with trio.fail_after(TIMEOUT):
            while (await world.host(there))["inventory_pending"]:
                await trio.sleep(0.02)
    lines = (await world.call("GET", "/api/activity"))["activity"]
    received = [line["message"] for line in lines if line["event"].startswith("inventory.")]
    assert received == ["nuc2 is in the inventory"]


@pytest.mark.parametrize("base_url", [True, False], ids=["unmapped type", "no inventory"])
async def test_no_registration_without_inventory_or_mapped_type(world: World, base_url: bool) -> None:
    """The activity log has a warning if only the type is missing."""
    inventory = new_inventory()
    use_inventory(world, inventory, other=TYPE_ID)
    if not base_url:
        world.configure(lambda document: document["infrastructure"].update(base_url=""))
    async with inventory.up():
        await world.start()
        host, operation = await world.whole_rebuild(world.machine())
        assert host["state"] == "ready", await world.messages(operation)
        assert operation["outcome"] == "done", await world.messages(operation)
        assert host["inventory_pending"] is False
        lines = await world.call("GET", f"/api/activity?operation_id={operation['id']}")
        spoken = [line for line in lines["activity"] if line["event"].startswith("inventory.")]
        assert [line["level"] for line in spoken] == (["warning"] if base_url else [])
        assert all("server_type_map has no entry for 'nuc'" in line["message"] for line in spoken)
    assert inventory.received == []
