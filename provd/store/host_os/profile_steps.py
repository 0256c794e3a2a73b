"""The steps with which an operation sets up its host, and their results."""

from collections.abc import Iterable, Sequence

from attrs import frozen

from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.store.database import Db
from provd.store.rows import from_row


@frozen(kw_only=True)
class ProfileStep:
    title: str
    state: State
    """The state of the host in which provd takes the step."""
    outcome: Outcome | None
    """`done` or `failed`. None: not taken yet."""
    detail: str
    """What it changed, or why it failed."""


def plan(db: Db, operation_id: OperationId, steps: Iterable[tuple[str, State]]) -> None:
    """Replace the steps that were not taken yet."""
    db.execute("DELETE FROM profile_steps WHERE operation_id = ? AND outcome IS NULL", (operation_id,))
    db.executemany(
        "INSERT OR IGNORE INTO profile_steps (operation_id, title, state) VALUES (?, ?, ?)",
        [(operation_id, title, state) for title, state in steps],
    )


def finish(db: Db, operation_id: OperationId, title: str, outcome: Outcome, detail: str) -> None:
    """Record the result of the operation's step with this title."""
    db.execute(
        "UPDATE profile_steps SET outcome = ?, detail = ? WHERE operation_id = ? AND title = ?",
        (outcome, detail, operation_id, title),
    )


def set_output(db: Db, operation_id: OperationId, title: str, sealed: bytes) -> None:
    """Store the encrypted output of the operation's step with this title."""
    query = "UPDATE profile_steps SET sealed_output = ? WHERE operation_id = ? AND title = ?"
    db.execute(query, (sealed, operation_id, title))


def output(db: Db, operation_id: OperationId) -> bytes | None:
    """Return the encrypted output of the operation's failed script, or None."""
    query = """SELECT sealed_output FROM profile_steps
                WHERE operation_id = ? AND outcome = 'failed' AND sealed_output NOT NULL"""
    row = db.execute(query, (operation_id,)).fetchone()
    return row["sealed_output"] if row is not None else None


def take_again(db: Db, operation_id: OperationId, titles: Iterable[str]) -> None:
    """Forget the results of these steps, and of those that have failed."""
    query = "DELETE FROM profile_steps WHERE operation_id = ?"
    db.execute(f"{query} AND outcome = 'failed'", (operation_id,))
    db.executemany(f"{query} AND title = ?", [(operation_id, title) for title in titles])


def results_of(db: Db, host_id: HostId, title: str) -> list[str]:
    """Return the result of each step with this title that has run on the host. A failed one's is empty."""
    query = """SELECT iif(step.outcome = 'done', step.detail, '')
                 FROM profile_steps AS step CROSS JOIN operations ON operation_id = id
                WHERE host_id = ? AND title = ? AND step.outcome NOTNULL"""
    return [row[0] for row in db.execute(query, (host_id, title))]


def of(db: Db, operation_id: OperationId) -> Sequence[ProfileStep]:
    """Return the profile steps of an operation, in the order in which they were planned."""
    rows = db.execute("SELECT * FROM profile_steps WHERE operation_id = ? ORDER BY rowid", (operation_id,))
    return [from_row(row, ProfileStep) for row in rows]
