"""Advice that names an option, in the words of a page, a command or the API.

Checks do not know who reads them, so `use_option` names the option for all three. `in_words_of` shortens
such a text where the reader is known.
"""

import re
from enum import StrEnum

_OPTION = re.compile(
    r"(?P<control>(?:select|clear) “[^”]+”|use the dialog) "
    r"\((?P<flag>`--[^`]+`), or (?P<field>`[^`]+`) in the API\)"
)


class Channel(StrEnum):
    """How the owner uses provd. The value is the template for an option."""

    PAGE = r"\g<control>"
    COMMAND = r"add \g<flag>"
    API = r"send \g<field>"


def use_option(flag: str, field: str, checkbox: str = "", *, clears: bool = False) -> str:
    """Return a clause that tells the owner to use an option. It cannot begin a sentence.

    `field` is the JSON key with its value, and `checkbox` the label on the page, if the option has one.
    """
    control = f"{'clear' if clears else 'select'} “{checkbox}”" if checkbox else "use the dialog"
    return f"{control} (`{flag}`, or `{field}` in the API)"


def in_words_of(channel: Channel, text: str) -> str:
    """Return `text` with each clause of `use_option` shortened to the words of one channel."""
    return _OPTION.sub(channel.value, text)
