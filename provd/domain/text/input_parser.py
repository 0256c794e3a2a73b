"""Parses plain values, as JSON and YAML readers return them, into attrs classes. Errors name the key.

The type of a field says what it accepts. `Annotated[T, function]` passes the value to a function that
returns a T or raises `Invalid`; the function's parameter type says what it accepts: `str` for text,
`object` for the plain value. A class can check its fields together in `validation_errors()`.
"""

import difflib
import re
from collections.abc import Callable, Iterator, Mapping
from enum import StrEnum
from functools import partial
from ipaddress import IPv6Address, ip_address, ip_interface
from itertools import islice
from pathlib import Path
from types import UnionType
from typing import Annotated, Any, Literal, TypeVar, Union, get_args, get_origin, get_type_hints

import attrs
import cattrs
from cattrs.cols import homogenous_tuple_structure_factory, mapping_structure_factory
from cattrs.errors import AttributeValidationNote
from cattrs.gen import make_dict_structure_fn, override

from provd.domain.errors import Invalid, Problem
from provd.domain.hosts import IPAddress, IPInterface, Mac, one_of
from provd.domain.text.printable import Prose, printable
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line

T = TypeVar("T")
KeyPath = tuple[str | int, ...]

NOT_A_KEY = override(omit=True)
"""Annotates a field that provd sets, not the document."""

Values = tuple[object, ...]
EMPTY: Values = (None, "", [])
"""What people mean by "not given": a YAML key without a value, an empty input in a form."""

MAX_TEXT = 1_000
"""Characters of a text that a machine sends."""
MAX_ITEMS = 1_000
"""In a list or mapping: each bad item costs an exception."""
MAX_ERRORS = 100

NO_MAPPING = "must be a mapping of keys to values"
UNKNOWN_KEY = "is not a key that provd knows"


class InputErrors(Exception):
    """The problems of a document, at most `MAX_ERRORS`: the path of each key, and what is wrong there."""

    def __init__(self, *found: Problem) -> None:
        super().__init__(*found)
        self.found = found

    def __str__(self) -> str:
        """The first problem."""
        path, reason = self.found[0]
        return f"{show_path(path)}: {reason}" if path else reason


def show_path(path: KeyPath) -> str:
    """`server.allowed_hosts[1]`"""
    names = "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in path)
    return one_line(names.removeprefix("."), 80)


def parse(kind: type[T], value: object, parser: cattrs.Converter) -> T:
    """Raise `InputErrors`, and nothing else."""
    try:
        return parser.structure(value, kind)
    except (cattrs.BaseValidationError, Invalid, ValueError) as exc:
        raise InputErrors(*islice(errors_in(exc, ()), MAX_ERRORS)) from exc


def new_parser(*, strict: bool, not_given: Values = (), stored: bool = False) -> cattrs.Converter:
    """`strict`: unknown keys and empty texts are errors. Machines may send more than provd knows.

    A key whose value is one of `not_given` counts as absent. `stored`: an IPv6 address may have any zone,
    because older versions saved it unchecked.
    """
    parser = cattrs.Converter(forbid_extra_keys=strict, detailed_validation=True)
    text = written_text if strict else sent_text
    check: Callable[[Any], Any] = (lambda value: value) if stored else check_zone

    def parse_text(value: object, kind: type[str]) -> str:
        return one_of(kind)(text(value)) if issubclass(kind, StrEnum) else text(value)

    parser.register_structure_hook(str, parse_text)
    parser.register_structure_hook(Prose, lambda value, _: written_text(value, prose=True))
    parser.register_structure_hook(Path, lambda value, _: Path(text(value)))
    parser.register_structure_hook(Secret, lambda value, _: Secret(text(value)))
    parser.register_structure_hook(Mac, lambda value, _: Mac.parse(text(value)))
    parser.register_structure_hook(IPAddress, lambda value, _: check(ip_address(text(value))))
    parser.register_structure_hook(
        IPAddress | None, lambda value, _: None if value is None else check(ip_address(text(value)))
    )
    parser.register_structure_hook(IPInterface, lambda value, _: check(address_with_prefix(text(value))))
    parser.register_structure_hook(int, whole_number)
    parser.register_structure_hook(bool, boolean)
    parser.register_structure_hook_func(lambda kind: kind is object, lambda value, _: value)
    parser.register_structure_hook_factory(attrs.has, partial(class_hook, not_given=not_given))
    parser.register_structure_hook_factory(has_origin(Annotated), partial(annotated_hook, check=check))
    parser.register_structure_hook_factory(has_origin(Mapping), mapping_hook)
    parser.register_structure_hook_factory(is_list, list_hook)
    parser.register_structure_hook_factory(is_choice, choice_hook)
    parser.register_structure_hook_factory(has_origin(Literal), literal_hook)
    return parser


