"""Reads entries and IDs from the JSON of an inventory service. A reply that leaves doubt is an error."""

import re
from collections.abc import Mapping, Sequence

from provd.config.inventory import Find
from provd.domain.errors import BadDocument

EntryId = str | int
LONGEST_ID = 200

# The usual names of paging fields, in lower case and with only their letters.
_NEXT_PAGE = re.compile(
    r"next(page|cursor|url|link|token|pagetoken|pageurl)?|odatanextlink|has(more|next\w*)"
)
_TOTAL = re.compile(r"count|x?total(count|items|elements|results|records)?")
_PAGES = re.compile(r"x?totalpages|pagecount|lastpage")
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
    has_link = re.search(r'rel="?next\b', headers.get("link", "")) is not None
    counts = {name: int(value) for name, value in headers.items() if re.fullmatch("[0-9]{1,18}", value)}
    if has_link or (is_list and _has_more(document, len(entries))) or _has_more(counts, len(entries)):
        raise BadDocument(
            "it has more pages, on which an entry could match. The service may ignore the filter. "
            "Correct infrastructure.find.path"
        )
    return entries


def _has_more(document: object, received: int) -> bool:
    """Whether the fields around a list say that it is only one of several pages."""
    for key, value in document.items() if isinstance(document, dict) else ():
        name = re.sub("[^a-z]", "", key.lower())
        number = value if isinstance(value, int) else 0
        is_counted = (_TOTAL.fullmatch(name) and number > received) or (_PAGES.fullmatch(name) and number > 1)
        if is_counted or (_NEXT_PAGE.fullmatch(name) and value) or _has_more(value, received):
            return True
    return False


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
