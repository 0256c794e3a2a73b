"""Records which places have the last copy, and why the others lack it."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime
from pathlib import Path

from attrs import evolve, frozen

from provd.admin.self_backup.distribute import HOLDERS, Survey
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.text.wording import listed
from provd.store.admin import self_backup
from provd.store.admin.self_backup import Kind, Place
from provd.store.host_changes import Change


@frozen
class Copy:
    file: Path
    taken_at: datetime
    mark: str


def record_nodes(
    copy: Copy | None,
    members: Sequence[str],
    survey: Survey,
    holders: Collection[str],
    problems: Mapping[str, str],
    change: Change,
) -> None:
    """`copy` is None if it could not be written."""
    known = {one.name: one for one in self_backup.places(change.db)}
    before = {name: known.get(name) or Place(name=name, kind=Kind.NODE) for name in members}
    self_backup.forget_places(change.db, Kind.NODE)
    for name, one in before.items():
        one = evolve(one, problem=problems.get(name, ""), is_offline=False)
        if copy is not None and name in holders:
            one = evolve(one, taken_at=copy.taken_at, is_elsewhere=name in survey.elsewhere)
        elif name not in problems:
            if len(holders) == HOLDERS:
                continue
            one = one.offline()
        self_backup.put_place(change.db, one)
    if copy is not None:
        self_backup.update(change.db, tried_at=copy.taken_at, mark=copy.mark)
    done = [name for name in holders if copy and copy.file.name not in survey.files[name]]
    _report(change, sorted(done), before.values(), problems)


def record_directory(path: str, new: Place | None, problem: str, change: Change) -> None:
    state = self_backup.state(change.db)
    if state.directory == path and state.sealed_key is not None:
        before = place_of_directory(self_backup.places(change.db), path)
        self_backup.put_place(change.db, new or evolve(before, problem=problem))
        _report(change, [path] if new else [], [before], {} if new else {path: problem})


def place_of_directory(places: Iterable[Place], path: str) -> Place:
    return next((one for one in places if one.name == path), Place(name=path, kind=Kind.DIRECTORY))


def _report(
    change: Change, done: Sequence[str], before: Iterable[Place], problems: Mapping[str, str]
) -> None:
    """Each place is reported when it begins to fail."""
    if done:
        message = f"saved and verified a copy of provd on {listed(done)}"
        change.note(NewActivity(event=Event.RECOVERY_COPIED, message=message))
    for one in before:
        if one.name in problems and not one.has_failed:
            message = f"no copy of provd was saved on {one.name}: {problems[one.name]}"
            change.note(NewActivity(event=Event.RECOVERY_NOT_COPIED, message=message, level=Level.WARNING))