# --- single values ---------------------------------------------------------------------------------


def written_text(value: object, *, prose: bool = False) -> str:
    if isinstance(value, bool | int | float):
        found = "a boolean (true or false)" if isinstance(value, bool) else "a number"
        raise Invalid(f"must be text, not {found}: put it in quotes")
    if not isinstance(value, str):
        raise Invalid("must be text")
    return printable(value, prose=prose)


def sent_text(value: object) -> str:
    if not isinstance(value, str):
        raise Invalid("must be text")
    if len(value) > MAX_TEXT:
        raise Invalid(f"has {len(value)} characters; at most {MAX_TEXT} are allowed")
    return value


def whole_number(value: object, _: object = int) -> int:
    if isinstance(value, bool) or not isinstance(value, int):
        raise Invalid("must be a whole number")
    return value


def boolean(value: object, _: object = bool) -> bool:
    if not isinstance(value, bool):
        raise Invalid("must be true or false")
    return value


def check_zone(value: T) -> T:
    """`ipaddress` accepts any text after the % of an IPv6 address."""
    zone = value.scope_id if isinstance(value, IPv6Address) else None
    if zone is not None and not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,14}", zone):
        raise Invalid(f"{zone[:40]!r} after % is not the name of an interface, as in fe80::1%eno1")
    return value


def address_with_prefix(text: str) -> IPInterface:
    if "/" not in text:
        # The installer reads a bare address as a /32, and the host is unreachable.
        raise Invalid(f"{text[:60]!r} needs its prefix length, as in 192.168.1.21/24")
    return ip_interface(text)


# --- hooks for types that contain others -------------------------------------------------------------


def class_hook(kind: type[Any], parser: cattrs.Converter, *, not_given: Values, **overrides: Any) -> Any:
    """`overrides` are `cattrs.override` by field, for rules that the class does not state."""
    known = {key_of(attribute) for attribute in attrs.fields(kind)}
    structure = make_dict_structure_fn(kind, parser, **overrides)

    def hook(value: object, _: object) -> Any:
        if isinstance(value, bool) and "enabled" in known:  # `https: off`
            value = {"enabled": value}
        if not isinstance(value, dict):
            raise Invalid(NO_MAPPING)
        if not_given:
            value = {key: item for key, item in value.items() if key not in known or item not in not_given}
        result = structure(value, kind)
        if hasattr(kind, "validation_errors") and (found := tuple(result.validation_errors())):
            raise InputErrors(*found)
        return result

    return hook


def has_origin(origin: object) -> Callable[[Any], bool]:
    return lambda kind: get_origin(kind) is origin


def is_list(kind: object) -> bool:
    return get_origin(kind) is tuple and get_args(kind)[-1] is ...


def function_of(annotated: Any) -> Any:
    return next(filter(callable, annotated.__metadata__), None)


def accepted_by(annotated: Any) -> Any:
    """The type that a document has for an `Annotated` type."""
    function = function_of(annotated)
    return annotated.__origin__ if function is None else next(iter(get_type_hints(function).values()))


