"""Builds an attrs instance from a row whose columns have the names of its fields."""

import sqlite3
from datetime import datetime
from typing import TypeVar

import cattrs

from provd.domain.hosts import Mac
from provd.store.database import parse_timestamp

T = TypeVar("T")

_CONVERTER = cattrs.Converter(detailed_validation=False)
_CONVERTER.register_structure_hook(datetime, lambda text, _: parse_timestamp(text))
_CONVERTER.register_structure_hook(Mac, lambda text, _: Mac(text))


def from_row(row: sqlite3.Row, kind: type[T]) -> T:
    """Return a `kind` with each column converted to the type of the field with the same name.

    Other columns are ignored, and a field without a column gets its default. JSON columns are not parsed.
    """
    return _CONVERTER.structure(dict(row), kind)
