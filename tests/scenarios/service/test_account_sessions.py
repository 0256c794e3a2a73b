"""The sessions of accounts that Proxmox VE no longer accepts."""

import httpx
import pytest
import trio

from deploy.lab.cluster.state import Account
from scenarios.cluster.connecting import connect
from scenarios.cluster.connecting import unconnected as unconnected

ANNA = "anna@pve"
FIVE_MINUTES = 300


@pytest.fixture
async def anna(unconnected):
    """Her browser, which is signed in to a provd that has only its own token."""
    world = unconnected
    await connect(world)
    with world.cluster.edit() as state:
        state.accounts[ANNA] = Account(password="her password")
    await world.call("PUT", f"/api/accounts/{ANNA}", {"role": "operate"})
    async with httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False) as browser:
        await browser.post("/sign-in", data={"username": ANNA, "password": "her password"})
        yield browser


async def is_signed_in_later(browser):
    await trio.sleep(FIVE_MINUTES)
    return (await browser.get("/api/hosts")).status_code == 200


@pytest.mark.parametrize(
    ("changed", "reason"),
    [
        ({ANNA: Account(password="x", enabled=False)}, "is disabled"),
        ({ANNA: Account(password="x", expire=1)}, "has expired"),
        ({}, "no longer exists"),
    ],
)
async def test_the_session_ends_within_five_minutes(unconnected, anna, changed, reason):
    """That of a link with the same name stays."""
    world = unconnected
    link = await world.call("POST", "/api/sign-in-links", {"user": ANNA}, expect=201)
    async with httpx.AsyncClient(base_url=world.lab.public_url, trust_env=False) as by_link:
        await by_link.post("/sign-in", data={"token": link["url"].partition("=")[2]})
        assert await is_signed_in_later(anna)
        with world.cluster.edit() as state:
            state.accounts = changed
        assert not await is_signed_in_later(anna)
        assert await is_signed_in_later(by_link)
    assert f"of {ANNA} ended: the account {reason} in Proxmox VE" in world.log.read_text()


async def test_a_list_that_hides_users_ends_nothing_and_raises_an_alert(unconnected, anna):
    """After its advice was followed, the check works."""
    world = unconnected

    def grant(privileges):
        with world.cluster.edit() as state:
            for token in state.tokens.values():
                token.privs["/access/groups"] = privileges

    grant([])
    await trio.sleep(90 * 60)
    assert await is_signed_in_later(anna)
    status = str(await world.call("GET", "/api/status"))
    assert "cannot see all accounts" in status
    assert "PVEAuditor on /access/groups" in status
    grant(["Sys.Audit"])
    assert await is_signed_in_later(anna)
    assert "cannot see all accounts" not in str(await world.call("GET", "/api/status"))


async def test_the_session_stays_while_the_accounts_cannot_be_read(unconnected, anna):
    with unconnected.cluster.edit() as state:
        state.accounts = {}
        state.faults.broken_paths.append("/access/users")
    assert await is_signed_in_later(anna)


async def test_a_node_without_quorum_ends_no_session(unconnected, anna):
    """It may not know of a new account."""
    with unconnected.cluster.edit() as state:
        state.accounts = {}
        state.expected_votes = 3
    assert await is_signed_in_later(anna)
