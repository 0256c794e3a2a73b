"""What the owner was told: how far each target has read the activity log, and the standing alarms."""

from collections.abc import Collection, Mapping
from datetime import datetime

from attrs import frozen

from provd.domain.alarms import Alarm
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.json_columns import from_json, to_json
from provd.store.rows import from_row


@frozen(kw_only=True)
class DeliveryProgress:
    """How far a notification target has got in the activity log."""

    target: str
    last_id: int
    """Everything up to this activity row was delivered or skipped."""
    topics: frozenset[str]
    """The target's topics. Empty: an earlier release has not recorded them."""
    delivered_at: datetime | None = None
    error: str = ""
    """The error of the last attempt. Empty: it succeeded."""
    is_behind: bool = True
    """Whether the target has yet to be told of each problem that still exists."""


def progress(db: Db) -> dict[str, DeliveryProgress]:
    """Return the delivery progress of each notification target."""
    return {
        row["target"]: from_row(row, DeliveryProgress, topics=frozenset(row["topics"].split()))
        for row in db.execute("SELECT * FROM notifications")
    }


def replace_progress(db: Db, targets: Collection[DeliveryProgress]) -> None:
    db.execute("DELETE FROM notifications")
    for target in targets:
        at = timestamp(target.delivered_at) if target.delivered_at is not None else None
        db.execute(
            """INSERT INTO notifications (target, last_id, topics, delivered_at, error, is_behind)
               VALUES (?, ?, ?, ?, ?, ?)""",
            (
                target.target,
                target.last_id,
                " ".join(sorted(target.topics)),
                at,
                target.error,
                target.is_behind,
            ),
        )


def alarms(db: Db) -> Mapping[str, Alarm]:
    """Return the standing alarms, by the ID of their alert."""
    return {row["id"]: from_json(row["alarm"], Alarm) for row in db.execute("SELECT * FROM alarms")}


def replace_alarms(db: Db, standing: Mapping[str, Alarm]) -> None:
    db.execute("DELETE FROM alarms")
    db.executemany(
        "INSERT INTO alarms VALUES (?, ?)", [(key, to_json(alarm)) for key, alarm in standing.items()]
    )


def waiting(db: Db) -> Mapping[str, datetime]:
    """Return since when each alert has been waiting for the end of its grace period."""
    return {row["id"]: parse_timestamp(row["since"]) for row in db.execute("SELECT * FROM waiting_alarms")}


def replace_waiting(db: Db, since: Mapping[str, datetime]) -> None:
    """Replace the record of which alerts are in their grace period, and since when."""
    db.execute("DELETE FROM waiting_alarms")
    db.executemany(
        "INSERT INTO waiting_alarms VALUES (?, ?)", [(key, timestamp(at)) for key, at in since.items()]
    )
