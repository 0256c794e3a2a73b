"""Tells the copies that this state has written from those of a later state of the same provd.

A state records each name before it writes the copy, and each name has a random part. So no clock decides.
"""

from collections.abc import Iterable, Mapping
from datetime import datetime

from attrs import frozen

from provd.admin.self_backup.file_format import HEAD, copy_of, outdated, owner_of, time_of
from provd.store.admin import self_backup
from provd.store.admin.self_backup import State
from provd.store.database import Db

REMEMBERED = 1000
"""Names. A copy that is older than all of them counts as known."""
ANYWHERE = ""


@frozen
class History:
    owner: str
    state: State
    known: frozenset[tuple[str, str]]

    @classmethod
    def read(cls, db: Db, owner: str) -> "History":
        return cls(owner, self_backup.state(db), self_backup.known_copies(db))

    def is_newer(self, name: str, place: str) -> bool:
        """Whether this provd has written the file in a state that it has lost."""
        until, copy = self.state.known_until, copy_of(name)
        return (
            owner_of(name) == self.owner
            and (until is None or time_of(name) > until)
            and self.known.isdisjoint({(copy, ANYWHERE), (copy, place)})
        )

    def own(self, names: Iterable[str], place: str) -> list[str]:
        """The only files that this state may delete."""
        return [one for one in names if owner_of(one) == self.owner and not self.is_newer(one, place)]

    def replaced(self, newest: str, place: str, names: Iterable[str]) -> list[str]:
        """The files that go when the place has verified `newest`."""
        return outdated(self.own(names, place), newest, self.state.keyed_at or time_of(newest))

    def newer(self, files: Mapping[str, Iterable[str]]) -> dict[str, list[str]]:
        """By place."""
        found = {at: sorted(one for one in names if self.is_newer(one, at)) for at, names in files.items()}
        return {place: names for place, names in found.items() if names}


def newer_until(state: State) -> datetime | None:
    """The time in the name of the last copy that this state has not written."""
    return max((time_of(name) for names in state.newer.values() for name in names), default=None)


def newer_places(state: State) -> list[str]:
    """Without the nodes that have only a head."""
    return sorted(at for at, names in state.newer.items() if not all(one.endswith(HEAD) for one in names))


def holds_back(state: State) -> bool:
    """An outdated state writes no copy, unless one of its own looks like the newest already.

    Then the next one tells a recovery that it is outdated.
    """
    until = newer_until(state)
    return until is not None and (state.named_at is None or state.named_at < until)


def remember(db: Db, copies: Iterable[tuple[str, str]]) -> None:
    """Each is a name and its place. Later copies replace them."""
    for name, place in copies:
        self_backup.add_known_copy(db, name, place)
        _name_after(db, time_of(name))
    if forgotten := self_backup.forget_known_copies(db, REMEMBERED):
        _know_until(db, time_of(max(forgotten)))


def discard_newer(db: Db) -> None:
    """It includes their predecessors in places that are offline."""
    if (until := newer_until(self_backup.state(db))) is not None:
        _know_until(db, until)
        _name_after(db, until)
        self_backup.update(db, newer={})


def _name_after(db: Db, at: datetime) -> None:
    self_backup.update(db, named_at=max(at, self_backup.state(db).named_at or at))


def _know_until(db: Db, at: datetime) -> None:
    self_backup.update(db, known_until=max(at, self_backup.state(db).known_until or at))
