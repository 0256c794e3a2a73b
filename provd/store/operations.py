"""The operations, with their temporary secrets: SSH key, machine token and answer file.

Triggers in the schema lock the host when an operation is inserted. When its outcome is written, they release
the lock and delete the secrets.
"""

import json
import sqlite3
from collections.abc import Collection, Iterable
from datetime import datetime
from functools import lru_cache
from itertools import pairwise

from attrs import asdict, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import Conflict, NotFound, Reason
from provd.domain.hosts import Host, HostId, Mac, OperationId
from provd.domain.lifecycle import ALL_STATES, State
from provd.domain.operations import BY_PROVD, UNEXPLAINED, Kind, Operation, Outcome, UnfinishedStep
from provd.store import hosts
from provd.store.database import ROWS_KNOWN, Db, now, parse_timestamp, timestamp
from provd.store.rows import from_row

DURATION_BOUNDS = (60, 300, 600, 900, 1200, 1800, 2700, 3600, 7200)
"""The upper bounds of the buckets of `durations`, in seconds."""

_COLUMNS = (
    "id, host_id, hostname, kind, started_by, started_at, paused, ending, outcome, cause, evidence, advice, "
    "finished_at, test_minutes, is_first_installation, unfinished_steps, can_resume"
)
_OPERATION = f"SELECT {_COLUMNS} FROM operations"


@frozen(kw_only=True)
class SealedKey:
    """A temporary SSH key, with its private half encrypted."""

    public_line: str
    sealed: bytes


@frozen(kw_only=True)
class ServedAnswer:
    """A sent answer file. The same machine may request it again for a short time."""

    sealed: bytes
    at: datetime
    address: str
    machine: str
    """The digest of the machine that got it."""
    times: int


def open_(
    db: Db,
    host: Host,
    kind: Kind,
    started_by: str,
    at: datetime,
    test_minutes: int = 0,
    *,
    is_first_installation: bool = False,
) -> Operation:
    """Start an operation and lock its host. Raises `Conflict` with the operation that holds the lock."""
    if (who := busy(db, host)) is not None:
        raise Conflict(who)
    cursor = db.execute(
        """INSERT INTO operations
                  (host_id, hostname, kind, started_by, started_at, test_minutes, is_first_installation)
           VALUES (?, ?, ?, ?, ?, ?, ?)""",
        (host.id, host.hostname, kind, started_by, timestamp(at), test_minutes, is_first_installation),
    )
    return get(db, OperationId(cursor.lastrowid or 0))


def busy(db: Db, host: Host) -> str | None:
    """Return a message that names the host's running operation, or None if it has none."""
    holder = active_on(db, host.id)
    if holder is None:
        return None
    if holder.paused and holder.can_resume:
        return (
            f"{host.hostname} is busy: {holder.noun} {holder.id} is paused. Go on with "
            f"`provd operation resume {holder.id}`, or cancel it"
        )
    return (
        f"{host.hostname} is busy: {holder.noun} {holder.id} has been running since "
        f"{holder.started_at:%Y-%m-%d %H:%M:%S} UTC. Wait for it or cancel it first"
    )


def decide(db: Db, operation: Operation, outcome: Outcome, reason: Reason = UNEXPLAINED) -> Operation:
    """Save the outcome before the operation ends. Only the first call counts.

    With `DONE`, `reason` is the result if the remaining steps fail or are cancelled.
    A host whose operation has failed gets no installer any more. A cancellation also ends a pause.
    """
    db.execute(
        """UPDATE operations SET ending = ?, cause = ?, evidence = ?, advice = ?, paused = ''
            WHERE id = ? AND ending IS NULL""",
        (outcome, reason.cause, json.dumps(reason.evidence), json.dumps(reason.advice), operation.id),
    )
    decided = get(db, operation.id)
    if decided.cleaning_up and decided.host_id is not None:
        hosts.disarm(db, decided.host_id)
    return decided


def close(db: Db, operation_id: OperationId, outcome: Outcome, reason: Reason, at: datetime) -> None:
    """Write the outcome of an active operation. That frees its lock and deletes its secrets at once."""
    db.execute(
        """UPDATE operations SET outcome = ?, cause = ?, evidence = ?, advice = ?, finished_at = ?
            WHERE id = ? AND outcome IS NULL""",
        (
            outcome,
            reason.cause,
            json.dumps(reason.evidence),
            json.dumps(reason.advice),
            timestamp(at),
            operation_id,
        ),
    )


