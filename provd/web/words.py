"""The words that pages use for the names in the API."""

import re

from markupsafe import Markup, escape

from provd.domain.text.channels import Channel, in_words_of


def source_words(name: str) -> str:
    """Return the display name for a source's API name, such as `Configuration backup 12`."""
    return name.replace("snapshot", "configuration backup").replace("-", " ").capitalize()


def prose(text: str) -> Markup:
    """Escape `text` as HTML, and show what it has between backticks as code. Options get the page's words."""
    text = in_words_of(Channel.PAGE, text)
    return Markup(re.sub(r"`([^`\n]+)`", r"<code>\1</code>", str(escape(text))))  # noqa: S704
