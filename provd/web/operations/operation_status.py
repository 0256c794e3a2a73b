"""What the page of an operation shows beside its log: steps, failure, what can be tried again."""

from collections.abc import Sequence
from typing import Any, TypedDict

from provd.domain.activity import Activity
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation, Outcome
from provd.profile.old_system import Missing, has_stopped_ceph
from provd.progress.cancel_preview import OperationState, cancel_effects
from provd.progress.failures import explain
from provd.store import activity, hosts, operations, profile_steps, saved_settings
from provd.store.cluster import departures
from provd.store.database import now
from provd.store.machines import wipes
from provd.web.daemon_parts import Parts
from provd.web.hosts.host_views import lacks_password
from provd.web.json_views import Time, rfc3339
from provd.web.operations.installer_log import installer_log_view
from provd.web.operations.operation_steps import Step, steps
from provd.web.operations.system_disks import system_disks_view
from provd.web.operations.wipe import certificate

RETRIES = {Kind.DECOMMISSION: "remove", Kind.PROFILE: "profile", Kind.WIPE: "wipe"}
"""Operations that can only be started again as a whole."""

EVIDENCE = 2
"""Log lines shown with a failure."""


def progress(parts: Parts, operation: Operation) -> dict[str, Any]:
    """`retry` is what can be tried again: `rejoin`, `rebuild`, `remove`, `profile`, `wipe` or None."""
    read = parts.store.read
    host = _host_of(parts, operation)
    departure = read(lambda db: departures.of(db, operation.id))
    lines = read(lambda db: activity.turning_points(db, operation.id))
    profile = read(lambda db: profile_steps.of(db, operation.id))
    wipe = read(lambda db: wipes.find(db, operation.id))
    undo: Sequence[str] = []
    if operation.active and host is not None:
        undo = cancel_effects(
            OperationState(
                operation=operation,
                state=host.state,
                departure=departure,
                joins=parts.cluster_access.joins(host),
                reaches_members=parts.cluster_access.credentials.key is not None,
                stopped_ceph=has_stopped_ceph(profile),
                wipe=wipe,
            )
        )
    old = read(lambda db: saved_settings.of(db, operation.id))
    latest = read(lambda db: operations.latest(db, 1, host_id=host.id)) if host is not None else []
    newer = latest[0].id if latest and latest[0].id != operation.id else None
    failed_step = newer is None and any(step.outcome is Outcome.FAILED for step in profile)
    installer = installer_log_view(parts.store, operation)
    return {
        "installer": installer,
        "can_repeat_profile": failed_step and host is not None and parts.cluster_access.can_log_in(host),
        "steps": steps(operation, host.state if host is not None else None, departure, lines, wipe),
        "wipe": certificate(operation, wipe) if wipe is not None else None,
        "system_disks": system_disks_view(parts, operation.id),
        "undecided": wipe is not None and wipe.needs_decision,
        "profile": profile,
        "old_settings": old,
        "missing": Missing.from_json(old.missing).by_kind if old is not None and old.missing else {},
        "undo": undo,
        "failure": explain(
            operation,
            _ended_in(lines),
            _evidence(parts, operation),
            wipe,
            installer_failed=bool(installer["error"]),
        ),
        "retry": _retry(operation, host) if newer is None else None,
        "newer": newer,
        "needs_password": operation.active and host is not None and lacks_password(parts, host, operation),
    }


class StepView(TypedDict):
    step: str
    title: str
    place: str
    """`done`, `here`, `ahead`, or `stopped`: the operation ended in this step."""
    since: Time | None
    until: Time | None


class ProfileStepView(TypedDict):
    title: str
    outcome: Outcome | None
    """`done` or `failed`. None: not taken yet."""
    detail: str


class ProgressView(TypedDict):
    steps: Sequence[StepView]
    profile: Sequence[ProfileStepView]
    undo: Sequence[str]
    installer_percent: int | None
    """None if the Proxmox installer has reported no progress."""
    installer_step: str


def progress_view(parts: Parts, operation: Operation) -> ProgressView:
    found = progress(parts, operation)
    return {
        "steps": [step_view(step) for step in found["steps"]],
        "profile": [
            {"title": step.title, "outcome": step.outcome, "detail": step.detail} for step in found["profile"]
        ],
        "undo": found["undo"],
        "installer_percent": found["installer"]["percent"],
        "installer_step": found["installer"]["step"],
    }


def step_view(step: Step) -> StepView:
    return {
        "step": step.station.key,
        "title": step.station.name,
        "place": step.place,
        "since": rfc3339(step.since) if step.since else None,
        "until": rfc3339(step.until) if step.until else None,
    }


def _host_of(parts: Parts, operation: Operation) -> Host | None:
    host_id = operation.host_id
    return parts.store.read(lambda db: hosts.get(db, host_id)) if host_id is not None else None


def _ended_in(lines: Sequence[Activity]) -> State | None:
    """The state in which the host failed, if it did."""
    return next((line.before for line in reversed(lines) if line.after is State.FAILED), None)


def _evidence(parts: Parts, operation: Operation) -> Sequence[Activity]:
    if operation.active or operation.outcome is Outcome.DONE:
        return []
    warned = parts.store.read(lambda db: activity.troubles(db, operation.id, EVIDENCE))
    return warned or parts.store.read(lambda db: activity.seen_last(db, operation.id))


def _retry(operation: Operation, host: Host | None) -> str | None:
    if host is None or operation.active or operation.outcome is Outcome.DONE:
        return None
    if operation.kind in RETRIES:
        return RETRIES[operation.kind]
    can_rejoin = host.retry_until is not None and host.retry_until > now()
    return "rejoin" if can_rejoin and host.state is State.FAILED else "rebuild"
