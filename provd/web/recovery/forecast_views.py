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
    GuestForecast,
    NodeForecast,
    Origin,
    Outcome,
    Reason,
    Scenario,
    Severity,
    VolumeForecast,
    Way,
)
from provd.web.json_views import Time, rfc3339


class GapCauseView(TypedDict):
    reason: Reason
    subject: str
    """The job or the storage that is at fault."""
    storage: str
    """One for backups that survives the node."""


class VolumeForecastView(TypedDict):
    key: str
    name: str
    origin: Origin
    data_at: Time | None
    """null: its data is current, or it has no copy."""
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
    outcome: Outcome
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
    """The servers that have to run first."""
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
    """Whether the other nodes can take each guest that has a copy. null: no other node runs."""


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


def summary_view(found: Sequence[NodeForecast]) -> RecoverySummaryView | None:
    if not found:
        return None
    unchecked = [one.node for one in found if one.problem]
    return {"message": words.overall(found), "at_risk": words.at_risk(found), "unchecked": unchecked}


def forecast_view(found: Sequence[NodeForecast], marks: Sequence[Mark]) -> RecoveryForecastView:
    nodes = [_node(one) for one in found]
    risks = [one["risk"] for one in nodes] or [Severity.UNKNOWN]
    return {
        "risk": next((one for one in Severity if one in risks), None),
        "nodes": nodes,
        "gaps": [_gap(one) for one in gaps_of(found)],
        "expendable": [_mark(one) for one in marks],
    }


def _node(one: NodeForecast) -> NodeForecastView:
    return {
        "node": one.node,
        "at": rfc3339(one.at),
        "risk": risk_of(one),
        "headline": words.headline(one),
        "problem": one.problem,
        "scenarios": [_scenario(it) for it in one.scenarios],
        "settings_at": _time(one.settings_at),
        "lowers_votes": one.lowers_votes,
        "backup_places": [_place(it) for it in one.backup_places],
    }


def _scenario(one: Scenario) -> ScenarioView:
    return {
        "failure": one.failure,
        "guests": [_guest(it) for it in one.guests],
        "stops": [_effect(it) for it in one.stops],
        "obstacles": [_effect(it) for it in one.obstacles],
        "fits": one.fits,
    }


def _guest(one: GuestForecast) -> GuestForecastView:
    return {
        "vmid": one.vmid,
        "kind": one.kind,
        "name": one.name,
        "node": one.node,
        "identity": one.identity,
        "runs": one.runs,
        "outcome": one.outcome,
        "origin": one.origin,
        "data_at": _time(one.data_at),
        "way": one.way,
        "target": one.target,
        "backup": one.backup,
        "volumes": [_volume(it) for it in one.volumes],
        "without": [{"key": it.key, "reason": it.reason} for it in one.without],
        "after": one.after,
        "message": one.message,
        "is_expendable": one.is_expendable,
    }


def _volume(one: VolumeForecast) -> VolumeForecastView:
    return {
        "key": one.key,
        "name": one.name,
        "origin": one.origin,
        "data_at": _time(one.data_at),
        "older_backup": one.older_backup,
        "survives": one.survives,
        "cause": {"reason": it.reason, "subject": it.subject, "storage": it.storage}
        if (it := one.cause)
        else None,
        "is_expendable": one.is_expendable,
    }


def _effect(one: Effect | Gap) -> EffectView:
    return {
        "name": one.name,
        "severity": one.severity,
        "message": one.message,
        "advice": one.advice,
        "href": one.href,
        "guests": one.guests,
    }


def _gap(one: Gap) -> GapView:
    return {
        **_effect(one),
        "subject": one.subject,
        "commands": [{"node": it.node, "line": it.line} for it in one.commands],
        "nodes": one.nodes,
    }


def _place(one: BackupPlace) -> BackupPlaceView:
    return {
        "storage": one.storage,
        "kind": one.kind,
        "location": one.location,
        "survives": one.survives,
        "servers": one.servers,
        "is_encrypted": one.is_encrypted,
    }


def _mark(one: Mark) -> ExpendableView:
    return {
        "vmid": one.vmid,
        "name": one.name,
        "key": one.key,
        "volume": one.volume,
        "by": one.by,
        "at": rfc3339(one.at),
    }


def _time(at: datetime | None) -> Time | None:
    return rfc3339(at) if at is not None else None
