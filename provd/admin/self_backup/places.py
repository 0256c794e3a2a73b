"""Records which places (nodes, directory) have the latest backup of provd, and why the others lack it."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime
from pathlib import Path

from attrs import evolve, frozen

from provd.admin.self_backup.distribute import HOLDERS, BackupSurvey
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.text.wording import listed
from provd.store.admin import self_backup
from provd.store.admin.self_backup import DestinationKind, Place
from provd.store.host_changes import Change


@frozen
class LocalBackup:
    """A backup file on provd's own disk, with the marker of the changes that it includes."""

    file: Path
    taken_at: datetime
    mark: str


def record_nodes(
    copy: LocalBackup | None,
    nodes: Sequence[str],
    survey: BackupSurvey,
    holders: Collection[str],
    problems: Mapping[str, str],
    change: Change,
) -> None:
    """Record which nodes hold provd's latest backup, which failed and which are offline, and log the result.

    `copy` is None if the backup could not be written.
    """
    known = {place.name: place for place in self_backup.places(change.db)}
    before = {name: known.get(name) or Place(name=name, kind=DestinationKind.NODE) for name in nodes}
    self_backup.forget_places(change.db, DestinationKind.NODE)
    for name, place in before.items():
        place = evolve(place, problem=problems.get(name, ""), is_offline=False)
        if copy is not None and name in holders:
            place = evolve(place, taken_at=copy.taken_at, is_elsewhere=name in survey.elsewhere)
        elif name not in problems:
            if len(holders) == HOLDERS:
                continue
            place = place.offline()
        self_backup.put_place(change.db, place)
    if copy is not None:
        self_backup.update(change.db, tried_at=copy.taken_at, mark=copy.mark)
    done = [name for name in holders if copy and copy.file.name not in survey.files[name]]
    _report(change, sorted(done), before.values(), problems)


def record_directory(path: str, new: Place | None, problem: str, change: Change) -> None:
    """Record and log the result of saving a backup in the directory: its `new` state, or else the `problem`.

    It does nothing if the directory was changed or backups were turned off meanwhile.
    """
    state = self_backup.state(change.db)
    if state.directory == path and state.sealed_key is not None:
        before = place_of_directory(self_backup.places(change.db), path)
        self_backup.put_place(change.db, new or evolve(before, problem=problem))
        _report(change, [path] if new else [], [before], {} if new else {path: problem})


def place_of_directory(places: Iterable[Place], path: str) -> Place:
    """Return the record of the backup directory among `places`, or a new empty one."""
    return next(
        (place for place in places if place.name == path), Place(name=path, kind=DestinationKind.DIRECTORY)
    )


def _report(
    change: Change, done: Sequence[str], before: Iterable[Place], problems: Mapping[str, str]
) -> None:
    """Log the places on which a backup was saved, and warn once for each place that begins to fail."""
    if done:
        message = f"saved and verified a backup of provd on {listed(done)}"
        change.note(NewActivity(event=Event.RECOVERY_COPIED, message=message))
    for place in before:
        if place.name in problems and not place.has_failed:
            message = f"no backup of provd was saved on {place.name}: {problems[place.name]}"
            change.note(NewActivity(event=Event.RECOVERY_NOT_COPIED, message=message, level=Level.WARNING))
