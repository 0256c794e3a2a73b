"""The effects of what provd 0.1 offered. `test_interface.py` compares the fields with that release."""

import json
from ipaddress import IPv4Address

import trio
from attrs import evolve

from package.web.page_lab import register
from provd.baremetal.power.wake_on_lan import Lan, build_magic_packet
from provd.domain.checks import blocked, checks_view, ok, unknown
from provd.store import activity
from provd.web.app import create_app
from provd.web.deprecated import fields
from support.daemon.command import provd
from support.timeouts import TIMEOUT


def test_findings_have_the_old_words():
    checks = checks_view([blocked("disk", "It is full.", advice="Free it."), unknown("a", ""), ok("b", "")])
    first, *others = fields.findings({"checks": checks})["findings"]
    assert first == {"check": "disk", "result": "problem", "what": "It is full.", "mend": "Free it."}
    assert [other["result"] for other in others] == ["skipped", "ok"]


async def test_readiness_has_the_old_states(parts):
    view = await (await create_app(parts).test_client().get("/api/readiness")).get_json()
    states = {item["name"]: item["state"] for item in view["items"]}
    assert states.items() >= {"Network": "off", "Ports": "ok", "Machines": "todo"}.items()


async def test_wake_sends_a_packet(parts):
    host = await register(parts, "pve1")
    loopback = IPv4Address("127.0.0.1")
    with trio.socket.socket(type=trio.socket.SOCK_DGRAM) as card, trio.fail_after(TIMEOUT):
        await card.bind((str(loopback), 0))
        lan = Lan(address=loopback, broadcast=loopback, port=card.getsockname()[1])
        baremetal = evolve(parts.baremetal, power=evolve(parts.baremetal.power, find_lan=lambda: lan))
        client = create_app(evolve(parts, baremetal=baremetal)).test_client()
        assert (await (await client.get("/api/hosts/1/trail")).get_json())["can_wake"]
        assert (await client.post("/api/hosts/1/wake")).status_code == 202
        assert await card.recv(200) == build_magic_packet(host.mac)
    assert parts.store.read(lambda db: activity.latest(db, 1))[0].event == "host.wake"


async def test_a_page_of_hosts_says_that_there_are_more(parts):
    for number in (1, 2):
        await register(parts, f"pve{number}", number)
    client = create_app(parts).test_client()
    page = await (await client.get("/api/hosts?limit=1")).get_json()
    assert "`next`" in page["notice"]
    assert "notice" not in await (await client.get(page["next"])).get_json()


async def test_a_rebuild_sends_the_old_events(world):
    await world.start()
    machine = world.machine()
    operation = await world.rebuild(await world.register(machine))
    await world.reported(operation, "host.wake")
    world.power_on(machine)
    await world.until_over(operation)
    assert {"host.power", "rebuild.note"} <= set(await world.events(operation))


async def test_commands_change_the_state_while_the_daemon_is_stopped(world):
    async def run(*words, status=0):
        ended = await provd(*words, config=world.lab.configuration)
        assert ended.status == status, ended.err
        return ended

    tokens = [(await run("token", "create", name)).out.strip() for name in ("kept", "revoked")]
    await run("token", "revoke", "revoked")
    [image] = json.loads((await run("image", "list", "--json")).out)["images"]
    (world.lab.directory / "state/images" / image["name"] / "proxmox.iso").unlink()
    await run("image", "verify", image["name"], status=1)
    await run("image", "remove", image["name"])
    await world.start()
    kept, revoked = [
        await world.client.get("/api/images", headers={"Authorization": f"Bearer {token}"})
        for token in tokens
    ]
    assert kept.json()["images"] == []
    assert revoked.status_code == 401
    await world.register(world.machine())
    said = (await run("rehearse", "nuc1", status=3)).err
    assert "In provd 0.1 it was 1" in said
    assert "`provd host rebuild HOST --rehearse`" in said
