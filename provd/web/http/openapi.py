"""The OpenAPI 3.1 document, written from the signatures and docstrings of the endpoints.

Why no library: quart-schema parses with pydantic or msgspec, which know neither our parsers nor their errors.
"""

import ast
import inspect
import re
import sys
from collections.abc import Mapping, Sequence
from datetime import datetime
from enum import StrEnum
from functools import cache
from ipaddress import IPv4Address, IPv4Interface, IPv6Address, IPv6Interface
from itertools import pairwise
from pathlib import Path
from types import NoneType, UnionType
from typing import Annotated, Any, Literal, Union, get_args, get_origin, get_type_hints, is_typeddict

import attrs
from quart import Quart, Response
from werkzeug.routing import Rule

from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.domain.text.input_parser import is_list, key_of
from provd.domain.text.secrets import Secret
from provd.web.http import boot_routes
from provd.web.http.endpoints import REQUIRED, STATUS, Argument, Media, Signature, routes_of
from provd.web.http.idempotency import HEADER, LONGEST_KEY
from provd.web.http.request_bodies import OPTION_TYPES
from provd.web.http.request_security import BYTES, SAFE_METHODS, Body, Plane, RouteClass

Schema = dict[str, Any]

PLACEHOLDER = re.compile(r"<(?:(?P<converter>\w+)(?:\((?P<values>[^)]*)\))?:)?(?P<name>\w+)>")
"""A placeholder in a URL rule, such as `<id:host_id>`."""

API_NAMES: Mapping[str, str] = {
    "ManualLogin": "Onto",
    "ProfileStorage": "Storage",
    "discard_old_volumes": "give_up_old_volumes",
    "read_node_fingerprint": "read_member_fingerprint",
}
"""The released names of schemas and operations whose class or function has another name.

Generated clients use these names. A missing entry changes `tests/scenarios/compat/interface.txt`.
"""

CLOSED_ENUMS = [[choice.value for choice in kind] for kind in (Outcome, State)]
"""The values of the enums that never grow."""

SIMPLE: Mapping[Any, Schema] = {
    str: {"type": "string"},
    int: {"type": "integer"},
    float: {"type": "number"},
    bool: {"type": "boolean"},
    NoneType: {"type": "null"},
    object: {},
    Any: {},
    datetime: {"type": "string", "format": "date-time"},
    Path: {"type": "string"},
    Secret: {"type": "string", "format": "password"},
    Mac: {"type": "string", "examples": ["52:54:00:12:34:56"]},
    IPv4Address: {"type": "string", "format": "ipv4"},
    IPv6Address: {"type": "string", "format": "ipv6"},
    IPv4Interface: {"type": "string", "examples": ["192.168.1.21/24"]},
    IPv6Interface: {"type": "string", "examples": ["fd00::21/64"]},
}

PROBLEM: Schema = {
    "type": "object",
    "description": "A problem document (RFC 9457).",
    "required": ["title", "status"],
    "properties": {
        "title": {"type": "string"},
        "status": {"type": "integer"},
        "detail": {"type": "string", "description": "What is wrong, and what to do."},
        "field": {"type": "string", "description": "The wrong field or parameter."},
        "cause": {"type": "string", "description": "Why `field` is needed, for a client that asks for it."},
        "errors": {
            "type": "array",
            "description": "All wrong fields of the body.",
            "items": {
                "type": "object",
                "required": ["path", "detail"],
                "properties": {
                    "path": {"type": "array", "items": {"type": ["string", "integer"]}},
                    "detail": {"type": "string"},
                },
            },
        },
    },
}

IDEMPOTENCY_KEY: Schema = {
    "name": HEADER,
    "in": "header",
    "description": "A random text, such as a UUID. If you did not get the response, repeat the request with "
    "the same text: it is executed only once.",
    "schema": {"type": "string", "minLength": 1, "maxLength": LONGEST_KEY},
}


