"""The schedule of updates, and what became of each of its windows."""

import sqlite3
from datetime import datetime

from provd.domain.errors import Conflict
from provd.domain.operations import Operation
from provd.domain.updates.rollout import Window
from provd.domain.updates.schedule import (
    Opening,
    RunResult,
    Schedule,
    ScheduledRun,
    suspension_reason,
)
from provd.store import operations
from provd.store.database import Db, timestamp
from provd.store.rows import from_row


def get(db: Db) -> Schedule | None:
    row = db.execute("SELECT * FROM update_schedule").fetchone()
    if row is None:
        return None
    return from_row(row, Schedule, window=Window.parse(row["window"]))


def put(db: Db, schedule: Schedule, *, skipped: str = "") -> None:
    """Replace the schedule. `skipped` names a window that is not to be used."""
    db.execute(
        "INSERT OR REPLACE INTO update_schedule VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?)",
        (
            schedule.weekday,
            schedule.week,
            str(schedule.window),
            schedule.restart_guests,
            schedule.shut_down_guests,
            schedule.restart_hosts,
            skipped,
            schedule.timezone,
        ),
    )


def remove(db: Db) -> None:
    db.execute("DELETE FROM update_schedule")


def used(db: Db) -> frozenset[str]:
    """Return the names of the windows where nothing starts any more: those with a run and the skipped one."""
    rows = db.execute("SELECT opening FROM scheduled_runs UNION ALL SELECT skipped FROM update_schedule")
    return frozenset(row["opening"] for row in rows)


def run_in(db: Db, opening: Opening) -> ScheduledRun | None:
    """Return the run recorded for this window, or None."""
    return _run(db.execute("SELECT * FROM scheduled_runs WHERE opening = ?", (opening.name,)).fetchone())


def add_run(db: Db, opening: Opening, run: ScheduledRun) -> None:
    db.execute(
        "INSERT INTO scheduled_runs (opening, at, result, message, after_operation)"
        " SELECT ?, ?, ?, ?, coalesce(max(id), 0) FROM operations",
        (opening.name, timestamp(run.at), run.result, run.message),
    )


def end_run(db: Db, result: RunResult, message: str, at: datetime) -> None:
    """Give the running scheduled run its result. Does nothing if none is running."""
    db.execute(
        "UPDATE scheduled_runs SET result = ?, message = ?, at = ? WHERE result = ?",
        (result, message, timestamp(at), RunResult.RUNNING),
    )


def last_run(db: Db) -> ScheduledRun | None:
    """Return the running scheduled run, or else the latest one, or None.

    The running one wins even over a later window that could not start because of it.
    """
    row = db.execute(
        "SELECT * FROM scheduled_runs ORDER BY result = ? DESC, id DESC LIMIT 1", (RunResult.RUNNING,)
    ).fetchone()
    return _run(row)


def _run(row: sqlite3.Row | None) -> ScheduledRun | None:
    return from_row(row, ScheduledRun) if row else None


def failures(db: Db) -> list[Operation]:
    """Return the failed and cancelled updates and reboots that are not accepted, whoever started them."""
    rows = db.execute(
        """SELECT id FROM operations
            WHERE kind IN ('update', 'restart') AND outcome IN ('failed', 'cancelled')
              AND id NOT IN accepted_failures ORDER BY +id"""
    ).fetchall()
    return [operations.get(db, row["id"]) for row in rows]


def require_no_failure(db: Db) -> None:
    """Raise `Conflict` if a failed or cancelled update or reboot is not accepted.

    This is for a run that has begun.
    """
    if why := suspension_reason(failures(db)):
        raise Conflict(why)


def accept_failures(db: Db) -> None:
    """Accept all failed and cancelled updates and reboots, so that they do not suspend the schedule."""
    db.executemany(
        "INSERT INTO accepted_failures VALUES (?)", [(operation.id,) for operation in failures(db)]
    )
