"""The words for a forecast that the pages, the commands and the notifications share."""

from collections.abc import Sequence
from datetime import datetime

from attrs import evolve

from provd.domain.guests.copy_time import older_limit
from provd.domain.guests.recovery_options import in_older_backups
from provd.domain.recovery.forecast.gaps import risk_of
from provd.domain.recovery.forecast.result import (
    Failure,
    GapReason,
    GuestForecast,
    GuestOutcome,
    NodeForecast,
    Origin,
    Scenario,
    VolumeForecast,
    Way,
)
from provd.domain.text.wording import age, counted, listed

FAILURES = {
    Failure.SYSTEM_DISK: "If its system disk dies",
    Failure.MACHINE: "If the machine is lost",
}
BOTH_FAILURES = "If its disk or machine dies"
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
    GuestOutcome.LOST: ("is lost", "are lost"),
    GuestOutcome.INCOMPLETE: ("loses data", "lose data"),
    GuestOutcome.UNKNOWN: ("may be lost", "may be lost"),
    GuestOutcome.BY_HAND: ("needs work by hand", "need work by hand"),
    GuestOutcome.COMES_BACK: ("comes back", "come back"),
    GuestOutcome.EXPENDABLE: ("is expendable", "are expendable"),
}
_FINE = (GuestOutcome.COMES_BACK, GuestOutcome.EXPENDABLE)
_STORAGE_FAILS = (GapReason.NO_STORAGE, GapReason.STORAGE_DIES)


def forecast_hint(node: str) -> str:
    """Return a hint at `provd recovery check`, for whoever tries to rescue or replace a node that runs."""
    return f"`provd recovery check {node.lower()}` says what would happen if it died."


def at_risk(forecasts: Sequence[NodeForecast]) -> list[str]:
    """Return the nodes whose last result puts them at risk, whether or not that result is current."""
    return [
        forecast.node
        for forecast in forecasts
        if forecast.scenarios and risk_of(evolve(forecast, problem=""))
    ]


def overall(forecasts: Sequence[NodeForecast], at: datetime) -> str:
    """Summarize all forecasts at the time `at`, like `pve3 was at risk 2 h ago; 4 nodes need a new check`."""
    outdated = [forecast for forecast in forecasts if forecast.problem and forecast.scenarios]
    parts = []
    if names := at_risk([forecast for forecast in forecasts if not forecast.problem]):
        parts.append(f"{listed(names)} {'are' if names[1:] else 'is'} at risk")
    if names := at_risk(outdated):
        checked_at = min(forecast.at for forecast in outdated if forecast.node in names)
        parts.append(f"{listed(names)} {'were' if names[1:] else 'was'} at risk {age(checked_at, at)} ago")
    if outdated:
        subject = f"{len(outdated)} nodes need" if outdated[1:] else f"{outdated[0].node} needs"
        parts.append(f"{subject} a new check")
    if names := [forecast.node for forecast in forecasts if forecast.problem and not forecast.scenarios]:
        parts.append(f"{listed(names)} {'have' if names[1:] else 'has'} not been checked")
    return "; ".join(parts) or "no node is at risk"


def headline(forecast: NodeForecast) -> str:
    """Return the title of a node's forecast, like `If pve3 died tonight: 1 guest is lost`."""
    if not forecast.scenarios:
        return f"If {forecast.node} died tonight: unknown"
    results = {scenario.failure: summary([scenario]) + _reset(scenario) for scenario in forecast.scenarios}
    disk = results.get(Failure.SYSTEM_DISK)
    machine = results.get(Failure.MACHINE)
    text = f"If {forecast.node} died tonight: {disk or machine}"
    if disk and machine and disk != machine:
        text = (
            f"If the system disk of {forecast.node} died tonight: {disk}. {FAILURES[Failure.MACHINE]}: "
            f"{machine}"
        )
    return f"{text} (out of date)" if forecast.problem else text


def answers(forecast: NodeForecast) -> dict[str, str]:
    """Return what would become of a node's guests, by the words for each failure. Equal answers are one."""
    found = {FAILURES[scenario.failure]: _answer(forecast, scenario) for scenario in forecast.scenarios}
    texts = set(found.values())
    return {BOTH_FAILURES: texts.pop()} if len(texts) == 1 else found


def _answer(forecast: NodeForecast, scenario: Scenario) -> str:
    """Return the answer for one failure, like `all 3 guests come back from usb (up to 10 h old)`."""
    text = summary([scenario])
    outcomes = [guest.outcome for guest in scenario.guests]
    back = [guest for guest in scenario.guests if guest.outcome is GuestOutcome.COMES_BACK]
    dying = {
        volume.cause.subject
        for guest in scenario.guests
        for volume in guest.volumes
        if guest.outcome is GuestOutcome.LOST and volume.cause and volume.cause.reason in _STORAGE_FAILS
    } - {""}
    if dying:
        text += f" (the backup storage {listed(sorted(dying))} fails too)"
    if back and not set(outcomes) <= {*_FINE}:
        text += f", {len(back)} {_OUTCOMES[GuestOutcome.COMES_BACK][len(back) > 1]}"
    elif limits := [data_limit(guest, forecast.at) for guest in back if guest.data_at]:
        storages = {guest.backup.partition(":")[0] for guest in back}
        place = f" from {min(storages)}" if len(storages) == 1 and "" not in storages else ""
        oldest = min(filter(None, limits)) if all(limits) else None
        text += f"{place} (data {f'up to {age(oldest, forecast.at)} old' if oldest else 'of unknown age'})"
    return text + _reset(scenario)


