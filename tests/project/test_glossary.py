"""Messages, pages and the manual use the words of the field."""

import ast
import re
from pathlib import Path

import click
import pytest

from provd.cli.commands import provd
from provd.domain.checks import blocked
from provd.domain.text.labels import CHECKS
from provd.provisioning.preflight.run import PreflightReport
from provd.store.database import now
from provd.web.app import create_app
from provd.web.http.openapi import document

ROOT = Path(__file__).parents[2]
OLD_WORDS = re.compile(
    r"(?<![\w/.#=-])(members?|leftovers?|renewals?|selftests?|sealing key|boot trail|"
    r"network boots?|name servers?|saved settings|your word|copies of itself|"
    r"(?<!zfs )(?<!has )snapshots?(?! on (local|lvm)| with memory))(?![\w/=(-]|\.\w)",
    re.IGNORECASE,
)
AS_IN_PROXMOX = (
    "update it after the renewal",
    "the renewal of the API token",
    "unused disks and snapshots",
    "No common base snapshot",
    "in that snapshot may be erased",
)
NOT_PROSE = re.compile(
    r"\b(SELECT|INSERT|UPDATE|DELETE|JOIN|ALTER)\b|\$\(|\.id = \?|^(host|cluster) \w+$|(?i:^network boot$)"
    r'|^"\w+": $'
)


def old_words(text):
    text = re.sub(r"`[^`]*`|provd selftest", "", " ".join(text.split()))
    for phrase in AS_IN_PROXMOX:
        text = text.replace(phrase, "")
    return [text[max(0, match.start() - 40) : match.end() + 20] for match in OLD_WORDS.finditer(text)]


def messages(file):
    """Strings of several words, without docstrings."""
    nodes = list(ast.walk(ast.parse(file.read_text())))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        is_text = isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings
        if is_text and " " in node.value and not NOT_PROSE.search(node.value):
            yield node.value


def visible(file):
    text = re.sub(r"\{#.*?#\}|\{\{.*?\}\}|\{%.*?%\}", "", file.read_text(), flags=re.DOTALL)
    return [re.sub(r"<code>.*?</code>|<[^>]*>", " ", text)]


def prose(file):
    return [re.sub(r"```.*?```|\]\([^)]*\)", "", file.read_text(), flags=re.DOTALL)]


@pytest.mark.parametrize(
    ("pattern", "read"),
    [("provd/**/*.py", messages), ("provd/**/*.html", visible), ("deploy/docs/*.md", prose), ("*.md", prose)],
)
def test_no_text_has_an_old_word(pattern, read):
    files = list(ROOT.glob(pattern))
    assert files
    assert [(file.name, word) for file in files for text in read(file) for word in old_words(text)] == []


def descriptions(value):
    for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
        if isinstance(inner, dict | list):
            yield from descriptions(inner)
        elif key in ("help", "description", "summary") and inner:
            yield inner


async def test_no_docstring_that_users_read_has_an_old_word(parts):
    """In the help of the commands, and in the reference of the API."""
    with click.Context(provd) as context:
        commands = context.to_info_dict()
    for texts in (list(descriptions(commands)), list(descriptions(document(create_app(parts), "")))):
        assert len(texts) > 100
        assert [word for text in texts for word in old_words(text)] == []


@pytest.mark.parametrize("name", CHECKS)
def test_a_verdict_names_its_checks_as_the_list_does(name):
    report = PreflightReport(
        host_id=1, hostname="pve1", at=now(), checks=(blocked(name, "No.", advice="Wait."),)
    )
    assert report.message.endswith(f"({CHECKS[name]}).")


def test_finds_old_words():
    assert len(old_words("The member has a snapshot. Run `provd cluster renewal`, or see /api/members.")) == 2
