"""The JSON bodies of the API, parsed into values. An error names the field."""

from codecs import BOM_UTF8
from collections.abc import Mapping
from typing import Annotated, Any

import cattrs
from attrs import frozen
from cattrs import override
from quart import request

from provd.config.dotted_keys import nested
from provd.config.fields import Country, Disk, Domain, Filesystem, Keyboard, Mailto, Raid, Timezone
from provd.domain.errors import Invalid
from provd.domain.hosts import HostOptions, parse_file_name, parse_nodeid, parse_reason
from provd.domain.text import input_parser
from provd.domain.text.input_parser import InputErrors
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import parse_json

NOT_GIVEN: input_parser.Values = (None, "")
"""The values that count as a field that is left out.

An empty list is not among them: it means "none", even if the default is "all".
"""

OPTION_TYPES: Mapping[str, Any] = {
    "filesystem": Filesystem,
    "raid": Raid,
    "disks": tuple[Disk, ...],
    "timezone": Timezone,
    "keyboard": Keyboard,
    "country": Country,
    "mailto": Mailto,
    "domain": Domain,
    "loader": Annotated[str, parse_file_name],
    "nodeid": Annotated[int, parse_nodeid, int],
}
"""The parsers for fields of `HostOptions` whose type is not sufficient."""


@frozen(kw_only=True)
class PasswordRequest:
    """POST …/cluster-password"""

    cluster_password: Secret | None = None


@frozen(kw_only=True)
class OptionsRequest:
    """PATCH /api/hosts/{id}: replaces all options."""

    options: HostOptions


@frozen(kw_only=True)
class ProtectionRequest:
    """PUT /api/hosts/{id}/protection"""

    reason: Annotated[str, parse_reason, str]


@frozen(kw_only=True)
class MachineRequest:
    """POST and DELETE /api/hosts/{id}/machine"""

    key: str
    """Of the identity that the operator saw."""


async def request_body() -> bytes:
    """Return the body of the current request. `request_security` has checked its size."""
    body = await request.get_data(cache=True, as_text=False, parse_form_data=False)
    return body if isinstance(body, bytes) else body.encode()


def parse_body[T](kind: type[T], body: bytes) -> T:
    """Parse a JSON body into `kind`. Raises `BadDocument` for bad JSON, and `Invalid` for bad fields."""
    try:
        # Only a route for those who have signed in takes a body that could exceed the usual limit.
        document = parse_json(body.removeprefix(BOM_UTF8), max_marks=len(body))
        return input_parser.parse(kind, nested(document, kind), PARSER)
    except InputErrors as exc:
        path, _ = exc.found[0]
        names = tuple(part for part in path if isinstance(part, str))
        raise Invalid(str(exc), input_parser.show_path(names) or None, exc.found) from exc


def _options_hook(kind: type[HostOptions], parser: cattrs.Converter) -> Any:
    """Return the cattrs hook that parses `HostOptions`, with the stricter field types in `OPTION_TYPES`."""
    types = {
        name: override(struct_hook=parser.get_structure_hook(accepted))
        for name, accepted in OPTION_TYPES.items()
    }
    return input_parser.class_hook(kind, parser, not_given=input_parser.EMPTY, **types)


PARSER = input_parser.new_parser(strict=True, not_given=NOT_GIVEN)
PARSER.register_structure_hook_factory(lambda kind: kind is HostOptions, _options_hook)
