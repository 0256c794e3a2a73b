"""Before the owner connects a cluster, each front end lists what provd does by itself."""

from unittest.mock import Mock

from click.testing import CliRunner

from package.cli.advice import ROOT
from package.web.page_lab import get
from provd.cli.cluster.connect import connect
from provd.domain.cluster.unattended import ACCESS, ACTIONS, LIMIT
from provd.web.words import prose

LISTED = f"{ACCESS} - {' - '.join(ACTIONS)} {LIMIT}"


def test_the_command_lists_it_before_it_needs_the_password():
    result = CliRunner().invoke(connect, ["--fingerprint", "AA"], obj=Mock())
    assert " ".join(result.output.split()).startswith(f"{LISTED} Error: Pass the password")


async def test_the_dashboard_lists_it(parts):
    page = await (await get(parts, "/cluster")).get_data(as_text=True)
    assert [text for text in (ACCESS, *ACTIONS, LIMIT) if prose(text) not in page] == []


def test_the_manual_lists_it_once():
    manual = " ".join(page.read_text() for page in (ROOT / "deploy/docs").glob("*.md"))
    assert " ".join(manual.split()).count(LISTED) == 1
