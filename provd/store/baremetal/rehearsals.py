"""What rehearsals have seen."""

from collections.abc import Callable
from datetime import datetime

from provd.domain.baremetal.rehearsal import Rehearsal
from provd.domain.errors import NotFound
from provd.domain.hosts import Host, OperationId
from provd.store import hosts, operations
from provd.store.database import Db, parse_optional_timestamp
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, rehearsal: Rehearsal) -> None:
    db.execute("INSERT OR REPLACE INTO rehearsals VALUES (?, ?)", (operation_id, to_json(rehearsal)))


def get(db: Db, operation_id: OperationId) -> Rehearsal:
    """Return the record of a rehearsal. Raises `NotFound` for any other operation."""
    row = db.execute("SELECT record FROM rehearsals WHERE operation_id = ?", (operation_id,)).fetchone()
    if row is None:
        raise NotFound(f"operation {operation_id} is no rehearsal")
    return from_json(row["record"], Rehearsal)


def advance(db: Db, operation_id: OperationId, change: Callable[[Rehearsal], Rehearsal]) -> None:
    """Change a running rehearsal unless it has its result. A result ends the offer of the installer."""
    before = get(db, operation_id)
    operation = operations.get(db, operation_id)
    if before.has_result or not operation.active or operation.host_id is None:
        return
    after = change(before)
    put(db, operation_id, after)
    if after.has_result:
        hosts.disarm(db, operation.host_id)


def installer_reached_at(db: Db, host: Host) -> datetime | None:
    """Return when the host's present machine last requested an answer file, to rehearse or to install."""
    [at] = db.execute(
        """SELECT max(at) FROM (
               SELECT json_extract(record, '$.asked_at') AS at
                 FROM rehearsals CROSS JOIN operations ON id = operation_id
                WHERE host_id = ? AND json_extract(record, '$.mac') = ?
               UNION ALL
               SELECT max(answered_at) FROM operations
                WHERE host_id = ? AND answered_at IS NOT NULL AND ?)""",
        (host.id, str(host.mac), host.id, hosts.has_network_booted(db, host.mac)),
    ).fetchone()
    return parse_optional_timestamp(at)
