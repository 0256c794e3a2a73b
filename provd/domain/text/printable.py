"""Refuses characters that people cannot see in their input, and names them."""

import unicodedata
from typing import NewType

from provd.domain.errors import Invalid
from provd.domain.text.untrusted_json import UNSEEN

Prose = NewType("Prose", str)
"""Text that only people read. It may have all kinds of spaces, and the joiners of emoji and scripts."""
AnyText = NewType("AnyText", str)
"""Text that may be empty, or have several lines."""

JOINERS = "\u200c\u200d"
CONTROLS = {"\t": "a tab", "\n": "a line break", "\r": "a line break"}
RULE = "must be one line of printable text"


def printable(text: str, *, prose: bool = False) -> str:
    """Return the text if it is one printable line that is not empty.

    Raises `Invalid` without quoting the text, which may be a secret.
    """
    if not text:
        raise Invalid(f"{RULE}, but is empty")
    if not text.isprintable():
        for char in dict.fromkeys(text):
            if not (fits_prose(char) if prose else char.isprintable()):
                raise Invalid(f"{RULE}, but has {name_of(char)}")
    return text


def fits_prose(char: str) -> bool:
    """Whether the character is allowed in prose: it is a joiner, or no control or format character."""
    return char in JOINERS or unicodedata.category(char) not in UNSEEN


def name_of(char: str) -> str:
    """Name a character for an error message, like `a tab`, or by its code point and Unicode name."""
    return CONTROLS.get(char) or f"the character U+{ord(char):04X} {unicodedata.name(char, '')}".strip()
