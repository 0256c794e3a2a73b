"""The past of each node, up to 30 days. Positions are percentages of a lane."""

from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta

from attrs import evolve, frozen

from provd.domain.operations import BUILDS, Kind, Operation, Outcome
from provd.domain.text.wording import counted, duration
from provd.monitoring.health.nodes import NodeReport
from provd.store import operations
from provd.store.monitoring.node_history import Presence, Span
from provd.web.daemon_parts import Parts

MOST_OPERATIONS = 40
"""Of each node."""
MOST_LISTED = 20
_NARROWEST = 0.6
"""A short outage stays visible."""
_SHAPES = {**dict.fromkeys(BUILDS, "rebuild"), Kind.UPDATE: "update", Kind.RESTART: "update"}


@frozen
class Scale:
    unit: str
    period: timedelta
    step: timedelta
    """The picture moves in such steps, so that an open page is rarely sent again."""

    def start(self, at: datetime) -> datetime:
        into_step = (at - at.replace(minute=0, second=0, microsecond=0)) % self.step
        return at - into_step + self.step - self.period


_DAYS = Scale("days", timedelta(days=30), timedelta(hours=1))
_SCALES = (
    Scale("minutes", timedelta(minutes=30), timedelta(seconds=5)),
    Scale("hours", timedelta(hours=30), timedelta(minutes=5)),
    _DAYS,
)


@frozen
class Bar:
    presence: Presence
    x: float
    width: float


@frozen
class Mark:
    node: str
    at: datetime
    x: float
    text: str
    shape: str = ""
    """Empty: a bar shows it."""
    href: str = ""


@frozen
class Lane:
    node: str
    bars: Sequence[Bar]
    """provd did not watch the node between them."""
    marks: Sequence[Mark]
    summary: str


@frozen
class Timeline:
    lanes: Sequence[Lane]
    unit: str
    """A lane is 30 of these long."""

    @property
    def has_silence(self) -> bool:
        return any(bar.presence is Presence.SILENT for lane in self.lanes for bar in lane.bars)

    @property
    def latest(self) -> list[Mark]:
        marks = dict.fromkeys(mark for lane in self.lanes for mark in lane.marks)
        return sorted(marks, key=lambda one: one.at, reverse=True)[:MOST_LISTED]


def timeline_of(parts: Parts, nodes: Sequence[NodeReport], at: datetime) -> Timeline:
    """It has the shortest scale that shows all, because the first hours would be invisible among 30 days."""
    start = _DAYS.start(at)
    ids = tuple(one.host.id for one in nodes if one.host is not None)
    past = parts.store.read_cached(operations.latest_of_each, MOST_OPERATIONS, ids)
    spans = [one for one in parts.monitoring.node_watch.history.after(start) if one.since <= at]
    begun = [one.started_at for own in past.values() for one in own] + [one.since for one in spans]
    scale = next((one for one in _SCALES if one.start(at) <= min(begun, default=at)), _DAYS)

    def lane(node: NodeReport) -> Lane:
        own = past.get(node.host.id, []) if node.host is not None else []
        return _lane(node, [one for one in spans if one.name == node.name], own, scale, at)

    return Timeline([lane(one) for one in nodes], scale.unit)


def _lane(
    node: NodeReport, spans: Sequence[Span], past: Sequence[Operation], scale: Scale, at: datetime
) -> Lane:
    start = scale.start(at)

    def x(moment: datetime) -> float:
        return round(100 * min(max((moment - start) / scale.period, 0), 1), 1)

    shown = [one for one in past if one.kind in _SHAPES and start <= one.started_at <= at]
    marks = [
        Mark(node.name, one.started_at, x(one.started_at), _noun(one), _shape(one), f"/ops/{one.id}")
        for one in shown
    ]
    said = [counted(count, noun) for noun, count in Counter(map(_noun, shown)).items()]
    if len(past) == MOST_OPERATIONS and past[0].started_at > start:
        said.append("earlier operations not shown")
    seen = [one for one in spans if one.presence is not Presence.SILENT]
    outages, silences = _joined(seen, Presence.OUTAGE), _joined(spans, Presence.SILENT)
    for found, among, who, begun, over in (
        (outages, seen, node.name, "went offline", "offline"),
        (silences, spans, "provd", "lost contact with the cluster", "no contact with the cluster"),
    ):
        for one in found:
            lasts = one.until == among[-1].until and node.reading.away_since is not None
            text = begun if lasts else f"{over} for {duration((one.until - one.since).total_seconds())}"
            marks.append(Mark(who, one.since, x(one.since), text))
    watched = sum((min(one.until, at) - max(one.since, start) for one in seen), timedelta())
    said.append(_availability(len(outages), len(silences), watched, at - start) if spans else "not watched")
    bars = dict.fromkeys(_bar(one.presence, x(one.since), x(one.until)) for one in spans)
    # Outages are drawn last, so nothing covers them.
    drawn = sorted((one for one in bars if one.width), key=lambda one: list(Presence).index(one.presence))
    return Lane(node.name, drawn, marks, ", ".join(said))


def _bar(presence: Presence, left: float, right: float) -> Bar:
    width = max(round(right - left, 1), _NARROWEST if presence in (Presence.OUTAGE, Presence.SILENT) else 0)
    return Bar(presence, min(left, round(100 - width, 1)), width)


def _joined(spans: Sequence[Span], presence: Presence) -> list[Span]:
    """A restart of provd does not make two of one."""
    joined: list[Span] = []
    for one in spans:
        if (
            joined
            and joined[-1].presence is one.presence
            and one.since - joined[-1].until < timedelta(hours=1)
        ):
            joined[-1] = evolve(joined[-1], until=one.until)
        else:
            joined.append(one)
    return [one for one in joined if one.presence is presence]


def _availability(outages: int, silences: int, watched: timedelta, whole: timedelta) -> str:
    said = [counted(outages, "outage")] if outages else []
    if silences:
        said.append(f"{counted(silences, 'time')} without contact")
    found = ", ".join(said) or "no outage seen"
    if whole - watched < timedelta(hours=1) <= watched:
        return found
    hours = watched // timedelta(hours=1)
    length = counted(watched.days, "day") if watched.days else f"{hours} h" if hours else "under 1 h"
    return f"{found}, watched for {length}"


def _noun(operation: Operation) -> str:
    if operation.outcome is Outcome.DONE:
        return operation.noun
    return f"{operation.outcome or 'unfinished'} {operation.noun}"


def _shape(operation: Operation) -> str:
    return _SHAPES[operation.kind] if operation.outcome in (None, Outcome.DONE) else "failed"
