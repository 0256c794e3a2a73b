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
    """Below `root`. Its links are relative to this."""
    text: str

    @property
    def title(self) -> str:
        return self.text.partition("\n")[0].removeprefix("# ")


def root() -> Path:
    """An installation has a copy of the files in `deploy/debian/manual`. Raises `ConfigError`."""
    here = Path(__file__).parent
    for folder in (here / "files", here.parents[2]):
        if (folder / DOCS).is_dir():
            return folder
    raise ConfigError(f"the manual is missing: {here / 'files'}; install provd again")


@cache
def pages() -> Mapping[str, Page]:
    """By name, in the order of the table at the end of the README."""
    folder = root()
    start = _read(folder, folder / f"{START}.md")
    place = {name: place for place, name in enumerate(re.findall(rf"{DOCS}/([\w-]+)\.md", start.text))}
    files = sorted((folder / DOCS).glob("*.md"), key=lambda file: place.get(file.stem, len(start.text)))
    return {START: start} | {file.stem: _read(folder, file) for file in files}


@cache
def chapters() -> Mapping[str, list[Page]]:
    """Each row of that table is a chapter."""
    rows = re.findall(rf"^\| ([^|\[]+) \|(.*{DOCS}.*)", pages()[START].text, re.MULTILINE)
    return {title: [one for one in pages().values() if f"({one.path})" in links] for title, links in rows}


@cache
def attachments() -> Mapping[str, Path]:
    """By their path below `root`."""
    folder = root()
    return {file.relative_to(folder).as_posix(): file for one in ATTACHED for file in folder.glob(one)}


def _read(folder: Path, file: Path) -> Page:
    return Page(file.stem, file.relative_to(folder).as_posix(), file.read_text(encoding="utf-8"))
