"""Renders a page of the manual for the dashboard."""

import posixpath
from functools import cache
from itertools import cycle, pairwise
from urllib.parse import urlsplit

from markdown_it import MarkdownIt
from markdown_it.token import Token

from provd.admin.manual.pages import START, ManualPage, anchor_of, pages

LINKS = {"link_open": "href", "image": "src"}


def parser() -> MarkdownIt:
    """Return a CommonMark parser with tables. It treats HTML in a page as text."""
    return MarkdownIt("commonmark", {"html": False}).enable("table")


@cache
def render(page: ManualPage) -> str:
    """Return the page as HTML, with anchors on its headings and its links rewritten for the dashboard."""
    markdown = parser()
    tokens = markdown.parse(page.text)
    titles: list[str] = []
    columns = cycle(titles)
    for token, following in pairwise(tokens):
        if token.type == "heading_open":
            token.attrSet("id", anchor(following))
        elif token.type in ("table_open", "fence"):
            token.attrSet("tabindex", "0")  # The keyboard can scroll them.
        elif token.type == "th_open":
            titles.append(plain_text(following))
        elif token.type == "thead_close":
            columns, titles = cycle(titles), []
        elif token.type == "td_open":
            token.attrSet("data-column", next(columns))  # A narrow screen shows it in place of the header.
        token.attrs.pop("style", None)  # The Content-Security-Policy forbids it.
    for token in (child for block in tokens for child in block.children or ()):
        if attribute := LINKS.get(token.type):
            token.attrSet(attribute, address(page, str(token.attrGet(attribute))))
    return str(markdown.renderer.render(tokens, markdown.options, {}))


def anchor(heading: Token) -> str:
    return anchor_of(plain_text(heading))


def plain_text(token: Token) -> str:
    """Return the text of an inline Markdown token without its markup."""
    return "".join(" " if child.type == "softbreak" else child.content for child in token.children or ())


def address_of(page: ManualPage) -> str:
    """Return the URL path of the page in the dashboard."""
    return "/manual" if page.name == START else f"/manual/{page.name}"


def address(page: ManualPage, link: str) -> str:
    """Return the dashboard URL for a relative link in `page`.

    External links and plain anchors stay as they are.
    """
    parts = urlsplit(link)
    if parts.scheme or not parts.path:
        return link
    path = posixpath.normpath(posixpath.join(posixpath.dirname(page.path), parts.path))
    target = next(
        (address_of(other) for other in pages().values() if other.path == path), f"/manual/files/{path}"
    )
    return f"{target}#{parts.fragment}" if parts.fragment else target
