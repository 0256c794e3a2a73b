"""Arranges a node's forecast for the page. What is the same after both failures appears once."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from itertools import pairwise
from math import log

from attrs import evolve, frozen

from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.gaps import Gap, risk_of
from provd.domain.recovery.forecast.result import (
    Effect,
    Failure,
    GuestForecast,
    GuestOutcome,
    NodeForecast,
    Origin,
    Severity,
    Way,
)
from provd.domain.text.wording import age

_SCALE = (60, 3600, 86_400, 7 * 86_400, 30 * 86_400)
"""The bounds of the four parts of an age bar, in seconds."""


@frozen
class Age:
    """The age of a backup or replica, as text and as a bar."""

    text: str
    bar: tuple[int, ...] = ()
    """How full the parts up to an hour, a day, a week and a month are, in percent."""


@frozen
class ShownVolume:
    """A volume of a guest that would not come back, or is marked as expendable."""

    key: str
    name: str
    origin: Origin
    is_expendable: bool
    exposure: str


@frozen(kw_only=True)
class ShownRecovery:
    """How a guest would come back after a failure, as the page shows it."""

    outcome: GuestOutcome
    source: str
    target: str
    age: Age
    is_outdated: bool
    volumes: tuple[ShownVolume, ...]
    """The volumes that are in no backup or replica, and those that are marked as expendable."""
    notes: tuple[str, ...]


@frozen(kw_only=True)
class ShownGuest:
    """One guest in the forecast of a node."""

    guest: GuestForecast
    recoveries: Sequence[tuple[str, ShownRecovery]]
    """Its recoveries, each with the failure after which it applies. Empty text: after both."""
    outcome: GuestOutcome
    """The worse of its outcomes after the two failures."""
    is_exposed: bool
    """Whether it would not simply come back, or only from outdated data."""
    gap: Gap | None


@frozen(kw_only=True)
class ShownNode:
    """The forecast of one node, arranged for the page Recovery."""

    forecast: NodeForecast
    answers: Mapping[str, str]
    """What would become of its guests, by failure."""
    risk: Severity | None
    guests: Sequence[ShownGuest]
    settings: Age | None
    """The age of its configuration backup. None: it has none."""
    stops: Sequence[tuple[str, Effect]]
    obstacles: Sequence[tuple[str, Effect]]
    fits: Sequence[tuple[str, str]]

    @property
    def lines(self) -> list[list[ShownGuest]]:
        """The guests by the line that they share: those that need no action and have the same result."""
        lines = defaultdict[object, list[ShownGuest]](list)
        for row in self.guests:
            result = tuple(
                (failure, evolve(shown, age=Age(shown.age.text))) for failure, shown in row.recoveries
            )
            is_alone = row.is_exposed or row.guest.is_expendable or any(shown.volumes for _, shown in result)
            lines[row.guest.vmid if is_alone else result].append(row)
        return list(lines.values())


def node_rows(forecasts: Sequence[NodeForecast], gaps: Sequence[Gap]) -> list[ShownNode]:
    """Return a row for each node's forecast, the worst first."""
    rows = [
        _node_row(forecast, [gap for gap in gaps if forecast.node in gap.nodes]) for forecast in forecasts
    ]
    return sorted(rows, key=_rank)


def bar(moment: datetime, at: datetime) -> tuple[int, ...]:
    """Return how full the four parts of an age bar are, in percent, for data from `moment`.

    The parts end at an hour, a day, a week and a month. Each is logarithmic.
    """
    seconds = max((at - moment).total_seconds(), 2 * _SCALE[0])
    shares = (log(seconds / low, high / low) for low, high in pairwise(_SCALE))
    return tuple(round(100 * min(max(share, 0), 1)) for share in shares)


def _rank(row: ShownNode) -> tuple[int, ...]:
    """Return the sort key of a node: the worst risk first, then the most lost and incomplete guests."""
    outcomes = list(words.worst_outcomes(row.forecast.scenarios).values())
    losses = (-outcomes.count(outcome) for outcome in (GuestOutcome.LOST, GuestOutcome.INCOMPLETE))
    return ((row.risk or Severity.NOTE).rank, *losses)


def _node_row(forecast: NodeForecast, gaps: Sequence[Gap]) -> ShownNode:
    """Return the row for one node's forecast, with its guests sorted worst first."""
    scenarios = forecast.scenarios
    saved = forecast.settings_at
    at = forecast.at
    guests = defaultdict[int, dict[Failure, GuestForecast]](dict)
    for scenario in scenarios:
        for guest in scenario.guests:
            guests[guest.vmid][scenario.failure] = guest
    outcomes = words.worst_outcomes(scenarios)
    rows = [_guest_row(cases, outcomes[vmid], forecast, gaps) for vmid, cases in guests.items()]
    return ShownNode(
        forecast=forecast,
        answers=words.answers(forecast),
        risk=risk_of(forecast),
        guests=sorted(rows, key=lambda row: (list(GuestOutcome).index(row.outcome), not row.is_exposed)),
        settings=Age(age(saved, at), bar(saved, at)) if saved else None,
        stops=_label_by_failure(
            (scenario.failure, effect) for scenario in scenarios for effect in scenario.stops
        ),
        obstacles=_label_by_failure(
            (scenario.failure, effect) for scenario in scenarios for effect in scenario.obstacles
        ),
        fits=_label_by_failure(
            (scenario.failure, text) for scenario in scenarios if (text := words.capacity(scenario))
        ),
    )


def _guest_row(
    cases: dict[Failure, GuestForecast], outcome: GuestOutcome, forecast: NodeForecast, gaps: Sequence[Gap]
) -> ShownGuest:
    """Return the row for one guest, from its forecast for each failure.

    An exposed guest gets its first gap.
    """
    guest = next(iter(cases.values()))
    recoveries = _label_by_failure(
        (failure, _shown_recovery(case, forecast)) for failure, case in cases.items()
    )
    is_exposed = any(
        shown.outcome is not GuestOutcome.COMES_BACK or shown.is_outdated for _, shown in recoveries
    )
    gap = next((gap for gap in gaps if guest.vmid in gap.guests), None)
    return ShownGuest(
        guest=guest,
        recoveries=recoveries,
        outcome=outcome,
        is_exposed=is_exposed,
        gap=gap if is_exposed else None,
    )


def _shown_recovery(guest: GuestForecast, forecast: NodeForecast) -> ShownRecovery:
    """Return a guest's recovery after one failure for the page: outcome, source, target and data age."""
    at = forecast.at
    limit = words.data_limit(guest, at) if guest.way is not Way.NONE else None
    return ShownRecovery(
        outcome=guest.outcome,
        source=words.source(guest),
        target=words.target(guest, forecast),
        age=Age(words.data_age(guest, at), bar(limit, at) if limit else ()),
        is_outdated=any(
            volume.cause and volume.is_saved and not volume.is_expendable for volume in guest.volumes
        ),
        volumes=tuple(
            ShownVolume(volume.key, volume.name, volume.origin, volume.is_expendable, words.exposure(volume))
            for volume in words.remarkable(guest)
        ),
        notes=tuple(words.notes(guest)),
    )


def _label_by_failure[T](pairs: Iterable[tuple[Failure, T]]) -> list[tuple[str, T]]:
    """Merge equal items, and label each with the failure after which it applies. Empty label: after both."""
    failures = defaultdict[T, set[Failure]](set)
    for failure, item in pairs:
        failures[item].add(failure)
    return [
        ("" if when == set(Failure) else words.FAILURES[min(when)], item) for item, when in failures.items()
    ]
