"""The section `infrastructure` of provisioning.yaml: the inventory service, and the requests for it."""

import difflib
import re
from collections.abc import Iterator, Mapping
from typing import Annotated, Literal

from attrs import frozen

from provd.config.fields import WebUrl
from provd.config.yaml_types import AS_WRITTEN, BOOLEANS, Unquoted, WordInBraces
from provd.domain.errors import Invalid, Problem
from provd.domain.text.input_parser import InputErrors, KeyPath

IDENTIFYING = ("hostname", "ip", "mac", "hardware_id", "serial")
"""The placeholders whose values tell hosts apart."""
PLACEHOLDERS = (*IDENTIFYING, "server_type_id", "id")
PLACEHOLDER = re.compile(r"\{([\w .-]+)\}")
"""Also matches misspelled ones, so that they are errors."""
BEARER = "Authorization: Bearer {token}"

_WHOLE_NUMBER = re.compile(r"0|-?[1-9][0-9]{0,17}")
_FRACTION = re.compile(r"-?(0|[1-9][0-9]{0,14})\.[0-9]{1,15}")
_PATH = re.compile(r"/([\w.~!$&'()*+,;=:@/?\[\]-]|%[0-9A-Fa-f]{2})*", re.ASCII)


class Numeral(str):
    """A whole number of `server_type_map`. provd's own protocol sends it as text, and others as a number."""


def inventory_id(value: object) -> str:
    """Validate an ID of the inventory service, which must be printable text or a number."""
    is_unquoted = isinstance(value, Unquoted)
    if not isinstance(value, str) or not value.isprintable() or (is_unquoted and value.lower() in BOOLEANS):
        raise Invalid("must be the inventory's id: text or a whole number")
    return Numeral(value) if is_unquoted and _WHOLE_NUMBER.fullmatch(value) else str(value)


def header_with_token(text: str) -> str:
    """Validate a header with the placeholder `{token}`. The error does not show it: it may have the token."""
    if not re.fullmatch(r"[A-Za-z0-9_-]+: *[ -z]*\{token\}[ -z]*", text):
        raise Invalid(
            'must be a header with {token}, like "X-Api-Key: {token}". '
            "The token itself belongs in credentials.infrastructure_token_file"
        )
    return text


def request_path(text: str) -> str:
    """Validate a path below `base_url`, which can have a query and placeholders."""
    if reason := next(_unknown_placeholders(text), ""):
        raise Invalid(reason)
    fixed = PLACEHOLDER.sub("x", text)
    if not text.startswith("/"):
        raise Invalid("must begin with /, because it follows base_url")
    if not _PATH.fullmatch(fixed):
        raise Invalid("has a character that a URL cannot have. Write a space as %20, and a value as {name}")
    if has_dot_segment(fixed):
        raise Invalid("must not have . or .. between slashes")
    return text


def has_dot_segment(target: str) -> bool:
    """Whether a path has a segment of only dots and spaces, which a server may take for another directory."""
    segments = target.partition("?")[0].split("/")
    return any(re.fullmatch(r"(\.|%2e|%20)+", segment, re.IGNORECASE) for segment in segments)


def reply_field(text: str) -> str:
    """Validate the name of a field in a reply. Dots separate nested names."""
    if not re.fullmatch(r"[^.{}\[\]\s]+(\.[^.{}\[\]\s]+)*", text) or text.startswith("$."):
        raise Invalid("must be the name of a field in the reply, like id or data.id")
    return text


def id_source(text: str) -> str:
    """Validate the field of a reply that has an ID, or the placeholder whose value is the ID."""
    return text if text in (f"{{{name}}}" for name in IDENTIFYING) else reply_field(text)


def json_template(value: object) -> object:
    """Convert YAML to a JSON value in which a text can be a placeholder. Raises `InputErrors`."""
    if problems := tuple(_template_errors(value, ())):
        raise InputErrors(*problems)
    return _as_json(value)