def _reset(scenario: Scenario) -> str:
    """Return the end of an answer that names the other nodes which HA would reset, if there are any."""
    return f", and HA resets {listed(scenario.resets)}" if scenario.resets else ""


def capacity(scenario: Scenario) -> str:
    """Return whether the guests of a rescue fit on the other nodes. Empty if no rescue takes a guest."""
    if scenario.fits is False:
        return "Not all guests fit on the other nodes."
    is_rescued = any(guest.way is Way.RESCUE for guest in scenario.guests)
    return "The rescued guests fit on the other nodes." if is_rescued else ""


def summary(scenarios: Sequence[Scenario]) -> str:
    """Count the guests by their worst outcome, like `1 guest is lost, 2 guests lose data`."""
    outcomes = list(worst_outcomes(scenarios).values())
    if len(outcomes) > 1 and set(outcomes) == {GuestOutcome.COMES_BACK}:
        return "both guests come back" if len(outcomes) == 2 else f"all {len(outcomes)} guests come back"
    named = [outcome for outcome in GuestOutcome if outcome in outcomes and outcome not in _FINE] or _FINE
    counts = ((outcome, outcomes.count(outcome)) for outcome in named)
    parts = [
        f"{counted(count, 'guest')} {_OUTCOMES[outcome][count > 1]}" for outcome, count in counts if count
    ]
    return ", ".join(parts) or "it has no guests"


def worst_outcomes(scenarios: Sequence[Scenario]) -> dict[int, GuestOutcome]:
    """Return each guest's worst outcome in these scenarios, by its ID.

    One that is expendable in any of them does not count as coming back.
    """
    order = [
        GuestOutcome.COMES_BACK,
        *(outcome for outcome in reversed(GuestOutcome) if outcome is not GuestOutcome.COMES_BACK),
    ]
    pairs = [(guest.vmid, guest.outcome) for scenario in scenarios for guest in scenario.guests]
    return dict(sorted(pairs, key=lambda pair: order.index(pair[1])))


def source(guest: GuestForecast) -> str:
    """Return where the guest's data would come from, like `Backup on nas`."""
    replica = guest.target if guest.way is Way.RESCUE else ""
    place = {Origin.BACKUP: guest.backup.partition(":")[0], Origin.REPLICA: replica}.get(guest.origin)
    return _ORIGINS[guest.origin] + (f" on {place}" if place else "")


def data_limit(guest: GuestForecast, at: datetime) -> datetime | None:
    """Return the earliest possible time of a guest's backup or replica, or None if there is no such time."""
    return guest.data_at and older_limit(guest.data_at, at, guest.earliest)


def data_age(guest: GuestForecast, at: datetime) -> str:
    """Return how old the guest's recovered data would be: `9 h`, `Up to 9 h`, `Current`, `Lost` or `Unknown`.

    `at` is the time of the forecast, since later copies are not known.
    """
    if guest.way is Way.NONE:
        return "Unknown" if guest.origin is Origin.UNKNOWN else "Lost"
    if guest.data_at is None:
        return "Current"
    limit = data_limit(guest, at)
    return f"{'Up to ' if limit < guest.data_at else ''}{age(limit, at)}" if limit else "Unknown"


def target(guest: GuestForecast, forecast: NodeForecast) -> str:
    """Return where or when the guest would run, like `on pve2, after VM 100 (nas)`. Empty: it would not."""
    way = _WAYS[guest.way].format(guest.target or "another node")
    if not way or not guest.after:
        return way
    labels = {other.vmid: other.label for scenario in forecast.scenarios for other in scenario.guests}
    servers = " and ".join(labels.get(vmid, f"guest {vmid}") for vmid in guest.after)
    return f"{way}, after {servers}"


def exposed(guest: GuestForecast) -> list[VolumeForecast]:
    """Return the guest's volumes that would not be saved, or are marked as expendable."""
    return [volume for volume in guest.volumes if not volume.is_saved or volume.is_expendable]


def remarkable(guest: GuestForecast) -> list[VolumeForecast]:
    """Return the exposed volumes of a guest, unless they only repeat that it is lost with all of them."""
    is_plain = all(
        volume.origin is Origin.NOTHING and not volume.older_backup and not volume.is_expendable
        for volume in guest.volumes
    )
    return [] if guest.way is Way.NONE and is_plain else exposed(guest)


def exposure(volume: VolumeForecast) -> str:
    """Return the label of an exposed volume, like `expendable` or `in no backup`."""
    if volume.is_expendable:
        return "expendable"
    if volume.older_backup:
        return "only in an older backup"
    return "in no backup" if volume.origin is Origin.NOTHING else "in no known backup"


def notes(guest: GuestForecast) -> list[str]:
    """Return sentences on what provd assumes, and what the guest would lack besides its exposed volumes."""
    keys = {volume.key for volume in exposed(guest)}
    lacks = [f"Rescued without {loss.key}: {loss.reason}." for loss in guest.without if loss.key not in keys]
    lacks += in_older_backups(
        {volume.key: volume.older_backup for volume in guest.volumes if volume.older_backup}
    )
    return [guest.message, *lacks] if guest.message else lacks