def set_unfinished_steps(db: Db, operation_id: OperationId, left: Iterable[UnfinishedStep]) -> None:
    """Record what an operation leaves unfinished at its end."""
    text = json.dumps([asdict(step) for step in left])
    db.execute("UPDATE operations SET unfinished_steps = ? WHERE id = ?", (text, operation_id))


def pause_active(db: Db, reason: str, states: Collection[State] = ALL_STATES) -> list[Operation]:
    """Pause the active operations of all hosts in these states, and disarm those hosts.

    Return the operations that were not paused before.
    """
    paused = [
        operation
        for operation in active(db)
        if not operation.paused
        and (operation.host_id is None or hosts.get(db, operation.host_id).state in states)
    ]
    for operation in paused:
        db.execute("UPDATE operations SET paused = ? WHERE id = ?", (reason, operation.id))
        if operation.host_id is not None:
            hosts.disarm(db, operation.host_id)
    return paused


def pause_note(operation: Operation, reason: str) -> NewActivity:
    """Return the activity row that tells the operator why an operation is paused."""
    return NewActivity(
        event=Event.OPERATION_PAUSED,
        message=f"paused: {reason}. Check the host, then resume or cancel the operation",
        level=Level.WARNING,
        host_id=operation.host_id,
        operation_id=operation.id,
    )


def resume(db: Db, operation_id: OperationId) -> Operation:
    """End the pause of an operation, and return it. Raises `Conflict` if it is not paused, or too old."""
    operation = get(db, operation_id)
    if not operation.active or not operation.paused:
        raise Conflict(f"operation {operation_id} is not paused")
    if not operation.can_resume:
        raise Conflict(
            f"Operation {operation_id} can only be cancelled: {operation.paused}.",
            advice=[f"Run `provd operation cancel {operation_id}`, and see what is left."],
        )
    db.execute("UPDATE operations SET paused = '' WHERE id = ?", (operation_id,))
    return get(db, operation_id)


def get(db: Db, operation_id: OperationId) -> Operation:
    row = db.execute(f"{_OPERATION} WHERE id = ?", (operation_id,)).fetchone()
    if row is None:
        raise NotFound(f"operation {operation_id} not found")
    return _operation_from_row(row)


def several(db: Db, ids: Iterable[OperationId]) -> list[Operation]:
    """Return the existing operations among `ids`."""
    query = f"{_OPERATION} WHERE id IN (SELECT value FROM json_each(?))"
    return [_operation_from_row(row) for row in db.execute(query, (json.dumps(list(ids)),))]


def active_on(db: Db, host_id: HostId) -> Operation | None:
    """Return the host's operation that has no outcome yet, or None."""
    row = db.execute(f"{_OPERATION} WHERE host_id = ? AND outcome IS NULL", (host_id,)).fetchone()
    return _operation_from_row(row) if row is not None else None


def active(db: Db) -> list[Operation]:
    """Return all operations that have no outcome yet, oldest first."""
    # "+id" makes SQLite use the index. Otherwise it reads the whole table.
    return [
        _operation_from_row(row) for row in db.execute(f"{_OPERATION} WHERE outcome IS NULL ORDER BY +id")
    ]


def has_ended_since(db: Db, moment: datetime, hostname: str | None = None) -> bool:
    """Whether an operation, or one of this host, has ended between that moment and now."""
    query = "SELECT 1 FROM operations WHERE finished_at BETWEEN ? AND ? AND hostname = coalesce(?, hostname)"
    return db.execute(query, (timestamp(moment), timestamp(now()), hostname)).fetchone() is not None


def latest(db: Db, limit: int, *, host_id: HostId | None = None) -> list[Operation]:
    """Return the latest `limit` operations, newest first, optionally of one host."""
    if host_id is None:
        rows = db.execute(f"{_OPERATION} ORDER BY id DESC LIMIT ?", (limit,))
    else:
        rows = db.execute(f"{_OPERATION} WHERE host_id = ? ORDER BY id DESC LIMIT ?", (host_id, limit))
    return [_operation_from_row(row) for row in rows]


def before(db: Db, limit: int, operation_id: OperationId) -> list[Operation]:
    """Return the `limit` operations that precede this one, newest first."""
    rows = db.execute(f"{_OPERATION} WHERE id < ? ORDER BY id DESC LIMIT ?", (operation_id, limit))
    return [_operation_from_row(row) for row in rows]


def later_on_host(db: Db, operation: Operation) -> list[Operation]:
    """Return the operations that have followed this one on its host, oldest first."""
    query = f"{_OPERATION} WHERE host_id = ? AND id > ? ORDER BY id"
    return [_operation_from_row(row) for row in db.execute(query, (operation.host_id, operation.id))]


