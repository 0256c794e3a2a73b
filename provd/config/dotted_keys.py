"""Reads a dotted key, such as `lvm.hdsize: 110`, as the nested keys that it stands for.

The expected type decides where a dot separates keys. The names in a mapping, such as those of server types,
keep their dots.
"""

from collections import defaultdict
from collections.abc import Collection, Sequence
from typing import Any

import attrs
from attrs import frozen

from provd.config.yaml_types import Kinds, WordInBraces, alternatives, field_kinds, item_kinds
from provd.domain.text.input_parser import InputErrors, KeyPath, is_list

GIVEN_TWICE = "is given twice"


@frozen
class _Given:
    """A value, and the path of its key as it is written."""

    written: KeyPath
    value: object


class _Rest(dict[str, object]):
    """The rest of a dotted key with its value: `{"hdsize": 110}` for `lvm.hdsize: 110`."""


class Nesting:
    """The values of a document with nested keys only, and where each key is written."""

    def __init__(self, value: object, kind: Any, inherited: Collection[KeyPath] = ()) -> None:
        """Nest `value` for the type `kind`. The `inherited` keys are from a YAML merge, and give way."""
        self._inherited = inherited
        self.written: dict[KeyPath, KeyPath] = {}
        """The path as it is written, by the nested path."""
        self.repeated: list[tuple[KeyPath, KeyPath]] = []
        """Each key that is given again: its nested path, and the path as it is written there."""
        self.value = self._merge([_Given((), value)], tuple(alternatives(kind)), ())

    def _merge(self, given: Sequence[_Given], kinds: Kinds, path: KeyPath) -> object:
        """Return one value for all that is given for the key `path`. Only mappings can be combined."""
        given = [given[0], *(other for other in given[1:] if not self._is_cleared(other, given[0]))]
        if any(isinstance(entry.value, dict) for entry in given):
            given = [entry for entry in given if entry.value is not None]
        first, *others = given
        self.written[path] = first.written
        mappings = [first]
        for other in others:
            if isinstance(first.value, dict) and isinstance(other.value, dict):
                mappings.append(other)
            elif not self._gives_way(other, first):
                self.repeated.append((path, other.written))
        if isinstance(first.value, list):
            return [
                self._merge([_Given((*first.written, number), item)], item_kinds(kinds), (*path, number))
                for number, item in enumerate(first.value)
            ]
        if not isinstance(first.value, dict):
            return first.value
        merged = {
            key: self._merge(entries, _kinds_of(key, kinds), (*path, key))
            for key, entries in _by_key(mappings, kinds).items()
        }
        return WordInBraces(merged) if isinstance(first.value, WordInBraces) and not others else merged

    def _is_cleared(self, later: _Given, first: _Given) -> bool:
        """Whether an own `null` removes a value from a YAML merge."""
        return first.value is None and self._gives_way(later, first)

    def _gives_way(self, later: _Given, first: _Given) -> bool:
        """Whether a YAML merge has put `later` into the innermost mapping that also has `first`."""
        paths = (later.written[:length] for length in range(len(later.written) + 1))
        return next((path for path in paths if path != first.written[: len(path)]), ()) in self._inherited


def nested(value: object, kind: Any, path: KeyPath = ()) -> object:
    """Return JSON data for the type `kind` with nested keys only.

    Raises `InputErrors` for a repeated key, which it names below `path`.
    """
    nesting = Nesting(value, kind)
    if nesting.repeated:
        key, _ = nesting.repeated[0]
        raise InputErrors(((*path, *key), GIVEN_TWICE))
    return nesting.value


def _by_key(mappings: Sequence[_Given], kinds: Kinds) -> dict[str, list[_Given]]:
    """Return the entries of these mappings by the first part of their keys."""
    by_key = defaultdict(list)
    for mapping in mappings:
        assert isinstance(mapping.value, dict)
        is_rest = isinstance(mapping.value, _Rest)
        for key, item in mapping.value.items():
            head, rest = _split_rest(key, item, kinds) if is_rest else _split(key, kinds)
            written = mapping.written if is_rest else (*mapping.written, key)
            by_key[head].append(_Given(written, _Rest({rest: item}) if rest else item))
    return by_key


def _split(key: str, kinds: Kinds) -> tuple[str, str]:
    """Return the first part of a key and its rest, which is empty unless that part is a field with keys."""
    head, _, rest = key.partition(".")
    inner = field_kinds(kinds).get(head, ()) if head and rest else ()
    has_keys = any(attrs.has(kind) or item_kinds((kind,)) for kind in inner if not is_list(kind))
    return (head, rest) if has_keys else (key, "")


def _split_rest(key: str, value: object, kinds: Kinds) -> tuple[str, str]:
    """Like `_split`, for the rest of a dotted key. That may begin with a name, as in `notify.NAME.url`.

    The name ends before the first part that is a field.
    """
    fields = field_kinds(item_kinds(kinds))
    parts = key.split(".")
    if not fields or len(parts) == 1:
        return _split(key, kinds)
    # Without a field, a mapping belongs to the name, and any other value to a misspelled field.
    default = len(parts) if isinstance(value, dict) else len(parts) - 1
    end = next((number for number, part in enumerate(parts) if number and part in fields), default)
    return ".".join(parts[:end]), ".".join(parts[end:])


def _kinds_of(key: str, kinds: Kinds) -> Kinds:
    return field_kinds(kinds).get(key, item_kinds(kinds))