def document(app: Quart, version: str) -> Schema:
    """Return the OpenAPI 3.1 document that describes all API endpoints of `app`."""
    schemas = Schemas()
    schemas.components["Problem"] = PROBLEM
    paths: dict[str, Schema] = dict(boot_routes.PATHS)
    for rule, route, signature in routes_of(app):
        if signature is None:
            continue
        path = PLACEHOLDER.sub(r"{\g<name>}", rule.rule)
        for method in sorted((rule.methods or set()) - {"HEAD", "OPTIONS"}):
            paths.setdefault(path, {})[method.lower()] = operation(rule, method, route, signature, schemas)
    opened: set[str] = set()
    for methods in paths.values():
        for spec in methods.values():
            open_enums(spec["responses"], schemas.components, opened)
    return {
        "openapi": "3.1.0",
        "info": {
            "title": "provd",
            "version": version,
            "description": "Times are RFC 3339 in UTC. Errors are problem documents (RFC 9457). "
            "A text with `examples` in a response can get more values in later releases.",
        },
        "security": [{"token": []}],
        "paths": dict(sorted(paths.items())),
        "components": {
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "Create a token with `provd token create`.",
                }
            },
            "responses": {
                "Problem": {
                    "description": "The request failed.",
                    "content": {"application/problem+json": {"schema": boot_routes.PROBLEM_REFERENCE}},
                }
            },
            "schemas": dict(sorted(schemas.components.items())),
        },
    }


def open_enums(part: object, components: Mapping[str, Schema], opened: set[str]) -> None:
    """Turn each enum in a part of a response into a text with `examples`, except those in `CLOSED_ENUMS`.

    A generated client rejects a whole response for one value that a later release has added. It follows
    references, and `opened` collects the components that it has visited.
    """
    if isinstance(part, list):
        for item in part:
            open_enums(item, components, opened)
    elif isinstance(part, dict):
        if isinstance(values := part.get("enum"), list) and values not in CLOSED_ENUMS:
            part["examples"] = part.pop("enum")
        name = str(part.get("$ref", "")).removeprefix("#/components/schemas/")
        if name in components and name not in opened:
            opened.add(name)
            open_enums(components[name], components, opened)
        open_enums(list(part.values()), components, opened)


def api_name(python_name: str) -> str:
    """Return the released API name of a class or handler: its entry in `API_NAMES`, else its own name."""
    return API_NAMES.get(python_name, python_name)


def operation(rule: Rule, method: str, route: RouteClass, signature: Signature, schemas: Schemas) -> Schema:
    """Return the OpenAPI operation for one method of a route: summary, role, parameters, body, responses."""
    summary, _, description = signature.doc.partition("\n\n")
    spec: Schema = {
        "operationId": api_name(rule.endpoint.rpartition(".")[2]),
        "tags": [tag_of(rule.rule)],
        "summary": " ".join(summary.split()).removesuffix("."),
    }
    if description:
        spec["description"] = description
    role = route.read if method in SAFE_METHODS else route.write
    spec["security"] = [{"token": [role]}] if route.plane is Plane.OPERATOR else []
    converters = {match["name"]: match for match in PLACEHOLDER.finditer(rule.rule)}
    spec["parameters"] = [
        parameter(argument, converters.get(argument.name), schemas)
        for argument in signature.arguments.values()
    ]
    if method == "POST" and route.plane is Plane.OPERATOR:
        spec["parameters"].append(IDEMPOTENCY_KEY)
    if signature.body is bytes:
        spec["requestBody"] = {"required": True, "content": raw_content(Body.CHUNK.names)}
    elif signature.body is not None:
        required = any(field.default is attrs.NOTHING for field in attrs.fields(signature.body))
        content = {Body.JSON: {"schema": schemas.of(signature.body)}}
        spec["requestBody"] = {"required": required, "content": content}
    spec["responses"] = responses(signature.returns, schemas)
    return spec


def parameter(argument: Argument, converter: re.Match[str] | None, schemas: Schemas) -> Schema:
    """Return the OpenAPI parameter for an argument.

    `converter` is its placeholder in the URL rule, if any.
    """
    schema = without_null(schemas.of(argument.kind))
    if converter is not None and converter["converter"] == "id":
        schema = {"type": "integer", "minimum": 1, "maximum": 2**53}
    if converter is not None and converter["converter"] == "any":
        schema = {"type": "string", "enum": converter["values"].split(",")}
    if argument.default not in (REQUIRED, None, ()):
        schema = {**schema, "default": argument.default}
    spec = {"name": argument.name, "in": argument.place, "schema": schema}
    if description := schema.pop("description", ""):
        spec["description"] = description
    return spec | ({"required": True} if argument.default is REQUIRED else {})


