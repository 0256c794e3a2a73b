"""Parsers for text that has a certain form."""

import re
from collections.abc import Callable

from provd.domain.errors import Invalid


def matching(pattern: str, what: str) -> Callable[[str], str]:
    """Return a parser that only accepts text that matches the whole `pattern`.

    `what` describes the expected text in the error.
    """

    def parse(text: str) -> str:
        """Return the text if it matches the pattern, or raise `Invalid`."""
        if re.fullmatch(pattern, text) is None:
            raise Invalid(f"{text[:80]!r} is not {what}")
        return text

    return parse
