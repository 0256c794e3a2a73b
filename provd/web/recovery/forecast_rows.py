"""Arranges a node's forecast for the page. What is the same after both failures appears once."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from datetime import datetime
from itertools import pairwise
from math import log
from typing import TypeVar

from attrs import frozen

from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.gaps import Gap, risk_of
from provd.domain.recovery.forecast.result import (
    Effect,
    Failure,
    GuestForecast,
    NodeForecast,
    Origin,
    Outcome,
    Severity,
    Way,
)
from provd.domain.text.wording import age

T = TypeVar("T")

_SCALE = (60, 3600, 86_400, 7 * 86_400, 30 * 86_400)


@frozen
class Age:
    text: str
    bar: tuple[int, ...] = ()
    """How full the parts up to an hour, a day, a week and a month are, in percent."""


@frozen
class Volume:
    key: str
    name: str
    origin: Origin
    is_expendable: bool
    exposure: str


@frozen(kw_only=True)
class ShownRecovery:
    outcome: Outcome
    source: str
    target: str
    age: Age
    is_outdated: bool
    volumes: tuple[Volume, ...]
    """Those in no copy, and those that are marked."""
    notes: tuple[str, ...]


@frozen(kw_only=True)
class GuestRow:
    guest: GuestForecast
    fates: Sequence[tuple[str, ShownRecovery]]
    """Each with the failure after which it applies. Empty text: after both."""
    outcome: Outcome
    """The worse one."""
    is_exposed: bool
    gap: Gap | None


@frozen(kw_only=True)
class NodeRow:
    forecast: NodeForecast
    headline: str
    risk: Severity | None
    guests: Sequence[GuestRow]
    settings: Age | None
    stops: Sequence[tuple[str, Effect]]
    obstacles: Sequence[tuple[str, Effect]]
    fits: Sequence[tuple[str, str]]


def node_rows(forecasts: Sequence[NodeForecast], gaps: Sequence[Gap]) -> list[NodeRow]:
    """The worst comes first."""
    rows = [_node(one, [gap for gap in gaps if one.node in gap.nodes]) for one in forecasts]
    return sorted(rows, key=_rank)


def bar(moment: datetime, at: datetime) -> tuple[int, ...]:
    seconds = max((at - moment).total_seconds(), 2 * _SCALE[0])
    shares = (log(seconds / low, high / low) for low, high in pairwise(_SCALE))
    return tuple(round(100 * min(max(one, 0), 1)) for one in shares)


def _rank(row: NodeRow) -> tuple[int, ...]:
    outcomes = list(words.worst_outcomes(row.forecast.scenarios).values())
    losses = (-outcomes.count(one) for one in (Outcome.LOST, Outcome.INCOMPLETE))
    return ((row.risk or Severity.NOTE).rank, *losses)


def _node(forecast: NodeForecast, gaps: Sequence[Gap]) -> NodeRow:
    scenarios, saved, at = forecast.scenarios, forecast.settings_at, forecast.at
    guests = defaultdict[int, dict[Failure, GuestForecast]](dict)
    for scenario in scenarios:
        for guest in scenario.guests:
            guests[guest.vmid][scenario.failure] = guest
    outcomes = words.worst_outcomes(scenarios)
    rows = [_guest(cases, outcomes[vmid], at, gaps) for vmid, cases in guests.items()]
    return NodeRow(
        forecast=forecast,
        headline=words.headline(forecast),
        risk=risk_of(forecast),
        guests=sorted(rows, key=lambda one: (list(Outcome).index(one.outcome), not one.is_exposed)),
        settings=Age(age(saved, at), bar(saved, at)) if saved else None,
        stops=_together((one.failure, it) for one in scenarios for it in one.stops),
        obstacles=_together((one.failure, it) for one in scenarios for it in one.obstacles),
        fits=_together((one.failure, words.ROOM[one.fits]) for one in scenarios if one.guests),
    )


def _guest(
    cases: dict[Failure, GuestForecast], outcome: Outcome, at: datetime, gaps: Sequence[Gap]
) -> GuestRow:
    guest = next(iter(cases.values()))
    fates = _together((failure, _fate(one, at)) for failure, one in cases.items())
    is_exposed = any(one.outcome is not Outcome.COMES_BACK or one.is_outdated for _, one in fates)
    gap = next((one for one in gaps if guest.vmid in one.guests), None)
    return GuestRow(
        guest=guest, fates=fates, outcome=outcome, is_exposed=is_exposed, gap=gap if is_exposed else None
    )


def _fate(guest: GuestForecast, at: datetime) -> ShownRecovery:
    comes = guest.way is not Way.NONE
    return ShownRecovery(
        outcome=guest.outcome,
        source=words.source(guest),
        target=words.target(guest),
        age=Age(words.data_age(guest, at), bar(guest.data_at, at) if comes and guest.data_at else ()),
        is_outdated=any(one.cause and one.is_saved and not one.is_expendable for one in guest.volumes),
        volumes=tuple(
            Volume(one.key, one.name, one.origin, one.is_expendable, words.exposure(one))
            for one in words.exposed(guest)
        ),
        notes=tuple(words.notes(guest)),
    )


def _together(found: Iterable[tuple[Failure, T]]) -> list[tuple[str, T]]:
    failures = defaultdict[T, set[Failure]](set)
    for failure, one in found:
        failures[one].add(failure)
    return [
        ("" if when == set(Failure) else words.FAILURES[min(when)], one) for one, when in failures.items()
    ]
