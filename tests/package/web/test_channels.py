"""Advice names an option in the words of its reader, and each of these words exists."""

import ast
import re
from collections.abc import Iterator

import pytest
from quart import Quart

from package.cli.advice import ROOT
from provd.cli.output import wrapped_text
from provd.cluster.ok_to_stop.guests import MOVE_FIRST
from provd.domain.checks import blocked
from provd.domain.text.channels import end_maintenance, see_old_volumes
from provd.provisioning.preflight.run import BlockedByChecks
from provd.web.http.errors import request_channel
from provd.web.words import prose

ON_A_PAGE = "To keep the guests, select “Migrate them away and back”."
FOR_THE_API = (
    'To keep the guests, send `"drain": true`. To override the checks instead, send `"force": true`.'
)


@pytest.mark.parametrize(
    ("headers", "detail"),
    [
        ({"User-Agent": "curl/8.5.0"}, f"Blocked. {FOR_THE_API}"),
        ({"Origin": "https://provd.example"}, f"Blocked. {ON_A_PAGE}"),
        ({"User-Agent": "provd"}, "Blocked."),  # The command prints the checks with their advice.
    ],
)
async def test_a_refusal_has_the_words_of_its_sender(headers: dict[str, str], detail: str) -> None:
    refusal = BlockedByChecks("Blocked.", [blocked("guests", "", advice=MOVE_FIRST)], '"force": true')
    async with Quart(__name__).test_request_context("/api/hosts/1/rebuild", headers=headers):
        assert refusal.with_advice(request_channel()) == detail


def test_pages_and_commands_show_only_their_own_words() -> None:
    assert prose(MOVE_FIRST) == ON_A_PAGE
    assert wrapped_text(MOVE_FIRST, 100, "") == "To keep the guests, add `--migrate-guests`."


@pytest.mark.parametrize(
    ("advice", "label", "command"),
    [
        (end_maintenance("PVE2"), "End maintenance", "provd host maintenance pve2 off"),
        (see_old_volumes("PVE2"), "Rescued guests", "provd host volumes pve2"),
    ],
    ids=["maintenance", "old volumes"],
)
def test_a_page_names_its_button_instead_of_the_command(advice: str, label: str, command: str) -> None:
    assert prose(advice).startswith(f"use “{label}” on the page of pve2")
    assert command not in prose(advice)
    assert wrapped_text(advice, 200, "").startswith(f"run `{command}`")
    banners = ROOT.glob("provd/web/templates/hosts/host/banners/*.html")
    assert any(f">{label}<" in banner.read_text() for banner in banners)


def fixed_parts(argument: ast.expr) -> list[str]:
    """The texts in an argument, without the values that are put into them."""
    constants = (node.value for node in ast.walk(argument) if isinstance(node, ast.Constant))
    return [text.strip() for text in constants if isinstance(text, str)]


def advised_options() -> Iterator[list[list[str]]]:
    for file in ROOT.glob("provd/**/*.py"):
        if "use_option(" in (source := file.read_text()):
            for node in ast.walk(ast.parse(source)):
                if isinstance(node, ast.Call) and getattr(node.func, "id", "") == "use_option":
                    yield [fixed_parts(argument) for argument in node.args]


def test_each_advised_field_and_checkbox_exists() -> None:
    pages = "".join(file.read_text() for file in ROOT.glob("provd/web/templates/**/*.html"))
    pages += "".join(  # The labels of the choices of plans, without the advice that names them.
        re.sub(r"use_option\(.*?\)", "", source, flags=re.DOTALL)
        for file in ROOT.glob("provd/**/*.py")
        if "choice(" in (source := file.read_text())
    )
    requests = "".join(
        source
        for file in ROOT.glob("provd/**/*.py")
        if re.search(r"class \w+Request\b", source := file.read_text())
    )
    options = list(advised_options())
    assert len(options) >= 15
    for _, field, *checkbox in options:  # cli/test_advice.py checks the flags.
        key = field[0].split('"')[1]
        assert re.search(rf'\n    {key}: |rename="{key}"', requests), key
        assert all(words in pages for label in checkbox for words in label), checkbox