def without_null(schema: Schema) -> Schema:
    """Return `schema` without its null alternative.

    URLs and headers have none: a parameter is sent or not.
    """
    match schema:
        case {"type": [kind, "null"]}:
            return {**schema, "type": kind}
        case {"anyOf": [inner, {"type": "null"}], **others}:
            return {**others, **inner}
    return schema


def responses(returns: Any, schemas: Schemas) -> Schema:
    """Return the OpenAPI responses by status for a handler's return type, with errors as the default."""
    by_status: Schema = {}
    for kind in get_args(returns) if is_union(returns) else (returns,):
        status = STATUS.get(get_origin(kind) or kind, 200)
        media = [note.type for note in get_args(kind)[1:] if isinstance(note, Media)]
        if media:
            media += [] if is_text(media) else [BYTES]
            by_status["200"] = {"description": "OK", "content": raw_content(media)}
        elif kind is NoneType:
            by_status["204"] = {"description": "Done."}
        elif kind is not Response:
            view = get_args(kind)[0] if status != 200 else kind
            content = {"application/json": {"schema": schemas.of(view)}}
            by_status[str(status)] = {"description": DESCRIPTIONS[status], "content": content}
    return by_status | {"default": {"$ref": "#/components/responses/Problem"}}


def raw_content(media: Sequence[str]) -> Schema:
    """Return the OpenAPI `content` for a body that is not JSON: a text or binary string per media type.

    Generators of clients skip a body without a schema.
    """
    schema = {"type": "string"} if is_text(media) else {"type": "string", "format": "binary"}
    return {name: {"schema": schema} for name in media}


def is_text(media: Sequence[str]) -> bool:
    """Whether the first of the media types is `text/…`."""
    return media[0].startswith("text/")


DESCRIPTIONS = {
    200: "OK",
    201: "Created.",
    202: "Started. It continues after the response.",
    503: "provd cannot do its work.",
}


TAGS = {
    **dict.fromkeys(("accounts", "logins", "sessions", "sign-in-links", "tokens"), "access"),
    **dict.fromkeys(("backup", "healthz", "metrics", "openapi", "readiness", "status"), "service"),
    "events": "activity",
    "sightings": "machines",
}
"""The tags that group small subjects, by the first word of the path. Others have their own."""


def tag_of(rule: str) -> str:
    """Return the OpenAPI tag under which a route is listed, from the first word of its path after `/api/`."""
    word = re.split(r"[/.]", rule.removeprefix("/api/").strip("/"))[0]
    return TAGS.get(word, word.replace("-", " "))


