"""The health of the cluster, for the first page, `provd status` and the API."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import TypedDict

from quart import Blueprint

from provd.domain.checks import Check, warning
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind
from provd.domain.text.wording import counted
from provd.health import concerns, nodes
from provd.health.concerns import Action, Concern, Finding, on_page
from provd.store import hosts, operations
from provd.store.cluster import guest_tasks
from provd.web.daemon_parts import Parts
from provd.web.hosts.host import as_shown
from provd.web.hosts.host_views import attention_of
from provd.web.http.endpoints import endpoint
from provd.web.json_views import NodeHealthView, Time, health_view, rfc3339

_WAITS: Mapping[str | None, str] = {
    "paused": "is paused",
    "machine": "waits until you confirm the machine",
    "disks": "waits until you select the disks to erase",
    "password": "waits for the cluster's root password",
    "late": "takes longer than usual",
}


class ActionView(TypedDict):
    label: str
    href: str
    """The page of the dashboard."""
    command: str


class ConcernView(TypedDict):
    name: str
    """A stable name, such as `offline`, `degraded` or `quorum`."""
    message: str
    urgent: bool
    host_id: HostId | None
    since: Time | None
    advice: str
    action: ActionView


class ClusterHealthView(TypedDict):
    attention: Sequence[ConcernView]
    """What needs a person, most urgent first."""
    nodes: Sequence[NodeHealthView]


def blueprint(parts: Parts) -> Blueprint:
    routes = Blueprint("health", __name__)

    @routes.get("/api/health")
    @endpoint
    async def show_cluster_health() -> ClusterHealthView:
        """Show the health of each node, and what needs a person."""
        return cluster_health_view(parts, concerns_of(parts))

    return routes


def cluster_health_view(parts: Parts, found: Sequence[Concern]) -> ClusterHealthView:
    return {
        "attention": [concern_view(one) for one in found],
        "nodes": [health_view(one) for one in parts.store.read_cached(nodes.reports).values()],
    }


def findings_of(parts: Parts) -> list[Finding]:
    unsaved = parts.node_watch.unsaved
    return [
        *([concerns.outdated(unsaved)] if unsaved is not None else []),
        *concerns.of_nodes(parts.store.read_cached(nodes.reports).values()),
        *_of_hosts(parts),
        *_of_provd(parts),
    ]


def concerns_of(parts: Parts) -> list[Concern]:
    found = [one for one in findings_of(parts) if isinstance(one, Concern)]
    return sorted(found, key=lambda one: not one.is_urgent)


def as_check(concern: Concern) -> Check:
    """Never blocked: that would say that provd cannot work."""
    if concern.check is not None:
        return concern.check
    return warning(concern.name, concern.message, advice=concern.action.in_words)


def _of_hosts(parts: Parts) -> Iterator[Concern]:
    active = {one.host_id: one for one in parts.store.read_cached(operations.active)}
    waiting = parts.store.read_cached(guest_tasks.counts)
    for stored in parts.store.read_cached(hosts.everyone):
        host, operation = as_shown(parts, stored), active.get(stored.id)
        attention = attention_of(parts, host, operation)
        if operation is not None and attention in _WAITS:
            action = Action(
                label="Open the operation",
                href=f"/ops/{operation.id}",
                command=f"provd operation show {operation.id}",
            )
            message = f"Operation {operation.id} of {host.hostname} {_WAITS[attention]}."
            yield Concern(name=str(attention), message=message, action=action, host=host)
        elif operation is None and attention == "failed":
            yield _failed(host, parts.store.read(partial(operations.last_kind, host_id=host.id)))
        elif attention == "leftovers":
            message = f"An operation has left unfinished steps on {host.hostname}."
            action = on_page(host, "See what is left", "unfinished", "#leftovers")
            yield Concern(name="leftovers", message=message, action=action, host=host)
        if operation is None and (count := waiting.get(host.id)):
            message = (
                f"{counted(count, 'guest')} of {host.hostname} {'does' if count == 1 else 'do'} not run."
            )
            action = on_page(host, "Show the guests", "guests", "#guest-tasks")
            yield Concern(name="guests", message=message, action=action, host=host)


def _of_provd(parts: Parts) -> Iterator[Concern]:
    """Without a cluster, provd has no place for copies and no saved settings to lose."""
    if parts.cluster_access.exists and (check := parts.recovery.check()) is not None:
        action = Action(label="Open Recovery", href="/recovery", command="provd recovery status")
        yield Concern(name="recovery", message=check.message, action=action, check=check)


def _failed(host: Host, kind: Kind | None) -> Concern:
    message = f"The last operation of {host.hostname} did not finish."
    action = on_page(host, "See why", "show")
    if kind is Kind.REPLACE and host.retry_until is None:
        message = f"{host.hostname} is not back: its replacement did not finish."
        action = on_page(host, "Replace…", "replace", "#replace", "Its page says why.")
    return Concern(name="failed", message=message, action=action, host=host, is_urgent=True)


def concern_view(concern: Concern) -> ConcernView:
    action, since = concern.action, concern.report.health.since if concern.report is not None else None
    return {
        "name": concern.name,
        "message": concern.message,
        "urgent": concern.is_urgent,
        "host_id": concern.host.id if concern.host is not None else None,
        "since": rfc3339(since) if since is not None else None,
        "advice": action.advice,
        "action": {"label": action.label, "href": action.href, "command": action.command},
    }
