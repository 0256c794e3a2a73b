"""The test installations. A row outlives the host of its virtual machine, and the machine itself."""

import sqlite3
from datetime import datetime

from provd.domain.errors import NotFound
from provd.domain.hosts import HostId, Mac, OperationId
from provd.domain.provisioning.selftest import Proof, Selftest, SelftestRecord
from provd.store.database import Db, timestamp
from provd.store.json_columns import from_json, to_json
from provd.store.rows import from_row


def put(db: Db, operation_id: OperationId, test: Selftest) -> None:
    db.execute(
        """INSERT INTO selftests (operation_id, test, mac) VALUES (?, ?, ?)
           ON CONFLICT (operation_id) DO UPDATE SET test = excluded.test""",
        (operation_id, to_json(test), str(test.vm.mac)),
    )


def get(db: Db, operation_id: OperationId) -> SelftestRecord:
    row = db.execute("SELECT * FROM selftests WHERE operation_id = ?", (operation_id,)).fetchone()
    if row is None:
        raise NotFound(f"operation {operation_id} is no test installation")
    return _record(row)


def of_machine(db: Db, mac: Mac) -> SelftestRecord | None:
    """Return the test installation whose virtual machine has this MAC, or None."""
    row = db.execute("SELECT * FROM selftests WHERE mac = ?", (str(mac),)).fetchone()
    return _record(row) if row is not None else None


def running_on(db: Db, host_id: HostId) -> OperationId | None:
    """Return the test installation whose virtual machine this host is, or None."""
    query = "SELECT operation_id FROM selftests JOIN hosts USING (mac) WHERE id = ?"
    row = db.execute(query, (host_id,)).fetchone()
    return OperationId(row[0]) if row is not None else None


def latest(db: Db, limit: int) -> list[SelftestRecord]:
    """Return the latest `limit` tests, and older ones whose machine exists, newest first."""
    rows = db.execute(
        """SELECT * FROM selftests
            WHERE NOT is_gone OR operation_id IN (SELECT operation_id FROM selftests ORDER BY 1 DESC LIMIT ?)
            ORDER BY operation_id DESC""",
        (limit,),
    )
    return [_record(row) for row in rows]


def left_over(db: Db) -> list[SelftestRecord]:
    """Return the tests whose operation has ended, and whose virtual machine may still exist."""
    rows = db.execute(
        """SELECT selftests.* FROM selftests JOIN operations ON id = operation_id
            WHERE NOT is_gone AND outcome IS NOT NULL ORDER BY id"""
    )
    return [_record(row) for row in rows]


def set_proof(db: Db, operation_id: OperationId, proof: Proof) -> None:
    db.execute("UPDATE selftests SET proof = ? WHERE operation_id = ?", (to_json(proof), operation_id))


def keep(db: Db, operation_id: OperationId, until: datetime) -> None:
    """Record until when the test's virtual machine is kept."""
    query = "UPDATE selftests SET keep_until = ? WHERE operation_id = ?"
    db.execute(query, (timestamp(until), operation_id))


def set_ended(db: Db, operation_id: OperationId) -> None:
    """Record that the virtual machine stopped, crashed or was destroyed during the test."""
    db.execute("UPDATE selftests SET has_ended = 1 WHERE operation_id = ?", (operation_id,))


def set_cleanup_result(db: Db, operation_id: OperationId, *, is_gone: bool, note: str) -> None:
    """Record whether the test's virtual machine is gone, or why not, and clear `keep_until`."""
    query = "UPDATE selftests SET is_gone = ?, note = ?, keep_until = NULL WHERE operation_id = ?"
    db.execute(query, (is_gone, note, operation_id))


def _record(row: sqlite3.Row) -> SelftestRecord:
    return from_row(
        row,
        SelftestRecord,
        test=from_json(row["test"], Selftest),
        proof=from_json(row["proof"], Proof) if row["proof"] else None,
    )
