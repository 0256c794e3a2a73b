"""The manually installed systems that operations use instead of installing one."""

import json

from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import BUILDS
from provd.domain.provisioning.manual_install import ManualInstall
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, system: ManualInstall) -> None:
    query = "INSERT INTO hand_installed (operation_id, system) VALUES (?, ?)"
    db.execute(query, (operation_id, to_json(system)))


def of(db: Db, operation_id: OperationId) -> ManualInstall | None:
    """Return the manual installation that the operation uses, or None."""
    row = db.execute("SELECT system FROM hand_installed WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["system"], ManualInstall) if row else None


def last(db: Db, host_id: HostId) -> ManualInstall | None:
    """Return the host's latest manual installation, or None. A retry continues with it."""
    query = "SELECT max(id) FROM hand_installed JOIN operations ON id = operation_id WHERE host_id = ?"
    return of(db, db.execute(query, (host_id,)).fetchone()[0])


def unfinished(db: Db, host_id: HostId) -> frozenset[str]:
    """Return the machine IDs of the manual installations tried since the host last got a system."""
    rows = db.execute(
        """SELECT json_extract(system, '$.machine_id')
             FROM hand_installed JOIN operations ON id = operation_id
            WHERE host_id = ?1 AND id > (SELECT coalesce(max(id), 0) FROM operations
                  WHERE host_id = ?1 AND outcome = 'done' AND kind IN (SELECT value FROM json_each(?2)))""",
        (host_id, json.dumps(sorted(BUILDS))),
    )
    return frozenset(row[0] for row in rows)