def latest_that_count(db: Db, limit: int, host_id: HostId) -> list[Operation]:
    """Return a host's latest operations like `latest`, without those of the owner that never reached it.

    A repair or a profile that has ended before its login has changed nothing.
    """
    rows = db.execute(
        f"""{_OPERATION} WHERE host_id = ?
               AND NOT (kind IN ('repair', 'profile') AND outcome IS NOT NULL AND started_by != ? AND EXISTS
                        (SELECT 1 FROM steps WHERE operation_id = operations.id AND name = 'log_in'
                                               AND steps.outcome IS NOT 'done'))
             ORDER BY id DESC LIMIT ?""",
        (host_id, BY_PROVD, limit),
    )
    return [_operation_from_row(row) for row in rows]


def installed_hosts(db: Db) -> set[str]:
    """Return the names of the hosts with a rebuild or a replacement that has succeeded."""
    rows = db.execute(
        """SELECT hosts.hostname FROM operations JOIN hosts ON hosts.id = host_id
            WHERE kind IN ('rebuild', 'rejoin', 'replacement') AND outcome = 'done'"""
    )
    return {row["hostname"] for row in rows}


def has_only_failed_installations(db: Db, host_id: HostId) -> bool:
    """Whether the host's first installation was tried, and no attempt or retry of its join has succeeded."""
    row = db.execute(
        """SELECT max(is_first_installation)
                  AND min((is_first_installation OR kind = 'rejoin') AND outcome IS NOT 'done')
             FROM operations WHERE host_id = ? AND kind IN ('rebuild', 'rejoin', 'replacement')""",
        (host_id,),
    ).fetchone()
    return bool(row[0])


def last_failed(db: Db) -> Operation | None:
    row = db.execute(f"{_OPERATION} WHERE outcome = 'failed' ORDER BY id DESC LIMIT 1").fetchone()
    return _operation_from_row(row) if row is not None else None


def latest_of_each(db: Db, limit: int, host_ids: Iterable[HostId]) -> dict[HostId, list[Operation]]:
    """Return the latest `limit` operations of each host, newest last."""
    wanted = json.dumps(list(host_ids))
    # A window function would read every operation of these hosts.
    rows = db.execute(
        f"""SELECT {_COLUMNS} FROM operations WHERE id IN
                   (SELECT one.id FROM json_each(?) AS host JOIN operations AS one ON one.id IN
                           (SELECT id FROM operations WHERE host_id = host.value ORDER BY id DESC LIMIT ?))
             ORDER BY id""",
        (wanted, limit),
    )
    by_host: dict[HostId, list[Operation]] = {}
    for row in rows:
        by_host.setdefault(HostId(row["host_id"]), []).append(_operation_from_row(row))
    return by_host


def done_among(db: Db, newest: int) -> tuple[int, int]:
    """Return the id of the latest operation, and how many of the `newest` operations have succeeded."""
    row = db.execute(
        """SELECT coalesce(max(id), 0) AS latest, count(CASE outcome WHEN 'done' THEN 1 END) AS done
             FROM (SELECT id, outcome FROM operations ORDER BY id DESC LIMIT ?)""",
        (newest,),
    ).fetchone()
    return row["latest"], row["done"]


def durations(db: Db) -> dict[tuple[Kind, Outcome], tuple[list[int], float]]:
    """Return a histogram of the durations of finished operations, for each kind and outcome.

    Each has the counts per bucket of `DURATION_BOUNDS`, one count for longer ones, and the total seconds.
    """
    columns = ", ".join(
        f"sum(seconds > {low} AND seconds <= {high})"
        for low, high in pairwise(["-9e999", *DURATION_BOUNDS, "9e999"])
    )
    rows = db.execute(
        f"""SELECT kind, outcome, total(seconds), {columns}
              FROM (SELECT kind, outcome,
                           (julianday(finished_at) - julianday(started_at)) * 86400 AS seconds
                      FROM operations WHERE outcome IS NOT NULL)
             GROUP BY kind, outcome"""
    )
    return {(Kind(kind), Outcome(outcome)): (counts, total) for kind, outcome, total, *counts in rows}


def locks(db: Db) -> dict[str, OperationId]:
    """Return the operation that holds each lock, by the name of the lock."""
    return {row["name"]: OperationId(row["operation_id"]) for row in db.execute("SELECT * FROM locks")}


