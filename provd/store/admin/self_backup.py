"""Whether provd makes backups of itself, where they are, and what a recovery has left to do."""

import json
from collections.abc import Mapping, Sequence
from datetime import datetime
from enum import StrEnum
from typing import Any

from attrs import asdict, evolve, frozen

from provd.store.database import Db, parse_optional_timestamp, timestamp
from provd.store.rows import from_row

_TIMES = ("keyed_at", "named_at", "tried_at", "recovered_at", "known_until")
_LISTS = ("other_copies", "other_access", "notes")


@frozen(kw_only=True)
class BackupState:
    """The only row of the table `recovery`. The migrations 0053 and 0061 describe the fields."""

    lineage: str
    sealed_key: bytes | None
    keyed_at: datetime | None
    declined: bool
    directory: str
    named_at: datetime | None
    tried_at: datetime | None
    mark: str
    other_copies: tuple[str, ...]
    other_access: tuple[str, ...]
    sealed_former: bytes | None
    recovered_at: datetime | None
    notes: tuple[str, ...]
    known_until: datetime | None
    newer: Mapping[str, Sequence[str]]

    @property
    def is_outdated(self) -> bool:
        """Whether provd has seen backups that this state did not write, and the owner has yet to decide."""
        return bool(self.newer)


class DestinationKind(StrEnum):
    NODE = "node"
    DIRECTORY = "directory"
    FILE = "file"


@frozen(kw_only=True)
class Place:
    """A node, directory or file that holds backups of provd, with the result of the last attempt."""

    name: str
    kind: DestinationKind
    taken_at: datetime | None = None
    is_elsewhere: bool = False
    problem: str = ""
    is_offline: bool = False

    @property
    def has_failed(self) -> bool:
        """Whether provd has tried to save the last backup there, and failed.

        An offline place is not tried.
        """
        return bool(self.problem) and not self.is_offline

    def offline(self) -> Place:
        """Return this place marked as offline."""
        return evolve(self, problem="it is offline", is_offline=True)


def state(db: Db) -> BackupState:
    """Return the settings and the status of provd's backups of itself."""
    row = dict(db.execute("SELECT * FROM recovery").fetchone())
    del row["id"], row["notified"]  # Only release 0.6 has used `notified`.
    row |= {name: parse_optional_timestamp(row[name]) for name in _TIMES}
    row |= {name: tuple(json.loads(row[name])) for name in _LISTS}
    row |= {"declined": bool(row["declined"]), "newer": json.loads(row["newer"])}
    return BackupState(**row)


def update(db: Db, **changes: Any) -> None:
    """Change these fields of `BackupState`."""
    row = asdict(evolve(state(db), **changes))
    row |= {name: row[name] and timestamp(row[name]) for name in _TIMES}
    row |= {name: json.dumps(row[name]) for name in (*_LISTS, "newer")}
    db.execute(f"UPDATE recovery SET {', '.join(f'{name} = :{name}' for name in changes)}", row)


def places(db: Db) -> list[Place]:
    """Return the places that hold backups of provd: nodes, then files, then directories."""
    return [from_row(row, Place) for row in db.execute("SELECT * FROM copy_places ORDER BY kind DESC, name")]


def put_place(db: Db, place: Place) -> None:
    db.execute(
        """INSERT OR REPLACE INTO copy_places (name, kind, taken_at, is_elsewhere, problem, is_offline)
           VALUES (?, ?, ?, ?, ?, ?)""",
        (
            place.name,
            place.kind,
            place.taken_at and timestamp(place.taken_at),
            place.is_elsewhere,
            place.problem,
            place.is_offline,
        ),
    )


def forget_places(db: Db, kind: DestinationKind | None = None) -> None:
    """Delete the records of all places, or of those of one kind."""
    db.execute("DELETE FROM copy_places WHERE kind = coalesce(?, kind)", (kind,))


def known_copies(db: Db) -> frozenset[tuple[str, str]]:
    """Return the name and the place of each backup of provd that this state knows."""
    return frozenset((name, place) for name, place in db.execute("SELECT name, place FROM known_copies"))


def add_known_copy(db: Db, name: str, place: str) -> None:
    db.execute("INSERT OR IGNORE INTO known_copies (name, place) VALUES (?, ?)", (name, place))


def forget_known_copies(db: Db, keep: int) -> list[str]:
    """Forget all known backups but the newest `keep`, and return the names of the forgotten ones."""
    rows = db.execute(
        """DELETE FROM known_copies
            WHERE name <= (SELECT name FROM known_copies ORDER BY name DESC LIMIT 1 OFFSET ?)
        RETURNING name""",
        (keep,),
    )
    return [name for (name,) in rows]


def newest(db: Db, events: Sequence[str]) -> tuple[int | None, int | None]:
    """Return the IDs of the last activity row with one of `events`, and of the last configuration backup."""
    marks = ", ".join("?" * len(events))
    row = db.execute(
        f"SELECT (SELECT max(id) FROM activity WHERE event IN ({marks})), (SELECT max(id) FROM snapshots)",
        events,
    ).fetchone()
    return row[0], row[1]
