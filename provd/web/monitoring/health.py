"""The health of the cluster, for the first page, `provd status` and the API."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import timedelta
from functools import partial
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, g

from provd.admin.self_backup.alerts import backup_alerts
from provd.domain.alarms import Acceptance
from provd.domain.checks import Check, Result, warning
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind
from provd.domain.text.wording import counted
from provd.monitoring.health import alerts
from provd.monitoring.health.alerts import CHECK_PROVD, Action, Alert, Finding, Unseen, host_action
from provd.monitoring.health.boot_disks import of_boot_disks
from provd.monitoring.health.clock import of_clock
from provd.monitoring.health.collect import search
from provd.monitoring.health.overdue import of_background_jobs, of_maintenance, of_operations
from provd.monitoring.health.qdevice import of_qdevice
from provd.monitoring.infrastructure_guests.alerts import own_backup_alerts
from provd.provisioning.rebuild.steps.join import MARK_AS_READY, cannot_be_added_again
from provd.recovery.failback.alerts import of_rescued
from provd.store import hosts, operations, unfinished_steps
from provd.store.database import Db, now
from provd.store.guests import guest_orders
from provd.store.recovery import failback
from provd.updates.alerts import support_alerts, update_alerts
from provd.updates.kernel_alerts import kernel_findings
from provd.web.admin import readiness
from provd.web.daemon_parts import Parts
from provd.web.hosts.host import displayed_host
from provd.web.hosts.host_views import attention_of
from provd.web.http.endpoints import endpoint
from provd.web.json_views import NodeHealthView, Time, health_view, rfc3339
from provd.web.recovery.failback import online_nodes

_WAITS: Mapping[str | None, str] = {
    "paused": "is paused",
    "machine": "waits until you confirm the machine",
    "disks": "waits until you select the disks to erase",
    "password": "waits for the cluster's root password",
    "late": "takes longer than usual",
}
_TO_FINISH = timedelta(hours=1)
"""Whoever has started an operation gets this time for what it has left."""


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


def blueprint(parts: Parts) -> Blueprint:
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
        await parts.monitoring.alerting.accept(body.id, _all_alerts(parts), g.actor)
        return cluster_health_view(parts, alerts_of(parts))

    @routes.post("/api/health/reopen")
    @endpoint
    async def reopen_concern(body: ConcernRequest) -> ClusterHealthView:
        """No longer accept a condition."""
        await parts.monitoring.alerting.reopen(body.id, g.actor)
        return cluster_health_view(parts, alerts_of(parts))

    return routes


def cluster_health_view(parts: Parts, found: Sequence[Alert]) -> ClusterHealthView:
    return {
        "attention": [alert_view(one) for one in found],
        "accepted": accepted_views(parts),
        "nodes": [health_view(one) for one in parts.monitoring.node_watch.reports().values()],
    }


def findings_of(parts: Parts) -> list[Finding]:
    read, watch = parts.store.read_cached, parts.monitoring.node_watch
    reports, last = watch.reports(), watch.monitor.last
    is_compared = parts.admin.background_checks.clock_compared_at is not None
    return search(
        parts.fleet,
        lambda _: [alerts.outdated(watch.unsaved)] if watch.unsaved is not None else [],
        lambda _: alerts.of_nodes(reports.values()),
        lambda _: of_qdevice(reports.values(), last.survey if last is not None else None),
        lambda _: of_boot_disks(reports.values()),
        lambda _: own_backup_alerts(parts.proxmox.connection.servers),
        lambda _: update_alerts(reports.values()),
        lambda _: support_alerts(reports.values(), now()),
        lambda _: _of_hosts(parts),
        lambda _: _of_rescued(parts),
        lambda _: read(kernel_findings),
        lambda _: of_operations(read(operations.active), reports, now()),
        lambda _: of_maintenance(reports.values(), now()),
        lambda _: _of_own_data(parts),
        lambda _: of_clock(readiness.clock(parts), is_compared=is_compared),
        lambda _: backup_alerts(parts.admin.self_backup),
        lambda others: of_background_jobs(
            parts.fleet.background_jobs.statuses(), read(hosts.everyone), others
        ),
    )


def alerts_of(parts: Parts) -> list[Alert]:
    """Those that the owner has not accepted."""
    return [one for one in _all_alerts(parts) if parts.monitoring.alerting.acceptance_of(one) is None]


def accepted_views(parts: Parts) -> list[ConcernView]:
    found = _all_alerts(parts) if parts.monitoring.alerting.has_accepted else ()
    return [
        alert_view(one, accepted)
        for one in found
        if (accepted := parts.monitoring.alerting.acceptance_of(one))
    ]


def _all_alerts(parts: Parts) -> list[Alert]:
    found = [one for one in findings_of(parts) if isinstance(one, Alert)]
    return sorted(found, key=lambda one: not one.is_urgent)


def as_check(concern: Alert) -> Check:
    """Never blocked: that would say that provd cannot work."""
    if concern.check is not None:
        return concern.check
    return warning(concern.name, concern.message, advice=concern.action.in_words)


def _of_hosts(parts: Parts) -> Iterator[Finding]:
    active = {one.host_id: one for one in parts.store.read_cached(operations.active)}
    waiting = parts.store.read_cached(guest_orders.counts)
    for stored in parts.store.read_cached(hosts.everyone):
        host, operation = displayed_host(parts, stored), active.get(stored.id)
        attention = attention_of(parts, host, operation)
        if operation is not None and attention in _WAITS:
            action = Action(
                label="Open the operation",
                href=f"/ops/{operation.id}",
                command=f"provd operation show {operation.id}",
            )
            message = f"Operation {operation.id} of {host.hostname} {_WAITS[attention]}."
            yield Alert(name=str(attention), message=message, action=action, host=host, event=None)
        elif operation is None and attention == "failed":
            yield parts.store.read(partial(_failed, host=host))
        elif attention == "leftovers":
            message = parts.store.read(partial(_what_is_left, host=host))
            action = host_action(host, "See what is left", "unfinished", "#leftovers")
            yield Alert(name="leftovers", message=message, action=action, host=host, grace=_TO_FINISH)
        if operation is not None or attention in ("failed", "maintenance"):
            yield from (Unseen(name=name, subject=host.hostname) for name in ("leftovers", "guests"))
        if operation is None and (count := waiting.get(host.id)):
            message = (
                f"{counted(count, 'guest')} of {host.hostname} {'does' if count == 1 else 'do'} not run."
            )
            action = host_action(host, "Show the guests", "guests", "#guest-tasks")
            yield Alert(name="guests", message=message, action=action, host=host, grace=_TO_FINISH)


def _what_is_left(db: Db, host: Host) -> str:
    vmids = sorted(
        vmid for name, vmid in unfinished_steps.guests_with_paused_replication(db) if name == host.hostname
    )
    if vmids and unfinished_steps.steps(db, host.id) == set(
        map(unfinished_steps.paused_replication_step, vmids)
    ):
        names = ", ".join(map(str, vmids))
        return f"provd has paused the replication of these guests, so that it overwrites no copy: {names}."
    return f"An operation has left unfinished steps on {host.hostname}."


def _of_rescued(parts: Parts) -> list[Finding]:
    if not (found := parts.store.read_cached(failback.hosts)):
        return []
    return parts.store.read(lambda db: list(of_rescued(db, found, online_nodes(parts))))


def _of_own_data(parts: Parts) -> Iterator[Finding]:
    """The checks of provd itself that mean that it cannot keep or read what it saves."""
    checks = {
        "disk": readiness.disk(parts),
        "database_key": readiness.sealing_key(parts),
        "damaged_settings": readiness.damaged_config_backups(parts),
    }
    if parts.monitoring.node_watch.unsaved is None:
        checks["database"] = readiness.database(parts)
    else:
        yield Unseen(name="database")
    for name, check in checks.items():
        if check is not None and check.result is not Result.OK:
            yield Alert(name=name, message=check.message, action=CHECK_PROVD, check=check)


def _failed(db: Db, host: Host) -> Alert:
    kind = operations.last_kind(db, host.id)
    message = f"The last operation of {host.hostname} did not finish."
    action = host_action(host, "See why", "show")
    if kind is Kind.REPLACE and host.retry_until is None:
        message = f"{host.hostname} is not back: its replacement did not finish."
        action = host_action(host, "Replace…", "replace", "#replace", "Its page says why.")
    elif kind is Kind.ADD and host.retry_until is None:
        advice = f"To go on, run `provd host join --onto {host.ip} --name {host.hostname}`."
        if cannot_be_added_again(db, host.id):
            advice = MARK_AS_READY
        action = host_action(host, "See why", "show", advice=advice)
    return Alert(name="failed", message=message, action=action, host=host, is_urgent=True, event=None)


def alert_view(concern: Alert, accepted: Acceptance | None = None) -> ConcernView:
    action, since = concern.action, concern.report.health.since if concern.report is not None else None
    return {
        "id": concern.id,
        "name": concern.name,
        "subject": concern.subject,
        "can_accept": concern.can_accept,
        "accepted": {"by": accepted.by, "at": rfc3339(accepted.at)} if accepted is not None else None,
        "message": concern.message,
        "urgent": concern.is_urgent,
        "host_id": concern.host.id if concern.host is not None else None,
        "since": rfc3339(since) if since is not None else None,
        "advice": action.advice,
        "action": {"label": action.label, "href": action.href, "command": action.command},
    }
