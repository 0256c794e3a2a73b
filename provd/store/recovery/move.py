"""Which nodes wait for their new disk or machine. It follows from their steps, finished and unfinished."""

from provd.domain.activity import Event
from provd.domain.hosts import HostId
from provd.domain.recovery.move import Move
from provd.store import activity, operations, steps, unfinished_steps
from provd.store.database import Db

# The names of steps. The join of the new system also resolves the unfinished step `WAITS`.
SWITCH_OFF = "switch_off"
WAITS = "move"


def of(db: Db, host_id: HostId) -> Move | None:
    """Return the host's prepared move to a new disk or machine.

    None if it waits for none, or the operation that prepares it has not ended.
    """
    if WAITS not in unfinished_steps.steps(db, host_id):
        return None
    prepared_by = steps.last_planned(db, host_id, SWITCH_OFF)
    if prepared_by is None or (off_at := operations.get(db, prepared_by).finished_at) is None:
        return None
    has_run = activity.has_in(db, prepared_by, [Event.MOVE_OUTDATED])
    return Move(prepared_by=prepared_by, off_at=off_at, has_run_again=has_run)
