"""What operations have left unfinished on hosts, by the name of the step that resolves it.

A step saves an unfinished step before it changes anything, so that no crash can lose it.
"""

from collections.abc import Iterable, Mapping
from functools import partial

from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import UnfinishedStep
from provd.store.database import Db
from provd.store.guests import known_guests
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
RETURN_OLD_SYSTEM = "return_old_system"
RELEASE_GUESTS = "release_guests"
_REPLICATION_PREFIX = "replication_"
_ACTIVE_OPERATION = "(SELECT id FROM operations WHERE host_id = ?1 AND outcome IS NULL)"

GUESTS_AWAY = "Its guests are on other nodes"
"""How the message of `RETURN_GUESTS` begins."""
_GUEST_MESSAGES = {
    START_GUESTS: "These guests still have to start",
    START_AGAIN: "These guests were shut down for its reboot",
    RETURN_TO_HA: "HA ignores these services",
}


def put(db: Db, host_id: HostId, step: str, message: str) -> None:
    """Record an unfinished step of a host, or replace its message."""
    db.execute(
        f"""INSERT INTO leftovers (host_id, step, message, listed_in) VALUES (?1, ?2, ?3, {_ACTIVE_OPERATION})
            ON CONFLICT DO UPDATE SET message = excluded.message, listed_in = excluded.listed_in""",
        (host_id, step, message),
    )


def put_failure(
    db: Db, host_id: HostId, step: str, failure: str, failed_in: OperationId | None = None
) -> None:
    """Record the error of an unfinished step, and the operation in which it failed. Its message stays."""
    db.execute(
        f"""INSERT INTO leftovers (host_id, step, failure, failed_in, listed_in)
            VALUES (?1, ?2, ?3, ?4, {_ACTIVE_OPERATION})
            ON CONFLICT DO UPDATE
            SET failure = excluded.failure, failed_in = excluded.failed_in, listed_in = excluded.listed_in""",
        (host_id, step, failure, failed_in),
    )


def failed_in(db: Db, operation_id: OperationId) -> frozenset[str]:
    """Return the names of the unfinished steps whose recorded error is from this operation."""
    rows = db.execute("SELECT step FROM leftovers WHERE failed_in = ?", (operation_id,))
    return frozenset(row["step"] for row in rows)


def listed_in(db: Db, operation_id: OperationId) -> frozenset[str]:
    """Return the names of the unfinished steps that were last recorded during this operation."""
    rows = db.execute("SELECT step FROM leftovers WHERE listed_in = ?", (operation_id,))
    return frozenset(row["step"] for row in rows)


def hosts_failed_at(db: Db, step: str) -> list[HostId]:
    """Return the hosts on which this step has run and failed, and is still unfinished.

    Those whose operation ended before the step are left out.
    """
    rows = db.execute("SELECT host_id FROM leftovers WHERE step = ? AND failed_in NOT NULL", (step,))
    return [HostId(row["host_id"]) for row in rows]


def dismiss(db: Db, host_id: HostId, step: str) -> None:
    """Delete an unfinished step because the owner accepts things as they are.

    For `MATCH_VERSIONS`, that also accepts the host's older packages.
    """
    if step == MATCH_VERSIONS:
        version_lags.accept(db, host_id)
    resolve(db, host_id, step)


def resolve(db: Db, host_id: HostId, step: str) -> None:
    """Delete an unfinished step of a host, with the guests or replication jobs recorded for it."""
    db.execute("DELETE FROM leftovers WHERE host_id = ? AND step = ?", (host_id, step))
    db.execute("DELETE FROM owed_guests WHERE host_id = ? AND step = ?", (host_id, step))
    if step == RETURN_GUESTS:
        db.execute("DELETE FROM guests_away WHERE host_id = ?", (host_id,))
    if step == BRING_BACK:
        db.execute("DELETE FROM sitters WHERE host_id = ?", (host_id,))
    if step == RESUME_REPLICATION:
        db.execute("DELETE FROM suspended_jobs WHERE host_id = ?", (host_id,))


def of(db: Db, host_id: HostId) -> list[UnfinishedStep]:
    """Return the unfinished steps of a host, oldest first. Each message includes its error."""
    rows = db.execute("SELECT * FROM leftovers WHERE host_id = ? ORDER BY rowid", (host_id,))
    return [
        UnfinishedStep(step=row["step"], message=f"{row['message']} {row['failure']}".strip()) for row in rows
    ]


def steps(db: Db, host_id: HostId) -> frozenset[str]:
    """Return the names of the host's unfinished steps."""
    return frozenset(unfinished.step for unfinished in of(db, host_id))


def hosts(db: Db) -> frozenset[HostId]:
    """Return the hosts that have unfinished steps."""
    return frozenset(HostId(row["host_id"]) for row in db.execute("SELECT host_id FROM leftovers"))


def put_guest(db: Db, host_id: HostId, vmid: int, node: str, *, may_restart: bool) -> None:
    """Record that a guest of the host is on `node` and has to return.

    An empty `node` means that its migration has not ended.
    """
    db.execute("INSERT OR REPLACE INTO guests_away VALUES (?, ?, ?, ?)", (host_id, vmid, node, may_restart))
    _describe_guests(db, host_id)


def home_of(db: Db, vmid: int) -> HostId | None:
    """Return the host to which a guest has to return, or None if provd has not moved it away."""
    row = db.execute("SELECT host_id FROM guests_away WHERE vmid = ?", (vmid,)).fetchone()
    return HostId(row["host_id"]) if row is not None else None


