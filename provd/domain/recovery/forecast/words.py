"""The words for a forecast that the pages, the commands and the notifications share."""

from collections.abc import Sequence
from datetime import datetime

from attrs import evolve

from provd.domain.guests.recovery_options import in_older_backups
from provd.domain.recovery.forecast.gaps import risk_of
from provd.domain.recovery.forecast.result import (
    Failure,
    GuestForecast,
    NodeForecast,
    Origin,
    Outcome,
    Scenario,
    VolumeForecast,
    Way,
)
from provd.domain.text.wording import age, counted, listed

FAILURES = {
    Failure.SYSTEM_DISK: "If the node's system disk dies",
    Failure.MACHINE: "If the whole machine is lost",
}
ROOM = {
    True: "The other nodes can take each guest that has a copy.",
    False: "Not all guests fit on the other nodes.",
    None: "No other node runs, so the guests wait for the replacement.",
}
_WAYS = {
    Way.RESCUE: "on {}",
    Way.REPLACEMENT: "after the replacement",
    Way.SERVER: "when its storage is back",
    Way.BY_HAND: "after work by hand",
    Way.NONE: "",
}
_ORIGINS = {
    Origin.SHARED: "Shared storage",
    Origin.DATA_DISK: "Its data disk",
    Origin.REPLICA: "Replica",
    Origin.BACKUP: "Backup",
    Origin.UNKNOWN: "Unknown",
    Origin.NOTHING: "Nothing",
}
_OUTCOMES = {
    Outcome.LOST: ("is lost", "are lost"),
    Outcome.INCOMPLETE: ("loses data", "lose data"),
    Outcome.UNKNOWN: ("may be lost", "may be lost"),
    Outcome.BY_HAND: ("needs work by hand", "need work by hand"),
    Outcome.COMES_BACK: ("comes back", "come back"),
    Outcome.EXPENDABLE: ("is expendable", "are expendable"),
}
_FINE = (Outcome.COMES_BACK, Outcome.EXPENDABLE)


def ask_forecast(node: str) -> str:
    """For whoever tries a rescue or a replacement on a node that runs."""
    return f"`provd recovery check {node.lower()}` says what would happen if it died."


def at_risk(forecasts: Sequence[NodeForecast]) -> list[str]:
    """The nodes whose last result has a gap, whether or not that is current."""
    return [one.node for one in forecasts if one.scenarios and risk_of(evolve(one, problem=""))]


def overall(forecasts: Sequence[NodeForecast]) -> str:
    """`pve3 is at risk; no current result for pve2`"""
    found = []
    if names := at_risk(forecasts):
        found.append(f"{listed(names)} {'are' if names[1:] else 'is'} at risk")
    if names := [one.node for one in forecasts if one.problem]:
        found.append(f"no current result for {listed(names)}")
    return "; ".join(found) or "no node is at risk"


def headline(forecast: NodeForecast) -> str:
    """`If pve3 died tonight: 1 guest is lost`"""
    found = summary(forecast.scenarios) if forecast.scenarios else "unknown"
    if forecast.scenarios and forecast.problem:
        found = f"unknown (last result: {found})"
    return f"If {forecast.node} died tonight: {found}"


def summary(scenarios: Sequence[Scenario]) -> str:
    """`1 guest is lost, 2 guests lose data`. Each guest counts with its worst outcome."""
    outcomes = list(worst_outcomes(scenarios).values())
    if len(outcomes) > 1 and set(outcomes) == {Outcome.COMES_BACK}:
        return "both guests come back" if len(outcomes) == 2 else f"all {len(outcomes)} guests come back"
    named = [one for one in Outcome if one in outcomes and one not in _FINE] or _FINE
    counts = ((one, outcomes.count(one)) for one in named)
    found = [f"{counted(count, 'guest')} {_OUTCOMES[one][count > 1]}" for one, count in counts if count]
    return ", ".join(found) or "it has no guests"


def worst_outcomes(scenarios: Sequence[Scenario]) -> dict[int, Outcome]:
    """By the ID of the guest. One that is expendable in any of them does not count as coming back."""
    order = [Outcome.COMES_BACK, *(one for one in reversed(Outcome) if one is not Outcome.COMES_BACK)]
    pairs = [(one.vmid, one.outcome) for scenario in scenarios for one in scenario.guests]
    return dict(sorted(pairs, key=lambda pair: order.index(pair[1])))


def source(guest: GuestForecast) -> str:
    """`Backup on nas`"""
    replica = guest.target if guest.way is Way.RESCUE else ""
    place = {Origin.BACKUP: guest.backup.partition(":")[0], Origin.REPLICA: replica}.get(guest.origin)
    return _ORIGINS[guest.origin] + (f" on {place}" if place else "")


def data_age(guest: GuestForecast, at: datetime) -> str:
    """`9 h`, `Current` or `Lost`. `at` is the time of the forecast, since later copies are not known."""
    if guest.way is Way.NONE:
        return "Unknown" if guest.origin is Origin.UNKNOWN else "Lost"
    return age(guest.data_at, at) if guest.data_at else "Current"


def target(guest: GuestForecast) -> str:
    """Where or when it would run: `on pve2, after guest 100`. Empty: it would not."""
    found = _WAYS[guest.way].format(guest.target or "another node")
    servers = f", after guest {' and '.join(map(str, guest.after))}"
    return found + (servers if found and guest.after else "")


def exposed(guest: GuestForecast) -> list[VolumeForecast]:
    """Its volumes that are in no copy, or marked."""
    return [one for one in guest.volumes if not one.is_saved or one.is_expendable]


def exposure(volume: VolumeForecast) -> str:
    if volume.is_expendable:
        return "expendable"
    if volume.older_backup:
        return "only in an older backup"
    return "in no copy" if volume.origin is Origin.NOTHING else "in no known copy"


def notes(guest: GuestForecast) -> list[str]:
    """What provd assumes, and what the guest lacks besides its exposed volumes."""
    keys = {one.key for one in exposed(guest)}
    lacks = [f"Rescued without {one.key}: {one.reason}." for one in guest.without if one.key not in keys]
    lacks += in_older_backups({one.key: one.older_backup for one in guest.volumes if one.older_backup})
    return [guest.message, *lacks] if guest.message else lacks
