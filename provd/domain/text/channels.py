"""Advice that names an option or an action, in the words of a page, a command or the API.

Checks do not know who reads them, so `use_option` and `use_button` have the words for all. `in_words_of`
shortens such a text where the reader is known.
"""

import re
from enum import StrEnum

_OPTION = re.compile(
    r"(?P<control>(?:select|clear) “[^”]+”|use the dialog) "
    r"\((?P<flag>`--[^`]+`), or (?P<field>`[^`]+`) in the API\)"
)
_BUTTON = re.compile(r"(?P<button>use “[^”]+” on the page of [\w-]+), or (?P<command>run `provd [^`]+`)")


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


def use_button(label: str, host: str, command: str) -> str:
    """Return a clause that names a button or card on a host's page, and the command that does the same."""
    return f"use “{label}” on the page of {host}, or run {command}"


def end_maintenance(node: str) -> str:
    """Return advice that ends a node's maintenance, whoever has begun it. It cannot begin a sentence."""
    host = node.lower()
    return (
        f"{use_button('End maintenance', host, f'`provd host maintenance {host} off`')}. If provd has not "
        f"begun it, run `ha-manager crm-command node-maintenance disable {node}`"
    )


def see_old_volumes(node: str) -> str:
    """Return a clause that leads to the old volumes of an online node."""
    return use_button("Rescued guests", node.lower(), f"`provd host volumes {node.lower()}`")


def in_words_of(channel: Channel, text: str) -> str:
    """Return `text` with each clause of `use_option` and `use_button` in the words of one channel."""
    text = _BUTTON.sub(r"\g<button>" if channel is Channel.PAGE else r"\g<command>", text)
    return _OPTION.sub(channel.value, text)
