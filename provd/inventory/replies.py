"""Reads entries and IDs from the JSON of an inventory service. A reply that leaves doubt is an error."""

import re
from collections.abc import Iterator, Mapping, Sequence

from provd.config.inventory import Find
from provd.domain.errors import BadDocument

EntryId = str | int
LONGEST_ID = 200

# The usual names of paging fields, in lower case and with only their letters.
_NEXT_PAGE = re.compile(
    r"(x|odata|hydra)?next(page)?(cursor|url|link|token|offset)?|(has)?more|hasnext\w*|(is)?truncated"
)
_LAST_PAGE = re.compile(r"(is)?last(page)?")
_TOTAL = re.compile(
    r"(x|xwp|xpagination|hydra)?total(count|items|elements|entries|results|records|rows|docs|size)?"
    r"|odatacount|numfound"
)
_COUNT = re.compile(r"(item|row|record)?count")
_PAGES = re.compile(r"(x|xwp|xpagination)?(total|num)?pages|(xpagination)?pagecount|lastpage")
_MISSING = object()


def id_in(document: object, field: str) -> EntryId | None:
    """Return the whole number or printable text in this field, or None if it has neither."""
    value = _field(document, field)
    if isinstance(value, str):
        return value if value.strip() and value.isprintable() and len(value) <= LONGEST_ID else None
    return value if isinstance(value, int) and not isinstance(value, bool) else None


def entries_in(find: Find, document: object, headers: Mapping[str, str]) -> Sequence[object]:
    """Return all entries of a reply to `find`. Raises `BadDocument` if some are missing or unreadable."""
    entries = _field(document, find.list) if find.list else document
    if entries is _MISSING:
        raise BadDocument(f"it has no field {find.list}. Correct infrastructure.find.list")
    is_list = not isinstance(entries, dict)
    entries = [] if entries is None else entries if is_list else [entries]
    if not isinstance(entries, list) or not all(isinstance(entry, dict) for entry in entries):
        raise BadDocument("it has no list of entries. Correct infrastructure.find.list")
    for name in find.match:
        if entries and all(_field(entry, name) is _MISSING for entry in entries):
            raise BadDocument(f"no entry has the field {name}. Correct infrastructure.find.list or match")
    if True in _signs_of_more(document if is_list else None, headers, len(entries)):
        raise BadDocument(
            "it has more pages, on which an entry could match. The service may ignore the filter. "
            "Correct infrastructure.find.path"
        )
    return entries


def may_be_cut_off(document: object, headers: Mapping[str, str], received: int) -> bool:
    """Whether a reply has as many entries as a usual page, and does not say that it is complete."""
    is_page_size = received >= 10 and received % 5 == 0
    return is_page_size and False not in _signs_of_more(document, headers, received)


def _signs_of_more(document: object, headers: Mapping[str, str], received: int) -> Iterator[bool]:
    """Yield True for each paging field or header that announces more entries, and False if it denies that."""
    if re.search(r'rel="?next\b', headers.get("link", "")):
        yield True
    if total := re.search(r"/([0-9]{1,18})$", headers.get("content-range", "")):
        yield int(total[1]) > received
    for name, value in (*_paging_fields(document), *_paging_fields(dict(headers))):
        if _NEXT_PAGE.fullmatch(name):
            yield bool(value)
        elif isinstance(value, bool):
            if _LAST_PAGE.fullmatch(name):
                yield not value
        elif isinstance(value, int):
            if _PAGES.fullmatch(name):
                yield value > 1
            # A count can be that of this page, so it does not prove that the reply is complete.
            elif _TOTAL.fullmatch(name) or (_COUNT.fullmatch(name) and value > received):
                yield value > received


def _paging_fields(document: object) -> Iterator[tuple[str, object]]:
    """Yield the fields around a list by the letters of their names. `"31"` and `"true"` get their type."""
    for key, value in document.items() if isinstance(document, dict) else ():
        name = re.sub("[^a-z]", "", key.lower())
        if isinstance(value, str) and re.fullmatch("[0-9]{1,18}", value):
            yield name, int(value)
        elif value in ("true", "false"):
            yield name, value == "true"
        else:
            yield name, value
            yield from _paging_fields(value)


def texts_in(document: object) -> set[str]:
    """Return all values of a JSON document as text in lower case."""
    if isinstance(document, dict):
        return texts_in(list(document.values()))
    if isinstance(document, list):
        return {text for item in document for text in texts_in(item)}
    return {str(document).lower()}


def matches(entry: object, wanted: Mapping[str, object]) -> bool:
    """Whether each of these fields has its value. Case does not count, as in host names and MAC addresses."""
    return all(
        isinstance(found := _field(entry, name), str | int | float)
        and str(found).lower() == str(value).lower()
        for name, value in wanted.items()
    )


def _field(document: object, name: str) -> object:
    """Return the value of a field, or `_MISSING`. Dots separate nested names and positions in lists."""
    for key in name.split("."):
        if isinstance(document, list):
            document = {str(number): item for number, item in enumerate(document)}
        if not isinstance(document, dict) or key not in document:
            return _MISSING
        document = document[key]
    return document
