"""The recorded steps of an operation, grouped by phase, for its page and the API."""

from collections.abc import Sequence
from datetime import datetime
from typing import TypedDict

from provd.domain.lifecycle import State
from provd.domain.operations import Operation, Outcome
from provd.domain.steps import StepRow
from provd.operation_registry import KINDS
from provd.provisioning.rebuild.steps.join import JOIN
from provd.web.json_views import Time, rfc3339


class RecordedStepView(TypedDict):
    name: str
    title: str
    outcome: Outcome | None
    """null: it runs, or has not started."""
    since: Time | None
    until: Time | None
    detail: str
    """What it did, or why it failed."""
    idle: bool
    """Whether it had nothing to do. Never true for a step that has failed or warned."""


class StepView(TypedDict):
    step: str
    """The key of a phase of the operation."""
    title: str
    place: str
    """`done`, `here`, `ahead`, or `stopped`: the operation ended in this phase."""
    since: Time | None
    until: Time | None
    line: int | None
    """The id of the activity row at which it started."""
    steps: Sequence[RecordedStepView]


def phases(operation: Operation, rows: Sequence[StepRow]) -> list[StepView]:
    """Group the operation's steps by phase, each with its times and whether it is done, current or ahead."""
    reached = next((row.phase for row in reversed(rows) if row.started), None)
    views: list[StepView] = []
    is_done = operation.outcome is Outcome.DONE
    until = operation.finished_at
    for phase in reversed(KINDS[operation.kind].phases):
        own = [row for row in rows if row.phase == phase.key]
        if phase.steps and not own:
            continue
        if phase.key == reached and not is_done:
            place = "here" if operation.active else "stopped"
        else:
            place = "done" if is_done or any(row.started for row in own) else "ahead"
        since_if_empty = until if is_done else None
        since = own[0].started_at if own else since_if_empty
        views.append(
            {
                "step": phase.key,
                "title": _join_title(own) if phase.key == State.JOINING else phase.title,
                "place": place,
                "since": _time(since),
                "until": _time(until) if since else None,
                "line": own[0].line if own else None,
                "steps": [_step_view(row) for row in own],
            }
        )
        until = since or until
    return views[::-1]


def _join_title(rows: Sequence[StepRow]) -> str:
    """Return the title of the phase `joining`, in which not every host joins a cluster."""
    return next((row.title for row in rows if row.name == JOIN.name), "Finish the setup")


def _step_view(row: StepRow) -> RecordedStepView:
    return {
        "name": row.name,
        "title": row.title,
        "outcome": row.outcome,
        "since": _time(row.started_at),
        "until": _time(row.ended_at),
        "detail": row.detail,
        "idle": row.idle,
    }


def _time(at: datetime | None) -> Time | None:
    """Format a time as RFC 3339. None stays None."""
    return rfc3339(at) if at is not None else None
