"""Gathers what is wrong in the forecasts by its cause, so that one step closes each gap."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from attrs import frozen

from provd.domain.recovery.forecast.result import (
    Cause,
    Effect,
    GuestForecast,
    GuestOutcome,
    NodeForecast,
    Origin,
    Severity,
    VolumeForecast,
    Way,
)
from provd.domain.recovery.forecast.steps import Command, Exposed, step_for
from provd.domain.text.wording import listed

NOT_YET = "it has not looked yet"
NO_HOST = "it is no host of provd until you run `provd cluster import`"
AWAY = "it is not online"
BUSY = "an operation runs on it"

_CHECK_AGAIN = (
    "Check again, in the dashboard or with `provd recovery check`. "
    "If that fails, `provd cluster check` shows why."
)
_OF_PROBLEM = {
    BUSY: ("Check again when that operation has ended.", ""),
    NO_HOST: ("Run `provd cluster import`, and then `provd recovery check`.", "/cluster"),
    AWAY: ("Bring the node back as `provd status` says, and check again.", "/"),
}
_OF_ORIGIN = {Origin.NOTHING: Severity.LOSS, Origin.UNKNOWN: Severity.UNKNOWN}
_OF_OUTCOME = {
    GuestOutcome.LOST: Severity.LOSS,
    GuestOutcome.INCOMPLETE: Severity.LOSS,
    GuestOutcome.UNKNOWN: Severity.UNKNOWN,
}


@frozen(kw_only=True)
class Gap:
    name: str
    """A `Reason`, the name of an `Effect`, or `unchecked`."""
    subject: str = ""
    severity: Severity
    message: str
    advice: str
    commands: tuple[Command, ...] = ()
    """In this order, they do what `advice` says."""
    href: str = ""
    nodes: tuple[str, ...]
    """It matters if one of these dies."""
    guests: tuple[int, ...] = ()


def gaps_of(forecasts: Sequence[NodeForecast]) -> list[Gap]:
    """Return the gaps in the forecasts, grouped by their cause, the worst first."""
    gaps = [*_of_volumes(forecasts), *_of_problems(forecasts), *_of_effects(forecasts)]
    return sorted(gaps, key=lambda gap: gap.severity.rank)


def risk_of(forecast: NodeForecast) -> Severity | None:
    """Return the worst severity among the node's gaps and guests.

    None: it was checked, and is not at risk.
    """
    severities = [gap.severity for gap in gaps_of([forecast])]
    for scenario in forecast.scenarios:
        severities += [
            _OF_OUTCOME[guest.outcome] for guest in scenario.guests if guest.outcome in _OF_OUTCOME
        ]
    return None if (risk := _worst(severities)) is Severity.NOTE else risk


def _worst(severities: Iterable[Severity]) -> Severity:
    """Return the worst of the severities, or `NOTE` if there are none."""
    return min(severities, key=lambda severity: severity.rank, default=Severity.NOTE)


def severity_of(guest: GuestForecast, volume: VolumeForecast) -> Severity:
    """Return how serious it is that this volume has no recent backup or replica within reach."""
    with_copy = Severity.OBSTACLE if guest.way is Way.BY_HAND else Severity.OUTDATED
    return _OF_ORIGIN.get(volume.origin, with_copy)


def _of_volumes(forecasts: Sequence[NodeForecast]) -> Iterator[Gap]:
    """Yield one gap for each cause of volumes without a recent copy. Expendable ones are left out."""
    groups = defaultdict[Cause, list[Exposed]](list)
    for forecast in forecasts:
        for guest in (guest for scenario in forecast.scenarios for guest in scenario.guests):
            for volume in guest.volumes:
                if volume.cause is not None and not guest.is_expendable and not volume.is_expendable:
                    groups[volume.cause].append(Exposed(forecast.node, guest, volume))
    for cause, exposed in groups.items():
        step = step_for(cause, exposed)
        yield Gap(
            name=cause.reason.value,
            subject=cause.subject,
            severity=_worst(severity_of(item.guest, item.volume) for item in exposed),
            message=step.message,
            advice=step.advice,
            commands=step.commands,
            nodes=tuple(dict.fromkeys(item.node for item in exposed)),
            guests=tuple(sorted({item.guest.vmid for item in exposed})),
        )


def _of_problems(forecasts: Sequence[NodeForecast]) -> Iterator[Gap]:
    """Yield one gap for each reason why nodes have no current forecast."""
    groups = defaultdict[str, list[str]](list)
    for forecast in forecasts:
        if forecast.problem or not forecast.scenarios:
            groups[forecast.problem or NOT_YET].append(forecast.node)
    for problem, nodes in groups.items():
        advice, href = _OF_PROBLEM.get(problem, (_CHECK_AGAIN, ""))
        yield Gap(
            name="unchecked",
            severity=Severity.UNKNOWN,
            message=f"provd has no current forecast for {listed(nodes)}: {problem.rstrip('.')}.",
            advice=advice,
            href=href,
            nodes=tuple(nodes),
        )


def _of_effects(forecasts: Sequence[NodeForecast]) -> Iterator[Gap]:
    """Yield one gap for each group of effects with the same name and advice.

    Effects without advice, or that only concern expendable guests, are left out.
    """
    groups = defaultdict[tuple[str, str], list[tuple[str, Effect]]](list)
    for forecast in forecasts:
        for scenario in forecast.scenarios:
            expendable = {guest.vmid for guest in scenario.guests if guest.is_expendable}
            for effect in (*scenario.stops, *scenario.obstacles):
                if effect.advice and not (effect.guests and expendable.issuperset(effect.guests)):
                    groups[effect.name, effect.advice].append((forecast.node, effect))
    for (name, advice), found in groups.items():
        effects = [effect for _, effect in found]
        yield Gap(
            name=name,
            severity=_worst(effect.severity for effect in effects),
            message=_joined(list(dict.fromkeys(effect.message for effect in effects))),
            advice=advice,
            href=effects[0].href,
            nodes=tuple(dict.fromkeys(node for node, _ in found)),
            guests=tuple(sorted({vmid for effect in effects for vmid in effect.guests})),
        )


def _joined(messages: Sequence[str]) -> str:
    """Join up to three messages. Of more than three, keep the first two and count the rest."""
    more = [f"There are {len(messages) - 2} more such cases."] if messages[3:] else messages[2:]
    return " ".join([*messages[:2], *more])
