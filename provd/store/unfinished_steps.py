"""What operations have left behind on hosts, by the name of the step that resolves it.

A step saves a leftover before it changes anything, so that no crash can lose it.
"""

from collections.abc import Iterable, Mapping

from provd.domain.hosts import HostId, OperationId
from provd.domain.steps import UnfinishedStep
from provd.store.database import Db
from provd.store.updates import version_lags

RETURN_GUESTS = "return_guests"
RESUME_REPLICATION = "resume_replication"
START_AGAIN = "start_again"
RETURN_TO_HA = "return_to_ha"
BRING_BACK = "bring_back_guests"
SETTLE_RESCUE = "settle_rescue"
ARM_HA = "arm_ha"
START_GUESTS = "start_guests"
MATCH_VERSIONS = "match_versions"
_SET_ASIDE = "replication_"

_OWED = {
    START_GUESTS: "These guests still have to start",
    START_AGAIN: "These guests were shut down for its restart",
    RETURN_TO_HA: "HA ignores these services",
}


def put(db: Db, host_id: HostId, step: str, message: str) -> None:
    db.execute(
        """INSERT INTO leftovers (host_id, step, message) VALUES (?, ?, ?)
           ON CONFLICT DO UPDATE SET message = excluded.message""",
        (host_id, step, message),
    )


def put_failure(
    db: Db, host_id: HostId, step: str, failure: str, failed_in: OperationId | None = None
) -> None:
    db.execute(
        """INSERT INTO leftovers (host_id, step, failure, failed_in) VALUES (?, ?, ?, ?)
           ON CONFLICT DO UPDATE SET failure = excluded.failure, failed_in = excluded.failed_in""",
        (host_id, step, failure, failed_in),
    )


def failed_in(db: Db, operation_id: OperationId) -> frozenset[str]:
    """The steps whose leftovers have the error that they ended with in this operation."""
    rows = db.execute("SELECT step FROM leftovers WHERE failed_in = ?", (operation_id,))
    return frozenset(row["step"] for row in rows)


def hosts_failed_at(db: Db, step: str) -> list[HostId]:
    """Without those whose operation has ended before that step."""
    rows = db.execute("SELECT host_id FROM leftovers WHERE step = ? AND failed_in NOT NULL", (step,))
    return [HostId(row["host_id"]) for row in rows]


def dismiss(db: Db, host_id: HostId, step: str) -> None:
    """The owner accepts things as they are."""
    if step == MATCH_VERSIONS:
        version_lags.accept(db, host_id)
    resolve(db, host_id, step)


def resolve(db: Db, host_id: HostId, step: str) -> None:
    db.execute("DELETE FROM leftovers WHERE host_id = ? AND step = ?", (host_id, step))
    db.execute("DELETE FROM owed_guests WHERE host_id = ? AND step = ?", (host_id, step))
    if step == RETURN_GUESTS:
        db.execute("DELETE FROM guests_away WHERE host_id = ?", (host_id,))
    if step == BRING_BACK:
        db.execute("DELETE FROM sitters WHERE host_id = ?", (host_id,))
    if step == RESUME_REPLICATION:
        db.execute("DELETE FROM suspended_jobs WHERE host_id = ?", (host_id,))


def of(db: Db, host_id: HostId) -> list[UnfinishedStep]:
    rows = db.execute("SELECT * FROM leftovers WHERE host_id = ? ORDER BY rowid", (host_id,))
    return [
        UnfinishedStep(step=row["step"], message=f"{row['message']} {row['failure']}".strip()) for row in rows
    ]


def steps(db: Db, host_id: HostId) -> frozenset[str]:
    return frozenset(one.step for one in of(db, host_id))


def hosts(db: Db) -> frozenset[HostId]:
    return frozenset(HostId(row["host_id"]) for row in db.execute("SELECT host_id FROM leftovers"))


def put_guest(db: Db, host_id: HostId, vmid: int, node: str, *, may_restart: bool) -> None:
    """A guest of the host is on `node`. Empty: its migration has not ended."""
    db.execute("INSERT OR REPLACE INTO guests_away VALUES (?, ?, ?, ?)", (host_id, vmid, node, may_restart))
    _describe_guests(db, host_id)


def home_of(db: Db, vmid: int) -> HostId | None:
    """The host to which a guest has to return. None: provd has not moved it away."""
    row = db.execute("SELECT host_id FROM guests_away WHERE vmid = ?", (vmid,)).fetchone()
    return HostId(row["host_id"]) if row is not None else None


