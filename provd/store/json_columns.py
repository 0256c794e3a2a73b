"""Converts attrs instances to the text of a JSON column, and back.

The text is ASCII, with times in UTC. Reading ignores unknown keys, and fills in defaults. A renamed field
keeps its released key with `Annotated[…, override(rename=…)]`. The options of a host leave out their
defaults, and are also a part of the API: see `host_options.py`.
"""

import json
from datetime import datetime
from ipaddress import IPv4Address, IPv4Interface, IPv6Address, IPv6Interface, ip_address, ip_interface

from attrs import AttrsInstance
from cattrs.preconf.json import make_converter

from provd.domain.hosts import IPAddress, IPInterface, Mac
from provd.store.database import timestamp

CONVERTER = make_converter()
CONVERTER.register_unstructure_hook(datetime, timestamp)
CONVERTER.register_structure_hook(IPInterface, lambda text, _: ip_interface(text))
CONVERTER.register_structure_hook(Mac, lambda text, _: Mac.parse(text))
for _address in (IPAddress, IPAddress | None, IPv4Address, IPv6Address):
    CONVERTER.register_structure_hook(_address, lambda text, _: text and ip_address(text))
for _text in (Mac, IPv4Address, IPv6Address, IPv4Interface, IPv6Interface):
    CONVERTER.register_unstructure_hook(_text, str)


def to_json(value: AttrsInstance) -> str:
    return CONVERTER.dumps(value)


def from_json[T](text: str, kind: type[T]) -> T:
    return CONVERTER.loads(text, kind)


def set_to_json(texts: frozenset[str] | None) -> str | None:
    """Return the texts as a sorted JSON array. None stays None."""
    return None if texts is None else json.dumps(sorted(texts))


def set_from_json(text: str | None) -> frozenset[str] | None:
    return None if text is None else frozenset(json.loads(text))
