"""Moves the temporary changes of each feature into the table of holds."""

import json
from collections.abc import Iterator
from sqlite3 import Connection
from typing import Any

_TABLE = """
CREATE TABLE holds (
    host_id           INTEGER NOT NULL,
    step              TEXT NOT NULL,                -- the unfinished step that lists it
    kind              TEXT NOT NULL,
    subject           TEXT NOT NULL,                -- 100, vm:100, or a node
    original          TEXT NOT NULL,
    operation_id      INTEGER,
    taken_in          TEXT NOT NULL DEFAULT '',     -- the step of that operation
    PRIMARY KEY (kind, subject, host_id, step),
    FOREIGN KEY (host_id, step) REFERENCES leftovers ON DELETE CASCADE ON UPDATE CASCADE
) STRICT"""

_STEP_KIND_SUBJECT_ORIGINAL = """
SELECT host_id, step, CASE step WHEN 'start_again' THEN 'stopped' ELSE 'not_started' END, name, 'running'
  FROM owed_guests WHERE step != 'return_to_ha'
UNION ALL
SELECT host_id, step, 'ha_ignored', name,
       iif((SELECT record ->> 'ran' FROM sitters
             WHERE host_id = owed_guests.host_id AND vmid = CAST(substr(name, 4) AS INT)) = 0,
           'stopped', 'started')
  FROM owed_guests WHERE step = 'return_to_ha'
UNION ALL
SELECT * FROM (SELECT host_id, 'bring_back_guests', 'final_backup', vmid, record FROM sitters ORDER BY rowid)
UNION ALL
SELECT host_id, 'resume_replication', 'job_suspended', job, 'enabled' FROM suspended_jobs
UNION ALL
SELECT host_id, 'return_guests', 'guest_away', vmid,
       json_object('node', node, 'may_restart', json(iif(may_restart, 'true', 'false')))
  FROM guests_away
UNION ALL
SELECT host_id, step, 'ha_disarmed', 'cluster', 'armed' FROM leftovers WHERE step = 'arm_ha'
UNION ALL
SELECT host_id, step, kinds.value,
       coalesce((SELECT name FROM cluster_members WHERE lower(name) = hostname), hostname), ''
  FROM leftovers JOIN hosts ON hosts.id = host_id
  JOIN json_each('{"end_maintenance": "maintenance", "end_noout": "noout", "start_ceph": "ceph_stopped",
                   "release_guests": "no_autostart", "return_old_system": "old_system_disabled"}') AS kinds
    ON kinds.key = step
"""

_TAKEN_IN = {
    "stopped": ("restart_member",),
    "not_started": ("start_guests",),
    "ha_ignored": ("leave_ha",),
    "final_backup": ("back_up_guests",),
    "job_suspended": ("suspend_replication",),
    "guest_away": ("move_guests",),
    "ha_disarmed": ("disarm_ha",),
    "maintenance": ("start_maintenance",),
    "noout": ("stop_ceph", "hold_ceph"),
    "ceph_stopped": ("stop_ceph",),
    "old_system_disabled": ("release", "save_cluster"),
    "option": ("back_up_guests", "return_rescued"),
    "storage_client_stopped": ("return_rescued",),
    "ha_ignored_for_return": ("return_rescued",),
}
"""The steps whose undo has released each kind."""

Row = tuple[int, str, str, object, str]
"""The host, step, kind, subject and original value of a hold."""


def migrate(db: Connection, _first_schema: int) -> None:
    db.execute(_TABLE)
    db.execute("CREATE INDEX holds_of_step ON holds (host_id, step)")
    rows = [*map(tuple, db.execute(_STEP_KIND_SUBJECT_ORIGINAL)), *_of_options(db), *_of_ways_back(db)]
    rows += _of_returns(db)
    listed = "INSERT OR IGNORE INTO leftovers (host_id, step, message) VALUES (?, ?, ?)"
    db.executemany(listed, [(row[0], row[1], "provd has not undone a temporary change.") for row in rows])
    db.executemany("INSERT OR IGNORE INTO holds VALUES (?, ?, ?, ?, ?, NULL, '')", rows)
    db.executemany(
        """UPDATE holds SET operation_id = running.id, taken_in = ?2
             FROM (SELECT id, host_id FROM operations JOIN steps ON operation_id = id
                    WHERE operations.outcome ISNULL AND name = ?2 AND steps.started_at NOTNULL) AS running
            WHERE kind = ?1 AND holds.host_id = running.host_id
              AND (step = 'return_old_system') = (kind = 'old_system_disabled')
              AND (kind != 'old_system_disabled'
                   OR running.id IN (SELECT record ->> 'operation_id' FROM ways_back))""",
        [(kind, step) for kind, steps in _TAKEN_IN.items() for step in steps],
    )
    db.execute("UPDATE ways_back SET record = json_remove(record, '$.running', '$.ignored')")
    db.execute("UPDATE rescued_guests SET record = json_remove(record, '$.owed')")
    for table in ("owed_guests", "sitters", "suspended_jobs", "guests_away", "temporary_options"):
        db.execute(f"DROP TABLE {table}")