def request_body(value: object) -> object:
    """Convert a mapping or a list like `json_template`."""
    if not isinstance(value, dict | list):
        raise Invalid('must be a mapping, like {name: "{hostname}"}, without quotes around it')
    return json_template(value)


def _as_json(value: object) -> object:
    """Give numbers and booleans without quotes their type, also in mappings and lists."""
    match value:
        case dict():
            return {key: _as_json(item) for key, item in value.items()}
        case list():
            return [_as_json(item) for item in value]
        case Unquoted() if _WHOLE_NUMBER.fullmatch(value):
            return int(value)
        case Unquoted() if _FRACTION.fullmatch(value):
            return float(value)
        case Unquoted() if value.lower() in ("true", "false"):
            return value.lower() == "true"
        case str():
            return str(value)
    return value


def _template_errors(value: object, path: KeyPath) -> Iterator[Problem]:
    """Yield each placeholder that is unknown, lacks its quotes or a brace, or is not a whole value."""
    match value:
        case WordInBraces():
            text = f"{{{next(iter(value))[:40]}}}"
            yield path, ". ".join([f'put the placeholder in quotes: "{text}"', *_unknown_placeholders(text)])
        case dict():
            for key, item in value.items():
                if PLACEHOLDER.search(key):
                    yield (*path, key), "a placeholder can only be a value, not a key"
                yield from _template_errors(item, (*path, key))
        case list():
            for number, item in enumerate(value):
                yield from _template_errors(item, (*path, number))
        case str() if reason := next(_unknown_placeholders(value), ""):
            yield path, reason
        case str() if (found := PLACEHOLDER.search(value)) and found[0] != value:
            yield path, f'a placeholder must be the whole value: "{found[0]}"'
        case str() if value.count("{") != value.count("}"):
            yield path, 'has a brace without its partner. Write a placeholder like "{hostname}"'


def _unknown_placeholders(text: str) -> Iterator[str]:
    """Yield the reason for each name in braces that is no placeholder."""
    for name in PLACEHOLDER.findall(text):
        if name not in PLACEHOLDERS:
            similar = difflib.get_close_matches(name[:64].lower(), PLACEHOLDERS, n=1, cutoff=0.75)
            hint = f"did you mean {{{similar[0]}}}?" if similar else f"known: {', '.join(PLACEHOLDERS)}"
            yield f"{{{name[:40]}}} is not a placeholder; {hint}"


def placeholders_in(*templates: object) -> set[str]:
    """Return the names of the placeholders in these paths and JSON values."""
    names: set[str] = set()
    for template in templates:
        match template:
            case Mapping():
                names |= placeholders_in(*template.values())
            case list():
                names |= placeholders_in(*template)
            case str():
                names.update(PLACEHOLDER.findall(template))
    return names


RequestPath = Annotated[str, request_path]
Body = Annotated[object, request_body, AS_WRITTEN]
ReplyField = Annotated[str, reply_field]


@frozen(kw_only=True)
class Find:
    """The request that searches for the entry of a host."""

    method: Literal["GET", "POST"] = "GET"
    """The HTTP method."""
    path: RequestPath
    """The path and query after `base_url`, like `/servers?name={hostname}`."""
    body: Body = None
    """The JSON body."""
    list: ReplyField = ""
    """The field of the reply that has the entries. Empty: the reply is the list, or one entry."""
    match: Mapping[str, Annotated[object, json_template, AS_WRITTEN]]
    """The fields of an entry, each with the value that it must have, like `{name: "{hostname}"}`."""
    id: ReplyField = "id"
    """The field of an entry that has its ID."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason if `match` cannot tell the entry of a host from others."""
        nested = [name for name, value in self.match.items() if not isinstance(value, str | int | float)]
        for name in nested:
            yield ("match", name), "must be text or a number. Name a nested field with dots, like site.slug"
        if not nested and placeholders_in(self.match).isdisjoint(IDENTIFYING):
            yield ("match",), f"needs one of these placeholders: {', '.join(IDENTIFYING)}"


