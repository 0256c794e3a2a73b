"""Stores a forecast run with its notification, so that a restart neither loses nor repeats that."""

from collections.abc import Mapping, Sequence

from attrs import evolve

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.recovery.forecast import changes
from provd.domain.recovery.forecast.expendable import guests_in, has_ended, with_marks
from provd.domain.recovery.forecast.result import NodeForecast
from provd.domain.recovery.forecast.words import overall
from provd.recovery.forecast import expendable
from provd.store.host_changes import Change
from provd.store.recovery import forecast


def save_results(
    found: Sequence[NodeForecast], homes: Mapping[int, str], activity_id: int, change: Change
) -> None:
    """Store the results of a forecast run, drop obsolete expendable marks, and log a warning if it got worse.

    `found` has an entry for each node. A node without a result keeps its last one.
    """
    last = forecast.everyone(change.db)
    old = forecast.record(change.db)
    results = [
        result if result.scenarios else evolve(last.get(result.node.lower(), result), problem=result.problem)
        for result in found
    ]
    current = [result for result in results if not result.problem]
    # A volume that a rescued guest has left on its dead node is not gone.
    unchecked = [
        guest for guest in guests_in(result for result in results if result.problem) if guest.vmid in homes
    ]
    ended = [
        mark
        for mark in old.marks
        if current and has_ended(mark, current, homes) and not (mark.key and any(map(mark.is_in, unchecked)))
    ]
    marks = tuple(mark for mark in old.marks if mark not in ended)
    shown = [with_marks(result, marks) for result in results]
    known, worse = changes.compare(old.known, shown, change.at) if current else (old.known, [])
    forecast.replace_all(change.db, results)
    forecast.put_record(
        change.db, evolve(old, marks=marks, known=known, homes=homes, activity_id=activity_id)
    )
    for mark in ended:
        expendable.note(change, f"{mark.label} is gone, and so is its mark as expendable.")
    message = f"Recovery forecast: {overall(shown, change.at)}."
    change.note(NewActivity(event=Event.FORECAST_CHECKED, message=message))
    if worse:
        change.note(
            NewActivity(event=Event.FORECAST_WORSE, message=changes.announcement(worse), level=Level.WARNING)
        )
