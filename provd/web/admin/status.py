"""The state of provd itself, for `provd status`, monitoring and health checks."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from typing import TypedDict

import trio
from quart import Blueprint

from provd import __version__
from provd.domain.background_jobs import JobVerdict
from provd.domain.checks import Check, CheckView, Result, check_view, most_urgent_first
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.status.alerts import alerts_of, as_check
from provd.store import hosts, operations
from provd.system import systemd
from provd.web.admin.first_steps import without_postponed
from provd.web.admin.readiness import CHECKS, HEALTH
from provd.web.http.endpoints import Unavailable, endpoint
from provd.web.json_views import OperationView, operation_view
from provd.web.monitoring.health import ClusterHealthView, cluster_health_view
from provd.web.recovery.forecast_views import RecoverySummaryView, summary_view
from provd.web.updates.rollout import RenewalView, rollout_view

WATCH_SECONDS = 10.0


class HealthView(TypedDict):
    """Only names, because anyone can read them."""

    status: Result
    problems: Sequence[str]


class StatusView(TypedDict):
    version: str
    uptime_seconds: int
    result: Result
    """The most urgent of `problems`."""
    problems: Sequence[CheckView]
    hosts: Mapping[State, int]
    """The number of hosts in each state."""
    operations: Sequence[OperationView]
    """The running ones."""
    renewal: RenewalView | None
    """The rollout, while it runs or is paused."""
    health: ClusterHealthView
    """Its `attention` is also among `problems`, as warnings."""
    forecast: RecoverySummaryView | None
    """What the death of a node would cost. It never changes `result`. null: there is no node."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the routes `/api/status` and `/healthz`, which report the state of provd itself."""
    routes = Blueprint("status", __name__)

    @routes.get("/api/status")
    @endpoint
    async def show_status() -> StatusView:
        """Show the state of provd itself."""
        return status_view(parts)

    @routes.get("/healthz")
    @endpoint
    async def show_health() -> HealthView | Unavailable[HealthView]:
        """Report whether provd can do its work, for monitoring."""
        checks = most_urgent_first([*problems(parts, HEALTH), *_overdue_job_checks(parts)])
        view = HealthView(
            status=checks[0].result if checks else Result.OK,
            problems=list(dict.fromkeys(check.name for check in checks)),
        )
        return Unavailable(view) if view["status"] is Result.BLOCKED else view

    return routes


def _overdue_job_checks(parts: Parts) -> list[Check]:
    """Return the alerts about overdue background jobs, as checks.

    Anyone can request `/healthz`, so the alerts are only collected if a job is overdue.
    """
    names = {
        status.job.name
        for status in parts.app_state.background_jobs.statuses()
        if status.verdict is JobVerdict.OVERDUE
    }
    return [as_check(alert) for alert in alerts_of(parts) if alert.name in names] if names else []


def problems(parts: Parts, checks: Sequence[Callable[[Parts], Check | None]] = CHECKS) -> Sequence[Check]:
    """Run the checks, and return those that are not OK, most urgent first.

    This is cheap enough to call every few seconds.
    """
    return most_urgent_first(
        check for run in checks if (check := run(parts)) and check.result is not Result.OK
    )


async def watch_health(parts: Parts) -> None:
    """Every ten seconds, write a deleted database again, erase deleted secrets, and report to systemd.

    `systemctl status provd` shows the problems that remain.
    """
    shown = ""
    while True:
        await parts.store.undelete()
        await parts.store.erase_deleted_secrets()
        summary = " ".join(f"{check.name}: {check.message}" for check in problems(parts, HEALTH))
        line = f"{summary or 'Healthy.'} Dashboard: {parts.config.dashboard_url}"
        if line != shown:
            systemd.notify(STATUS=line)
        shown = line
        await trio.sleep(WATCH_SECONDS)


def status_view(parts: Parts) -> StatusView:
    """Return provd's status as JSON: version, problems and alerts, host counts, running work and forecast."""
    alerts = alerts_of(parts)
    shown = [alert.check for alert in alerts]
    own = without_postponed(parts, problems(parts))
    checks = most_urgent_first([*map(as_check, alerts), *(check for check in own if check not in shown)])
    rollout = rollout_view(parts)
    states = Counter(host.state for host in parts.store.read_cached(hosts.everyone))
    return {
        "version": __version__,
        "uptime_seconds": int(trio.current_time() - parts.started),
        "result": checks[0].result if checks else Result.OK,
        "problems": [check_view(check) for check in checks],
        "hosts": {state: states[state] for state in State},
        "operations": [
            operation_view(parts, operation) for operation in parts.store.read_cached(operations.active)
        ],
        "renewal": rollout if rollout is not None and rollout["ended_at"] is None else None,
        "health": cluster_health_view(parts, alerts),
        "forecast": summary_view(parts.recovery.forecasts.current()),
    }
