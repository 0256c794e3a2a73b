"""The forecast as the API shows it."""

from collections.abc import Sequence
from datetime import datetime
from typing import TypedDict

from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.expendable import Mark
from provd.domain.recovery.forecast.gaps import Gap, gaps_of, risk_of
from provd.domain.recovery.forecast.result import (
    BackupPlace,
    Effect,
    Failure,
    GapReason,
    GuestForecast,
    GuestOutcome,
    NodeForecast,
    Origin,
    Scenario,
    Severity,
    VolumeForecast,
    Way,
)
from provd.domain.text.wording import guest_label
from provd.store.database import now
from provd.web.json_views import Time, rfc3339


class GapCauseView(TypedDict):
    reason: GapReason
    subject: str
    """The job or the storage that is at fault."""
    storage: str
    """One for backups that survives the node."""
    is_final: bool
    """The volume is missing even now, and its guest has no backup."""


class VolumeForecastView(TypedDict):
    key: str
    name: str
    origin: Origin
    data_at: Time | None
    """null: its data is current, or it has no copy."""
    earliest: Time | None
    """The earliest time that `data_at` can mean. null: that is certain. The year 1970: there is no limit."""
    older_backup: str
    """The guest comes without it, but this backup has an earlier state of it. Empty: none was found."""
    survives: bool
    cause: GapCauseView | None
    is_expendable: bool


class MissingPartView(TypedDict):
    key: str
    reason: str


class GuestForecastView(TypedDict):
    vmid: int
    kind: str
    name: str
    node: str
    identity: str
    runs: bool
    outcome: GuestOutcome
    origin: Origin
    data_at: Time | None
    """Of its oldest volume."""
    way: Way
    target: str
    backup: str
    volumes: Sequence[VolumeForecastView]
    without: Sequence[MissingPartView]
    """What it lacks after a rescue."""
    after: Sequence[int]
    """The infrastructure guests that have to run first."""
    message: str
    is_expendable: bool


class EffectView(TypedDict):
    name: str
    severity: Severity
    message: str
    advice: str
    href: str
    guests: Sequence[int]


class ScenarioView(TypedDict):
    failure: Failure
    guests: Sequence[GuestForecastView]
    stops: Sequence[EffectView]
    obstacles: Sequence[EffectView]
    fits: bool | None
    """Whether the other nodes can take each guest whose data they reach. null: no other node runs."""
    resets: Sequence[str]
    """The other nodes that HA would reset, because they lose quorum."""


class BackupPlaceView(TypedDict):
    storage: str
    kind: str
    location: str
    survives: Sequence[Failure]
    servers: Sequence[str]
    is_encrypted: bool


class NodeForecastView(TypedDict):
    node: str
    at: Time
    risk: Severity | None
    headline: str
    problem: str
    """Why the result is missing or not current."""
    scenarios: Sequence[ScenarioView]
    settings_at: Time | None
    lowers_votes: bool
    backup_places: Sequence[BackupPlaceView]


class GapCommandView(TypedDict):
    node: str
    """Run it there, as root."""
    line: str


class GapView(EffectView):
    subject: str
    commands: Sequence[GapCommandView]
    nodes: Sequence[str]
    """It matters if one of these dies."""


class ExpendableView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    key: str
    """Empty: the whole guest."""
    volume: str
    by: str
    at: Time


class RecoveryForecastView(TypedDict):
    risk: Severity | None
    """The worst of the nodes. null: provd has looked, and none is at risk."""
    nodes: Sequence[NodeForecastView]
    gaps: Sequence[GapView]
    """The worst comes first."""
    expendable: Sequence[ExpendableView]


class RecoverySummaryView(TypedDict):
    message: str
    at_risk: Sequence[str]
    """The nodes whose last result has a gap."""
    unchecked: Sequence[str]
    """The nodes without a current result."""


def summary_view(forecasts: Sequence[NodeForecast]) -> RecoverySummaryView | None:
    """Return the forecast in brief: one message, and the nodes at risk or unchecked.

    None without forecasts.
    """
    if not forecasts:
        return None
    unchecked = [forecast.node for forecast in forecasts if forecast.problem]
    message = words.overall(forecasts, now())
    return {"message": message, "at_risk": words.at_risk(forecasts), "unchecked": unchecked}


