"""The past of each node, up to 30 days. Positions are percentages of a lane."""

from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta

from attrs import evolve, frozen

from provd.domain.operations import BUILDS, Kind, Operation, Outcome
from provd.domain.text.wording import counted, duration
from provd.monitoring.health.nodes import NodeReport
from provd.parts import Parts
from provd.store import operations
from provd.store.monitoring.node_history import Presence, Span

MOST_OPERATIONS = 40
"""The maximum number of operations on the lane of a node."""
MOST_LISTED = 20
_NARROWEST = 0.6
"""The minimum width of an outage or a loss of contact, so that a short one stays visible."""
_SHAPES = {**dict.fromkeys(BUILDS, "rebuild"), Kind.UPDATE: "update", Kind.REBOOT: "update"}


@frozen
class Scale:
    """The period that the timeline covers, and the unit in which it is labeled."""

    unit: str
    period: timedelta
    step: timedelta
    """The picture moves in such steps, so that an open page is rarely sent again."""

    def start(self, at: datetime) -> datetime:
        """Return the time at the left edge of a timeline that ends with the step that contains `at`."""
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
    """A stretch of a lane in which the node was online, away, silent or offline."""

    presence: Presence
    x: float
    width: float


@frozen
class TimelineMark:
    """An event on a lane, such as an update or the beginning of an outage."""

    node: str
    at: datetime
    x: float
    text: str
    shape: str = ""
    """The symbol that is drawn. Empty: a bar shows the event."""
    href: str = ""


@frozen
class TimelineLane:
    """The row of one node in the timeline."""

    node: str
    bars: Sequence[Bar]
    """The periods in which provd watched the node. It did not watch between them."""
    marks: Sequence[TimelineMark]
    summary: str


@frozen
class Timeline:
    """The recent history of all nodes, with one lane each."""

    lanes: Sequence[TimelineLane]
    unit: str
    """A lane is 30 of these long."""

    @property
    def has_events(self) -> bool:
        """Whether any node had an operation that is drawn, or a period in which it was not online."""
        return any(
            lane.marks or any(bar.presence is not Presence.ONLINE for bar in lane.bars) for lane in self.lanes
        )

    @property
    def has_silence(self) -> bool:
        """Whether the timeline has a period in which no node answered."""
        return any(bar.presence is Presence.SILENT for lane in self.lanes for bar in lane.bars)

    @property
    def latest(self) -> list[TimelineMark]:
        """The newest events of all lanes, newest first, without duplicates."""
        marks = dict.fromkeys(mark for lane in self.lanes for mark in lane.marks)
        return sorted(marks, key=lambda mark: mark.at, reverse=True)[:MOST_LISTED]


def timeline_of(parts: Parts, nodes: Sequence[NodeReport], at: datetime) -> Timeline:
    """Return the timeline of the nodes' outages and operations, up to the time `at`.

    It has the shortest scale that shows all, because the first hours would be invisible among 30 days.
    """
    start = _DAYS.start(at)
    ids = tuple(node.host.id for node in nodes if node.host is not None)
    past = parts.store.read_cached(operations.latest_of_each, MOST_OPERATIONS, ids)
    spans = [span for span in parts.monitoring.node_watch.history.after(start) if span.since <= at]
    begun = [op.started_at for own in past.values() for op in own] + [span.since for span in spans]
    scale = next((option for option in _SCALES if option.start(at) <= min(begun, default=at)), _DAYS)

    def lane(node: NodeReport) -> TimelineLane:
        own = past.get(node.host.id, []) if node.host is not None else []
        return _lane(node, [span for span in spans if span.name == node.name], own, scale, at)

    return Timeline([lane(node) for node in nodes], scale.unit)