def _of_options(db: Connection) -> Iterator[Row]:
    """Yield the temporary options. One whose step was dismissed is listed again, if possible on its node."""
    for vmid, key, name, value, original in db.execute("SELECT * FROM temporary_options").fetchall():
        step = f"options_{vmid}"
        [host_id] = db.execute(
            """SELECT coalesce(
                   (SELECT host_id FROM leftovers WHERE step = ?),
                   (SELECT id FROM hosts JOIN known_guests ON lower(node) = hostname WHERE vmid = ?),
                   (SELECT min(id) FROM hosts))""",
            (step, vmid),
        ).fetchone()
        if host_id is not None:
            _list(db, host_id, step, f"Guest {vmid} may still have {name}={value} in {key}.")
            option = {"key": key, "name": name, "value": value, "original": original}
            yield host_id, step, "option", f"{vmid} {key} {name}", json.dumps(option)


def _of_ways_back(db: Connection) -> Iterator[Row]:
    query = "SELECT host_id, record FROM ways_back WHERE record ->> 'state' != 'back'"
    for host_id, text in db.execute(query).fetchall():
        record = json.loads(text)
        backed_up = {vmid for (vmid,) in db.execute("SELECT vmid FROM sitters WHERE host_id = ?", (host_id,))}
        for vmid in sorted({*record.get("running", ())} - backed_up):
            yield host_id, "return_old_system", "stopped", vmid, "running"
        for sid in record.get("ignored", ()):
            yield host_id, "return_old_system", "ha_ignored", sid, "started"


def _of_returns(db: Connection) -> Iterator[Row]:
    """Yield what interrupted returns of rescued guests have suspended, and list it as unfinished."""
    for host_id, vmid, text in db.execute("SELECT host_id, vmid, record FROM rescued_guests").fetchall():
        record = json.loads(text)
        undo = record.get("owed") or {}
        step = f"finish_return_{vmid}"
        services, clients = undo.get("services", ()), undo.get("clients", ())
        sentences = [f"Guest {client} may be off." for client in clients]
        sentences += [f"HA ignores {sid}." for sid, _ in services]
        if sentences:
            _list(db, host_id, step, " ".join(sentences))
        yield from ((host_id, step, "storage_client_stopped", client, "running") for client in clients)
        yield from ((host_id, step, "ha_ignored_for_return", sid, state) for sid, state in services)
        if undo.get("job"):
            pause_removed_job(db, host_id, record)


def pause_removed_job(db: Connection, host_id: int, guest: dict[str, Any]) -> None:
    """Add a replication job that a return of 0.7.0 has removed to those that provd puts back."""
    vmid = guest["vmid"]
    job = guest["owed"]["job"]
    step = f"replication_{vmid}"
    [home] = db.execute(
        """SELECT coalesce((SELECT name FROM cluster_members WHERE lower(name) = hostname), hostname)
             FROM hosts WHERE id = ?""",
        (host_id,),
    ).fetchone()
    listed = db.execute("SELECT 1 FROM leftovers WHERE host_id = ? AND step = ?", (host_id, step)).fetchone()
    row = db.execute("SELECT record FROM paused_replication WHERE vmid = ?", (vmid,)).fetchone()
    new = {"vmid": vmid, "settings": guest["settings"], "lacks_disabled_jobs": bool(listed)}
    paused = json.loads(row[0]) if row else new
    paused["nodes"] = sorted({*paused.get("nodes", ()), home, guest.get("comes_from", "")} - {""})
    removed = {"id": job["next_id"], "target": home, "was_enabled": bool(listed), "is_removed": True}
    others = [other for other in paused.get("jobs", ()) if other["id"] != removed["id"]]
    paused["jobs"] = [*others, removed | {"options": job.get("options", [])}]
    db.execute("INSERT OR REPLACE INTO paused_replication VALUES (?, ?)", (vmid, json.dumps(paused)))
    _list(db, host_id, step, f"The replication job {job['id']} is removed. provd puts it back.")


def _list(db: Connection, host_id: int, step: str, message: str) -> None:
    query = "INSERT OR IGNORE INTO leftovers (host_id, step, message) VALUES (?, ?, ?)"
    db.execute(query, (host_id, step, message))
