"""The parser for input from people and machines: field types define valid values, errors name the key."""

from collections.abc import Mapping
from typing import Annotated

import pytest
from attrs import frozen
from cattrs import Converter, override

from provd.domain.errors import Invalid
from provd.domain.hosts import Discovery, IPAddress
from provd.domain.text.input_parser import (
    EMPTY,
    MAX_ERRORS,
    MAX_ITEMS,
    MAX_TEXT,
    NOT_A_KEY,
    InputErrors,
    new_parser,
    parse,
)


def even(number: int) -> int:
    if number % 2:
        raise Invalid("must be even")
    return number


@frozen(kw_only=True)
class Inner:
    count: Annotated[int, even] = 0


@frozen(kw_only=True)
class Outer:
    name: str
    renamed: Annotated[str, override(rename="other-name")] = "default"
    inner: tuple[Inner, ...] = ()
    counts: Mapping[Discovery, Annotated[int, even]] = {}
    address: IPAddress | None = None
    added: Annotated[int, NOT_A_KEY] = 0


PEOPLE = new_parser(strict=True, not_given=EMPTY)
MACHINES = new_parser(strict=False)


@pytest.mark.parametrize("parser", [PEOPLE, MACHINES])
def test_errors_have_the_path_of_their_key(parser: Converter) -> None:
    """All problems of a document at once, each with the name that the document uses."""
    document = {
        "other-name": 7,
        "inner": [{}, {"count": 1}, 5],
        "counts": {"off": 3, "none": 2},
        "address": "192.0.2.300",
    }
    with pytest.raises(InputErrors) as caught:
        parse(Outer, document, parser)
    assert {path for path, _ in caught.value.found} == {
        ("name",),
        ("other-name",),
        ("inner", 1, "count"),
        ("inner", 2),
        ("counts", "off"),
        ("counts", "none"),
        ("address",),
    }


def test_people_and_machines_differ() -> None:
    """For people, unknown keys are errors and an empty value means "not given". Not for machines."""
    with pytest.raises(InputErrors, match=r"^nmae: is not a key that provd knows; did you mean name\?$"):
        parse(Outer, {"name": "a", "nmae": None}, PEOPLE)
    with pytest.raises(InputErrors, match=r"^added: is not a key"):
        parse(Outer, {"name": "a", "added": 1}, PEOPLE)
    assert parse(Outer, {"name": "", "other-name": "", "more": 1}, MACHINES) == Outer(name="", renamed="")
    assert parse(Outer, {"name": "a", "other-name": "", "inner": None}, PEOPLE) == Outer(name="a")
    with pytest.raises(InputErrors, match=r"^name: has 1001 characters"):
        parse(Outer, {"name": "a" * (MAX_TEXT + 1)}, MACHINES)


@pytest.mark.parametrize("parser", [PEOPLE, MACHINES])
def test_errors_are_bounded(parser: Converter) -> None:
    """A document cannot make provd collect any number of errors."""
    with pytest.raises(InputErrors, match=r"^inner: has 1001 items"):
        parse(Outer, {"name": "a", "inner": [7] * (MAX_ITEMS + 1)}, parser)
    with pytest.raises(InputErrors) as caught:
        parse(Outer, {"name": "a", "inner": [7] * MAX_ITEMS}, parser)
    assert len(caught.value.found) == MAX_ERRORS


def test_a_stored_list_or_mapping_of_any_length_can_be_read_back() -> None:
    parser = new_parser(strict=False, stored=True)
    names = [str(number) for number in range(MAX_ITEMS + 1)]
    assert parser.structure(names, tuple[str, ...]) == tuple(names)
    assert list(parser.structure(dict.fromkeys(names, 1), Mapping[str, int])) == names