def guests_in_transit(db: Db) -> frozenset[int]:
    """Those whose migration has not ended."""
    return frozenset(row["vmid"] for row in db.execute("SELECT vmid FROM guests_away WHERE node = ''"))


def forget_guest(db: Db, host_id: HostId, vmid: int) -> None:
    db.execute("DELETE FROM guests_away WHERE host_id = ? AND vmid = ?", (host_id, vmid))
    _describe_guests(db, host_id)


def guests(db: Db, host_id: HostId) -> Mapping[int, bool]:
    """Those that provd has moved away from the host, and whether each may restart to move."""
    rows = db.execute("SELECT * FROM guests_away WHERE host_id = ?", (host_id,))
    return {row["vmid"]: bool(row["may_restart"]) for row in rows}


def put_jobs(db: Db, host_id: HostId, suspended: Iterable[str]) -> None:
    """These replication jobs to the host are about to be disabled."""
    db.executemany(
        "INSERT OR IGNORE INTO suspended_jobs VALUES (?, ?)", [(host_id, job) for job in suspended]
    )
    names = ", ".join(jobs(db, host_id))
    put(
        db, host_id, RESUME_REPLICATION, f"Replication to it is suspended, so replicas are outdated: {names}."
    )


def jobs(db: Db, host_id: HostId) -> list[str]:
    rows = db.execute("SELECT job FROM suspended_jobs WHERE host_id = ? ORDER BY job", (host_id,))
    return [row["job"] for row in rows]


def suspended_jobs(db: Db) -> frozenset[str]:
    return frozenset(row["job"] for row in db.execute("SELECT job FROM suspended_jobs"))


def paused_replication_step(vmid: int) -> str:
    """Return the name for the paused replication of a guest. No step has it: see `ReplicationGuard`."""
    return f"{_SET_ASIDE}{vmid}"


def is_paused_replication(step: str) -> bool:
    return step.startswith(_SET_ASIDE)


def list_paused_replication(
    db: Db, host_id: HostId, vmid: int, disabled: Iterable[str], message: str
) -> None:
    """List these jobs as paused. The end of a maintenance no longer enables them."""
    put(db, host_id, paused_replication_step(vmid), message)
    db.executemany("DELETE FROM suspended_jobs WHERE job = ?", [(job,) for job in disabled])


def guests_with_paused_replication(db: Db) -> frozenset[tuple[str, int]]:
    """Each with the name of the host that has the leftover."""
    query = "SELECT hostname, step FROM leftovers JOIN hosts ON hosts.id = host_id WHERE step GLOB ?"
    rows = db.execute(query, (f"{_SET_ASIDE}[0-9]*",))
    return frozenset((row["hostname"], int(row["step"].removeprefix(_SET_ASIDE))) for row in rows)


def mark_guests_unfinished(db: Db, host_id: HostId, step: str, names: Iterable[str]) -> None:
    """`step` is `START_AGAIN` or `START_GUESTS` with IDs, or `RETURN_TO_HA` with services."""
    db.executemany(
        "INSERT OR IGNORE INTO owed_guests VALUES (?, ?, ?)", [(host_id, step, one) for one in names]
    )
    if owed := ", ".join(unfinished_guests(db, host_id, step)):
        put(db, host_id, step, f"{_OWED[step]}: {owed}.")


def mark_only_unfinished(db: Db, host_id: HostId, step: str, vmids: Iterable[int]) -> None:
    """These guests replace those that `step` had to start."""
    resolve(db, host_id, step)
    mark_guests_unfinished(db, host_id, step, map(str, vmids))


def unfinished_guests(db: Db, host_id: HostId, step: str) -> list[str]:
    query = "SELECT name FROM owed_guests WHERE host_id = ? AND step = ? ORDER BY CAST(name AS INT), name"
    return [row["name"] for row in db.execute(query, (host_id, step))]


def _describe_guests(db: Db, host_id: HostId) -> None:
    places = ", ".join(
        f"{row['vmid']} on {row['node']}" if row["node"] else f"possibly {row['vmid']}"
        for row in db.execute("SELECT * FROM guests_away WHERE host_id = ? ORDER BY vmid", (host_id,))
    )
    if places:
        put(db, host_id, RETURN_GUESTS, f"Its guests are on other nodes: {places}.")
    else:
        resolve(db, host_id, RETURN_GUESTS)
