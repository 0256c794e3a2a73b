"""The links and the pictures of the manual."""

import re
from pathlib import Path

import pytest

from support import pictured_steps

ROOT = Path(__file__).parents[2]
PAGES = [ROOT / "README.md", *sorted(ROOT.glob("deploy/**/*.md")), *sorted(ROOT.glob("tests/**/README.md"))]


def prose_of(page):
    return re.sub(r"```.*?```", "", page.read_text(), flags=re.DOTALL)


def anchors(page):
    titles = re.findall(r"^#+ (.*)", prose_of(page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_links_lead_to_a_file_and_a_heading(page):
    broken = []
    for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", prose_of(page)):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


def test_the_pictures_show_the_steps_of_today():
    pictured = (ROOT / "deploy/docs/pictures" / pictured_steps.FILE).read_text()
    assert pictured == pictured_steps.outline(), (
        "retake the pictures: PYTHONPATH=.:tests .venv/bin/python -m support.browser.pictures"
    )
