"""Gives steps to the operations from before they were stored, and pauses those from before 0.9.0 for good."""

import json
from collections.abc import Iterator
from sqlite3 import Connection, Row

from provd.system import clock

SCHEMA_OF_0_9 = 90
PAUSED = "a release before 0.9.0 has started it, and this one cannot continue it"

_INSTALL = {
    "pxe_ready": ("Boot from the network", "boot"),
    "pxe_booted": ("Start the installer", "start_installer"),
    "installing": ("Install the system", "install"),
    "installed": ("Reboot into the new system", "start_system"),
}
_JOIN = {"first_boot": ("First boot", "log_in"), "joining": ("Join the cluster", "join")}
_TURN = {"turn": ("Prepare to leave", "release")}
_LEAVE = {
    "leaving": ("Leave the cluster", "leave_for_good"),
    "inventory": ("Remove from the inventory", "leave_inventory"),
}
_WIPE = {"live": ("Boot the live system", "boot_live"), "erase": ("Erase the disks", "erase")}
PHASES = {
    "rebuild": _TURN | _INSTALL | _JOIN,
    "rejoin": _JOIN,
    "decommission": _TURN | _LEAVE | _WIPE,
    "wipe": _WIPE,
    "profile": {"ready": ("Apply the profile", "profile")},
}
"""The phases of each kind at that time, each with its title and its main step."""

Start = tuple[str | None, int | None]
"""When a phase began, and the line of the log that says so."""
Step = tuple[str, str, str, str | None, int | None, str | None, str]
"""Its name, title, phase, start, line, outcome and detail."""


def migrate(db: Connection, first_schema: int) -> None:
    db.execute("ALTER TABLE operations ADD COLUMN can_resume INTEGER NOT NULL DEFAULT 1")
    # 0.9.0 and 0.10.0 have continued older operations. Such a rebuild removes its node before the installer.
    old = db.execute(
        """SELECT * FROM operations WHERE outcome IS NULL AND (? OR id NOT IN (SELECT operation_id FROM steps)
               OR (SELECT position FROM steps WHERE operation_id = id AND name = 'leave_offline')
                < (SELECT position FROM steps WHERE operation_id = id AND name = 'start_installer')
                  AND kind = 'rebuild')""",
        (first_schema < SCHEMA_OF_0_9,),
    )
    for operation in old.fetchall():
        _pause(db, operation)
    query = "SELECT * FROM operations WHERE id NOT IN (SELECT operation_id FROM steps)"
    for operation in db.execute(query).fetchall():
        db.executemany(
            """INSERT INTO steps (operation_id, position, planned, name, title, phase, started_at, line,
                                  outcome, detail) VALUES (?, ?, 1, ?, ?, ?, ?, ?, ?, ?)""",
            [(operation["id"], position, *step) for position, step in enumerate(_steps(db, operation))],
        )


def _pause(db: Connection, operation: Row) -> None:
    db.execute("UPDATE operations SET can_resume = 0, paused = ? WHERE id = ?", (PAUSED, operation["id"]))
    db.execute("UPDATE hosts SET armed_until = NULL WHERE id = ?", (operation["host_id"],))
    db.execute(
        """INSERT INTO activity (at, event, level, message, host_id, hostname, operation_id)
           VALUES (?, 'operation.paused', 'warning', ?, ?, ?, ?)""",
        (
            clock.now().isoformat(timespec="milliseconds"),
            f"paused: {PAUSED}. Cancel the operation. The host's page then lists what is left to do",
            *(operation[column] for column in ("host_id", "hostname", "id")),
        ),
    )


def _steps(db: Connection, operation: Row) -> Iterator[Step]:
    """Yield a step for each phase of the operation, with the progress that its log shows."""
    departure = db.execute("SELECT * FROM departures WHERE operation_id = ?", (operation["id"],)).fetchone()
    wipe = db.execute("SELECT record FROM wipes WHERE operation_id = ?", (operation["id"],)).fetchone()
    lacking = {*(() if departure else ("turn", "leaving")), *(() if wipe else _WIPE)}
    phases = {key: phase for key, phase in PHASES.get(operation["kind"], {}).items() if key not in lacking}
    starts = _starts(db, operation, wipe)
    ending = operation["outcome"] or operation["ending"]
    last = max((place for place, key in enumerate(phases) if key in starts), default=0)
    for place, (key, (title, name)) in enumerate(phases.items()):
        at, line = starts.get(key, (None if place else operation["started_at"], None))
        outcome = "done" if place < last or ending == "done" else ending if place == last else None
        if operation["outcome"] is not None:  # Other names keep provd from taking a guess for a fact.
            yield f"phase_{key}", title, key, at, line, outcome, ""
            yield from _profile_steps(db, operation, key) if outcome else ()
        elif name == "join":
            yield name, title, key, at, line, "done" if _has_joined(db, operation) else outcome, ""
            yield "remove_key", "Remove the temporary SSH key", key, None, None, None, ""
        else:
            yield name, title, key, at, line, outcome, ""


def _starts(db: Connection, operation: Row, wipe: Row | None) -> dict[str, Start]:
    """Return the start of each phase that the operation's log or its wipe shows."""
    lines = db.execute(
        """SELECT CASE event WHEN 'cluster.released' THEN 'leaving' WHEN 'cluster.left' THEN 'inventory'
                             ELSE after END, at, id
             FROM activity WHERE operation_id = ?
              AND (event IN ('cluster.released', 'cluster.left') OR before IS NOT after AND after != 'ready')
            ORDER BY id""",
        (operation["id"],),
    )
    starts: dict[str, Start] = {phase: (at, line) for phase, at, line in lines}
    record = json.loads(wipe["record"]) if wipe else {}
    times = {"live": record.get("offered_at"), "erase": record.get("ordered_at")}
    return starts | {phase: (at, None) for phase, at in times.items() if at}


def _has_joined(db: Connection, operation: Row) -> bool:
    query = """SELECT 1 FROM activity
                WHERE operation_id = ? AND event IN ('join.verified', 'cluster.created', 'key.removed')"""
    return db.execute(query, (operation["id"],)).fetchone() is not None


def _profile_steps(db: Connection, operation: Row, phase: str) -> Iterator[Step]:
    query = "SELECT * FROM profile_steps WHERE operation_id = ? AND state = ? ORDER BY rowid"
    for row in db.execute(query, (operation["id"], phase)).fetchall():
        yield f"phase_{phase}_{row['title']}", row["title"], phase, None, None, row["outcome"], row["detail"]
