"""Parses untrusted JSON within limits, and escapes untrusted text for logs and pages.

Everything that a machine on the LAN sends passes through here first. `input_parser` then checks its keys.
"""

import json
import re
import unicodedata
from collections.abc import Iterator
from math import isinf
from typing import NoReturn

from provd.domain.errors import BadDocument

MARKS = b'",[{'
MAX_MARKS = 40_000
"""Quotes, commas and opening brackets: parsing takes time for each. The largest document of a machine, its
report with forty disks, has fewer than 25,000."""

MAX_DIGITS = 19
"""The digits of a signed 64-bit integer, the largest that the database can store."""

UNSEEN = frozenset({"Cc", "Cf", "Cs", "Zl", "Zp"})
"""Unicode categories that move the cursor, reverse the text or cannot be encoded: controls, format characters
(including bidi overrides), surrogates, line and paragraph separators."""

# The closing quote is optional so that a string without end is one match: linear in any input.
_STRING_OR_BRACKET = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"?|[\[\]{}]', re.DOTALL)


def parse_json(body: bytes, *, max_depth: int = 25, max_marks: int = MAX_MARKS) -> object:
    """The value of a JSON text (RFC 8259), stricter than the standard where parsers disagree.

    Raises `BadDocument`. Refused besides malformed text: a byte order mark, repeated names, NaN and
    infinities, integers of more than 19 digits, NUL and lone surrogates inside strings, more than
    `max_marks` quotes, commas and brackets, and nesting beyond `max_depth`.
    """
    if len(body) - len(body.translate(None, MARKS)) > max_marks:
        raise BadDocument(f"the body has too many values: more than {max_marks} quotes, commas and brackets")
    try:
        text = body.decode()
    except UnicodeDecodeError as exc:
        raise BadDocument(f"the body is not UTF-8 text: byte {exc.start} is wrong") from exc
    _check_depth(text, max_depth)
    try:
        value: object = json.loads(
            text,
            object_pairs_hook=_build_object,
            parse_int=_parse_int,
            parse_float=_parse_float,
            parse_constant=_refuse_constant,
        )
    except json.JSONDecodeError as exc:
        raise BadDocument(f"the body is not JSON: {exc.msg} at line {exc.lineno}") from exc
    for string in _strings(value):
        if "\0" in string:
            raise BadDocument("a string in the body has a NUL character")
        if not string.isascii() and any("\ud800" <= char <= "\udfff" for char in string):
            raise BadDocument("a string in the body has half of a surrogate pair")
    return value


def one_line(text: str, limit: int = 200) -> str:
    """`text` on one line of at most `limit` characters, safe for logs, terminals and pages.

    Control and other invisible characters appear as escapes (`\\n`, `\\x1b`, `\\u202e`).
    """
    # Longer texts are cut anyway: do not examine a megabyte.
    shown = "".join(_visible(char) for char in text[: 2 * limit])
    return shown if len(shown) <= limit else shown[: limit - 1] + "…"


def _visible(char: str) -> str:
    """Return the character, or its escape sequence if it is a control or invisible character."""
    if unicodedata.category(char) in UNSEEN:
        return char.encode("unicode_escape").decode()
    return char


def _build_object(pairs: list[tuple[str, object]]) -> dict[str, object]:
    """Build a JSON object from its pairs. Raises `BadDocument` for a repeated name."""
    made = dict(pairs)
    if len(made) != len(pairs):
        raise BadDocument("an object in the body has the same name twice")
    return made


def _check_depth(text: str, max_depth: int) -> None:
    """Raise `BadDocument` if the JSON text is nested deeper than `max_depth`.

    This runs before parsing, because CPython's parser recurses and can raise `RecursionError`.
    """
    depth = 0
    for token in _STRING_OR_BRACKET.finditer(text):
        if token[0] in ("[", "{"):
            depth += 1
            if depth > max_depth:
                raise BadDocument(f"the body is nested deeper than {max_depth} levels")
        elif token[0] in ("]", "}"):
            depth -= 1


def _parse_int(digits: str) -> int:
    """Parse a JSON integer. Raises `BadDocument` if it has more than `MAX_DIGITS` digits."""
    if len(digits.lstrip("-")) > MAX_DIGITS:
        raise BadDocument(f"the body has an integer of more than {MAX_DIGITS} digits")
    return int(digits)


def _parse_float(digits: str) -> float:
    """Parse a JSON number. Raises `BadDocument` if it overflows to infinity."""
    value = float(digits)
    if isinf(value):
        raise BadDocument("the body has a number that is too big")
    return value


def _refuse_constant(name: str) -> NoReturn:
    """Raise `BadDocument` for NaN or an infinity, which JSON does not allow."""
    raise BadDocument(f"the body has {name}, which is not JSON")


def _strings(value: object) -> Iterator[str]:
    """Yield every string in a JSON value, including the names in objects."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        yield from value
        for item in value.values():
            yield from _strings(item)
    elif isinstance(value, list):
        for item in value:
            yield from _strings(item)
