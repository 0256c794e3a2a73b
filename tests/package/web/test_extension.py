"""An extension gets provd's guards. The bar of the demo is the example."""

import pytest

from deploy.lab.demo.mailbox import Mailbox
from deploy.lab.demo.steps import Step
from package.web.page_lab import EVIL, config_in
from provd.config.provisioning import load_config
from provd.domain.errors import ConfigError
from provd.domain.roles import Role
from provd.web import extension
from provd.web.app import create_app
from provd.web.http import auth
from provd.wiring import open_parts

DIE = "/extension/wishes/die"


@pytest.fixture(scope="module")
def shared_routes():
    """These apps have different routes, so they share none."""


@pytest.fixture
def mailbox(tmp_path, monkeypatch):
    monkeypatch.setenv("PROVD_LAB", str(tmp_path))
    Mailbox(tmp_path).show(Step(EVIL, button="Let pve3 die", wish="die"))
    return Mailbox(tmp_path)


def client_of(parts, module="deploy.lab.demo.bar"):
    app = create_app(parts)
    extension.install(app, {extension.VARIABLE: module} if module else {})
    return app.test_client()


async def test_an_installation_has_neither_route_nor_bar(parts):
    client = client_of(parts, None)
    assert (await client.post(DIE)).status_code == 404
    assert "/extension/" not in await (await client.get("/")).get_data(as_text=True)


async def test_a_wrong_name_is_explained(parts):
    with pytest.raises(ConfigError, match="unset PROVD_EXTENSION"):
        client_of(parts, "no_such_module")


async def test_other_websites_and_old_buttons_change_nothing(parts, mailbox):
    client = client_of(parts)
    assert (await client.post(DIE, headers={"Origin": "http://other.test"})).status_code == 403
    await client.post("/extension/wishes/set-up")
    assert not mailbox.wish()


async def test_only_an_operator_lets_the_node_die(tmp_path, mailbox):
    config = load_config(config_in(tmp_path, auth="on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        client = client_of(parts)
        assert (await client.post(DIE)).status_code == 401
        for role, status, wish in ((Role.VIEW, 403, ""), (Role.OPERATE, 200, "die")):
            token = await auth.create_token(parts.app_state, role, by="test", role=role)
            headers = {"Authorization": f"Bearer {token.reveal()}"}
            page = await (await client.get("/", headers=headers)).get_data(as_text=True)
            assert "&lt;evil" in page
            assert ("Let pve3 die" in page) == bool(wish)
            assert (await client.post(DIE, headers=headers)).status_code == status
            assert mailbox.wish() == wish


@pytest.mark.parametrize(("page", "is_offered"), [("/hosts/4/add", False), ("/recovery", True)])
async def test_the_page_of_a_step_offers_no_other_one(tmp_path, mailbox, page, is_offered):
    mailbox.show(Step("Do it.", "Go there", page, button="Let pve3 die", wish="die"))
    config = load_config(config_in(tmp_path), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        bar = await client_of(parts).get("/extension/bar", query_string={"page": page})
        assert ("Let pve3 die" in await bar.get_data(as_text=True)) == is_offered
