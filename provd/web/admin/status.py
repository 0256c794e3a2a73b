"""The state of provd itself, for `provd status`, monitoring and health checks."""

import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from typing import TypedDict

import trio
from quart import Blueprint

from provd import __version__
from provd.domain.background_jobs import Verdict
from provd.domain.checks import Check, CheckView, Result, check_view, most_urgent_first
from provd.domain.lifecycle import State
from provd.store import hosts, operations
from provd.system import systemd
from provd.web.admin.first_steps import postponed_checks
from provd.web.admin.readiness import CHECKS, HEALTH
from provd.web.daemon_parts import Parts
from provd.web.http.endpoints import Unavailable, endpoint
from provd.web.json_views import OperationView, operation_view
from provd.web.monitoring.health import ClusterHealthView, alerts_of, as_check, cluster_health_view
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
        found = most_urgent_first([*problems(parts, HEALTH), *_overdue(parts)])
        view = HealthView(
            status=found[0].result if found else Result.OK,
            problems=list(dict.fromkeys(check.name for check in found)),
        )
        return Unavailable(view) if view["status"] is Result.BLOCKED else view

    return routes


def _overdue(parts: Parts) -> list[Check]:
    """The concerns about duties. Anyone can ask, so they are only collected if there can be one."""
    names = {
        one.job.name for one in parts.fleet.background_jobs.standings() if one.verdict is Verdict.OVERDUE
    }
    return [as_check(one) for one in alerts_of(parts) if one.name in names] if names else []


def problems(parts: Parts, checks: Sequence[Callable[[Parts], Check | None]] = CHECKS) -> Sequence[Check]:
    """All checks that are not OK, most urgent first. Cheap enough to call every few seconds."""
    return most_urgent_first(
        check for run in checks if (check := run(parts)) and check.result is not Result.OK
    )


async def watch_health(parts: Parts) -> None:
    """Repair what provd can repair, and show the rest in `systemctl status provd`."""
    shown = ""
    while True:
        await parts.store.undelete()
        found = " ".join(f"{check.name}: {check.message}" for check in problems(parts, HEALTH))
        line = f"{found or 'Healthy.'} Dashboard: {parts.config.dashboard_url}"
        if line != shown:
            systemd.notify(STATUS=line)
        shown = line
        await trio.sleep(WATCH_SECONDS)


def status_view(parts: Parts) -> StatusView:
    concerns = alerts_of(parts)
    shown = [one.check for one in concerns]
    postponed = postponed_checks(parts)
    own = [check for check in problems(parts) if check.name not in postponed]
    found = most_urgent_first([*map(as_check, concerns), *(one for one in own if one not in shown)])
    renewal = rollout_view(parts)
    states = Counter(host.state for host in parts.store.read_cached(hosts.everyone))
    return {
        "version": __version__,
        "uptime_seconds": int(time.monotonic() - parts.started),
        "result": found[0].result if found else Result.OK,
        "problems": [check_view(check) for check in found],
        "hosts": {state: states[state] for state in State},
        "operations": [operation_view(one) for one in parts.store.read_cached(operations.active)],
        "renewal": renewal if renewal is not None and renewal["ended_at"] is None else None,
        "health": cluster_health_view(parts, concerns),
        "forecast": summary_view(parts.recovery.forecasts.current()),
    }
