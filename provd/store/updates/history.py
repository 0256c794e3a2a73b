"""Puts rollouts, operations and the windows of the schedule together as runs.

None of these rows expires, and the history reads nothing from the log, which does.
"""

import json
import sqlite3
from bisect import bisect_left
from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import Factory, evolve, frozen

from provd.domain.hosts import OperationId
from provd.domain.operations import Kind, Outcome
from provd.domain.updates.results import RunState, UpdateAttempt, UpdateHistory, UpdateRun
from provd.domain.updates.schedule import NOT_STARTED, STARTED_BY, RunResult
from provd.store import operations
from provd.store.database import Db, parse_optional_timestamp, parse_timestamp, timestamp
from provd.store.updates import results as update_results

_ROLLOUTS = """
    SELECT 'rollout' AS type, renewals.id, kind, started_by, started_at, ended_at, paused, closes_at,
           result, message, nodes, renewals.after_operation, last_operation
      FROM renewals LEFT JOIN scheduled_runs ON at = ended_at AND result IN ('failed', 'unfinished')
     WHERE kind IN ('update', 'restart') ORDER BY renewals.after_operation, renewals.id"""
_OPERATIONS = """
    SELECT 'operation' AS type, id, kind, hostname, started_at FROM operations
     WHERE kind IN ('update', 'restart')"""
_WINDOWS = """
    SELECT 'window' AS type, id, at AS started_at, result, message, after_operation FROM scheduled_runs
     WHERE result IN ('not_started', 'up_to_date')"""


@frozen
class _Outline:
    """Enough of a run to sort and filter it."""

    row: sqlite3.Row
    ids: list[OperationId] = Factory(list)
    nodes: Mapping[str, str] = Factory(dict)
    """The nodes of a rollout, each with the reason why it was taken out, if it was."""

    def includes(self, operation: sqlite3.Row) -> bool:
        """Whether an operation that has started after this rollout belongs to it."""
        last = self.row["last_operation"]
        is_meant = operation["kind"] == self.row["kind"] and operation["hostname"] in self.nodes
        return is_meant and (last is None or operation["id"] <= last)

    @property
    def position(self) -> tuple[float, str, int]:
        """The key that sorts runs from old to new, by the IDs of operations.

        The clock can be wrong, so it only orders the runs between two operations.
        """
        number = min(self.ids) if self.ids else self.row["after_operation"] + 0.5
        return number, self.row["started_at"], self.row["id"]


def history(db: Db, *, package: str = "", limit: int = 20, offset: int = 0) -> UpdateHistory:
    """Return a page of update and reboot runs, newest first.

    With `package`, it has only the attempts that have changed a package with that text in its name.
    """
    wanted = update_results.changing(db, package) if package.strip() else None
    outlines = [outline for outline in _outlines(db) if wanted is None or not wanted.isdisjoint(outline.ids)]
    runs = _runs(db, outlines[offset : offset + limit])
    has_more = len(outlines) > offset + limit
    if wanted is None:
        return UpdateHistory(runs=runs, has_more=has_more)
    runs = tuple(
        evolve(run, attempts=tuple(attempt for attempt in run.attempts if attempt.operation.id in wanted))
        for run in runs
    )
    return UpdateHistory(runs=runs, has_more=has_more, unsearched=update_results.count_unsearched(db))


def rollout_ended_at(db: Db, at: datetime) -> UpdateRun | None:
    """Return the update or reboot rollout that ended at exactly this time, or None."""
    rollouts = (outline for outline in _outlines(db) if outline.row["type"] == "rollout")
    return next(
        iter(_runs(db, [outline for outline in rollouts if outline.row["ended_at"] == timestamp(at)])), None
    )


def _outlines(db: Db) -> list[_Outline]:
    """Return an outline of each rollout, unused window and single operation, newest first."""
    rollouts = [_Outline(row, nodes=json.loads(row["nodes"])) for row in db.execute(_ROLLOUTS)]
    outlines = [*rollouts, *(_Outline(row) for row in db.execute(_WINDOWS))]
    starts = [rollout.row["after_operation"] for rollout in rollouts]
    for row in db.execute(_OPERATIONS):
        started_before = bisect_left(starts, row["id"])
        last = rollouts[started_before - 1] if started_before else None
        if last and last.includes(row):
            last.ids.append(row["id"])
        else:
            outlines.append(_Outline(row, [row["id"]]))
    return sorted(outlines, key=lambda outline: outline.position, reverse=True)


