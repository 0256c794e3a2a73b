"""When provd has seen each node online or offline."""

from collections.abc import Iterable
from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.store.database import Db, timestamp
from provd.store.rows import from_row

MOST_KEPT = 200
"""The number of spans to keep per node. A limit by age would let a wrong clock delete them all."""


class Presence(StrEnum):
    ONLINE = "online"
    AWAY = "away"
    """An operation or a maintenance explains that it is off."""
    SILENT = "silent"
    """No node answers. They may all be off, or provd's own network may be down."""
    OUTAGE = "outage"


@frozen
class Span:
    """A period in which a node had the same presence."""

    name: str
    since: datetime
    until: datetime
    presence: Presence


def after(db: Db, start: datetime) -> list[Span]:
    """Return the spans of all nodes that end after `start`."""
    rows = db.execute("SELECT * FROM node_history WHERE until > ?", (timestamp(start),))
    return [from_row(row, Span) for row in rows]


def put(db: Db, spans: Iterable[Span]) -> None:
    """Add or replace spans, and delete the oldest ones of their nodes above `MOST_KEPT`."""
    for span in spans:
        row = (span.name, timestamp(span.since), timestamp(span.until), span.presence)
        db.execute("INSERT OR REPLACE INTO node_history VALUES (?, ?, ?, ?)", row)
        db.execute(
            """DELETE FROM node_history WHERE rowid IN
                   (SELECT rowid FROM node_history WHERE name = ? ORDER BY rowid DESC LIMIT -1 OFFSET ?)""",
            (span.name, MOST_KEPT),
        )
