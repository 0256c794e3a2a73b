"""The guests whose old data on a host the owner does not want. That choice holds for one outage."""

from collections.abc import Iterable

from provd.domain.hosts import HostId
from provd.store.database import Db


def everyone(db: Db) -> frozenset[tuple[str, int]]:
    """Return the name of the host and the ID of the guest of each choice."""
    rows = db.execute("SELECT hostname, vmid FROM discarded_old_data JOIN hosts ON hosts.id = host_id")
    return frozenset((row["hostname"], row["vmid"]) for row in rows)


def add(db: Db, host_id: HostId, vmids: Iterable[int]) -> None:
    rows = [(host_id, vmid) for vmid in vmids]
    db.executemany("INSERT OR IGNORE INTO discarded_old_data VALUES (?, ?)", rows)


def forget(db: Db, host_id: HostId, vmids: Iterable[int]) -> None:
    rows = [(host_id, vmid) for vmid in vmids]
    db.executemany("DELETE FROM discarded_old_data WHERE host_id = ? AND vmid = ?", rows)
