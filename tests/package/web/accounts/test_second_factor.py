"""The second step of a sign-in."""

import pytest

from deploy.lab.cluster.api.api_access import RECOVERY_KEY, YUBICO_OTP
from package.web.accounts.account_lab import ANNA, ANNAS_PASSWORD, alert
from provd.domain.activity import Event
from provd.proxmox.account_login import AccountLogin
from provd.proxmox.api.client import Ticket
from provd.store.cluster import nodes
from provd.store.monitoring import node_readings
from provd.web.http import account_sign_in, attempts
from provd.web.http.auth import COOKIE
from provd.web.http.sign_in import HALF_LOGIN_COOKIE


async def halfway(lab, kinds="totp"):
    with lab.cluster.edit() as state:
        state.tfa = kinds
    browser = lab.browser()
    assert (await browser.sign_in()).status_code == 200
    return browser


@pytest.mark.parametrize("code", ["123 456", RECOVERY_KEY, YUBICO_OTP])
async def test_only_the_browser_with_both_factors_gets_one_session(lab, code):
    browser = await halfway(lab, "totp recovery yubico webauthn")
    assert list(browser.cookies) == [HALF_LOGIN_COOKIE]
    other = lab.browser()
    other.cookies[COOKIE] = browser.cookies[HALF_LOGIN_COOKIE]
    assert await browser.status() == 401
    assert await other.status() == 401
    assert "has expired" in await alert(await other.enter(code))
    assert "was not accepted" in await alert(await browser.enter("654321"))
    assert (await browser.enter(code)).status_code == 303
    assert await browser.status() == 200
    assert "has expired" in await alert(await browser.enter(code))
    [refusal] = await lab.history(Event.ACCESS_REFUSED, 1)
    assert refusal == "refused the second factor of root@pam from 198.51.100.1: it was not accepted"


async def test_a_code_of_the_wrong_form_is_not_sent(lab):
    """Proxmox VE would count it."""
    browser = await halfway(lab)
    assert "Enter the code of your authenticator app" in await alert(await browser.enter("12"))
    assert len(lab.logins) == 1


async def test_explains_that_webauthn_cannot_work(lab):
    with lab.cluster.edit() as state:
        state.tfa = "webauthn"
    browser = lab.browser()
    assert "only a security key" in await alert(await browser.sign_in())
    assert browser.cookies == {}


async def test_without_quorum_the_password_works_and_the_code_does_not(lab):
    with lab.cluster.edit() as state:
        state.faults.peer_no_quorum = True
    assert "only with quorum" in await alert(await (await halfway(lab)).enter("123456"))


async def test_a_half_login_expires(lab, monkeypatch):
    monkeypatch.setattr(account_sign_in, "HALF_LOGIN_SECONDS", 0)
    assert "has expired" in await alert(await (await halfway(lab)).enter("123456"))


async def test_few_half_logins_are_kept(lab, monkeypatch):
    monkeypatch.setattr(account_sign_in, "MOST_HALF_LOGINS", 1)
    first = await halfway(lab)
    second = await halfway(lab)
    assert [(await browser.enter("123456")).status_code for browser in (first, second)] == [401, 303]


async def test_the_right_password_brings_no_new_guesses(lab):
    for _ in range(attempts.OWN_ATTEMPTS):
        browser = await halfway(lab)
        assert (await browser.enter("000000")).status_code == 401
    assert (await browser.enter("123456")).status_code == 429


async def test_a_role_that_is_removed_between_the_steps_gives_no_session(lab):
    await lab.give(ANNA, "view")
    with lab.cluster.edit() as state:
        state.accounts[ANNA].tfa = "totp"
    browser = lab.browser()
    await browser.sign_in(ANNA, ANNAS_PASSWORD)
    await (await lab.with_link()).send("DELETE", f"/api/accounts/{ANNA}")
    assert (await browser.enter("123456")).status_code == 401


async def test_a_node_that_is_removed_between_the_steps_gets_no_code(lab):
    with lab.cluster.edit() as state:
        state.faults.peer_down = ["pve1"]
    browser = await halfway(lab)
    await lab.parts.store.write(lambda db: nodes.forget(db, ["pve2"]))
    assert (await browser.enter("123456")).status_code == 503
    assert lab.logins == [("pve2", "root@pam")]


async def test_another_challenge_is_no_session(lab, monkeypatch):
    browser = await halfway(lab)

    async def challenge_again(*_):
        return Ticket(ticket="PVE:!tfa!", NeedTFA=True, username="root@pam")

    monkeypatch.setattr(AccountLogin, "request_ticket", challenge_again)
    assert (await browser.enter("123456")).status_code == 401


async def test_a_code_waits_for_the_quorum(lab):
    await lab.give(ANNA, "view")
    with lab.cluster.edit() as state:
        state.accounts[ANNA].tfa = "totp"
    browser = lab.browser()
    readings = lab.parts.store.read(node_readings.everyone)
    await browser.sign_in(ANNA, ANNAS_PASSWORD)
    await lab.parts.store.write(lambda db: node_readings.replace_all(db, {}))
    for _ in range(10):  # These are no failed attempts.
        assert "has quorum" in await alert(await browser.enter("123456"))
    await lab.parts.store.write(lambda db: node_readings.replace_all(db, readings))
    assert (await browser.enter("123456")).status_code == 303
