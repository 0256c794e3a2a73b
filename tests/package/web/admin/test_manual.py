"""The manual in the dashboard and on the command line."""

import re
from pathlib import Path
from urllib.parse import urldefrag, urlencode, urljoin

import pytest
from click.testing import CliRunner

from package.web.page_lab import Page, get, html
from provd.admin.manual import pages as manual
from provd.admin.manual.html import address_of, render
from provd.admin.manual.search import ABOUT_THE_PROJECT, search
from provd.cli.admin.manual import manual as command

PACKAGE = Path(__file__).parents[4] / "provd"


async def broken(parts, links):
    found = []
    for link in sorted(links):
        path, anchor = urldefrag(link)
        response = await get(parts, path)
        if response.status_code != 200 or (anchor and f'id="{anchor}"' not in await response.get_data(True)):
            found.append(link)
    return found


async def test_all_links_of_the_manual_work_without_the_internet(parts):
    links = set()
    for address in map(address_of, manual.pages().values()):
        page = Page(await html(parts, address))
        links |= {urljoin(address, link) for link in page.all("href") if not link.startswith("https://")}
        links |= set(page.all("src"))
    assert {
        "/manual/files/deploy/docs/pictures/dashboard-hosts.png",
        "/manual/add-machine#prepare-once",
    } <= links
    assert await broken(parts, {link for link in links if link.startswith("/manual")}) == []
    assert [
        link for link in links if (link.endswith(".md") and "/files/" not in link) or not link.startswith("/")
    ] == []


async def test_each_link_of_the_dashboard_leads_to_its_section(parts):
    sections = set()
    for template in (PACKAGE / "web/templates").rglob("*.html"):
        text = template.read_text()
        sections |= set(re.findall(r"{% block manual %}/([^{]+)", text))
        for arguments in re.findall(r"\bmanual\((.*?)\)", text):
            sections |= set(re.findall(r'(?:^|else )"([\w#-]+)"', arguments))
    for module in (PACKAGE / "web").rglob("*.py"):
        for value in re.findall(r"\bmanual=([^,)]+)", module.read_text()):
            sections |= set(re.findall(r'(?:^|else )"([\w#-]+)"', value))
    assert {
        "updates",
        "updates#maintenance",
        "add-machine#test-installation",
        "add-machine#images",
    } <= sections
    assert await broken(parts, {f"/manual/{section}" for section in sections}) == []


def test_each_page_that_a_message_names_exists():
    text = "".join(file.read_text() for file in PACKAGE.rglob("*.py"))
    named = set(re.findall(r"`provd manual ([a-z-]+)`", text))
    assert named
    assert [name for name in named if not manual.text_of(name)] == []


def test_the_table_of_contents_lists_every_page():
    listed = [page.name for chapter in manual.chapters().values() for page in chapter]
    assert [manual.START, manual.CONTENTS, *listed] == list(manual.pages())
    assert {file.stem for file in (manual.root() / manual.DOCS).glob("*.md")} == {manual.CONTENTS, *listed}


def test_the_command_shows_a_former_page_from_its_heading_on():
    assert CliRunner().invoke(command, ["usb-stick"]).output.startswith("## From a USB stick\n")


@pytest.mark.parametrize(
    "path",
    ["nothing", "..%2Fpyproject", "files/pyproject.toml", "files/deploy/examples/../../pyproject.toml"],
)
async def test_other_files_are_not_served(parts, path):
    assert (await get(parts, f"/manual/{path}")).status_code == 404


def test_html_in_a_page_stays_text():
    page = Page(render(manual.ManualPage("a", "a.md", "<script>alert(1)</script> [a](javascript:alert(1))")))
    assert [tag for tag, _ in page.elements] == ["p"]


def test_each_cell_of_a_table_has_the_title_of_its_column():
    tables = "| `Key` | Default |\n|---|---|\n| a | b |\n| c |\n\n| Route |\n|---|\n| d |\n"
    page = Page(render(manual.ManualPage("a", "a.md", tables)))
    titles = [attributes["data-column"] for tag, attributes in page.elements if tag == "td"]
    assert titles == ["Key", "Default", "Key", "Default", "Route"]


@pytest.mark.parametrize(
    ("query", "expected"), [("Wake-on-LAN", "power"), ("how do I get notified by ntfy?", "notifications")]
)
async def test_the_search_leads_to_the_page_that_explains_it(parts, query, expected):
    text = await html(parts, f"/manual?{urlencode({'q': query})}")
    links = re.findall(r'<h2><a href="([^"]+)"', text)
    assert urldefrag(links[0]).url == f"/manual/{expected}"
    assert await broken(parts, links) == []
    printed = CliRunner().invoke(command, ["--search", query]).output
    assert printed.partition("\n")[0].endswith(f"(provd manual {expected})")


@pytest.mark.parametrize(("asked", "written"), [("frozen update", "stuck"), ("cannot sign in", "log in")])
def test_the_search_knows_other_words_for_the_same_thing(asked, written):
    assert written in search(asked)[0].section.title


def test_the_search_finds_each_page_by_its_title():
    titles = {page.title: page for page in manual.pages().values() if page.name not in ABOUT_THE_PROJECT}
    assert [
        title for title, page in titles.items() if page not in [hit.section.page for hit in search(title)]
    ] == []


@pytest.mark.parametrize("query", ["<qqq zzz='qq'>", "(*[\\", "x" * 5000])
async def test_a_query_without_a_match_stays_text(parts, query):
    text = await html(parts, f"/manual?{urlencode({'q': query})}")
    assert "has none of these words" in text
    assert "<qqq" not in text


async def test_each_topic_leads_to_a_section(parts):
    assert await broken(parts, {f"/manual/{link}" for link in manual.TOPICS.values()}) == []
