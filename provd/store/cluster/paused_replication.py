"""The replication jobs that provd has to put back, by guest."""

from provd.domain.recovery.paused_replication import PausedReplication
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def by_guest(db: Db) -> dict[int, PausedReplication]:
    """Return the paused replication of each guest.

    Dismissing the unfinished step discards a copy of the guest's data, but not the jobs.
    """
    rows = db.execute("SELECT * FROM paused_replication ORDER BY vmid")
    return {row["vmid"]: from_json(row["record"], PausedReplication) for row in rows}


def replicas(db: Db) -> frozenset[tuple[str, int]]:
    """Return the target of each removed job in lower case, with its guest."""
    jobs = ((job, vmid) for vmid, paused in by_guest(db).items() for job in paused.jobs)
    return frozenset((job.target.lower(), vmid) for job, vmid in jobs if job.is_removed)


def put(db: Db, paused: PausedReplication) -> None:
    query = "INSERT OR REPLACE INTO paused_replication VALUES (?, ?)"
    db.execute(query, (paused.vmid, to_json(paused)))


def forget(db: Db, vmid: int) -> None:
    db.execute("DELETE FROM paused_replication WHERE vmid = ?", (vmid,))


def without_copy(db: Db) -> frozenset[tuple[str, int]]:
    """Return each host that only lists the paused jobs of a guest, with that guest."""
    return frozenset((paused.listed_by, vmid) for vmid, paused in by_guest(db).items() if paused.listed_by)