def guests_in_transit(db: Db) -> frozenset[int]:
    """Return the guests that provd is moving away from their host, and whose migration has not ended."""
    return frozenset(row["vmid"] for row in db.execute("SELECT vmid FROM guests_away WHERE node = ''"))


def forget_guest(db: Db, host_id: HostId, vmid: int) -> None:
    """Stop tracking a guest that provd has moved away. The last one resolves `RETURN_GUESTS`."""
    db.execute("DELETE FROM guests_away WHERE host_id = ? AND vmid = ?", (host_id, vmid))
    _describe_guests(db, host_id)


def guests(db: Db, host_id: HostId) -> Mapping[int, bool]:
    """Return the guests that provd has moved away from the host, and whether each may restart to move."""
    rows = db.execute("SELECT * FROM guests_away WHERE host_id = ?", (host_id,))
    return {row["vmid"]: bool(row["may_restart"]) for row in rows}


def put_jobs(db: Db, host_id: HostId, suspended: Iterable[str]) -> None:
    """Record replication jobs to the host that are about to be disabled, as an unfinished step."""
    db.executemany(
        "INSERT OR IGNORE INTO suspended_jobs VALUES (?, ?)", [(host_id, job) for job in suspended]
    )
    names = ", ".join(jobs(db, host_id))
    put(
        db, host_id, RESUME_REPLICATION, f"Replication to it is suspended, so replicas are outdated: {names}."
    )


def jobs(db: Db, host_id: HostId) -> list[str]:
    """Return the IDs of the suspended replication jobs to the host, sorted."""
    rows = db.execute("SELECT job FROM suspended_jobs WHERE host_id = ? ORDER BY job", (host_id,))
    return [row["job"] for row in rows]


def suspended_jobs(db: Db) -> frozenset[str]:
    """Return the IDs of the replication jobs that provd has suspended, for all hosts."""
    return frozenset(row["job"] for row in db.execute("SELECT job FROM suspended_jobs"))


def paused_replication_step(vmid: int) -> str:
    """Return the name of the unfinished step for a guest's paused replication.

    No operation has such a step: see `ReplicationGuard`.
    """
    return f"{_REPLICATION_PREFIX}{vmid}"


def is_paused_replication(step: str) -> bool:
    return step.startswith(_REPLICATION_PREFIX)


def list_paused_replication(
    db: Db, host_id: HostId, vmid: int, disabled: Iterable[str], message: str
) -> None:
    """Record a guest's paused replication as an unfinished step of the host.

    The end of a maintenance then does not enable the jobs in `disabled`.
    """
    put(db, host_id, paused_replication_step(vmid), message)
    db.executemany("DELETE FROM suspended_jobs WHERE job = ?", [(job,) for job in disabled])


def guests_with_paused_replication(db: Db) -> frozenset[tuple[str, int]]:
    """Return the host name and guest ID of each unfinished step for paused replication."""
    query = "SELECT hostname, step FROM leftovers JOIN hosts ON hosts.id = host_id WHERE step GLOB ?"
    rows = db.execute(query, (f"{_REPLICATION_PREFIX}[0-9]*",))
    return frozenset((row["hostname"], int(row["step"].removeprefix(_REPLICATION_PREFIX))) for row in rows)


def mark_guests_unfinished(db: Db, host_id: HostId, step: str, names: Iterable[str]) -> None:
    """Add guests to those that an unfinished step has to handle, and update its message.

    `step` is `START_AGAIN` or `START_GUESTS` with IDs, or `RETURN_TO_HA` with services.
    """
    db.executemany(
        "INSERT OR IGNORE INTO owed_guests VALUES (?, ?, ?)", [(host_id, step, name) for name in names]
    )
    if pending := unfinished_guests(db, host_id, step):
        listed = ", ".join(
            known_guests.label(db, int(name)) if name.isdecimal() else name for name in pending
        )
        put(db, host_id, step, f"{_GUEST_MESSAGES[step]}: {listed}.")


def mark_only_unfinished(db: Db, host_id: HostId, step: str, vmids: Iterable[int]) -> None:
    """Replace the guests that `step` still has to start. Without any, the step is resolved."""
    resolve(db, host_id, step)
    mark_guests_unfinished(db, host_id, step, map(str, vmids))


def unfinished_guests(db: Db, host_id: HostId, step: str) -> list[str]:
    """Return the guest IDs or HA services that this unfinished step still has to handle."""
    query = "SELECT name FROM owed_guests WHERE host_id = ? AND step = ? ORDER BY CAST(name AS INT), name"
    return [row["name"] for row in db.execute(query, (host_id, step))]


def _describe_guests(db: Db, host_id: HostId) -> None:
    """Write where the host's guests are into the step `RETURN_GUESTS`, or resolve it if none is away."""
    label = partial(known_guests.label, db)
    places = ", ".join(
        f"{label(row['vmid'])} on {row['node']}" if row["node"] else f"possibly {label(row['vmid'])}"
        for row in db.execute("SELECT * FROM guests_away WHERE host_id = ? ORDER BY vmid", (host_id,))
    )
    if places:
        put(db, host_id, RETURN_GUESTS, f"{GUESTS_AWAY}: {places}.")
    else:
        resolve(db, host_id, RETURN_GUESTS)
