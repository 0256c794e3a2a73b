"""The health of the cluster, for the first page, `provd status` and the API."""

from collections.abc import Sequence
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, g

from provd.domain.alarms import Acceptance
from provd.domain.hosts import HostId
from provd.monitoring.health.alerts import Alert
from provd.parts import Parts
from provd.status.alerts import (
    alerts_of,
    all_alerts,
)
from provd.store.database import now
from provd.web.http.endpoints import endpoint
from provd.web.json_views import NodeHealthView, Time, health_view, rfc3339


class ActionView(TypedDict):
    label: str
    href: str
    """The page of the dashboard."""
    command: str


class AcceptanceView(TypedDict):
    by: str
    at: Time


@frozen(kw_only=True)
class ConcernRequest:
    id: str
    """As `GET /api/health` lists it."""


class ConcernView(TypedDict):
    id: str
    """It stays the same while the condition lasts."""
    subject: str
    """Usually the name of a node. It can be empty."""
    name: str
    """A stable name, such as `offline`, `degraded` or `quorum`."""
    message: str
    urgent: bool
    host_id: HostId | None
    since: Time | None
    advice: str
    action: ActionView
    can_accept: bool
    accepted: AcceptanceView | None


class ClusterHealthView(TypedDict):
    attention: Sequence[ConcernView]
    """What needs a person, most urgent first."""
    accepted: Sequence[ConcernView]
    """The conditions that the owner lives with."""
    nodes: Sequence[NodeHealthView]
    is_current: bool
    """False: provd has not polled the nodes lately, as after its start, so their health is from before."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the routes that show the health of the cluster, and accept or reopen an alert."""
    routes = Blueprint("health", __name__)

    @routes.get("/api/health")
    @endpoint
    async def show_cluster_health() -> ClusterHealthView:
        """Show the health of each node, and what needs a person."""
        return cluster_health_view(parts, alerts_of(parts))

    @routes.post("/api/health/accept")
    @endpoint
    async def accept_concern(body: ConcernRequest) -> ClusterHealthView:
        """Accept a lasting condition.

        It needs attention again only if it gets worse, or ends and begins again.
        """
        await parts.monitoring.alerting.accept(body.id, all_alerts(parts), g.actor)
        return cluster_health_view(parts, alerts_of(parts))

    @routes.post("/api/health/reopen")
    @endpoint
    async def reopen_concern(body: ConcernRequest) -> ClusterHealthView:
        """No longer accept a condition."""
        await parts.monitoring.alerting.reopen(body.id, g.actor)
        return cluster_health_view(parts, alerts_of(parts))

    return routes


def cluster_health_view(parts: Parts, found: Sequence[Alert]) -> ClusterHealthView:
    """Return these alerts, the accepted ones and the health of each node, as the API shows them."""
    return {
        "attention": [alert_view(alert) for alert in found],
        "accepted": accepted_views(parts),
        "nodes": [health_view(report) for report in parts.monitoring.node_watch.reports().values()],
        "is_current": parts.monitoring.node_watch.history.is_watching(now()),
    }


def accepted_views(parts: Parts) -> list[ConcernView]:
    """Return the alerts that the owner has accepted, as the API shows them."""
    found = all_alerts(parts) if parts.monitoring.alerting.has_accepted else ()
    return [
        alert_view(alert, accepted)
        for alert in found
        if (accepted := parts.monitoring.alerting.acceptance_of(alert))
    ]


def alert_view(alert: Alert, accepted: Acceptance | None = None) -> ConcernView:
    """Return an alert as the API shows it."""
    action = alert.action
    since = alert.report.health.since if alert.report is not None else None
    return {
        "id": alert.id,
        "name": alert.name,
        "subject": alert.subject,
        "can_accept": alert.can_accept,
        "accepted": {"by": accepted.by, "at": rfc3339(accepted.at)} if accepted is not None else None,
        "message": alert.message,
        "urgent": alert.is_urgent,
        "host_id": alert.host.id if alert.host is not None else None,
        "since": rfc3339(since) if since is not None else None,
        "advice": action.advice,
        "action": {"label": action.label, "href": action.href, "command": action.command},
    }
