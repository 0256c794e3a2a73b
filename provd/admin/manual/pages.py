"""Finds the pages of the manual, and the files to which they link."""

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from attrs import frozen

from provd.domain.errors import ConfigError

START = "README"
CONTENTS = "contents"
DOCS = "deploy/docs"
ATTACHED = (
    "deploy/examples/*",
    "deploy/docs/pictures/*.png",
    "deploy/*.json",
    "deploy/*.yaml",
    "deploy/contributing/*.md",
)
TOPICS = {
    "backup-server": "by-hand#a-backup-server-that-holds-its-own-backup",
    "boot-disks": "by-hand#boot-disks",
    "ceph-and-qdevice": "rebuild#qdevice-replication-and-ceph",
    "docker": "install#in-docker",
    "infrastructure-guests": "forecast#infrastructure-guests",
    "leave-ceph": "by-hand#take-a-node-out-of-ceph",
    "lost-qdevice": "by-hand#the-qdevice-is-gone-too",
    "missing-votes": "by-hand#more-votes-are-missing",
    "old-volumes": "rescue#if-a-volume-exists-twice",
    "restore-guest": "by-hand#restore-a-guest-by-hand",
    "saved-files": "data#get-a-file-back",
    "small-ceph": "by-hand#when-ceph-is-too-small",
    "two-dead-nodes": "by-hand#two-of-three-nodes-are-dead",
    "usb-stick": "rebuild#from-a-usb-stick",
}
"""Short names of the sections that messages recommend."""


@frozen
class ManualPage:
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
def pages() -> Mapping[str, ManualPage]:
    """Return all pages by name: the README, the table of contents, and then the others in its order."""
    folder = root()
    start = _read(folder, folder / f"{START}.md")
    contents = _read(folder, folder / DOCS / f"{CONTENTS}.md")
    files = (folder / DOCS / f"{name}.md" for name in _linked(contents.text))
    return {START: start, CONTENTS: contents} | {file.stem: _read(folder, file) for file in files}


@cache
def chapters() -> Mapping[str, list[ManualPage]]:
    """Return the pages of each chapter by its title. Each section of the table of contents is a chapter."""
    sections = (text.partition("\n") for text in pages()[CONTENTS].text.split("\n## ")[1:])
    return {title: [pages()[name] for name in _linked(links)] for title, _, links in sections}


def text_of(name: str) -> str | None:
    """Return the text of a page. For a topic, it begins at the heading of that subject."""
    page, _, anchor = TOPICS.get(name, name).partition("#")
    if page not in pages():
        return None
    text = pages()[page].text
    headings = re.finditer(r"^#+ (.*)", text, re.MULTILINE)
    return next((text[heading.start() :] for heading in headings if anchor_of(heading[1]) == anchor), text)


def anchor_of(title: str) -> str:
    """Return the anchor of a heading. It is the same as on GitHub and Gitea, so that links work there too."""
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")


def _linked(text: str) -> list[str]:
    """Return the names of the pages to which a text links."""
    return re.findall(r"\(([\w-]+)\.md\)", text)


@cache
def attachments() -> Mapping[str, Path]:
    """Return the examples, images and other files that pages may link to, by their path below `root`."""
    folder = root()
    return {
        file.relative_to(folder).as_posix(): file for pattern in ATTACHED for file in folder.glob(pattern)
    }


def _read(folder: Path, file: Path) -> ManualPage:
    """Read a Markdown file as a page whose path is relative to `folder`."""
    return ManualPage(file.stem, file.relative_to(folder).as_posix(), file.read_text(encoding="utf-8"))
