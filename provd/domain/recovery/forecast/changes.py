"""Decides whether a round of forecasts is worse than what the owner was told."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta

from attrs import evolve, field, frozen

from provd.domain.recovery.forecast.expendable import guests_in, identity_of
from provd.domain.recovery.forecast.gaps import severity_of
from provd.domain.recovery.forecast.result import (
    Failure,
    GuestForecast,
    NodeForecast,
    Origin,
    Scenario,
    Severity,
    Way,
)

CONFIRM_AFTER = timedelta(minutes=30)
"""A storage that fails to answer once can cause anything but a loss. So a later round has to agree."""
WHILE_AWAY = timedelta(days=2)
"""A node that is away puts obstacles in the way of the others, and the owner knows of that node."""
REMEMBERED = timedelta(days=7)
"""A round that could not see everything forgets only what has been missing for this long.

Notes are always kept so long, because free memory changes from day to day.
"""
MOST_SAID = 5

_LACKS = {Origin.NOTHING: Severity.LOSS, Origin.UNKNOWN: Severity.UNKNOWN}
_SAID = {
    Severity.LOSS: "would be lost",
    Severity.UNKNOWN: "might be lost",
    Severity.OUTDATED: "would come back with old data",
    Severity.OBSTACLE: "would only come back with work by hand",
}
_ONLY_DISK = f" {Failure.SYSTEM_DISK}"
"""It ends a second key, because a loss that needed the whole machine can come to need only one disk."""


@frozen
class Flaw:
    key: str
    """That of a guest has no node, storage or age in it, so it stays when the guest migrates."""
    severity: Severity
    sentence: str


@frozen
class Told:
    severity: Severity
    seen_at: datetime


@frozen
class Known:
    """By the key of each flaw."""

    told: Mapping[str, Told] = field(factory=dict)
    suspected: Mapping[str, datetime] = field(factory=dict)
    """From when on a round confirms it."""

    def wants_confirmation(self, last_round: datetime, at: datetime) -> bool:
        return any(last_round < due <= at for due in self.suspected.values())


def compare(known: Known | None, forecasts: Sequence[NodeForecast], at: datetime) -> tuple[Known, list[Flaw]]:
    """What is known afterwards, and the news. The first result is told without its notes."""
    old, news = known or Known(), dict[str, Flaw]()
    told, suspected = dict[str, Told](), dict[str, datetime]()
    is_away = any(one.problem for one in forecasts)
    fresh = [one for one in forecasts if not one.problem]
    for key, flaw in _flaws(fresh).items():
        can_wait = is_away and flaw.severity in (Severity.OBSTACLE, Severity.NOTE)
        latest = at + (WHILE_AWAY if can_wait else CONFIRM_AFTER)
        before, due = old.told.get(key), min(old.suspected.get(key, latest), latest)
        if before is not None and before.severity.rank <= flaw.severity.rank:
            # Unknown is no improvement.
            told[key] = Told(before.severity if flaw.severity is Severity.UNKNOWN else flaw.severity, at)
        elif key.removesuffix(_ONLY_DISK) in news or (known is None and flaw.severity is Severity.NOTE):
            told[key] = Told(flaw.severity, at)
        elif known is None or flaw.severity is Severity.LOSS or at >= due:
            told[key] = Told(flaw.severity, at)
            news[key] = flaw
        else:
            suspected[key] = due
    homes = {one.vmid: one.node for one in guests_in(fresh)}
    present = _flaws(_without_moved(one, homes) for one in forecasts)
    suspected = {
        key: due for key, due in old.suspected.items() if key in present and key not in told
    } | suspected
    is_partial = is_away or any(one.severity is Severity.UNKNOWN for one in present.values())
    doubtful = {one.vmid for one in guests_in(fresh) if Severity.UNKNOWN in dict(_exposed(one)).values()}
    seen_whole = tuple(f"{vmid} " for vmid in homes.keys() - doubtful)
    for key, one in old.told.items():
        may_return = one.severity is Severity.NOTE or (is_partial and not key.startswith(seen_whole))
        if key in present:
            told.setdefault(key, evolve(one, seen_at=at))
        elif may_return and abs(at - one.seen_at) < REMEMBERED:
            told[key] = one
    return Known(told, suspected), list(news.values())


def _without_moved(forecast: NodeForecast, homes: Mapping[int, str]) -> NodeForecast:
    """The last result of a dead node still has the guests that were rescued from it."""
    scenarios = (
        evolve(one, guests=tuple(it for it in one.guests if homes.get(it.vmid, it.node) == it.node))
        for one in forecast.scenarios
    )
    return evolve(forecast, scenarios=tuple(scenarios))


def announcement(news: Sequence[Flaw]) -> str:
    said = list(dict.fromkeys(one.sentence for one in news))
    more = [f"And {len(said) - MOST_SAID} more."] if said[MOST_SAID:] else []
    return " ".join([*said[:MOST_SAID], *more, "`provd recovery check` shows the next steps."])


def _flaws(forecasts: Iterable[NodeForecast]) -> dict[str, Flaw]:
    """The worst comes first."""
    each = (flaw for one in forecasts for it in one.scenarios for flaw in _of_scenario(one.node, it))
    found: dict[str, Flaw] = {}
    for flaw in sorted(each, key=lambda one: one.severity.rank):
        found.setdefault(flaw.key, flaw)
    return found


def _of_scenario(node: str, scenario: Scenario) -> Iterator[Flaw]:
    expendable = {one.vmid for one in scenario.guests if one.is_expendable}
    for guest in (one for one in scenario.guests if not one.is_expendable):
        for slot, severity in _exposed(guest):
            is_part = guest.way is not Way.NONE and severity in _LACKS.values()
            what = f"{slot} of {guest.label}" if is_part else guest.label
            key = f"{guest.vmid} {identity_of(guest)} {slot}"
            yield Flaw(key, severity, f"If {node} died, {what} {_SAID[severity]}.")
            if scenario.failure is Failure.SYSTEM_DISK:
                sentence = f"Even if only the system disk of {node} died, {what} {_SAID[severity]}."
                yield Flaw(key + _ONLY_DISK, severity, sentence)
    for one in (*scenario.stops, *scenario.obstacles):
        if one.advice:
            # The router, provd and the receivers of its alarms can migrate.
            can_move = one in scenario.stops and one.name != "quorum"
            place = one.advice if one.name == "alarm" else "" if can_move else node
            subjects = [str(it) for it in one.guests if it not in expendable] if one.guests else [place]
            yield from (Flaw(f"{one.name} {it}", one.severity, one.message) for it in subjects)


def _exposed(guest: GuestForecast) -> Iterator[tuple[str, Severity]]:
    needed = [one for one in guest.volumes if not one.is_expendable]
    for one in needed:
        if not one.is_saved or one.cause is not None:
            # Several directories can have the same key.
            slot = one.name if one.name.startswith("/") else one.key
            yield slot, severity_of(guest, one)
    if guest.way is Way.NONE and all(one.is_saved for one in needed):
        yield "", _LACKS[guest.origin]
