"""A field that has another name in Python is stored under its released key."""

import json
from typing import Annotated

from attrs import frozen
from cattrs import override

from provd.store.json_columns import from_json, to_json


@frozen
class Inner:
    new_name: Annotated[tuple[int, ...] | None, override(rename="old_name")] = None


@frozen
class Outer:
    items: tuple[Inner, ...]


def test_writes_and_reads_the_released_key():
    value = Outer((Inner((1, 2)), Inner()))
    assert json.loads(to_json(value)) == {"items": [{"old_name": [1, 2]}, {"old_name": None}]}
    assert from_json(to_json(value), Outer) == value
