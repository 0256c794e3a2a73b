"""The step at which each running operation is."""

from collections.abc import Mapping

from attrs import frozen

from provd.domain.hosts import HostId
from provd.domain.operations import Operation
from provd.store import operations, steps
from provd.store.database import Db


@frozen(kw_only=True)
class CurrentStep:
    operation: Operation
    title: str
    done: int
    total: int


def current_steps(db: Db) -> Mapping[HostId, CurrentStep]:
    return {one.host_id: _current(db, one) for one in operations.active(db) if one.host_id is not None}


def _current(db: Db, operation: Operation) -> CurrentStep:
    rows = steps.of(db, operation.id)
    left = [row for row in rows if row.outcome is None]
    title = left[0].title if left else "Finishing"
    return CurrentStep(
        operation=operation,
        title=f"Paused at: {title}" if operation.paused else title,
        done=len(rows) - len(left),
        total=len(rows),
    )
