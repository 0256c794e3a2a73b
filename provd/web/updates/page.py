"""The page Updates. It shows stored results, and waits for no node."""

from collections.abc import Hashable, Sequence

from quart import Blueprint, Response, request

from provd.domain.health import Contact, Health, Reading, Status
from provd.domain.updates.schedule import Week, Weekday
from provd.monitoring.health.nodes import NodeReport, reports
from provd.store.database import now
from provd.store.updates.pending import failed_kernels
from provd.web.daemon_parts import Parts
from provd.web.overview.page import natural
from provd.web.rendering import Pages
from provd.web.updates.current_steps import current_steps
from provd.web.updates.history import history_page
from provd.web.updates.pending import guest_words, pending_of
from provd.web.updates.repository import switches
from provd.web.updates.rollout import rollout_view
from provd.web.updates.schedule import schedule_status


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    routes = Blueprint("updates_page", __name__)
    read = parts.store.read_cached

    @routes.get("/updates")
    async def updates_page() -> Response:
        page = pages.open("updates/updates.html")
        has_access = parts.proxmox.access.exists and parts.proxmox.access.credentials.key is not None
        nodes = _nodes(parts) if has_access else []
        pending, steps = pending_of(nodes, read(failed_kernels), now()), read(current_steps)
        hosts = [one.host for one in nodes if one.host is not None]
        renewal = rollout_view(parts)
        rolls = renewal is not None and renewal["ended_at"] is None
        # Guests move during an operation, so a plan would be out of date at once.
        is_busy = rolls or any(host.id in steps for host in hosts)
        wanted = [] if is_busy else [host.id for host in pending.restarting]
        plans = parts.updates.restart_previews.want(wanted, _situation(nodes))
        return page.knowing({"/updates": pending.updatable}).draw(
            configured=parts.proxmox.access.exists,
            has_access=has_access,
            hosts=hosts,
            pending=pending,
            switches={one.hostname: one.id for one in switches(parts, hosts, pending.unchecked)},
            guests={host_id: guest_words(plan) for host_id, plan in plans.items()},
            is_planning=len(plans) < len(wanted),
            renewal=renewal if rolls else None,
            steps=steps,
            history=history_page(parts.store, request.args),
            schedule=schedule_status(parts),
            schedule_weeks=list(Week),
            schedule_weekdays=list(Weekday),
        )

    return routes


def _nodes(parts: Parts) -> list[NodeReport]:
    """All that the cluster listed last time, also if the watch has not seen them yet."""
    known = parts.store.read_cached(reports)
    hosts = {host.hostname: host for host in parts.updates.pending.members()}

    def unwatched(name: str) -> NodeReport:
        host, health = hosts.get(name), Health(status=Status.UNKNOWN, message="")
        last = parts.updates.pending.last(host) if host is not None else None
        return NodeReport(name=name, host=host, reading=Reading(), health=health, updates=last)

    names = {one.name.lower() for one in parts.proxmox.connection.known.listed_last()}
    names |= {name for name, one in known.items() if one.reading.contact is not Contact.UNLISTED}
    return [known.get(name) or unwatched(name) for name in sorted(names, key=natural)]


def _situation(nodes: Sequence[NodeReport]) -> Hashable:
    """It also changes with each check for updates, so that button renews the plans."""
    return tuple((one.health.status, one.reading.guests, one.updates and one.updates.at) for one in nodes)
