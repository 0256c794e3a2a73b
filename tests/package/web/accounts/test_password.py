"""Signing in with a password: who gets a session, and which node gets the password."""

import logging

import pytest
import trio

from deploy.lab.cluster.state import Account
from package.proxmox.served_cluster import NET, PASSWORD
from package.web.accounts.account_lab import ANNA, ANNAS_PASSWORD, ROOT_PASSWORD, alert, has_form
from package.web.page_lab import end, host_in, register
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact, Reading
from provd.domain.lifecycle import State
from provd.domain.operations import Departure, Kind, Outcome, Stage
from provd.domain.text.secrets import Secret
from provd.proxmox.account_login import AccountLogin
from provd.store import operations
from provd.store.cluster import departures
from provd.store.monitoring import node_readings
from provd.web.http import account_sign_in


async def test_root_is_an_administrator_and_returns_to_its_page(lab):
    browser = lab.browser()
    page = (await browser.send("GET", "/hosts/1?tab=a&b=%2F")).headers["Location"]
    assert await has_form(await browser.send("GET", page))
    done = await browser.send("POST", page, form={"username": " root ", "password": ROOT_PASSWORD})
    assert done.status_code == 303
    assert done.headers["Location"] == "/hosts/1?tab=a&b=%2F"
    assert all(word in done.headers["Set-Cookie"] for word in ("Secure", "HttpOnly"))
    [session] = (await (await browser.send("GET", "/api/sessions")).get_json())["sessions"]
    assert session["name"] == "root@pam"
    assert session["account"] == "root@pam"
    assert session["role"] == "admin"
    [row] = await lab.history(Event.ACCESS_SIGNED_IN, 1)
    assert row.startswith("root@pam signed in through Proxmox VE with the role admin from 198.51.100.1")


async def test_returns_only_to_pages_of_provd(lab):
    browser = await lab.with_link()
    for page in ("//example.org", "https://example.org", "/%5Cexample.org", "/%09/example.org", "/a%0A"):
        assert (await browser.send("GET", f"/sign-in?next={page}")).headers["Location"] == "/", page


async def test_an_account_without_a_role_looks_like_a_wrong_password_and_is_not_sent(lab, monkeypatch):
    wrong = await lab.browser().sign_in(password="wrong")
    monkeypatch.setattr(account_sign_in, "REFUSAL_SECONDS", 0.3)
    began = trio.current_time()
    no_role = await lab.browser().sign_in(ANNA, ANNAS_PASSWORD)
    assert trio.current_time() - began >= 0.3
    assert no_role.status_code == 401
    assert await alert(no_role) == await alert(wrong)
    assert "need a role" in await alert(wrong)
    assert lab.logins == [("pve1", "root@pam")]  # and no second node after the refusal


async def test_disabled_and_expired_accounts_are_refused(lab):
    await lab.give(ANNA, "view")
    for changes, status in (({"enabled": False}, 401), ({"expire": 1.0}, 401), ({}, 303)):
        with lab.cluster.edit() as state:
            state.accounts[ANNA] = Account(password=ANNAS_PASSWORD, **changes)
        assert (await lab.browser().sign_in("anna", ANNAS_PASSWORD, "pve")).status_code == status


async def test_the_role_is_that_of_the_name_which_the_cluster_returns(lab):
    with lab.cluster.edit() as state:
        state.realms["office"] = "ad"
        state.accounts |= {
            name: Account(password="x") for name in ("Ben@example.org@office", "Cleo@office", "Anna@pve")
        }
    for name in ("Ben@example.org@office", "cleo@office", ANNA):
        await lab.give(name, "view")
    assert (await lab.browser().sign_in("Anna@pve", "x")).status_code == 401
    assert lab.logins == []
    assert (await lab.browser().sign_in("cleo@office", "x")).status_code == 401
    assert (await lab.browser().sign_in("ben@example.org", "x", "office")).status_code == 303


async def test_explains_an_openid_realm(lab):
    with lab.cluster.edit() as state:
        state.realms["sso"] = "openid"
    await lab.give("anna@sso", "view")
    assert "uses OpenID Connect" in await alert(await lab.browser().sign_in("anna@sso", "x"))
    assert lab.logins == []


async def test_a_ticket_is_not_a_password(lab):
    login = AccountLogin(lab.parts.proxmox.connection, lab.parts.store)
    ticket = await login.request_ticket(login.nodes()[0], "root@pam", PASSWORD)
    assert (await lab.browser().sign_in(password=ticket.ticket)).status_code == 401


