"""Values that are stored as JSON in one column."""

import json
from datetime import datetime
from ipaddress import IPv4Address, IPv6Address
from typing import TypeVar

import attrs
from attrs import AttrsInstance

from provd.domain.disks.contents import Content
from provd.domain.hosts import Mac
from provd.domain.text.input_parser import new_parser
from provd.store.baremetal.disk_contents import parse_content
from provd.store.database import moment, timestamp

T = TypeVar("T")

PARSER = new_parser(strict=False)
PARSER.register_structure_hook(Content, parse_content)
PARSER.register_structure_hook(datetime, lambda value, _: moment(value))


def dump(value: AttrsInstance) -> str:
    return json.dumps(
        attrs.asdict(value, value_serializer=lambda _, __, one: _plain(one)), ensure_ascii=False
    )


def load(text: str, kind: type[T]) -> T:
    return PARSER.structure(json.loads(text), kind)


def _plain(value: object) -> object:
    if isinstance(value, datetime):
        return timestamp(value)
    return str(value) if isinstance(value, Mac | IPv4Address | IPv6Address) else value
