"""Turns typed functions into endpoints of the REST API.

    @api.patch("/hosts/<id:host_id>")
    @endpoint
    async def configure_host(host_id: HostId, body: OptionsRequest) -> HostView:
        \"""Replace the options of a host.\"""

The signature is the only description of an endpoint: this module parses requests by it, and `openapi.py`
writes the documentation from it. Arguments come from the path, from the JSON `body`, and after `*` from the
query. Views are `TypedDict`s, so mypy checks that handlers return what the documentation says.
"""

import difflib
import inspect
import json
from collections.abc import Awaitable, Callable, Iterator, Mapping
from functools import wraps
from typing import Annotated, Any, get_args, get_origin, get_type_hints

from attrs import frozen
from quart import Quart, Response, after_this_request, request
from quart.typing import ResponseTypes
from werkzeug.routing import Rule

from provd.domain.errors import Invalid
from provd.domain.text import input_parser
from provd.domain.text.input_parser import InputErrors
from provd.web.http.errors import FOR_PROGRAMS
from provd.web.http.request_bodies import parse_body, request_body
from provd.web.http.request_security import Plane, RouteClass, class_of

REQUIRED = inspect.Parameter.empty

ROWS = 100
"""Default number of rows in a list."""
MOST_ROWS = 1_000


def _row_limit(rows: int) -> int:
    """Clamp a requested number of rows to the range from 1 to `MOST_ROWS`."""
    return min(max(rows, 1), MOST_ROWS)


Limit = Annotated[int, _row_limit, f"The number of rows, at most {MOST_ROWS}."]


@frozen
class Created[T]:
    """A result that is sent with status 201: something was created."""

    view: T
    location: str | None = None


@frozen
class Accepted[T]:
    """A result that is sent with status 202: what was started continues after the response."""

    view: T
    location: str | None = None


@frozen
class Unavailable[T]:
    """A result that is sent with status 503: provd cannot do its work."""

    view: T
    location: None = None


STATUS: Mapping[Any, int] = {Created: 201, Accepted: 202, type(None): 204, Unavailable: 503}
"""The HTTP status for each type of result. All other results get 200."""


@frozen
class Header:
    """Annotates an argument that comes from a header."""

    name: str


IfMatch = Annotated[
    str | None, Header("If-Match"), "The `ETag` that you have read. After a change since then: status 412."
]


def send_etag(version: str) -> None:
    """Give the response to the current request this version as its `ETag`."""

    @after_this_request
    async def add(response: ResponseTypes) -> ResponseTypes:
        response.set_etag(version)
        return response


@frozen
class Media:
    """Annotates a `Response` with the media type of its body. A `Response` without is for provd's pages."""

    type: str


@frozen
class Argument:
    """A path, query or header parameter of an endpoint."""

    name: str
    """The name that clients send."""
    place: str
    """Where it is sent: `path`, `query` or `header`."""
    kind: Any
    default: Any = REQUIRED

    @property
    def is_list(self) -> bool:
        """Whether the argument takes several values, which are sent as `?id=1&id=2`."""
        return input_parser.is_list(
            get_args(self.kind)[0] if get_origin(self.kind) is Annotated else self.kind
        )


@frozen
class Signature:
    """What an endpoint accepts and returns."""

    arguments: Mapping[str, Argument]
    """The arguments, by their names in the function."""
    body: Any
    """The type of the body, or None if there is no body."""
    returns: Any
    doc: str

    @classmethod
    def of(cls, handler: Callable[..., object]) -> Signature:
        """Read an endpoint's arguments, body type, return type and docstring from its handler."""
        kinds = get_type_hints(handler, include_extras=True)
        returns = kinds.pop("return")
        body = kinds.pop("body", None)
        parameters = inspect.signature(handler).parameters
        arguments = {name: _argument(parameters[name], kind) for name, kind in kinds.items()}
        return cls(arguments, body, returns, inspect.getdoc(handler) or "")


def endpoint[**P](handler: Callable[P, Awaitable[object]]) -> Callable[..., Awaitable[Response]]:
    """Turn a typed handler into a Quart view that parses the request and sends the result as JSON.

    The view keeps the handler's `Signature`, from which the API's documentation is written.
    """
    signature = Signature.of(handler)
    call: Callable[..., Awaitable[object]] = handler

    @wraps(handler)
    async def respond(**path: object) -> Response:
        """Parse the request's arguments and body, call the handler, and convert its result."""
        arguments = dict(_parse_arguments(signature, path))
        if signature.body is bytes:
            arguments["body"] = await request_body()
        elif signature.body is not None:
            # No body is the same as an empty one: most have no required fields.
            arguments["body"] = parse_body(signature.body, (await request_body()).strip() or b"{}")
        return to_response(await call(**arguments))

    respond.__dict__["signature"] = signature
    return respond