def _lane(
    node: NodeReport, spans: Sequence[Span], past: Sequence[Operation], scale: Scale, at: datetime
) -> TimelineLane:
    """Build a node's lane: bars for its presence, marks for its operations and outages, and a summary."""
    start = scale.start(at)

    def x(moment: datetime) -> float:
        """Return the position of a time on the lane, from 0 to 100 percent."""
        return round(100 * min(max((moment - start) / scale.period, 0), 1), 1)

    shown = [op for op in past if op.kind in _SHAPES and start <= op.started_at <= at]
    marks = [
        TimelineMark(node.name, op.started_at, x(op.started_at), _noun(op), _shape(op), f"/ops/{op.id}")
        for op in shown
    ]
    phrases = [counted(count, noun) for noun, count in Counter(map(_noun, shown)).items()]
    if len(past) == MOST_OPERATIONS and past[0].started_at > start:
        phrases.append("earlier operations not shown")
    seen = [span for span in spans if span.presence is not Presence.SILENT]
    outages = _merged_spans(seen, Presence.OUTAGE)
    silences = _merged_spans(spans, Presence.SILENT)
    for periods, among, who, begun, over in (
        (outages, seen, node.name, "went offline", "offline"),
        (silences, spans, "provd", "lost contact with the cluster", "no contact with the cluster"),
    ):
        for span in periods:
            lasts = span.until == among[-1].until and node.reading.away_since is not None
            text = begun if lasts else f"{over} for {duration((span.until - span.since).total_seconds())}"
            marks.append(TimelineMark(who, span.since, x(span.since), text))
    watched = sum((min(span.until, at) - max(span.since, start) for span in seen), timedelta())
    phrases.append(
        _availability(len(outages), len(silences), watched, at - start) if spans else "not watched"
    )
    bars = dict.fromkeys(_bar(span.presence, x(span.since), x(span.until)) for span in spans)
    # Outages are drawn last, so nothing covers them.
    drawn = sorted((bar for bar in bars if bar.width), key=lambda bar: list(Presence).index(bar.presence))
    return TimelineLane(node.name, drawn, marks, ", ".join(phrases))


def _bar(presence: Presence, left: float, right: float) -> Bar:
    """Return the bar between two positions. An outage or a loss of contact is widened until it is visible."""
    width = max(round(right - left, 1), _NARROWEST if presence in (Presence.OUTAGE, Presence.SILENT) else 0)
    return Bar(presence, min(left, round(100 - width, 1)), width)


def _merged_spans(spans: Sequence[Span], presence: Presence) -> list[Span]:
    """Return the spans with this presence, and merge consecutive ones that are less than an hour apart.

    That way, a restart of provd does not turn one outage into two.
    """
    joined: list[Span] = []
    for span in spans:
        if (
            joined
            and joined[-1].presence is span.presence
            and span.since - joined[-1].until < timedelta(hours=1)
        ):
            joined[-1] = evolve(joined[-1], until=span.until)
        else:
            joined.append(span)
    return [span for span in joined if span.presence is presence]


def _availability(outages: int, silences: int, watched: timedelta, whole: timedelta) -> str:
    """Return a text like `2 outages, watched for 3 days`.

    It leaves out the watched time if that is at least an hour, and less than an hour short of the `whole`
    period.
    """
    phrases = [counted(outages, "outage")] if outages else []
    if silences:
        phrases.append(f"{counted(silences, 'time')} without contact")
    summary = ", ".join(phrases) or "no outage seen"
    if whole - watched < timedelta(hours=1) <= watched:
        return summary
    hours = watched // timedelta(hours=1)
    in_hours = f"{hours} h" if hours else "under 1 h"
    length = counted(watched.days, "day") if watched.days else in_hours
    return f"{summary}, watched for {length}"


def _noun(operation: Operation) -> str:
    """Return the label of an operation, like `update`, or `failed update` if it did not succeed."""
    if operation.outcome is Outcome.DONE:
        return operation.noun
    return f"{operation.outcome or 'running'} {operation.noun}"


def _shape(operation: Operation) -> str:
    """Return the symbol of an operation's mark: `rebuild`, `update`, or `failed` (also if cancelled)."""
    return _SHAPES[operation.kind] if operation.outcome in (None, Outcome.DONE) else "failed"
