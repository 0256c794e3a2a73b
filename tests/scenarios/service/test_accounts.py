"""Proxmox VE accounts with a running daemon: its commands, and a cluster that comes and goes."""

from functools import partial

import httpx

from deploy.lab.cluster.state import Account
from scenarios.cluster.connecting import CONNECTION, connect
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.self_backup.provd_backups import lose_provd, restore, turn_on
from support.daemon.command import provd

ANNA = {"username": "anna@pve", "password": "her password"}


async def names(world):
    return [account["name"] for account in (await world.call("GET", "/api/accounts"))["accounts"]]


async def test_the_configured_cluster_checks_passwords(world):
    await world.start()
    async with httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False) as browser:
        form = {"username": "root", "password": world.password}
        assert (await browser.post("/sign-in", data=form)).status_code == 303


async def test_disconnecting_ends_roles_and_sessions(unconnected):
    world = unconnected
    run = partial(provd, "account", config=unconnected.lab.configuration)
    await connect(world)
    with world.cluster.edit() as state:
        state.accounts["anna@pve"] = Account(password=ANNA["password"])
    assert (await run("add", "anna")).status == 2
    for command in (("add", "ben#1@pve"), ("add", "anna@pve", "--role", "view"), ("remove", "ben#1@pve")):
        assert (await run(*command)).status == 0
    assert (await run("list")).out.split()[2:] == ["root@pam", "admin", "anna@pve", "view"]

    async with httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False) as browser:
        await browser.post("/sign-in", data=ANNA)
        assert (await browser.get("/api/hosts")).status_code == 200
        await world.call("DELETE", CONNECTION)
        assert (await browser.get("/api/hosts")).status_code == 401
    await connect(world)
    assert await names(world) == ["root@pam"]


async def test_a_recovery_keeps_the_roles_of_the_copy_and_of_the_new_provd(unconnected):
    world = unconnected
    await connect(world)
    await world.call("PUT", "/api/accounts/anna@pve", {"role": "view"})
    key = await turn_on(world)
    await lose_provd(world)
    await connect(world)
    await world.call("PUT", "/api/accounts/ben@pve", {"role": "view"})
    await restore(world, key)
    assert await names(world) == ["root@pam", "anna@pve", "ben@pve"]
