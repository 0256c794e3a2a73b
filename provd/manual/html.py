"""Renders a page of the manual for the dashboard."""

import posixpath
import re
from functools import cache
from itertools import pairwise
from urllib.parse import urlsplit

from markdown_it import MarkdownIt
from markdown_it.token import Token

from provd.manual.pages import START, Page, pages

LINKS = {"link_open": "href", "image": "src"}


@cache
def render(page: Page) -> str:
    """HTML in the page stays text."""
    markdown = MarkdownIt("commonmark", {"html": False}).enable("table")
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
    text = "".join(child.content for child in heading.children or ())
    return re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")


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
