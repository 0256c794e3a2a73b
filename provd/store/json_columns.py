"""Converts attrs instances to the text of a JSON column, and back.

Each column keeps the format in which it was released. A new column uses `to_json`.

    written by      times                       non-ASCII text  read by
    to_json         UTC, with milliseconds      as it is        from_json
    to_ascii_json   UTC, with milliseconds      escaped         from_json
    to_plain_json   as `isoformat` writes them  escaped         from_plain_json

All three write every field, and both readers ignore unknown keys. A renamed field keeps its released key with
`Annotated[…, override(rename=…)]`. The options of a host leave out their defaults, and are also a part of the
API: see `host_options.py`.
"""

import json
from datetime import datetime
from ipaddress import IPv4Address, IPv6Address
from typing import TypeVar

from attrs import AttrsInstance, fields, has
from cattrs.preconf.json import make_converter

from provd.domain.disks.contents import Content
from provd.domain.hosts import Mac
from provd.domain.text.input_parser import key_of, new_parser
from provd.store.baremetal.disk_contents import parse_content
from provd.store.database import parse_timestamp, timestamp

T = TypeVar("T")

PARSER = new_parser(strict=False, stored=True)
"""Checks the types of stored values."""
PARSER.register_structure_hook(Content, parse_content)
PARSER.register_structure_hook(datetime, lambda text, _: parse_timestamp(text))

PLAIN = make_converter()
"""The unchanged JSON converter of cattrs. It limits no lengths."""


def to_json(value: AttrsInstance) -> str:
    return json.dumps(_document(value), ensure_ascii=False)


def to_ascii_json(value: AttrsInstance) -> str:
    """Return the same JSON as `to_json`, but with escapes for all characters outside ASCII."""
    return json.dumps(_document(value))


def from_json(text: str, kind: type[T]) -> T:
    """Parse and check what `to_json` or `to_ascii_json` has written."""
    return PARSER.structure(json.loads(text), kind)


def to_plain_json(value: AttrsInstance) -> str:
    """Return the JSON that cattrs writes by default. Times keep their microseconds and their offset."""
    return PLAIN.dumps(value)


def from_plain_json(text: str, kind: type[T]) -> T:
    """Parse what `to_plain_json` has written. Texts and lists may have any length."""
    return PLAIN.loads(text, kind)


def set_to_json(texts: frozenset[str] | None) -> str | None:
    """Return the texts as a sorted JSON array. None stays None."""
    return None if texts is None else json.dumps(sorted(texts))


def set_from_json(text: str | None) -> frozenset[str] | None:
    return None if text is None else frozenset(json.loads(text))


def _document(value: object) -> object:
    """Return the value as nested dictionaries and lists, with times and addresses as text."""
    if isinstance(value, datetime):
        return timestamp(value)
    if isinstance(value, Mac | IPv4Address | IPv6Address):
        return str(value)
    if has(kind := type(value)):
        return {key_of(field) or field.name: _document(getattr(value, field.name)) for field in fields(kind)}
    if isinstance(value, dict):
        return {_document(key): _document(item) for key, item in value.items()}
    if isinstance(value, tuple | list | set | frozenset):
        return [_document(item) for item in value]
    return value