def forecast_view(
    forecasts: Sequence[NodeForecast], marks: Sequence[Mark], gaps: Sequence[Gap] | None = None
) -> RecoveryForecastView:
    """Return the API view of the recovery forecast: the worst risk, nodes, gaps and expendable guests.

    By default, the gaps are those of `forecasts`.
    """
    nodes = [_node_view(forecast) for forecast in forecasts]
    risks = [node["risk"] for node in nodes] or [Severity.UNKNOWN]
    return {
        "risk": next((severity for severity in Severity if severity in risks), None),
        "nodes": nodes,
        "gaps": [_gap_view(gap) for gap in (gaps_of(forecasts) if gaps is None else gaps)],
        "expendable": [_expendable_view(mark) for mark in marks],
    }


def _node_view(forecast: NodeForecast) -> NodeForecastView:
    """Return the API view of what would happen if this node died."""
    return {
        "node": forecast.node,
        "at": rfc3339(forecast.at),
        "risk": risk_of(forecast),
        "headline": words.headline(forecast),
        "problem": forecast.problem,
        "scenarios": [_scenario_view(scenario) for scenario in forecast.scenarios],
        "settings_at": _time(forecast.settings_at),
        "lowers_votes": forecast.lowers_votes,
        "backup_places": [_backup_place_view(place) for place in forecast.backup_places],
    }


def _scenario_view(scenario: Scenario) -> ScenarioView:
    """Return the API view of the forecast for one kind of failure of a node."""
    return {
        "failure": scenario.failure,
        "guests": [_guest_view(guest) for guest in scenario.guests],
        "stops": [_effect_view(effect) for effect in scenario.stops],
        "obstacles": [_effect_view(effect) for effect in scenario.obstacles],
        "fits": scenario.fits,
        "resets": scenario.resets,
    }


def _guest_view(guest: GuestForecast) -> GuestForecastView:
    """Return the API view of whether and how a guest would come back."""
    return {
        "vmid": guest.vmid,
        "kind": guest.kind,
        "name": guest.name,
        "node": guest.node,
        "identity": guest.identity,
        "runs": guest.runs,
        "outcome": guest.outcome,
        "origin": guest.origin,
        "data_at": _time(guest.data_at),
        "way": guest.way,
        "target": guest.target,
        "backup": guest.backup,
        "volumes": [_volume_view(volume) for volume in guest.volumes],
        "without": [{"key": loss.key, "reason": loss.reason} for loss in guest.without],
        "after": guest.after,
        "message": guest.message,
        "is_expendable": guest.is_expendable,
    }


def _volume_view(volume: VolumeForecast) -> VolumeForecastView:
    """Return the API view of where a volume's data would come back from."""
    return {
        "key": volume.key,
        "name": volume.name,
        "origin": volume.origin,
        "data_at": _time(volume.data_at),
        "earliest": _time(volume.earliest),
        "older_backup": volume.older_backup,
        "survives": volume.survives,
        "cause": {
            "reason": cause.reason,
            "subject": cause.subject,
            "storage": cause.storage,
            "is_final": cause.is_final,
        }
        if (cause := volume.cause)
        else None,
        "is_expendable": volume.is_expendable,
    }


def _effect_view(effect: Effect | Gap) -> EffectView:
    """Return the API view of a consequence of a node's death, or of the same fields of a gap."""
    return {
        "name": effect.name,
        "severity": effect.severity,
        "message": effect.message,
        "advice": effect.advice,
        "href": effect.href,
        "guests": effect.guests,
    }


def _gap_view(gap: Gap) -> GapView:
    return {
        **_effect_view(gap),
        "subject": gap.subject,
        "commands": [{"node": command.node, "line": command.line} for command in gap.commands],
        "nodes": gap.nodes,
    }


def _backup_place_view(place: BackupPlace) -> BackupPlaceView:
    """Return the API view of a backup storage, with the failures that it survives."""
    return {
        "storage": place.storage,
        "kind": place.kind,
        "location": place.location,
        "survives": place.survives,
        "servers": place.infrastructure_guests,
        "is_encrypted": place.is_encrypted,
    }


def _expendable_view(mark: Mark) -> ExpendableView:
    """Return the API view of a guest or volume that the owner has marked as expendable."""
    return {
        "vmid": mark.vmid,
        "name": mark.name,
        "label": guest_label(mark.kind, mark.vmid, mark.name),
        "key": mark.key,
        "volume": mark.volume,
        "by": mark.by,
        "at": rfc3339(mark.at),
    }


def _time(at: datetime | None) -> Time | None:
    """Format a time as RFC 3339. None stays None."""
    return rfc3339(at) if at is not None else None
