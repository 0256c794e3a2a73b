"""The step at which each running operation is."""

from collections.abc import Mapping

from attrs import frozen

from provd.domain.hosts import HostId
from provd.domain.operations import Operation
from provd.store import operations, steps
from provd.store.database import Db


@frozen(kw_only=True)
class CurrentStep:
    """The step at which a running operation is, and how many of its steps have ended."""

    operation: Operation
    title: str
    done: int
    total: int


def current_steps(db: Db) -> Mapping[HostId, CurrentStep]:
    """Return the current step of each active operation, by the ID of its host."""
    return {op.host_id: _current(db, op) for op in operations.active(db) if op.host_id is not None}


def _current(db: Db, operation: Operation) -> CurrentStep:
    """Return the first step of the operation that has not ended, with the numbers for its progress."""
    rows = steps.of(db, operation.id)
    remaining = [row for row in rows if row.outcome is None]
    title = remaining[0].title if remaining else "Finishing"
    return CurrentStep(
        operation=operation,
        title=f"Paused at: {title}" if operation.paused else title,
        done=len(rows) - len(remaining),
        total=len(rows),
    )
