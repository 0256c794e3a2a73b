"""Reads a forecast as its user does: only the names in its lists."""

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterator, Mapping

from attrs import frozen

BACK, CHANGES, ARCHIVED, LOST = LISTS = ("comes_back", "changes", "archived", "lost")


@frozen
class Announcement:
    lists: Mapping[str, set[str]]
    """The lists that have each name."""
    quiet: set[str]
    """The names that are only among those that every system has, and that nobody would look at."""

    @classmethod
    def of(cls, forecast, known: set[str]) -> Announcement:
        """The parentheses at the end of a name are a remark, unless the name is one of the `known` paths."""
        lists = defaultdict(set)
        exact = set(map(shown, known))
        loud = set()
        for kind in LISTS:
            for item in getattr(forecast, kind, ()):
                for name in (_without_remark(name, exact) for name in item.names):
                    lists[name].add(kind)
                    if not getattr(item, "is_usual", False):
                        loud.add(name)
        return cls(dict(lists), lists.keys() - loud)

    def names_for(self, path: str) -> Iterator[str]:
        """The names that cover a path, the most specific one first."""
        parts = shown(path).split("/")
        directories = ("/".join(parts[:end]) + "/" for end in range(len(parts), 0, -1))
        return (name for name in (shown(path), *directories) if name in self.lists)

    def warns_of(self, name: str) -> bool:
        return bool(self.lists.get(name, set()) - {BACK})

    def promises(self, name: str) -> bool:
        return self.lists.get(name) == {BACK}


def _without_remark(name: str, exact: set[str]) -> str:
    if name in exact or not name.endswith(")"):
        return name
    starts = [name[: found.start()] for found in re.finditer(r" \(", name)] or [name]
    return next((start for start in reversed(starts) if start.rstrip("/") in exact), starts[0])


def shown(text: str) -> str:
    """With escapes for the characters that cannot be printed."""
    if text.isprintable():
        return text
    unseen = ("Cc", "Cf", "Cs", "Zl", "Zp")
    return "".join(
        character.encode("unicode_escape").decode()
        if unicodedata.category(character) in unseen
        else character
        for character in text
    )
