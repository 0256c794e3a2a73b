"""Renders a page of the manual for the dashboard."""

import posixpath
import re
from functools import cache
from itertools import pairwise
from urllib.parse import urlsplit

from markdown_it import MarkdownIt
from markdown_it.token import Token

from provd.admin.manual.pages import START, Page, pages

LINKS = {"link_open": "href", "image": "src"}


def parser() -> MarkdownIt:
    """HTML in a page stays text."""
    return MarkdownIt("commonmark", {"html": False}).enable("table")


@cache
def render(page: Page) -> str:
    markdown = parser()
    tokens = markdown.parse(page.text)
    for token, following in pairwise(tokens):
        if token.type == "heading_open":
            token.attrSet("id", anchor(following))
        elif token.type in ("table_open", "fence"):
            token.attrSet("tabindex", "0")  # The keyboard can scroll them.
        token.attrs.pop("style", None)  # The Content-Security-Policy forbids it.
    for token in (child for one in tokens for child in one.children or ()):
        if attribute := LINKS.get(token.type):
            token.attrSet(attribute, address(page, str(token.attrGet(attribute))))
    return str(markdown.renderer.render(tokens, markdown.options, {}))


def anchor(heading: Token) -> str:
    """As on GitHub and Gitea, so that the same links work there."""
    return re.sub(r"[^\w -]", "", plain_text(heading).lower()).replace(" ", "-")


def plain_text(token: Token) -> str:
    return "".join(" " if child.type == "softbreak" else child.content for child in token.children or ())


def address_of(page: Page) -> str:
    return "/manual" if page.name == START else f"/manual/{page.name}"


def address(page: Page, link: str) -> str:
    """In the dashboard, for a link in `page`."""
    parts = urlsplit(link)
    if parts.scheme or not parts.path:
        return link
    path = posixpath.normpath(posixpath.join(posixpath.dirname(page.path), parts.path))
    target = next((address_of(one) for one in pages().values() if one.path == path), f"/manual/files/{path}")
    return f"{target}#{parts.fragment}" if parts.fragment else target
