"""Builds an attrs instance from a row whose columns have the names of its fields."""

import sqlite3
from datetime import datetime
from functools import cache
from typing import cast, get_args

import attrs
import cattrs
from cattrs.dispatch import StructureHook

from provd.domain.hosts import Mac
from provd.store.database import parse_timestamp

_CONVERTER = cattrs.Converter(detailed_validation=False)
_CONVERTER.register_structure_hook(datetime, lambda text, _: parse_timestamp(text))
_CONVERTER.register_structure_hook(Mac, lambda text, _: Mac(text))


def from_row[T](row: sqlite3.Row, kind: type[T], /, **given: object) -> T:
    """Return a `kind` with the `given` fields. Each other field is converted from the column of its name.

    Other columns are ignored. Raises `IndexError` if one is missing.
    """
    for name, column, field_type, convert in _conversions(cast("type", kind), frozenset(given)):
        given[name] = None if (value := row[column]) is None else convert(value, field_type)
    return kind(**given)


@cache
def _conversions(kind: type, given: frozenset[str]) -> list[tuple[str, str, object, StructureHook]]:
    """Return the name, column, type and conversion of each field that is not given."""
    fields = (field for field in attrs.fields(kind) if field.name not in given)
    return [
        (
            field.name,
            _released_name(field.type) or field.name,
            field.type,
            _CONVERTER.get_structure_hook(field.type),
        )
        for field in fields
    ]


def _released_name(field_type: object) -> str | None:
    return next((note.rename for note in get_args(field_type) if hasattr(note, "rename")), None)
