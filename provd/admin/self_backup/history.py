"""Tells the backups that this state of provd has written from those of a later state of the same provd.

A state records each name before it writes the backup, and each name has a random part. So no clock decides.
"""

from collections.abc import Iterable, Mapping
from datetime import datetime

from attrs import frozen

from provd.admin.self_backup.file_format import HEAD, copy_of, obsolete_files, owner_of, time_of
from provd.store.admin import self_backup
from provd.store.admin.self_backup import BackupState
from provd.store.database import Db

REMEMBERED = 1000
"""How many names of backups are remembered. A backup that is older than all of them counts as known."""
ANYWHERE = ""
"""The place that is recorded for a backup that is known wherever it is."""


@frozen
class BackupHistory:
    """The backups that this state of provd knows, as pairs of name and place."""

    owner: str
    state: BackupState
    known: frozenset[tuple[str, str]]

    @classmethod
    def read(cls, db: Db, owner: str) -> BackupHistory:
        """Read from the database which backups the provd with the ID `owner` knows."""
        return cls(owner, self_backup.state(db), self_backup.known_copies(db))

    def is_newer(self, name: str, place: str) -> bool:
        """Whether this provd wrote the backup file in a later state, which it has lost."""
        until = self.state.known_until
        copy = copy_of(name)
        return (
            owner_of(name) == self.owner
            and (until is None or time_of(name) > until)
            and self.known.isdisjoint({(copy, ANYWHERE), (copy, place)})
        )

    def own(self, names: Iterable[str], place: str) -> list[str]:
        """Return the names of the backup files that are from this provd and not from a later state.

        Only these may be deleted.
        """
        return [name for name in names if owner_of(name) == self.owner and not self.is_newer(name, place)]

    def replaced(self, newest: str, place: str, names: Iterable[str]) -> list[str]:
        """Return the files among `names` to delete once the place has verified the backup `newest`."""
        return obsolete_files(self.own(names, place), newest, self.state.keyed_at or time_of(newest))

    def newer(self, files: Mapping[str, Iterable[str]]) -> dict[str, list[str]]:
        """Return the backup files that a later state of this provd wrote, by place.

        Places without any are left out.
        """
        by_place = {
            at: sorted(name for name in names if self.is_newer(name, at)) for at, names in files.items()
        }
        return {place: names for place, names in by_place.items() if names}


def newer_until(state: BackupState) -> datetime | None:
    """Return the time in the name of the latest backup that a later state wrote, or None if none is known."""
    return max((time_of(name) for names in state.newer.values() for name in names), default=None)


def newer_places(state: BackupState) -> list[str]:
    """Return the places that have a whole backup of a later state.

    Nodes that have only a header are left out.
    """
    return sorted(at for at, names in state.newer.items() if not all(name.endswith(HEAD) for name in names))


def blocks_new_backups(state: BackupState) -> bool:
    """Whether this state must not write a backup, because that would hide the backups of a later state.

    If one of its own looks like the newest already, it does write: the next one tells a recovery that it is
    outdated.
    """
    until = newer_until(state)
    return until is not None and (state.named_at is None or state.named_at < until)


def remember(db: Db, copies: Iterable[tuple[str, str]]) -> None:
    """Record backups as known to this state, each as name and place, so that later backups replace them.

    Only the latest `REMEMBERED` are kept.
    """
    for name, place in copies:
        self_backup.add_known_copy(db, name, place)
        _name_after(db, time_of(name))
    if forgotten := self_backup.forget_known_copies(db, REMEMBERED):
        _know_until(db, time_of(max(forgotten)))


def discard_newer(db: Db) -> None:
    """Discard the backups of a later state: count them as known, so that new backups replace them.

    That includes their predecessors in places that are offline.
    """
    if (until := newer_until(self_backup.state(db))) is not None:
        _know_until(db, until)
        _name_after(db, until)
        self_backup.update(db, newer={})


def _name_after(db: Db, at: datetime) -> None:
    """Make sure that future backups are named with a time after `at`."""
    self_backup.update(db, named_at=max(at, self_backup.state(db).named_at or at))


def _know_until(db: Db, at: datetime) -> None:
    """Record that all backups named with a time up to `at` count as known. The limit never moves back."""
    self_backup.update(db, known_until=max(at, self_backup.state(db).known_until or at))
