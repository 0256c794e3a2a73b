"""The replication jobs that provd has to put back, by guest."""

import json

from attrs import asdict

from provd.domain.rescue.replication import PausedReplication
from provd.store.database import Db
from provd.store.machines.hardware import PARSER


def by_guest(db: Db) -> dict[int, PausedReplication]:
    rows = db.execute("SELECT * FROM paused_replication ORDER BY vmid")
    return {row["vmid"]: PARSER.structure(json.loads(row["record"]), PausedReplication) for row in rows}


def put(db: Db, paused: PausedReplication) -> None:
    query = "INSERT OR REPLACE INTO paused_replication VALUES (?, ?)"
    db.execute(query, (paused.vmid, json.dumps(asdict(paused))))


def forget(db: Db, vmid: int) -> None:
    db.execute("DELETE FROM paused_replication WHERE vmid = ?", (vmid,))
