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
"""How long until a later round confirms a flaw. A storage that fails once can cause anything but a loss."""
WHILE_AWAY = timedelta(days=2)
"""The same delay for obstacles and notes while a node is away.

That node causes obstacles for the others, and the owner knows of it.
"""
REMEMBERED = timedelta(days=7)
"""A round that could not see everything forgets only what has been missing for this long.

Notes are always kept so long, because free memory changes from day to day.
"""
MAX_SENTENCES = 5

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
    """Identifies the flaw. That of a guest has no node, storage or age in it, so it survives a migration."""
    severity: Severity
    sentence: str


@frozen
class Told:
    severity: Severity
    seen_at: datetime


@frozen
class Known:
    """The flaws that the owner was told about, and the unconfirmed ones, by the key of each flaw."""

    told: Mapping[str, Told] = field(factory=dict)
    suspected: Mapping[str, datetime] = field(factory=dict)
    """The time from which a round confirms each flaw."""

    def wants_confirmation(self, last_round: datetime, at: datetime) -> bool:
        """Whether a suspected flaw has become due for confirmation since the last round of forecasts."""
        return any(last_round < due <= at for due in self.suspected.values())


def compare(known: Known | None, forecasts: Sequence[NodeForecast], at: datetime) -> tuple[Known, list[Flaw]]:
    """Compare new forecasts with the known flaws. Return the updated record, and the flaws to notify about.

    A new or worse flaw other than a loss waits for a later round to confirm it. The first result is told at
    once, without its notes.
    """
    old = known or Known()
    news = dict[str, Flaw]()
    told = dict[str, Told]()
    suspected = dict[str, datetime]()
    is_away = any(forecast.problem for forecast in forecasts)
    current = [forecast for forecast in forecasts if not forecast.problem]
    for key, flaw in _flaws(current).items():
        can_wait = is_away and flaw.severity in (Severity.OBSTACLE, Severity.NOTE)
        latest = at + (WHILE_AWAY if can_wait else CONFIRM_AFTER)
        before = old.told.get(key)
        due = min(old.suspected.get(key, latest), latest)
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
    homes = {guest.vmid: guest.node for guest in guests_in(current)}
    present = _flaws(_without_moved(forecast, homes) for forecast in forecasts)
    suspected = {
        key: due for key, due in old.suspected.items() if key in present and key not in told
    } | suspected
    is_partial = is_away or any(flaw.severity is Severity.UNKNOWN for flaw in present.values())
    doubtful = {
        guest.vmid for guest in guests_in(current) if Severity.UNKNOWN in dict(_exposed(guest)).values()
    }
    seen_whole = tuple(f"{vmid} " for vmid in homes.keys() - doubtful)
    for key, entry in old.told.items():
        may_return = entry.severity is Severity.NOTE or (is_partial and not key.startswith(seen_whole))
        if key in present:
            told.setdefault(key, evolve(entry, seen_at=at))
        elif may_return and abs(at - entry.seen_at) < REMEMBERED:
            told[key] = entry
    return Known(told, suspected), list(news.values())


def _without_moved(forecast: NodeForecast, homes: Mapping[int, str]) -> NodeForecast:
    """Return the forecast without the guests that `homes` places on another node.

    The last result of a dead node still has the guests that were rescued from it.
    """
    scenarios = (
        evolve(
            scenario,
            guests=tuple(
                guest for guest in scenario.guests if homes.get(guest.vmid, guest.node) == guest.node
            ),
        )
        for scenario in forecast.scenarios
    )
    return evolve(forecast, scenarios=tuple(scenarios))


def announcement(news: Sequence[Flaw]) -> str:
    """Return the notification about new flaws: the first `MAX_SENTENCES`, and where to read on."""
    sentences = list(dict.fromkeys(flaw.sentence for flaw in news))
    more = [f"And {len(sentences) - MAX_SENTENCES} more."] if sentences[MAX_SENTENCES:] else []
    return " ".join([*sentences[:MAX_SENTENCES], *more, "`provd recovery check` shows the next steps."])


def _flaws(forecasts: Iterable[NodeForecast]) -> dict[str, Flaw]:
    """Return the flaws of all forecasts by key, the worst first. Each key keeps its worst flaw."""
    flaws = (
        flaw
        for forecast in forecasts
        for scenario in forecast.scenarios
        for flaw in _of_scenario(forecast.node, scenario)
    )
    worst: dict[str, Flaw] = {}
    for flaw in sorted(flaws, key=lambda flaw: flaw.severity.rank):
        worst.setdefault(flaw.key, flaw)
    return worst


def _of_scenario(node: str, scenario: Scenario) -> Iterator[Flaw]:
    """Yield the flaws of one failure of the node: endangered guest volumes, and effects that have advice."""
    expendable = {guest.vmid for guest in scenario.guests if guest.is_expendable}
    for guest in (guest for guest in scenario.guests if not guest.is_expendable):
        for slot, severity in _exposed(guest):
            is_part = guest.way is not Way.NONE and severity in _LACKS.values()
            what = f"{slot} of {guest.label}" if is_part else guest.label
            key = f"{guest.vmid} {identity_of(guest)} {slot}"
            yield Flaw(key, severity, f"If {node} died, {what} {_SAID[severity]}.")
            if scenario.failure is Failure.SYSTEM_DISK:
                sentence = f"Even if only the system disk of {node} died, {what} {_SAID[severity]}."
                yield Flaw(key + _ONLY_DISK, severity, sentence)
    for effect in (*scenario.stops, *scenario.obstacles):
        if effect.advice:
            # The router, provd and the receivers of its alarms can migrate.
            can_move = effect in scenario.stops and effect.name != "quorum"
            if effect.guests:
                subjects = [str(vmid) for vmid in effect.guests if vmid not in expendable]
            elif effect.name == "alarm":
                subjects = [effect.advice]
            else:
                subjects = ["" if can_move else node]
            yield from (
                Flaw(f"{effect.name} {subject}", effect.severity, effect.message) for subject in subjects
            )


def _exposed(guest: GuestForecast) -> Iterator[tuple[str, Severity]]:
    """Yield the key or path of each needed volume that lacks a good copy, with the severity.

    An empty key stands for a guest that would not come back although its volumes are saved.
    """
    needed = [volume for volume in guest.volumes if not volume.is_expendable]
    for volume in needed:
        if not volume.is_saved or volume.cause is not None:
            # Several directories can have the same key.
            slot = volume.name if volume.name.startswith("/") else volume.key
            yield slot, severity_of(guest, volume)
    if guest.way is Way.NONE and all(volume.is_saved for volume in needed):
        yield "", _LACKS[guest.origin]
