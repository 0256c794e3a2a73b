"""A field that has another name in Python is stored under its released key."""

import json
from typing import Annotated

import pytest
from attrs import frozen
from cattrs import override

from provd.store.json_columns import from_json, from_plain_json, to_ascii_json, to_json, to_plain_json


@frozen
class Inner:
    new_name: Annotated[tuple[int, ...] | None, override(rename="old_name")] = None


@frozen
class Outer:
    items: tuple[Inner, ...]


@pytest.mark.parametrize(
    ("write", "read"), [(to_json, from_json), (to_ascii_json, from_json), (to_plain_json, from_plain_json)]
)
def test_each_format_writes_and_reads_the_released_key(write, read):
    value = Outer((Inner((1, 2)), Inner()))
    assert json.loads(write(value)) == {"items": [{"old_name": [1, 2]}, {"old_name": None}]}
    assert read(write(value), Outer) == value
