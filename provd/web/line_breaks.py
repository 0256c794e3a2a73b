"""Keeps `trim_blocks` from joining the last word of a line to the first word of the next."""

import re

from jinja2.ext import Extension

_CLOSES_AFTER_TEXT = re.compile(r"^( *\S.*\{%-? end(?:if|for) )%\}$", re.MULTILINE)


class KeepLineBreaks(Extension):
    """A Jinja extension that keeps the line break after an `endif` or `endfor` that follows text.

    A tag that has a line for itself still leaves no empty line.
    """

    def preprocess(self, source: str, name: str | None, filename: str | None = None) -> str:
        """Return the template source with `+%}` on each `endif` or `endfor` that ends a line of text.

        The `+` keeps `trim_blocks` from removing the line break after the tag.
        """
        return _CLOSES_AFTER_TEXT.sub(r"\1+%}", source)
