"""Converts a host's options to and from their JSON column."""

import json
from functools import lru_cache

import attrs

from provd.domain.baremetal.power import differs
from provd.domain.hosts import HostOptions
from provd.domain.text.input_parser import new_parser

PARSER = new_parser(strict=True, stored=True)
PARSER.forbid_extra_keys = False  # a newer version of provd may have stored more


@lru_cache(maxsize=1024)
def options_to_json(options: HostOptions) -> str:
    """Return the options as JSON, without those that have their default."""
    return json.dumps(attrs.asdict(options, filter=differs), default=str)  # IP addresses


@lru_cache(maxsize=1024)
def options_from_json(text: str) -> HostOptions:
    return PARSER.structure(json.loads(text), HostOptions)