class Schemas:
    """Converts Python types to JSON schemas, and collects those of classes in `components`."""

    def __init__(self) -> None:
        self.components: dict[str, Schema] = {}
        self._kinds: dict[str, object] = {}

    def of(self, kind: Any) -> Schema:
        """Return the JSON schema of a Python type; for a class, a `$ref`.

        Raises `TypeError` if it has none.
        """
        if kind in SIMPLE:
            return dict(SIMPLE[kind])
        if hasattr(kind, "__supertype__"):  # a NewType
            return self.of(kind.__supertype__)
        if get_origin(kind) is Annotated:
            return self._annotated(kind)
        if is_union(kind):
            return self._union([self.of(option) for option in get_args(kind)])
        if is_list(kind) or get_origin(kind) in (list, Sequence):
            return {"type": "array", "items": self.of(get_args(kind)[0])}
        if get_origin(kind) is Mapping:
            return {"type": "object", "additionalProperties": self.of(get_args(kind)[1])}
        if get_origin(kind) is Literal:
            return {"type": "string", "enum": list(get_args(kind))}
        if isinstance(kind, type) and issubclass(kind, StrEnum):
            return {"type": "string", "enum": [choice.value for choice in kind]}
        if attrs.has(kind) or is_typeddict(kind):
            return self._component(kind)
        raise TypeError(f"{kind} has no schema")

    def _annotated(self, kind: Any) -> Schema:
        """Return the JSON schema of an `Annotated` type.

        A class among its notes replaces the type, as does the input type of a parser. A text becomes the
        description.
        """
        inner, *notes = get_args(kind)
        for note in notes:
            if isinstance(note, type):
                inner = note
            elif callable(note):  # as `input_parser.annotated_hook` reads it
                inner = next(iter(get_type_hints(note).values()))
        schema = self.of(inner)
        for note in notes:
            if isinstance(note, str):
                schema["description"] = note
        return schema

    def _union(self, options: Sequence[Schema]) -> Schema:
        """Return the schema that accepts any of these: a list of types if all are plain, else `anyOf`."""
        if all(set(option) == {"type"} for option in options):
            return {"type": [option["type"] for option in options]}
        return {"anyOf": list(options)}

    def _component(self, kind: Any) -> Schema:
        """Add the schema of a class to `components` if it is new, and return a `$ref` to it.

        Raises `TypeError` if two classes have the same name in the API.
        """
        name = api_name(kind.__name__.removesuffix("View"))
        reference = {"$ref": f"#/components/schemas/{name}"}
        if self._kinds.setdefault(name, kind) is not kind:
            raise TypeError(f"{kind} and {self._kinds[name]} are both called {name} in the API: rename one")
        if name not in self.components:
            self.components[name] = {}  # for types that contain themselves
            self.components[name] = self._typed_dict(kind) if is_typeddict(kind) else self._class(kind)
        return reference

    def _typed_dict(self, kind: Any) -> Schema:
        fields = get_type_hints(kind, include_extras=True)
        schema = self._object(kind, fields)
        return schema | {"required": sorted(kind.__required_keys__)}

    def _class(self, kind: Any) -> Schema:
        """Return the schema of an attrs class: no other keys, and fields without defaults are required."""
        kinds = get_type_hints(kind, include_extras=True)
        if kind is HostOptions:
            kinds |= {name: accepted | None for name, accepted in OPTION_TYPES.items()}
        fields = {key: kinds[field.name] for field in attrs.fields(kind) if (key := key_of(field))}
        schema = self._object(kind, fields) | {"additionalProperties": False}
        if required := [key_of(field) for field in attrs.fields(kind) if field.default is attrs.NOTHING]:
            schema["required"] = required
        return schema

    def _object(self, kind: Any, fields: Mapping[str, Any]) -> Schema:
        """Return an object schema with `fields` as properties, described by their docstrings in `kind`."""
        keys = {field.name: key_of(field) for field in attrs.fields(kind)} if attrs.has(kind) else {}
        docs = {keys.get(name, name): text for name, text in field_docs(kind).items()}
        properties = {
            name: self.of(accepted) | ({"description": docs[name]} if name in docs else {})
            for name, accepted in fields.items()
        }
        return {"type": "object", "properties": properties}


def is_union(kind: Any) -> bool:
    return get_origin(kind) in (Union, UnionType)


@cache
def field_docs(kind: type[Any]) -> Mapping[str, str]:
    """Return the docstrings of a class's fields by name, read from its source and its TypedDict bases.

    Python keeps neither these docstrings nor the bases of a TypedDict.
    """
    docs: dict[str, str] = {}
    definition = classes(kind.__module__)[kind.__name__]
    for base in definition.bases:
        if isinstance(base, ast.Name) and is_typeddict(
            parent := getattr(sys.modules[kind.__module__], base.id, None)
        ):
            docs |= field_docs(parent)
    for before, after in pairwise(definition.body):
        match before, after:
            case ast.AnnAssign(target=ast.Name(id=name)), ast.Expr(value=ast.Constant(value=str() as text)):
                docs[name] = " ".join(text.split())
    return docs


@cache
def classes(module: str) -> Mapping[str, ast.ClassDef]:
    """Parse the source of a module, and return its top-level class definitions by name."""
    tree = ast.parse(inspect.getsource(sys.modules[module]))
    return {node.name: node for node in tree.body if isinstance(node, ast.ClassDef)}
