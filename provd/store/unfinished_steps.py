"""What operations have left unfinished on hosts, by the name of the step that resolves it.

A step saves an unfinished step before it changes anything, so that no crash can lose it.
"""

from collections.abc import Collection

from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import UnfinishedStep
from provd.store import holds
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
RETURN_OLD_SYSTEM = "return_old_system"
RELEASE_GUESTS = "release_guests"
_REPLICATION_PREFIX = "replication_"
_ACTIVE_OPERATION = "(SELECT id FROM operations WHERE host_id = ?1 AND outcome IS NULL)"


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
    """Delete an unfinished step of a host, with its holds."""
    db.execute("DELETE FROM leftovers WHERE host_id = ? AND step = ?", (host_id, step))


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


def suspended_jobs(db: Db) -> frozenset[str]:
    """Return the IDs of the replication jobs that provd has suspended, for all hosts."""
    return frozenset(hold.subject for hold in holds.select(db, step=RESUME_REPLICATION))


def paused_replication_step(vmid: int) -> str:
    """Return the name of the unfinished step for a guest's paused replication.

    No operation has such a step: see `ReplicationGuard`.
    """
    return f"{_REPLICATION_PREFIX}{vmid}"


def is_paused_replication(step: str) -> bool:
    return step.startswith(_REPLICATION_PREFIX)


def list_paused_replication(
    db: Db, host_id: HostId, vmid: int, disabled: Collection[str], message: str
) -> None:
    """Record a guest's paused replication as an unfinished step of the host.

    The end of a maintenance then does not enable the jobs in `disabled`.
    """
    put(db, host_id, paused_replication_step(vmid), message)
    holds.delete(db, [hold for hold in holds.select(db, step=RESUME_REPLICATION) if hold.subject in disabled])


def guests_with_paused_replication(db: Db) -> frozenset[tuple[str, int]]:
    """Return the host name and guest ID of each unfinished step for paused replication."""
    query = "SELECT hostname, step FROM leftovers JOIN hosts ON hosts.id = host_id WHERE step GLOB ?"
    rows = db.execute(query, (f"{_REPLICATION_PREFIX}[0-9]*",))
    return frozenset((row["hostname"], int(row["step"].removeprefix(_REPLICATION_PREFIX))) for row in rows)
