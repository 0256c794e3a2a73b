"""Whoever is signed in gets each error of a page with the navigation."""

import re

import pytest

from package.web.page_lab import Page, config_in
from provd.config.provisioning import load_config
from provd.domain.roles import Role
from provd.web.app import create_app
from provd.web.http import auth
from provd.web.rendering import NAVIGATION, environment
from provd.wiring import open_parts


@pytest.fixture
async def parts(tmp_path):
    config = load_config(config_in(tmp_path, "on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        yield parts


async def as_viewer(parts, method, path):
    token = await auth.create_token(parts.app_state, "anna", by="a test", role=Role.VIEW)
    headers = {"Authorization": f"Bearer {token.reveal()}"}
    return await create_app(parts).test_client().open(path, method=method, headers=headers)


@pytest.mark.parametrize(
    ("method", "path", "status", "words"),
    [
        ("GET", "/settings", 403, "has the role view, but this needs admin"),
        ("POST", "/hosts/1/add", 405, "Open the page again"),
        ("GET", "/<b>", 404, "There is no page /<b>"),
        ("GET", "/images", 500, "See provd's log"),
    ],
)
async def test_an_error_has_the_navigation(parts, monkeypatch, method, path, status, words):
    monkeypatch.setattr(type(parts.baremetal.image_jobs.library.tools), "everything", lambda _: 1 / 0)
    response = await as_viewer(parts, method, path)
    assert response.status_code == status
    page = Page(await response.get_data(as_text=True))
    assert words in page.text
    assert {tab.href for tab in NAVIGATION} <= set(page.all("href"))
    assert ("Allow" in response.headers) == (status == 405)


async def test_an_error_is_text_if_its_page_fails_too(parts, monkeypatch):
    monkeypatch.setattr("provd.web.rendering.chosen_theme", lambda: 1 / 0)
    response = await as_viewer(parts, "GET", "/settings")
    assert (response.status_code, response.mimetype) == (403, "text/plain")


async def test_a_stranger_sees_no_navigation(parts):
    response = await create_app(parts).test_client().post("/hosts/1/add")
    assert (response.status_code, response.mimetype) == (405, "text/plain")


def test_only_searches_put_their_fields_into_the_url():
    """Without its script, a form that does not say `post` would send a password in the URL."""
    jinja = environment()
    sources = [jinja.loader.get_source(jinja, name)[0] for name in jinja.list_templates()]
    forms = [form for source in sources for form in re.findall(r"<form.*?</form>", source, re.DOTALL)]
    searches = [form for form in forms if 'method="post"' not in form.partition("\n")[0]]
    assert searches
    assert not [form for form in searches if "password" in form or " action=" not in form]
