"""Parses plain values, as JSON and YAML readers return them, into attrs classes. Errors name the key.

The type of a field says what it accepts. `Annotated[T, function]` passes the value to a function that
returns a T or raises `Invalid`; the function's parameter type says what it accepts: `str` for text,
`object` for the plain value. A class can check its fields together in `validation_errors()`.
"""

import difflib
import re
import sys
from collections.abc import Callable, Iterator, Mapping
from enum import StrEnum
from functools import partial
from ipaddress import IPv6Address, ip_address, ip_interface
from itertools import islice
from pathlib import Path
from types import UnionType
from typing import Annotated, Any, Literal, Union, get_args, get_origin, get_type_hints

import attrs
import cattrs
from cattrs.cols import homogenous_tuple_structure_factory, mapping_structure_factory
from cattrs.errors import AttributeValidationNote
from cattrs.gen import make_dict_structure_fn, override

from provd.domain.errors import Invalid, Problem
from provd.domain.hosts import IPAddress, IPInterface, Mac, one_of
from provd.domain.text.printable import AnyText, Prose, printable
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line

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
        """Return the first problem, with the path of its key."""
        path, reason = self.found[0]
        return f"{show_path(path)}: {reason}" if path else reason


def show_path(path: KeyPath) -> str:
    """Format the path of a key, like `server.allowed_hosts[1]`."""
    names = "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in path)
    return one_line(names.removeprefix("."), 80)


def parse[T](kind: type[T], value: object, parser: cattrs.Converter) -> T:
    """Convert a plain value into an instance of `kind`. Raises `InputErrors`, and nothing else."""
    try:
        return parser.structure(value, kind)
    except (cattrs.BaseValidationError, Invalid, ValueError) as exc:
        raise InputErrors(*islice(errors_in(exc, ()), MAX_ERRORS)) from exc


def new_parser(*, strict: bool, not_given: Values = (), stored: bool = False) -> cattrs.Converter:
    """Return a cattrs converter that validates plain values and builds provd's types from them.

    With `strict`, unknown keys and empty texts are errors. Machines may send more than provd knows. A key
    whose value is one of `not_given` counts as absent. With `stored`, a text or list may have any length,
    and an IPv6 address any zone, because provd has saved them unchecked.
    """
    parser = cattrs.Converter(forbid_extra_keys=strict, detailed_validation=True)
    text = written_text if strict else any_text if stored else sent_text
    check: Callable[[Any], Any] = (lambda value: value) if stored else check_zone
    most = sys.maxsize if stored else MAX_ITEMS

    def parse_text(value: object, kind: type[str]) -> str:
        """Validate a text, and convert it to a member if `kind` is a string enumeration."""
        return one_of(kind)(text(value)) if issubclass(kind, StrEnum) else text(value)

    parser.register_structure_hook(str, parse_text)
    parser.register_structure_hook(Prose, lambda value, _: written_text(value, prose=True))
    parser.register_structure_hook(AnyText, lambda value, _: any_text(value))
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
    parser.register_structure_hook_factory(has_origin(Mapping), partial(mapping_hook, most=most))
    parser.register_structure_hook_factory(is_list, partial(list_hook, most=most))
    parser.register_structure_hook_factory(is_choice, choice_hook)
    parser.register_structure_hook_factory(has_origin(Literal), literal_hook)
    return parser


# --- single values ---------------------------------------------------------------------------------


def written_text(value: object, *, prose: bool = False) -> str:
    """Validate a text that a person wrote: one printable line that is not empty. Raises `Invalid`."""
    if isinstance(value, bool | int | float):
        found = "a boolean (true or false)" if isinstance(value, bool) else "a number"
        raise Invalid(f"must be text, not {found}: put it in quotes")
    if not isinstance(value, str):
        raise Invalid("must be text")
    return printable(value, prose=prose)


def any_text(value: object) -> str:
    """Return the value if it is a string. Raises `Invalid` otherwise."""
    if not isinstance(value, str):
        raise Invalid("must be text")
    return value


def sent_text(value: object) -> str:
    """Validate a text that a machine sent: a string of at most `MAX_TEXT` characters. Raises `Invalid`."""
    text = any_text(value)
    if len(text) > MAX_TEXT:
        raise Invalid(f"has {len(text)} characters; at most {MAX_TEXT} are allowed")
    return text


def whole_number(value: object, _: object = int) -> int:
    """Return the value if it is an integer and no boolean, or raise `Invalid`."""
    if isinstance(value, bool) or not isinstance(value, int):
        raise Invalid("must be a whole number")
    return value


def boolean(value: object, _: object = bool) -> bool:
    """Return the value if it is a boolean, or raise `Invalid`."""
    if not isinstance(value, bool):
        raise Invalid("must be true or false")
    return value


def check_zone[T](value: T) -> T:
    """Return the value, but raise `Invalid` for an IPv6 address whose zone is no interface name.

    `ipaddress` accepts any text after the % of an IPv6 address.
    """
    zone = value.scope_id if isinstance(value, IPv6Address) else None
    if zone is not None and not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,14}", zone):
        raise Invalid(f"{zone[:40]!r} after % is not the name of an interface, as in fe80::1%eno1")
    return value


