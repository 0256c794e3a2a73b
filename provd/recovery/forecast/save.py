"""Stores a round together with its notification, so that a restart neither loses nor repeats that."""

from collections.abc import Mapping, Sequence

from attrs import evolve

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.recovery.forecast import changes
from provd.domain.recovery.forecast.expendable import has_ended, with_marks
from provd.domain.recovery.forecast.result import NodeForecast
from provd.domain.recovery.forecast.words import overall
from provd.recovery.forecast import expendable
from provd.store.host_changes import Change
from provd.store.recovery import forecast


def keep(found: Sequence[NodeForecast], homes: Mapping[int, str], activity_id: int, change: Change) -> None:
    """`found` has each node. One without a result keeps its last one."""
    last, old = forecast.everyone(change.db), forecast.record(change.db)
    results = [
        one if one.scenarios else evolve(last.get(one.node.lower(), one), problem=one.problem)
        for one in found
    ]
    fresh = [one for one in results if not one.problem]
    ended = [one for one in old.marks if fresh and has_ended(one, fresh, homes)]
    marks = tuple(one for one in old.marks if one not in ended)
    shown = [with_marks(one, marks) for one in results]
    known, worse = changes.compare(old.known, shown, change.at) if fresh else (old.known, [])
    forecast.replace_all(change.db, results)
    forecast.put_record(
        change.db, evolve(old, marks=marks, known=known, homes=homes, activity_id=activity_id)
    )
    for one in ended:
        expendable.note(change, f"{one.label} is gone, and so is its mark as expendable.")
    change.note(NewActivity(event=Event.FORECAST_CHECKED, message=f"Recovery forecast: {overall(shown)}."))
    if worse:
        change.note(
            NewActivity(event=Event.FORECAST_WORSE, message=changes.announcement(worse), level=Level.WARNING)
        )