def keep_key(db: Db, operation_id: OperationId, key: SealedKey) -> None:
    """Store the temporary SSH key of an operation, unless it has ended."""
    db.execute(
        "UPDATE operations SET public_key = ?, sealed_key = ? WHERE id = ? AND outcome IS NULL",
        (key.public_line, key.sealed, operation_id),
    )


def key(db: Db, operation_id: OperationId) -> SealedKey | None:
    """Return the operation's temporary SSH key, or None if it has none or has ended."""
    row = db.execute("SELECT public_key, sealed_key FROM operations WHERE id = ?", (operation_id,)).fetchone()
    if row is None or row["sealed_key"] is None:
        return None
    return SealedKey(public_line=row["public_key"], sealed=row["sealed_key"])


def keep_answer(
    db: Db,
    operation_id: OperationId,
    *,
    sealed: bytes,
    address: str,
    machine: str,
    management_mac: Mac,
    at: datetime,
) -> None:
    """Store the encrypted answer file that an active operation has sent, and who got it."""
    db.execute(
        """UPDATE operations
              SET sealed_answer = ?, answered_to = ?, management_mac = ?, answered_at = ?, answers_served = 1
            WHERE id = ? AND outcome IS NULL""",
        (sealed, f"{address} {machine}", str(management_mac), timestamp(at), operation_id),
    )


def management_mac(db: Db, operation_id: OperationId) -> Mac | None:
    """Return the MAC of the management NIC in the operation's answer file, or None before one is sent."""
    row = db.execute("SELECT management_mac FROM operations WHERE id = ?", (operation_id,)).fetchone()
    return Mac(row["management_mac"]) if row is not None and row["management_mac"] else None


def answer(db: Db, operation_id: OperationId) -> ServedAnswer | None:
    """Return the answer file that the operation has sent, or None if it has sent none or has ended."""
    row = db.execute(
        """SELECT sealed_answer, answered_at, answered_to, answers_served FROM operations
            WHERE id = ? AND sealed_answer IS NOT NULL""",
        (operation_id,),
    ).fetchone()
    if row is None:
        return None
    address, machine = row["answered_to"].split()
    return ServedAnswer(
        sealed=row["sealed_answer"],
        at=parse_timestamp(row["answered_at"]),
        address=address,
        machine=machine,
        times=row["answers_served"],
    )


def has_installed_since(db: Db, host_id: HostId, first: OperationId) -> bool:
    """Whether an installer on the host has got its answer file in operation `first` or a later one."""
    query = "SELECT 1 FROM operations WHERE host_id = ? AND id >= ? AND answered_at IS NOT NULL"
    return db.execute(query, (host_id, first)).fetchone() is not None


def count_answer(db: Db, operation_id: OperationId) -> None:
    """Count that the operation's answer file was sent once more."""
    db.execute("UPDATE operations SET answers_served = answers_served + 1 WHERE id = ?", (operation_id,))


@lru_cache(maxsize=ROWS_KNOWN)
def _operation_from_row(row: sqlite3.Row) -> Operation:
    return from_row(
        row,
        Operation,
        outcome=Outcome(row["outcome"]) if row["outcome"] else None,
        reason=Reason(row["cause"], json.loads(row["evidence"]), json.loads(row["advice"])),
        ending=Outcome(row["ending"]) if row["ending"] else None,
        unfinished_steps=tuple(UnfinishedStep(**step) for step in json.loads(row["unfinished_steps"])),
    )


def set_image(db: Db, operation_id: OperationId, image_id: int) -> None:
    """Record the image that this operation installs, whatever becomes the default meanwhile."""
    db.execute("UPDATE operations SET image_id = ? WHERE id = ?", (image_id, operation_id))


def image_of(db: Db, operation_id: OperationId) -> int | None:
    """Return the id of the image that the operation installs, or None."""
    row = db.execute("SELECT image_id FROM operations WHERE id = ?", (operation_id,)).fetchone()
    return row["image_id"] if row is not None else None


def last_effective(db: Db, host_id: HostId) -> Operation | None:
    """Return the host's latest operation that is no rehearsal, which leaves a host as it was."""
    query = f"{_OPERATION} WHERE host_id = ? AND kind != ? ORDER BY id DESC LIMIT 1"
    row = db.execute(query, (host_id, Kind.REHEARSAL)).fetchone()
    return _operation_from_row(row) if row is not None else None


def last_kind(db: Db, host_id: HostId) -> Kind | None:
    """Return the kind of `last_effective`, or None if the host had no such operation."""
    last = last_effective(db, host_id)
    return last.kind if last is not None else None