def _runs(db: Db, outlines: Sequence[_Outline]) -> tuple[UpdateRun, ...]:
    """Build the full run for each outline, with its operations and their results."""
    ids = [number for outline in outlines for number in outline.ids]
    results = update_results.of_each(db, ids)
    attempts = {
        operation.id: UpdateAttempt(operation, results[operation.id])
        for operation in operations.several(db, ids)
    }

    def run(outline: _Outline, own: Sequence[UpdateAttempt]) -> UpdateRun:
        """Build the run of a rollout, a single operation or a window, whichever the outline is."""
        if outline.row["type"] == "rollout":
            return _rollout(outline.row, own, outline.nodes)
        return _single(own[0]) if own else _window(outline.row)

    return tuple(run(outline, [attempts[number] for number in sorted(outline.ids)]) for outline in outlines)


def _window(row: sqlite3.Row) -> UpdateRun:
    """Build the run for a scheduled window that was skipped, or in which all was up to date."""
    return UpdateRun(
        key=f"window-{row['id']}",
        state=RunState.SKIPPED if row["result"] == RunResult.NOT_STARTED else RunState.UP_TO_DATE,
        started_by=STARTED_BY,
        is_scheduled=True,
        started_at=parse_timestamp(row["started_at"]),
        ended_at=parse_timestamp(row["started_at"]),
        reason=row["message"].removeprefix(f"{NOT_STARTED}: "),
    )


def _single(attempt: UpdateAttempt) -> UpdateRun:
    """Build the run for an operation that is not part of a rollout."""
    operation = attempt.operation
    return UpdateRun(
        key=f"operation-{operation.id}",
        kind=operation.kind,
        state=RunState(operation.outcome or (RunState.PAUSED if operation.paused else RunState.RUNNING)),
        started_by=operation.started_by,
        started_at=operation.started_at,
        ended_at=operation.finished_at,
        reason=(operation.paused or operation.reason.cause).rstrip("."),
        attempts=(attempt,),
    )


def _rollout(row: sqlite3.Row, attempts: Sequence[UpdateAttempt], nodes: Mapping[str, str]) -> UpdateRun:
    """Build the run for a rollout. Its state and reason follow from its row and each node's last attempt."""
    last = {attempt.operation.hostname: attempt.operation for attempt in attempts}.values()
    reached = {operation.hostname for operation in last}
    waiting = tuple(name for name in nodes if name not in reached)
    ended_at = parse_optional_timestamp(row["ended_at"])
    reason = ""
    if ended_at is None or any(operation.active for operation in last):
        state = RunState.PAUSED if row["paused"] else RunState.RUNNING
        reason = row["paused"]
        ended_at = None
    elif row["result"]:
        state = RunState(row["result"])
        reason = row["message"]
    elif broken := [operation for operation in last if operation.outcome is not Outcome.DONE]:
        has_failed = any(operation.outcome is Outcome.FAILED for operation in broken)
        state = RunState.FAILED if has_failed else RunState.CANCELLED
        reason = "; ".join(
            f"{operation.hostname}: {operation.reason.cause.rstrip('.')}" for operation in broken
        )
    elif waiting or not attempts:
        late = ", ".join(name for name in waiting if not nodes[name]) if waiting else "the first node"
        state = RunState.UNFINISHED
        reason = f"it ended before {late}" if late else ""
    else:
        state = RunState.DONE
    if taken_out := [f"{name} was {nodes[name]}" for name in waiting if nodes[name]]:
        reason = "; ".join(filter(None, [reason.rstrip("."), *taken_out]))
    return UpdateRun(
        key=f"rollout-{row['id']}",
        kind=Kind(row["kind"]),
        state=state,
        started_by=row["started_by"],
        is_scheduled=row["closes_at"] is not None,
        started_at=parse_timestamp(row["started_at"]),
        ended_at=ended_at,
        reason=reason,
        attempts=tuple(attempts),
        not_reached=waiting,
    )
