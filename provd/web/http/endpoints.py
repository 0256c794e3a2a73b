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
from typing import Annotated, Any, Generic, ParamSpec, TypeVar, get_args, get_origin, get_type_hints

from attrs import frozen
from quart import Quart, Response, request
from werkzeug.routing import Rule

from provd.domain.errors import Invalid
from provd.domain.text import input_parser
from provd.domain.text.input_parser import InputErrors
from provd.web.http.errors import FOR_PROGRAMS
from provd.web.http.request_bodies import parse_body, received
from provd.web.http.request_security import Plane, RouteClass, class_of

P = ParamSpec("P")
T = TypeVar("T")

REQUIRED = inspect.Parameter.empty

ROWS = 100
"""Default number of rows in a list."""
MOST_ROWS = 1_000


def _row_limit(rows: int) -> int:
    return min(max(rows, 1), MOST_ROWS)


Limit = Annotated[int, _row_limit, f"The number of rows, at most {MOST_ROWS}."]


@frozen
class Created(Generic[T]):
    """201"""

    view: T
    location: str | None = None


@frozen
class Accepted(Generic[T]):
    """202: what was started continues after the response."""

    view: T
    location: str | None = None


@frozen
class Unavailable(Generic[T]):
    """503: provd cannot do its work."""

    view: T
    location: None = None


STATUS: Mapping[Any, int] = {Created: 201, Accepted: 202, type(None): 204, Unavailable: 503}
"""200 for all other results."""


@frozen
class Header:
    """Annotates an argument that comes from a header."""

    name: str


@frozen
class Media:
    """Annotates a `Response` with the media type of its body. A `Response` without is for provd's pages."""

    type: str


@frozen
class Argument:
    name: str
    """As sent by clients."""
    place: str
    """`path`, `query` or `header`."""
    kind: Any
    default: Any = REQUIRED

    @property
    def is_list(self) -> bool:
        """Lists are sent as `?id=1&id=2`."""
        return input_parser.is_list(
            get_args(self.kind)[0] if get_origin(self.kind) is Annotated else self.kind
        )


@frozen
class Signature:
    """What an endpoint accepts and returns."""

    arguments: Mapping[str, Argument]
    """By the names in the function."""
    body: Any
    """None: there is no body."""
    returns: Any
    doc: str

    @classmethod
    def of(cls, handler: Callable[..., object]) -> "Signature":
        kinds = get_type_hints(handler, include_extras=True)
        returns = kinds.pop("return")
        body = kinds.pop("body", None)
        parameters = inspect.signature(handler).parameters
        arguments = {name: _argument(parameters[name], kind) for name, kind in kinds.items()}
        return cls(arguments, body, returns, inspect.getdoc(handler) or "")


def endpoint(handler: Callable[P, Awaitable[object]]) -> Callable[..., Awaitable[Response]]:
    signature = Signature.of(handler)
    call: Callable[..., Awaitable[object]] = handler

    @wraps(handler)
    async def respond(**path: object) -> Response:
        arguments = dict(_parse(signature, path))
        if signature.body is bytes:
            arguments["body"] = await received()
        elif signature.body is not None:
            # No body is the same as an empty one: most have no required fields.
            arguments["body"] = parse_body(signature.body, (await received()).strip() or b"{}")
        return to_response(await call(**arguments))

    respond.__dict__["signature"] = signature
    return respond


def signature_of(view: Callable[..., object]) -> Signature | None:
    """None for functions that are not an `endpoint`."""
    found: Signature | None = getattr(view, "signature", None)
    return found


def routes_of(app: Quart) -> Iterator[tuple[Rule, RouteClass, Signature | None]]:
    """The routes of the API. A test checks that all have a signature."""
    for rule in app.url_map.iter_rules():
        route = class_of(rule.rule)
        if route is None or route.page or route.plane is Plane.MACHINE:
            continue
        if rule.rule.startswith(FOR_PROGRAMS):
            yield rule, route, signature_of(app.view_functions[rule.endpoint])


def to_response(result: object) -> Response:
    if isinstance(result, Response):
        return result
    status, location, view = STATUS.get(type(result), 200), None, result
    if isinstance(result, Created | Accepted | Unavailable):
        location, view = result.location, result.view
    body = b"" if result is None else json.dumps(view, separators=(",", ":")).encode() + b"\n"
    response = Response(body, status=status, content_type="application/json")
    if location is not None:
        response.headers["Location"] = location
    return response


def _argument(parameter: inspect.Parameter, kind: Any) -> Argument:
    notes = get_args(kind)[1:] if get_origin(kind) is Annotated else ()
    for note in notes:
        if isinstance(note, Header):
            return Argument(note.name, "header", kind, parameter.default)
    place = "query" if parameter.kind is inspect.Parameter.KEYWORD_ONLY else "path"
    return Argument(parameter.name, place, kind, parameter.default)


def _parse(signature: Signature, path: Mapping[str, object]) -> Iterator[tuple[str, object]]:
    """Raises `Invalid` for the first bad argument. A misspelt `dry_run` must not start a rebuild."""
    known = [one.name for one in signature.arguments.values() if one.place == "query"]
    for name in request.args:
        if name not in known:
            close = difflib.get_close_matches(name[:64], known, n=1)
            hint = f"did you mean {close[0]}?" if close else f"known here: {', '.join(known) or 'none'}"
            raise Invalid(f"{name[:64]!r} is not a query parameter of this URL; {hint}", name[:64])
    for name, argument in signature.arguments.items():
        sent = _sent(argument, path)
        # Generated clients send the default, also if it is the empty text.
        if sent not in (None, argument.default):
            try:
                yield name, input_parser.parse(argument.kind, sent, TEXTS)
            except InputErrors as exc:
                raise Invalid(f"{argument.name}: {exc}", argument.name) from exc
        elif argument.default is REQUIRED:
            raise Invalid(f"the {argument.place} parameter {argument.name} is missing", argument.name)


def _sent(argument: Argument, path: Mapping[str, object]) -> object:
    """None if it was not sent."""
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
    # SQLite's integers have at least 18 digits. Quart has converted the ids in paths.
    if isinstance(value, int):
        return value
    if not isinstance(value, str) or not (value.isascii() and value.isdigit() and len(value) <= 18):
        raise Invalid("must be a whole number")
    return int(value)


def _boolean(value: object, _: object) -> bool:
    if value not in ("true", "false"):
        raise Invalid("must be true or false")
    return value == "true"


TEXTS = input_parser.new_parser(strict=True)
"""Parses the texts in URLs and headers."""
TEXTS.register_structure_hook(int, _whole_number)
TEXTS.register_structure_hook(bool, _boolean)