def address_with_prefix(text: str) -> IPInterface:
    """Parse an IP address with its prefix length. Raises `Invalid` if the prefix length is missing."""
    if "/" not in text:
        # The installer reads a bare address as a /32, and the host is unreachable.
        raise Invalid(f"{text[:60]!r} needs its prefix length, as in 192.168.1.21/24")
    return ip_interface(text)


# --- hooks for types that contain others -------------------------------------------------------------


def class_hook(kind: type[Any], parser: cattrs.Converter, *, not_given: Values, **overrides: Any) -> Any:
    """Return the cattrs hook that builds an attrs class from a mapping, and runs its `validation_errors`.

    `overrides` are `cattrs.override` by field, for rules that the class does not state.
    """
    known = {key_of(attribute) for attribute in attrs.fields(kind)}
    structure = make_dict_structure_fn(kind, parser, **overrides)

    def hook(value: object, _: object) -> Any:
        """Build and validate the instance from a mapping.

        A boolean stands for its key `enabled`, if it has one.
        """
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
    """Return a predicate for whether a generic type has this origin, like `Mapping`."""
    return lambda kind: get_origin(kind) is origin


def is_list(kind: object) -> bool:
    """Whether the type is `tuple[X, ...]`, which a document writes as a list."""
    return get_origin(kind) is tuple and get_args(kind)[-1] is ...


def function_of(annotated: Any) -> Any:
    """Return the parser function in the metadata of an `Annotated` type, or None."""
    return next(filter(callable, annotated.__metadata__), None)


def accepted_by(annotated: Any) -> Any:
    """Return the type that an `Annotated` field accepts: its parser's input, or else the base type."""
    function = function_of(annotated)
    return annotated.__origin__ if function is None else next(iter(get_type_hints(function).values()))


def annotated_hook(kind: Any, parser: cattrs.Converter, *, check: Callable[[Any], Any]) -> Any:
    """Return the cattrs hook for an `Annotated` type, which applies its parser function and `check`."""
    function = function_of(kind)
    accepted = accepted_by(kind)
    structure = parser.get_structure_hook(accepted)
    if function is None:
        return lambda value, _: structure(value, accepted)
    return lambda value, _: check(function(structure(value, accepted)))


def list_hook(kind: Any, parser: cattrs.Converter, *, most: int = MAX_ITEMS) -> Any:
    """Return the cattrs hook that builds a tuple from a list of at most `most` items."""
    return limited(list, "must be a list", homogenous_tuple_structure_factory(kind, parser), most)


def mapping_hook(kind: Any, parser: cattrs.Converter, *, most: int = MAX_ITEMS) -> Any:
    """Return the cattrs hook for a mapping of at most `most` items."""
    return limited(dict, NO_MAPPING, mapping_structure_factory(kind, parser), most)


def is_choice(kind: object) -> bool:
    """Whether the type is a union of attrs classes."""
    return get_origin(kind) in (Union, UnionType) and all(map(attrs.has, get_args(kind)))


def choice_hook(kind: Any, parser: cattrs.Converter) -> Any:
    """Return the cattrs hook for a union of classes, which picks the class by a key like `driver`.

    The first `Literal` field has the same name in all classes, and tells them apart.
    """
    tags = {}
    for option in get_args(kind):
        tag = next(attribute for attribute in attrs.fields(option) if get_origin(attribute.type) is Literal)
        tags[tag.default] = parser.get_structure_hook(option), option
    key = tag.name

    def hook(value: object, _: object) -> Any:
        """Build the class that the mapping's tag selects. Raises an error for an unknown tag."""
        if not isinstance(value, dict):
            raise Invalid(NO_MAPPING)
        if value.get(key) not in list(tags):
            raise InputErrors(((key,), f"must be one of {', '.join(tags)}"))
        structure, chosen = tags[value[key]]
        return structure(value, chosen)

    return hook


def literal_hook(kind: Any) -> Any:
    """Return the cattrs hook that only accepts the values of a `Literal` type."""

    def hook(value: object, _: object) -> object:
        """Return the value if the `Literal` type allows it, or raise `Invalid`."""
        if value not in get_args(kind):
            raise Invalid(f"must be one of {', '.join(get_args(kind))}")
        return value

    return hook


def limited(accepted: type[list[Any]] | type[dict[Any, Any]], problem: str, structure: Any, most: int) -> Any:
    """Wrap a cattrs hook so that it rejects values of another type, or with more than `most` items."""

    def hook(value: Any, kind: object) -> Any:
        """Convert the list or mapping. Raises `Invalid` if it has the wrong type or too many items."""
        if not isinstance(value, accepted):
            raise Invalid(problem)
        if len(value) > most:
            raise Invalid(f"has {len(value)} items; at most {most} are allowed")
        return structure(value, kind)

    return hook


# --- errors ----------------------------------------------------------------------------------------


def errors_in(exc: Exception, path: KeyPath) -> Iterator[Problem]:
    """Yield the key path and reason of each problem in an error of cattrs.

    Anything unforeseen is a bug and is raised.
    """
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


def key_of(attribute: attrs.Attribute[Any]) -> str:
    """Return the name of a field in the document. Empty: the field is not a key."""
    for note in getattr(attribute.type, "__metadata__", ()):
        if isinstance(note, type(NOT_A_KEY)):
            return "" if note.omit else note.rename or attribute.name
    return attribute.name
