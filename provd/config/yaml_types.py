"""Gives each value of a YAML file the type of its field.

YAML would guess from the spelling: Norway's `no` as false, a serial number as an integer, `12:30` as 750.
"""

import re
from collections.abc import Iterator, Mapping
from functools import cache
from types import UnionType
from typing import Annotated, Any, Union, get_args, get_origin

import attrs

from provd.domain.text.input_parser import accepted_by, has_origin, is_list, key_of

BOOLEANS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
NUMBER = re.compile(r"[-+]?(0|[1-9][0-9]{0,17})")
"""A whole number without leading zeros, which may mean an octal number."""

AS_WRITTEN = object()
"""Annotates a field whose parser function tells `Unquoted` text from other text itself."""

Kinds = tuple[Any, ...]


class Unquoted(str):
    """Text that has no quotes in the file."""


class WordInBraces(dict[str, object]):
    """A word in braces without quotes, like `{name}`. YAML reads it as a key without a value."""


def typed(value: object, kind: Any) -> object:
    """Convert YAML text values to the numbers and booleans that the type `kind` expects, as JSON has them.

    What does not fit stays text, for the parser to explain.
    """
    return convert(value, tuple(alternatives(kind)))


def convert(value: object, kinds: Kinds) -> object:
    """Convert text to an integer or boolean where a type in `kinds` expects it, also in dicts and lists."""
    if AS_WRITTEN in kinds:
        return value
    match value:
        case dict():
            fields = field_kinds(kinds)
            others = item_kinds(kinds)
            return {key: convert(item, fields.get(key, others)) for key, item in value.items()}
        case list():
            return [convert(item, item_kinds(kinds)) for item in value]
        case str() if int in kinds and NUMBER.fullmatch(value):
            return int(value)
        case str() if value.lower() in BOOLEANS and means_boolean(value, kinds):
            return BOOLEANS[value.lower()]
        case str():
            return str(value)
    return value


def means_boolean(word: str, kinds: Kinds) -> bool:
    """Whether a word such as `on` is to be read as a boolean for a field of these types.

    That also holds for a section, as in `https: off`. Where any value is accepted, the quotes decide.
    """
    return bool in kinds or any(map(attrs.has, kinds)) or (object in kinds and isinstance(word, Unquoted))


def alternatives(kind: Any) -> Iterator[Any]:
    """Yield the types that `input_parser` accepts for `kind`, without unions and annotations."""
    if get_origin(kind) in (Union, UnionType):
        for option in get_args(kind):
            yield from alternatives(option)
    elif AS_WRITTEN in getattr(kind, "__metadata__", ()):
        yield AS_WRITTEN
    elif get_origin(kind) is Annotated:
        accepted = accepted_by(kind)
        yield from alternatives(accepted)
        if accepted is object:
            yield from alternatives(kind.__origin__)
    else:
        yield kind


@cache
def field_kinds(kinds: Kinds) -> Mapping[str, Kinds]:
    """Return the types that each key accepts, for all attrs classes among `kinds`."""
    by_key: dict[str, Kinds] = {}
    for kind in filter(attrs.has, kinds):
        for field in attrs.fields(kind):
            by_key[key_of(field)] = (*by_key.get(key_of(field), ()), *alternatives(field.type))
    return by_key


@cache
def item_kinds(kinds: Kinds) -> Kinds:
    """Return the types that the lists among `kinds` accept as items, and the mappings as values."""
    items = [get_args(kind)[0] for kind in kinds if is_list(kind)]
    items += [get_args(kind)[1] for kind in kinds if has_origin(Mapping)(kind)]
    return tuple(option for item in items for option in alternatives(item))