def signature_of(view: Callable[..., object]) -> Signature | None:
    """Return the signature that `endpoint` has attached to a view, or None if it is not an endpoint."""
    signature: Signature | None = getattr(view, "signature", None)
    return signature


def routes_of(app: Quart) -> Iterator[tuple[Rule, RouteClass, Signature | None]]:
    """Yield the URL rule, route class and signature of each API route, without pages and machine routes.

    A test checks that all have a signature.
    """
    for rule in app.url_map.iter_rules():
        route = class_of(rule.rule)
        if route is None or route.page or route.plane is Plane.MACHINE:
            continue
        if rule.rule.startswith(FOR_PROGRAMS):
            yield rule, route, signature_of(app.view_functions[rule.endpoint])


def to_response(result: object) -> Response:
    """Convert a handler's result to a JSON response with the status for its type (204 for None).

    A `Response` is returned as it is.
    """
    if isinstance(result, Response):
        return result
    status = STATUS.get(type(result), 200)
    location = None
    view = result
    if isinstance(result, Created | Accepted | Unavailable):
        location = result.location
        view = result.view
    body = b"" if result is None else json.dumps(view, separators=(",", ":")).encode() + b"\n"
    response = Response(body, status=status, content_type="application/json")
    if location is not None:
        response.headers["Location"] = location
    return response


def _argument(parameter: inspect.Parameter, kind: Any) -> Argument:
    """Describe a handler's parameter: a header if annotated so, query if keyword-only, else path."""
    notes = get_args(kind)[1:] if get_origin(kind) is Annotated else ()
    for note in notes:
        if isinstance(note, Header):
            return Argument(note.name, "header", kind, parameter.default)
    place = "query" if parameter.kind is inspect.Parameter.KEYWORD_ONLY else "path"
    return Argument(parameter.name, place, kind, parameter.default)


def _parse_arguments(signature: Signature, path: Mapping[str, object]) -> Iterator[tuple[str, object]]:
    """Yield the name and parsed value of each path, query and header argument that the request sends.

    Raises `Invalid` for the first bad, missing or unknown one. A misspelt `dry_run` must not start a rebuild.
    """
    known = [argument.name for argument in signature.arguments.values() if argument.place == "query"]
    for name in request.args:
        if name not in known:
            close = difflib.get_close_matches(name[:64], known, n=1)
            hint = f"did you mean {close[0]}?" if close else f"known here: {', '.join(known) or 'none'}"
            raise Invalid(f"{name[:64]!r} is not a query parameter of this URL; {hint}", name[:64])
    for name, argument in signature.arguments.items():
        sent = _sent_value(argument, path)
        # Generated clients send the default, also if it is the empty text.
        if sent not in (None, argument.default):
            try:
                yield name, input_parser.parse(argument.kind, sent, TEXTS)
            except InputErrors as exc:
                raise Invalid(f"{argument.name}: {exc}", argument.name) from exc
        elif argument.default is REQUIRED:
            raise Invalid(f"the {argument.place} parameter {argument.name} is missing", argument.name)


def _sent_value(argument: Argument, path: Mapping[str, object]) -> object:
    """Return an argument's raw value from the request's path, header or query, or None if it was not sent."""
    match argument.place:
        case "path":
            return path[argument.name]
        case "header":
            return request.headers.get(argument.name)
        case _ if argument.is_list:
            return request.args.getlist(argument.name) or None
        case _:
            return request.args.get(argument.name)


def _whole_number(value: object, _: object) -> int:
    """Parse a non-negative integer of up to 18 digits from a URL or header.

    Raises `Invalid` for other text.
    """
    # SQLite's integers have at least 18 digits. Quart has converted the ids in paths.
    if isinstance(value, int):
        return value
    if not isinstance(value, str) or not (value.isascii() and value.isdigit() and len(value) <= 18):
        raise Invalid("must be a whole number")
    return int(value)


def _boolean(value: object, _: object) -> bool:
    """Parse `true` or `false` from a URL or header. Raises `Invalid` for anything else."""
    if value not in ("true", "false"):
        raise Invalid("must be true or false")
    return value == "true"


TEXTS = input_parser.new_parser(strict=True)
"""Parses the texts in URLs and headers."""
TEXTS.register_structure_hook(int, _whole_number)
TEXTS.register_structure_hook(bool, _boolean)
