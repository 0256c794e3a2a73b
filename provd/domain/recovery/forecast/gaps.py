"""Gathers what is wrong in the forecasts by its cause, so that one step closes each gap."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from attrs import frozen

from provd.domain.recovery.forecast.result import (
    Cause,
    Effect,
    GuestForecast,
    NodeForecast,
    Origin,
    Outcome,
    Severity,
    VolumeForecast,
    Way,
)
from provd.domain.recovery.forecast.steps import Command, Exposed, step_for
from provd.domain.text.wording import listed

NOT_YET = "it has not looked yet"
NO_HOST = "it is no host of provd until you run `provd cluster import`"
AWAY = "it is not online"

_CHECK_AGAIN = (
    "Check again, in the dashboard or with `provd recovery check`. "
    "If that fails, `provd cluster check` shows why."
)
_OF_PROBLEM = {
    NO_HOST: ("Run `provd cluster import`, and then `provd recovery check`.", "/cluster"),
    AWAY: ("Bring the node back as `provd status` says, and check again.", "/"),
}
_OF_ORIGIN = {Origin.NOTHING: Severity.LOSS, Origin.UNKNOWN: Severity.UNKNOWN}
_OF_OUTCOME = {
    Outcome.LOST: Severity.LOSS,
    Outcome.INCOMPLETE: Severity.LOSS,
    Outcome.UNKNOWN: Severity.UNKNOWN,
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
    """The worst comes first."""
    found = [*_of_volumes(forecasts), *_of_problems(forecasts), *_of_effects(forecasts)]
    return sorted(found, key=lambda one: one.severity.rank)


def risk_of(forecast: NodeForecast) -> Severity | None:
    """None: provd has looked, and the node is not at risk."""
    found = [one.severity for one in gaps_of([forecast])]
    for scenario in forecast.scenarios:
        found += [_OF_OUTCOME[one.outcome] for one in scenario.guests if one.outcome in _OF_OUTCOME]
    return None if (risk := _worst(found)) is Severity.NOTE else risk


def _worst(severities: Iterable[Severity]) -> Severity:
    return min(severities, key=lambda one: one.rank, default=Severity.NOTE)


def severity_of(guest: GuestForecast, volume: VolumeForecast) -> Severity:
    """For a volume that has no recent copy within reach."""
    with_copy = Severity.OBSTACLE if guest.way is Way.BY_HAND else Severity.OUTDATED
    return _OF_ORIGIN.get(volume.origin, with_copy)


def _of_volumes(forecasts: Sequence[NodeForecast]) -> Iterator[Gap]:
    groups = defaultdict[Cause, list[Exposed]](list)
    for forecast in forecasts:
        for guest in (one for scenario in forecast.scenarios for one in scenario.guests):
            for volume in guest.volumes:
                if volume.cause is not None and not guest.is_expendable and not volume.is_expendable:
                    groups[volume.cause].append(Exposed(forecast.node, guest, volume))
    for cause, exposed in groups.items():
        step = step_for(cause, exposed)
        yield Gap(
            name=cause.reason.value,
            subject=cause.subject,
            severity=_worst(severity_of(one.guest, one.volume) for one in exposed),
            message=step.message,
            advice=step.advice,
            commands=step.commands,
            nodes=tuple(dict.fromkeys(one.node for one in exposed)),
            guests=tuple(sorted({one.guest.vmid for one in exposed})),
        )


def _of_problems(forecasts: Sequence[NodeForecast]) -> Iterator[Gap]:
    groups = defaultdict[str, list[str]](list)
    for one in forecasts:
        if one.problem or not one.scenarios:
            groups[one.problem or NOT_YET].append(one.node)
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
    groups = defaultdict[tuple[str, str], list[tuple[str, Effect]]](list)
    for forecast in forecasts:
        for scenario in forecast.scenarios:
            expendable = {one.vmid for one in scenario.guests if one.is_expendable}
            for one in (*scenario.stops, *scenario.obstacles):
                if one.advice and not (one.guests and expendable.issuperset(one.guests)):
                    groups[one.name, one.advice].append((forecast.node, one))
    for (name, advice), found in groups.items():
        effects = [one for _, one in found]
        yield Gap(
            name=name,
            severity=_worst(one.severity for one in effects),
            message=_joined(list(dict.fromkeys(one.message for one in effects))),
            advice=advice,
            href=effects[0].href,
            nodes=tuple(dict.fromkeys(node for node, _ in found)),
            guests=tuple(sorted({vmid for one in effects for vmid in one.guests})),
        )


def _joined(messages: Sequence[str]) -> str:
    more = [f"There are {len(messages) - 2} more such cases."] if messages[3:] else messages[2:]
    return " ".join([*messages[:2], *more])