@frozen(kw_only=True)
class Create:
    """The request that creates the entry of a host."""

    method: Literal["POST", "PUT", "PATCH"] = "POST"
    """The HTTP method."""
    path: RequestPath
    """The path and query after `base_url`."""
    body: Body = None
    """The JSON body."""
    id: Annotated[str, id_source] = "id"
    """The field of the reply that has the new ID. If the ID is a value of the host, its placeholder."""
    never_updates: bool = False
    """Whether this request never changes an existing entry. Otherwise a later removal needs its 201."""


@frozen(kw_only=True)
class Update:
    """The request that changes the entry of a host."""

    method: Literal["PATCH", "PUT", "POST"] = "PATCH"
    """The HTTP method."""
    path: RequestPath
    """The path and query after `base_url`, like `/servers/{id}`."""
    body: Body = None
    """The JSON body. None: that of `create`."""


@frozen(kw_only=True)
class Remove:
    """The request that removes the entry of a host."""

    method: Literal["DELETE", "POST", "PUT", "PATCH"] = "DELETE"
    """The HTTP method."""
    path: RequestPath
    """The path and query after `base_url`, like `/servers/{id}`."""
    body: Body = None
    """The JSON body."""


InventoryRequest = Find | Create | Update | Remove


@frozen(kw_only=True)
class InfrastructureSection:
    """The section `infrastructure`: the external inventory service."""

    base_url: WebUrl = ""
    """The URL of the inventory service. Empty: there is none."""
    server_type_map: Mapping[str, Annotated[str, inventory_id, AS_WRITTEN]] = frozendict()
    """The inventory's ID for each server type. Hosts of other types are not registered there."""
    token_header: Annotated[str, header_with_token] = BEARER
    """The header that carries the token."""
    find: Find | None = None
    """The request that searches for the entry of a host. None: provd relies on the ID from `create`."""
    create: Create | None = None
    """The request that [creates an entry](inventory.md). None: the service speaks provd's own protocol."""
    update: Update | None = None
    """The request that changes an entry after a rebuild. None: entries stay as they are."""
    remove: Remove | None = None
    """The request that removes an entry that provd has created. None: entries stay."""

    @property
    def requests(self) -> Mapping[str, InventoryRequest]:
        """Return the described requests by their key."""
        by_key = {"find": self.find, "create": self.create, "update": self.update, "remove": self.remove}
        return {key: request for key, request in by_key.items() if request is not None}

    def accepts(self, server_type: str) -> bool:
        """Whether hosts of this type are registered. Requests that need no map accept all without one."""
        templates = [part for request in self.requests.values() for part in (request.path, request.body)]
        used = placeholders_in(*templates, self.find and self.find.match)
        needs_map = self.create is None or bool(self.server_type_map) or "server_type_id" in used
        return server_type in self.server_type_map or not needs_map

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the key and reason for each request that is missing, or that could reach a wrong entry."""
        if self.requests and self.create is None:
            yield ("create",), f"is missing: {next(iter(self.requests))} needs it"
        for key, request in self.requests.items():
            has_id = "id" in placeholders_in(request.path, request.body, getattr(request, "match", None))
            if has_id and isinstance(request, Find | Create):
                yield (key,), "cannot have {id}: only update and remove know the ID"
            if not has_id and isinstance(request, Update | Remove):
                yield (key, "path"), "needs {id}, here or in the body, so that it reaches only one entry"
        if self.find is not None and self.create is not None:
            sent = placeholders_in(self.create.path, self.create.body)
            for name in sorted(placeholders_in(self.find.match) - sent):
                yield (
                    ("find", "match"),
                    f"has {{{name}}}, which create does not send, so no new entry matches",
                )
