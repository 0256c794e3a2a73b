"""The roles of accounts, and the cluster that they belong to."""

import pytest

from package.proxmox.served_cluster import PASSWORD, served_cluster
from package.web.accounts.account_lab import ANNA, ANNAS_PASSWORD, Lab, has_form, started
from provd.config.provisioning import load_config
from provd.domain.activity import Event
from provd.domain.roles import Role
from provd.proxmox.account_login import AccountLogin
from provd.store.admin import accounts
from provd.web.app import create_app
from provd.web.http.auth import Authenticator
from provd.wiring import open_parts

OTHER = ":".join(["AB"] * 32)


async def test_a_role_applies_to_open_sessions_but_not_to_a_link_with_that_name(lab):
    await lab.give(ANNA, "admin")
    anna = lab.browser()
    link = await lab.with_link(ANNA)
    await anna.sign_in(ANNA, ANNAS_PASSWORD)
    assert await anna.status("/access") == 200
    await lab.give(ANNA, "operate")
    assert await anna.status() == 200
    assert await anna.status("/api/accounts") == 403
    assert await link.status("/access") == 200
    refused = await anna.send("PUT", f"/api/accounts/{ANNA}", json={"role": "admin"})
    assert "provd account add anna@pve --role admin" in (await refused.get_json())["detail"]
    assert (await link.send("DELETE", f"/api/accounts/{ANNA}")).status_code == 204
    assert await anna.status() == 401
    assert await link.status() == 200
    assert (await lab.history(Event.ACCESS_ROLE_CHANGED, 3))[
        1
    ] == "owner gave the account anna@pve the role operate"


async def test_refuses_root_and_what_is_no_account(lab):
    admin = await lab.with_link()
    for name, status in (
        ("root@pam", 409),
        ("anna", 422),
        ("a b@pve", 422),
        ("anna@pve!token", 422),
        ("a%00@pve", 422),
    ):
        assert (await admin.send("PUT", f"/api/accounts/{name}", json={"role": "view"})).status_code == status
        assert (await admin.send("DELETE", f"/api/accounts/{name}")).status_code == status
    assert (await admin.send("DELETE", f"/api/accounts/{ANNA}")).status_code == 404


async def test_a_login_at_a_former_cluster_gives_no_session(lab):
    """The cluster can be changed while a node checks the password."""
    authenticator = Authenticator(lab.parts.app_state, auth=True)
    assert await authenticator.open_account_session("root@pam", OTHER, "", "") is None


@pytest.mark.parametrize("named", ["pve2", "other", "none"])
async def test_only_the_same_cluster_keeps_roles_and_sessions_after_a_restart(tmp_path, named):
    """The other cluster has the same address, and the nodes of the former one still run."""
    async with served_cluster(tmp_path) as cluster:
        async with started(tmp_path, cluster, cluster.fingerprint("pve1")) as parts:
            await parts.proxmox.connection.api_client(PASSWORD)
            lab = Lab(cluster, parts, create_app(parts), [])
            await lab.give(ANNA, "view")
            root = lab.browser()
            link = await lab.with_link()
            await root.sign_in()

        is_same = named == "pve2"
        fingerprint = {"pve2": cluster.fingerprint("pve2"), "other": OTHER, "none": ""}[named]
        async with started(tmp_path, cluster, fingerprint) as parts:
            lab = Lab(cluster, parts, create_app(parts), [])
            root.app = link.app = lab.app
            if named == "other":
                await parts.proxmox.connection.api_client(PASSWORD)
            assert parts.store.read(accounts.roles).get(ANNA) is (Role.VIEW if is_same else None)
            assert await root.status() == (200 if is_same else 401)
            assert await link.status() == 200
            assert await has_form(await lab.browser().send("GET", "/sign-in")) is is_same
            assert (await lab.browser().sign_in()).status_code == {"pve2": 303, "other": 503, "none": 409}[
                named
            ]
            if named == "none":
                assert (
                    await link.send("PUT", f"/api/accounts/{ANNA}", json={"role": "view"})
                ).status_code == 409
            if not is_same:
                assert (await lab.history(Event.ACCESS_ROLE_CHANGED, 2))[1].startswith(
                    "removed the roles of anna@pve"
                )


async def test_works_after_an_upgrade_although_the_configured_certificate_is_outdated(tmp_path):
    async with served_cluster(tmp_path) as cluster:
        old = cluster.fingerprint("pve1")
        async with started(tmp_path, cluster, old) as parts:
            await parts.proxmox.connection.api_client(PASSWORD)
            cluster.renew_certificate("pve1", days=100)
            await parts.proxmox.connection.api_client(PASSWORD)
            await parts.store.write(lambda db: db.execute("DELETE FROM cluster_certificates"))
        async with started(tmp_path, cluster, old) as parts:
            assert (await Lab(cluster, parts, create_app(parts), []).browser().sign_in()).status_code == 303


async def test_an_administrator_turns_the_sign_in_off_and_on(lab):
    await lab.give(ANNA, "view")
    root = lab.browser()
    anna = lab.browser(2)
    link = await lab.with_link()
    await root.sign_in()
    await anna.sign_in(ANNA, ANNAS_PASSWORD)
    off = {"settings": {"proxmox.sign_in": False}}
    assert (await anna.send("PATCH", "/api/settings", json=off)).status_code == 403
    assert (await root.send("PATCH", "/api/settings", json=off)).status_code == 200
    assert [await response.status() for response in (root, anna, link)] == [401, 401, 200]
    lab.logins.clear()
    refused = await root.sign_in()
    assert refused.status_code == 403
    assert await has_form(refused) is False
    assert lab.logins == []

    await link.send("PATCH", "/api/settings", json={"settings": {"proxmox.sign_in": True}})
    await anna.sign_in(ANNA, ANNAS_PASSWORD)
    assert await anna.status() == 200
    assert await root.status() == 401


async def test_a_password_that_is_being_checked_gives_no_session_once_the_sign_in_is_off(lab, monkeypatch):
    request_ticket = AccountLogin.request_ticket

    async def turned_off_meanwhile(*arguments):
        await lab.parts.admin.settings.change({"proxmox.sign_in": "false"}, by="test")
        return await request_ticket(*arguments)

    monkeypatch.setattr(AccountLogin, "request_ticket", turned_off_meanwhile)
    assert (await lab.browser().sign_in()).status_code == 401


async def test_the_file_turns_the_sign_in_off_and_ends_older_sessions(tmp_path):
    async with served_cluster(tmp_path) as cluster:
        async with started(tmp_path, cluster, cluster.fingerprint("pve1")) as parts:
            root = Lab(cluster, parts, create_app(parts), []).browser()
            assert (await root.sign_in()).status_code == 303
        file = parts.config.source
        file.write_text(file.read_text().replace("existing_node:", "sign_in: false\n  existing_node:"))
        async with open_parts(load_config(file, {"STATE_DIRECTORY": str(tmp_path / "state")}), {}) as parts:
            root.app = create_app(parts)
            assert await root.status() == 401
            assert (await root.sign_in()).status_code == 403
