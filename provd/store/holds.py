"""Each temporary change that provd has made to a cluster or a node. `operations/holds.py` has the model.

A hold belongs to an unfinished step of its host, and goes with that.
"""

from collections.abc import Iterable, Mapping

from attrs import frozen

from provd.domain.hosts import HostId, OperationId
from provd.store.database import Db
from provd.store.rows import from_row

OPTION = "option"
"""The kind of a temporary option of a guest's volume."""


@frozen(kw_only=True)
class Hold:
    host_id: HostId
    kind: str
    subject: str
    """What provd has changed, such as `vm:100`."""
    original: str
    """What the release needs to know, which is mostly the value from before."""
    step: str
    """The unfinished step that lists it."""
    operation_id: OperationId | None
    taken_in: str
    """The step of that operation whose undo releases it."""


def put(
    db: Db, host_id: HostId, step: str, kind: str, originals: Mapping[str, str], *, replaces: bool = False
) -> None:
    """Add a hold for each subject. One that exists keeps its original value, unless this `replaces` that."""
    db.execute("INSERT OR IGNORE INTO leftovers (host_id, step) VALUES (?, ?)", (host_id, step))
    db.executemany(
        """INSERT INTO holds (host_id, step, kind, subject, original) VALUES (?, ?, ?, ?, ?)
           ON CONFLICT DO UPDATE SET original = excluded.original WHERE ?""",
        [(host_id, step, kind, subject, original, replaces) for subject, original in originals.items()],
    )


def give_to_running_step(db: Db, host_id: HostId, step: str, kind: str) -> None:
    """Make the step that runs on the host responsible for these holds, unless its operation has them."""
    db.execute(
        """UPDATE holds SET operation_id = running.id, taken_in = running.name
             FROM (SELECT id, name FROM operations JOIN steps ON operation_id = id
                    WHERE host_id = ?1 AND operations.outcome ISNULL AND planned AND steps.started_at NOTNULL
                    ORDER BY position DESC LIMIT 1) AS running
            WHERE host_id = ?1 AND step = ?2 AND kind = ?3 AND operation_id IS NOT running.id""",
        (host_id, step, kind),
    )


def select(
    db: Db, *, host_id: HostId | None = None, kind: str | None = None, step: str | None = None
) -> list[Hold]:
    """Return the holds that match all that is given, oldest first."""
    rows = db.execute(
        """SELECT * FROM holds
            WHERE host_id = coalesce(?, host_id) AND kind = coalesce(?, kind) AND step = coalesce(?, step)
            ORDER BY rowid""",
        (host_id, kind, step),
    )
    return [from_row(row, Hold) for row in rows]


def delete(db: Db, gone: Iterable[Hold]) -> None:
    db.executemany(
        "DELETE FROM holds WHERE host_id = ? AND step = ? AND kind = ? AND subject = ?",
        [(hold.host_id, hold.step, hold.kind, hold.subject) for hold in gone],
    )


def pass_on_options(db: Db, host_id: HostId) -> None:
    """List the temporary options of guests on another node, because these guests can outlive this one."""
    db.execute(
        """UPDATE OR IGNORE leftovers SET host_id = coalesce(
                  (SELECT id FROM hosts WHERE id != ?1
                    ORDER BY hostname NOT IN (SELECT lower(name) FROM cluster_members), state != 'ready', id),
                  ?1)
            WHERE host_id = ?1 AND step IN (SELECT step FROM holds WHERE kind = ?2)""",
        (host_id, OPTION),
    )
