"""The page Updates. It shows stored results, and waits for no node."""

from collections.abc import Hashable, Sequence

from quart import Blueprint, Response, request

from provd.domain.health import Contact, Health, Reading, Status
from provd.domain.updates.schedule import Week, Weekday
from provd.monitoring.health.nodes import NodeReport, reports
from provd.parts import Parts
from provd.store.database import now
from provd.store.updates.pending import failed_kernels
from provd.web.overview.page import natural_sort_key
from provd.web.rendering import Pages
from provd.web.updates.current_steps import current_steps
from provd.web.updates.history import history_page
from provd.web.updates.pending import guest_words, pending_of
from provd.web.updates.repository import switchable_hosts
from provd.web.updates.rollout import rollout_view
from provd.web.updates.schedule import schedule_status, schedule_version


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the route of the page Updates."""
    routes = Blueprint("updates_page", __name__)
    read = parts.store.read_cached

    @routes.get("/updates")
    async def updates_page() -> Response:
        page = pages.open("updates/updates.html")
        has_access = parts.proxmox.access.exists and parts.proxmox.access.credentials.key is not None
        nodes = _nodes(parts) if has_access else []
        pending = pending_of(nodes, read(failed_kernels), now())
        steps = read(current_steps)
        hosts = [node.host for node in nodes if node.host is not None]
        rollout = rollout_view(parts)
        is_rolling_out = rollout is not None and rollout["ended_at"] is None
        # Guests move during an operation, so a plan would be out of date at once.
        is_busy = is_rolling_out or any(host.id in steps for host in hosts)
        wanted = [] if is_busy else [host.id for host in pending.restarting]
        plans = parts.updates.restart_previews.want(wanted, _preview_cache_key(nodes))
        return page.knowing({"/updates": pending.updatable}).draw(
            configured=parts.proxmox.access.exists,
            has_access=has_access,
            hosts=hosts,
            pending=pending,
            switches={host.hostname: host.id for host in switchable_hosts(parts, hosts, pending.unchecked)},
            guests={host_id: guest_words(plan) for host_id, plan in plans.items()},
            is_planning=len(plans) < len(wanted),
            rollout=rollout if is_rolling_out else None,
            steps=steps,
            history=history_page(parts.store, request.args),
            schedule=schedule_status(parts),
            schedule_version=schedule_version(parts),
            schedule_weeks=list(Week),
            schedule_weekdays=list(Weekday),
        )

    return routes


def _nodes(parts: Parts) -> list[NodeReport]:
    """Return a report for each cluster node, sorted by name, even if the health monitor has not seen it."""
    known = parts.store.read_cached(reports)
    hosts = {host.hostname: host for host in parts.updates.pending.nodes()}

    def unwatched(name: str) -> NodeReport:
        """Return a report with unknown health for a node that the health monitor has not seen yet."""
        host = hosts.get(name)
        health = Health(status=Status.UNKNOWN, message="")
        last = parts.updates.pending.last(host) if host is not None else None
        return NodeReport(name=name, host=host, reading=Reading(), health=health, updates=last)

    names = {node.name.lower() for node in parts.proxmox.connection.known.listed_last()}
    names |= {name for name, report in known.items() if report.reading.contact is not Contact.UNLISTED}
    return [known.get(name) or unwatched(name) for name in sorted(names, key=natural_sort_key)]


def _preview_cache_key(nodes: Sequence[NodeReport]) -> Hashable:
    """Return the cache key for reboot previews: each node's health, guests and time of its update check.

    It changes with each check for updates, so that button refreshes the previews.
    """
    return tuple(
        (node.health.status, node.reading.guests, node.updates and node.updates.at) for node in nodes
    )
