"""Finds the pages of the manual, and the files to which they link."""

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from attrs import frozen

from provd.domain.errors import ConfigError

START = "README"
DOCS = "deploy/docs"
ATTACHED = ("deploy/examples/*", "deploy/*.png", "deploy/*.json", "deploy/*.yaml")
MERGED: dict[str, str] = {
    "backups": "recovery",
    "final-backup": "guests#guests-that-go-through-a-backup",
    "going-home": "rescue#return-the-guests",
    "image-cache": "network-boot#an-http-cache-for-images",
    "next-boot": "updates",
    "rebuild-details": "rebuild",
    "replace-details": "replace",
    "update-details": "updates",
}
"""The names of former pages, and the `page` or `page#anchor` that has their subject."""


@frozen
class Page:
    name: str
    path: str
    """The path below `root`. The links of the page are relative to it."""
    text: str

    @property
    def title(self) -> str:
        return self.text.partition("\n")[0].removeprefix("# ")


def root() -> Path:
    """Return the folder that holds the manual: the installed copy, or else the source tree. Raises
    `ConfigError`.

    An installation has a copy of the files in `deploy/debian/manual`.
    """
    here = Path(__file__).parent
    for folder in (here / "files", here.parents[2]):
        if (folder / DOCS).is_dir():
            return folder
    raise ConfigError(f"the manual is missing: {here / 'files'}; install provd again")


@cache
def pages() -> Mapping[str, Page]:
    """Return all pages by name: the README, then the others in the order of the table at its end."""
    folder = root()
    start = _read(folder, folder / f"{START}.md")
    place = {name: place for place, name in enumerate(re.findall(rf"{DOCS}/([\w-]+)\.md", start.text))}
    files = sorted((folder / DOCS).glob("*.md"), key=lambda file: place.get(file.stem, len(start.text)))
    return {START: start} | {file.stem: _read(folder, file) for file in files}


@cache
def chapters() -> Mapping[str, list[Page]]:
    """Return the pages of each chapter by its title.

    Each row of the table at the end of the README is a chapter.
    """
    rows = re.findall(rf"^\| ([^|\[]+) \|(.*{DOCS}.*)", pages()[START].text, re.MULTILINE)
    return {title: [page for page in pages().values() if f"({page.path})" in links] for title, links in rows}


@cache
def attachments() -> Mapping[str, Path]:
    """Return the examples, images and other files that pages may link to, by their path below `root`."""
    folder = root()
    return {
        file.relative_to(folder).as_posix(): file for pattern in ATTACHED for file in folder.glob(pattern)
    }


def _read(folder: Path, file: Path) -> Page:
    """Read a Markdown file as a page whose path is relative to `folder`."""
    return Page(file.stem, file.relative_to(folder).as_posix(), file.read_text(encoding="utf-8"))
