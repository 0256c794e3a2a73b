"""The routes of the application and their access classes."""

from pathlib import Path

import pytest
import trio
from werkzeug.exceptions import NotFound

from package.web.http.route_classes import unclassified
from provd.parts import Parts
from provd.web.app import create_app
from provd.web.http.auth import Authenticator
from provd.web.http.first_access import accept_environment_token
from provd.wiring import open_parts
from support.example_config import example_config

PROMISED = {
    "GET /",
    "GET /hosts/{}",
    "GET /ops/{}",
    "GET /events",
    "GET /ipxe/{}",
    "POST /api/boot/answer",
    "GET /api/hosts",
    "POST /api/hosts",
    "GET /api/hosts/{}",
    "DELETE /api/hosts/{}",
    "POST /api/hosts/{}/rebuild",
    "POST /api/hosts/{}/installed",
    "GET /api/hosts/{}/first-boot-script",
    "POST /api/hosts/{}/phone-home",
    "GET /api/operations",
    "GET /api/operations/{}",
    "POST /api/operations/{}/cancel",
}
"""The user's paths; others may be added, these stay."""


async def test_every_route_exists_and_has_an_access_class(tmp_path: Path) -> None:
    """A route without one would be closed."""
    async with open_parts(example_config(tmp_path), {}) as parts:
        app = create_app(parts)
        assert unclassified(app) == []
        routes = {
            f"{method} {'/'.join('{}' if part.startswith('<') else part for part in rule.rule.split('/'))}"
            for rule in app.url_map.iter_rules()
            for method in rule.methods or ()
        }
        assert routes >= PROMISED


async def test_ids_in_paths_have_ascii_digits(tmp_path: Path) -> None:
    """Without a sign, and at most 2**53."""
    async with open_parts(example_config(tmp_path), {}) as parts:
        urls = create_app(parts).url_map.bind("localhost")
        assert urls.match("/api/hosts/1")[1] == {"host_id": 1}
        for number in ("\N{ARABIC-INDIC DIGIT ONE}", "-1", "0", "1" + "0" * 30, "1.0"):
            with pytest.raises(NotFound):
                urls.match(f"/api/hosts/{number}")


async def test_the_token_from_the_environment_ends_with_its_variable(parts: Parts) -> None:
    """After a restart without the variable, or with another token, the old one is refused."""
    old, new = ({"PROVD_API_TOKEN": letter * 40} for letter in "ab")
    authenticator = Authenticator(parts.app_state, auth=True)

    async def accepted() -> list[bool]:
        headers = [f"Bearer {environ['PROVD_API_TOKEN']}" for environ in (old, new)]
        return [await authenticator.authenticate(header, None) is not None for header in headers]

    for environ, expected in ((old, [True, False]), ({}, [False, False]), (old, [True, False])):
        await accept_environment_token(parts.app_state, environ)
        assert await accepted() == expected
    await accept_environment_token(parts.app_state, new)
    assert await accepted() == [False, True]


def test_quart_and_quart_trio_match() -> None:
    """The installed versions can be imported together."""
    import quart_trio

    assert quart_trio.QuartTrio is not None
    with pytest.raises(RuntimeError):
        trio.lowlevel.current_task()