async def test_needs_https_unless_the_browser_is_on_this_machine(lab):
    browser = lab.browser(scheme="http")
    assert not await has_form(await browser.send("GET", "/sign-in"))
    assert (await browser.sign_in()).status_code == 403
    assert (await browser.enter("123456")).status_code == 403
    assert lab.logins == []
    browser.address = "127.0.0.1"
    assert (await browser.sign_in()).status_code == 303


async def test_refuses_the_form_of_another_website(lab):
    form = {"username": "root", "password": ROOT_PASSWORD}
    response = await lab.browser().send("POST", "/sign-in", origin="https://example.org", form=form)
    assert response.status_code == 403
    assert lab.logins == []


async def test_nothing_that_was_typed_is_kept(lab, caplog):
    caplog.set_level(logging.DEBUG)
    browser = lab.browser()
    await browser.sign_in("typed-as-name", "typed-as-password", "typed-as-realm")
    assert "typed-as-password" not in await (await browser.sign_in(password="typed-as-password")).get_data(
        True
    )
    await browser.sign_in()
    assert await lab.history(Event.ACCESS_REFUSED, 2) == [
        "refused a sign-in as an account without a role from 198.51.100.1: it was not accepted",
        "refused a sign-in as root@pam from 198.51.100.1: it was not accepted",
    ]
    files = b"".join(file.read_bytes() for file in lab.parts.store.path.parent.glob("provd.db*"))
    for secret in ("typed-as", ROOT_PASSWORD, "PVE:"):
        assert secret.encode() not in files + caplog.text.encode()


# --- which node ---


@pytest.mark.parametrize("fault", ["peer_down", "peer_other_cert"])
async def test_uses_the_next_node_and_then_names_the_link(lab, fault):
    with lab.cluster.edit() as state:
        setattr(state.faults, fault, ["pve1"])
    assert (await lab.browser().sign_in()).status_code == 303
    with lab.cluster.edit() as state:
        setattr(state.faults, fault, ["pve1", "pve2", "pve3"])
    refused = await lab.browser().sign_in()
    assert refused.status_code == 503
    assert await has_form(refused) is False
    assert "No node of the cluster responds" in await alert(refused)
    assert "provd sign-in</code>" in await refused.get_data(True)
    assert lab.logins == [("pve2", "root@pam")]
    assert await (await lab.with_link()).status() == 200


async def test_skips_a_node_that_the_cluster_no_longer_lists(lab):
    """It still runs with its certificate, and the configuration names it."""
    await lab.parts.store.write(
        lambda db: db.execute(
            "UPDATE cluster_members SET seen_at = '2020-01-01T00:00:00.000+00:00' WHERE name = 'pve1'"
        )
    )
    await lab.browser().sign_in()
    assert lab.logins == [("pve2", "root@pam")]


async def test_skips_a_host_that_is_being_installed(lab):
    await host_in(lab.parts, State.INSTALLING, "new")
    await lab.parts.store.write(lambda db: db.execute("UPDATE hosts SET ip = ?", (f"{NET}.1",)))
    await lab.browser().sign_in()
    assert lab.logins == [("pve2", "root@pam")]


@pytest.mark.parametrize(
    ("kind", "stage", "node"),
    [
        (Kind.DECOMMISSION, Stage.LEFT, "pve2"),
        (Kind.REPLACE, Stage.ASKED, "pve2"),
        (Kind.UPDATE, Stage.RELEASED, "pve1"),
    ],
)
async def test_skips_a_node_that_provd_removes_or_replaces(lab, kind, stage, node):
    host = await register(lab.parts, "pve1")

    def leave(change):
        operation = operations.open_(change.db, host, kind, "a test", change.at)
        departure = Departure(node="pve1", nodeid=1, votes=1, drain=False, keep_entry=True, stage=stage)
        departures.put(change.db, operation.id, departure)
        return operation

    operation = await lab.parts.app_state.change(leave)
    await lab.browser().sign_in()
    await lab.parts.app_state.change(lambda change: end(change, operation, Outcome.DONE))
    await lab.browser().sign_in()
    assert lab.logins == [(node, "root@pam")] * 2


@pytest.mark.parametrize(("quorate", "asked"), [(True, ["pve2", "pve3"]), (False, ["pve2", "pve3", "pve1"])])
async def test_a_node_that_is_cut_off_is_asked_last_and_only_without_quorum(lab, quorate, asked):
    """It would accept an account that the others have disabled."""
    contacts = {"pve1": Contact.CUT_OFF, "pve2": Contact.ONLINE}
    readings = {name: Reading(contact=contact, quorate=quorate) for name, contact in contacts.items()}
    await lab.parts.store.write(lambda db: node_readings.replace_all(db, readings))
    await lab.browser().sign_in()
    assert lab.logins == [("pve2", "root@pam")]
    assert [
        node.name for node in AccountLogin(lab.parts.proxmox.connection, lab.parts.store).nodes()
    ] == asked