def annotated_hook(kind: Any, parser: cattrs.Converter, *, check: Callable[[Any], Any]) -> Any:
    function, accepted = function_of(kind), accepted_by(kind)
    structure = parser.get_structure_hook(accepted)
    if function is None:
        return lambda value, _: structure(value, accepted)
    return lambda value, _: check(function(structure(value, accepted)))


def list_hook(kind: Any, parser: cattrs.Converter) -> Any:
    return limited(list, "must be a list", homogenous_tuple_structure_factory(kind, parser))


def mapping_hook(kind: Any, parser: cattrs.Converter) -> Any:
    return limited(dict, NO_MAPPING, mapping_structure_factory(kind, parser))


def is_choice(kind: object) -> bool:
    return get_origin(kind) in (Union, UnionType) and all(map(attrs.has, get_args(kind)))


def choice_hook(kind: Any, parser: cattrs.Converter) -> Any:
    """For classes whose first `Literal` field has the same name and tells them apart."""
    tags = {}
    for one in get_args(kind):
        tag = next(attribute for attribute in attrs.fields(one) if get_origin(attribute.type) is Literal)
        tags[tag.default] = parser.get_structure_hook(one), one
    key = tag.name

    def hook(value: object, _: object) -> Any:
        if not isinstance(value, dict):
            raise Invalid(NO_MAPPING)
        if value.get(key) not in list(tags):
            raise InputErrors(((key,), f"must be one of {', '.join(tags)}"))
        structure, chosen = tags[value[key]]
        return structure(value, chosen)

    return hook


def literal_hook(kind: Any) -> Any:
    def hook(value: object, _: object) -> object:
        if value not in get_args(kind):
            raise Invalid(f"must be one of {', '.join(get_args(kind))}")
        return value

    return hook


def limited(accepted: type[list[Any]] | type[dict[Any, Any]], problem: str, structure: Any) -> Any:
    def hook(value: Any, kind: object) -> Any:
        if not isinstance(value, accepted):
            raise Invalid(problem)
        if len(value) > MAX_ITEMS:
            raise Invalid(f"has {len(value)} items; at most {MAX_ITEMS} are allowed")
        return structure(value, kind)

    return hook


# --- errors ----------------------------------------------------------------------------------------


def errors_in(exc: Exception, path: KeyPath) -> Iterator[Problem]:
    """The problems inside an error of cattrs. Anything unforeseen is a bug and is raised."""
    match exc:
        case cattrs.ClassValidationError() | cattrs.IterableValidationError():
            noted, others = exc.group_exceptions()
            for inner, note in noted:
                if isinstance(note, AttributeValidationNote):
                    key: str | int = key_of(attrs.fields_dict(exc.cl)[note.name])
                else:
                    key = note.index
                yield from errors_in(inner, (*path, key))
            for inner in others:
                yield from errors_in(inner, path)
        case cattrs.ForbiddenExtraKeysError():
            known = [key for attribute in attrs.fields(exc.cl) if (key := key_of(attribute))]
            for key in sorted(exc.extra_fields):
                close = difflib.get_close_matches(key[:64], known, n=1)
                hint = f"did you mean {close[0]}?" if close else f"known here: {', '.join(known)}"
                yield (*path, key), f"{UNKNOWN_KEY}; {hint}"
        case KeyError():
            yield path, "is missing"
        case InputErrors():
            yield from (((*path, *inner), reason) for inner, reason in exc.found)
        case Invalid() | ValueError():
            yield path, one_line(str(exc), 500)
        case _:
            raise exc


def key_of(attribute: "attrs.Attribute[Any]") -> str:
    """The name of a field in the document; empty where it is not a key."""
    for note in getattr(attribute.type, "__metadata__", ()):
        if isinstance(note, type(NOT_A_KEY)):
            return "" if note.omit else note.rename or attribute.name
    return attribute.name