@pytest.mark.parametrize("user", ["anna", "nobody"])
@pytest.mark.parametrize(
    "readings",
    [
        pytest.param({"pve1": Reading(contact=Contact.ONLINE, quorate=False)}, id="lost"),
        pytest.param({"pve1": Reading(contact=Contact.UNKNOWN)}, id="provd is refused"),
        pytest.param({"pve1": Reading(contact=Contact.SILENT)}, id="no response"),
        pytest.param({}, id="never read"),
    ],
)
async def test_without_a_known_quorum_only_root_signs_in(lab, user, readings):
    await lab.give("anna@pve", "admin")
    await lab.parts.store.write(lambda db: node_readings.replace_all(db, readings))
    for _ in range(10):  # These are no failed attempts.
        assert "has quorum" in await alert(await lab.browser().sign_in(user, ANNAS_PASSWORD, "pve"))
    assert (await lab.browser().sign_in()).status_code == 303
    assert (await lab.browser().sign_in("root@pam", realm="pve")).status_code == 303
    assert [account for _, account in lab.logins] == ["root@pam"] * 2
    [row] = await lab.history(Event.ACCESS_REFUSED, 1)
    assert "no quorum" in row


async def test_a_quorum_that_is_lost_during_a_sign_in_ends_it(lab, monkeypatch):
    """Without quorum, the nodes that are cut off would be asked next."""
    request_ticket = AccountLogin.request_ticket

    async def first_one_dies(login, node, *arguments):
        if node.name != "pve1":
            return await request_ticket(login, node, *arguments)
        await lab.parts.store.write(lambda db: node_readings.replace_all(db, {}))
        raise ClusterFailed("no response")

    await lab.give(ANNA, "admin")
    monkeypatch.setattr(AccountLogin, "request_ticket", first_one_dies)
    assert "has quorum" in await alert(await lab.browser().sign_in(ANNA, ANNAS_PASSWORD))
    assert lab.logins == []


async def test_the_old_quorum_of_a_node_that_is_away_leaves_nobody_out(lab):
    readings = {name: Reading(contact=Contact.SILENT, quorate=True) for name in ("pve1", "pve2", "pve3")}
    await lab.parts.store.write(lambda db: node_readings.replace_all(db, readings))
    assert (await lab.browser().sign_in()).status_code == 303


async def test_a_node_that_cannot_check_passwords_is_passed_over(lab, monkeypatch):
    request_ticket = AccountLogin.request_ticket
    broken = {"pve1"}

    async def without_pvedaemon(login, node, *arguments):
        if node.name in broken:
            raise ClusterFailed("595 Connection refused")
        return await request_ticket(login, node, *arguments)

    monkeypatch.setattr(AccountLogin, "request_ticket", without_pvedaemon)
    assert (await lab.browser().sign_in()).status_code == 303
    broken |= {"pve2", "pve3"}
    assert "could check the password" in await alert(await lab.browser().sign_in())
    assert lab.logins == [("pve2", "root@pam")]


async def test_a_refusal_names_the_reinstallation_and_a_way_in(lab, monkeypatch):
    monkeypatch.setattr(AccountLogin, "was_reinstalled", lambda _, node: node.name == "pve1")
    await lab.parts.proxmox.connection.survey(PASSWORD)
    refusal = await (await lab.browser().sign_in(password="the one from before")).get_data(as_text=True)
    assert all(text in refusal for text in ("provd has installed pve1", "set in provd", "provd sign-in"))
    assert [node == "pve1" for node, _ in lab.logins] == [True, False], "it tries one other node"


async def test_the_old_root_password_works_through_a_node_that_still_has_it(lab, monkeypatch):
    request_ticket = AccountLogin.request_ticket

    async def with_new_password_on_pve1(login, node, account, secret, *more):
        return await request_ticket(
            login, node, account, Secret("x") if node.name == "pve1" else secret, *more
        )

    monkeypatch.setattr(AccountLogin, "was_reinstalled", lambda _, node: node.name == "pve1")
    monkeypatch.setattr(AccountLogin, "request_ticket", with_new_password_on_pve1)
    await lab.parts.proxmox.connection.survey(PASSWORD)
    assert (await lab.browser().sign_in()).status_code == 303
