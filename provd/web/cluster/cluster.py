"""The cluster page and its API."""

from typing import Annotated, TypedDict

from quart import Blueprint, Response, abort, g

from provd.cluster.monitor import SnapshotView, cluster_report_view
from provd.domain.checks import Result
from provd.domain.cluster.cluster import cluster_label
from provd.domain.hosts import HostId, OperationId
from provd.domain.roles import Role
from provd.domain.text.wording import counted
from provd.parts import Parts
from provd.provisioning.add.create_cluster import ClusterRequest
from provd.provisioning.preflight.choices import SUBSCRIPTION_QUESTION, choice, choices_of
from provd.store import hosts
from provd.store.cluster import maintenance
from provd.store.cluster.departures import LockHolder
from provd.store.database import Db
from provd.web.cluster.connection import connection_context
from provd.web.cluster.infrastructure_guests import infrastructure_guests_context
from provd.web.hosts.host_views import record_page
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import HostView, Time, rfc3339
from provd.web.plans import DryRun, show_plan
from provd.web.provisioning.rebuild import (
    CheckedHosts,
    StartedHosts,
    plan_of_hosts,
    rebuild_plan,
    started_hosts,
)
from provd.web.rendering import Pages
from provd.web.updates.current_steps import current_steps
from provd.web.updates.rollout import rollout_view

MOST_HOSTS = 100
"""The maximum number of hosts that the form for a new cluster offers."""


class LockView(TypedDict):
    """The operation that may change the cluster's members now."""

    operation_id: OperationId
    hostname: str
    since: Time


class ClusterView(SnapshotView):
    lock: LockView | None
    busy: bool
    """A check is running."""


class PlannedView(TypedDict):
    """A cluster that does not exist yet."""

    name: str
    first_host: HostId | None
    hostname: str


class RebuildableView(TypedDict):
    """A node that a rollout can rebuild."""

    id: HostId
    hostname: str
    protected: str
    """Why it must not be erased. Empty: it can be."""


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the routes of the page Cluster, and of the API that checks, creates and forgets the cluster."""
    routes = Blueprint("cluster", __name__)
    monitor = parts.monitoring.cluster_monitor

    @routes.get("/api/cluster")
    @endpoint
    async def show_cluster() -> ClusterView:
        """Show the last check of the cluster."""
        return cluster_view(parts)

    @routes.post("/api/cluster")
    @endpoint
    async def check_cluster() -> ClusterView:
        """Check the cluster now."""
        await parts.monitoring.node_watch.check_everything()
        return cluster_view(parts)

    @routes.post("/api/cluster/create")
    @endpoint
    async def create_cluster(
        body: ClusterRequest, *, dry_run: DryRun = False
    ) -> Accepted[StartedHosts] | CheckedHosts | Response:
        """Erase hosts, install them and create a cluster with them."""
        creator = parts.provisioning.cluster_creator
        rebuild = body.for_each_host
        if not dry_run:
            return started_hosts(parts, *await creator.start(body, rebuild, g.actor))
        hosts = [rebuild_plan(parts, rebuild, checked) for checked in await creator.check(body, rebuild)]
        is_blocked = any(host["verdict"] is Result.BLOCKED for host in hosts)
        choices = [
            choice("subscription", body.subscription, question="" if is_blocked else SUBSCRIPTION_QUESTION),
            *choices_of(body, "test_minutes"),
        ]
        plan = plan_of_hosts(hosts, "All hosts can be installed.", lambda _: choices, body.name)
        plan |= {
            "changes": {
                "Create": ["The first host creates the cluster. The others join it."],
                **plan["changes"],
            },
            "question": f"Create the cluster {body.name}?",
        }
        button = f"Erase {counted(hosts, 'host')} and create the cluster"
        return await show_plan(plan, plan["question"], button, typed=body.name, keeps=["name", "hosts"])

    @routes.delete("/api/cluster/create")
    @endpoint
    async def forget_created_cluster(
        *, name: Annotated[str | None, "Required if the cluster exists already."] = None
    ) -> None:
        """Forget the cluster that provd created, or was to create. Its nodes keep running.

        provd's API token and SSH key stay in the cluster. A connected cluster needs the role `admin`.
        """
        if parts.proxmox.access.is_connected and not g.visitor.role.includes(Role.ADMIN):
            abort(403, f"{g.actor} has the role {g.visitor.role}, but a connected cluster needs admin")
        await parts.provisioning.cluster_creator.forget(name, g.actor)
        monitor.last = None

    @routes.delete("/api/cluster/members/<name>")
    @endpoint
    async def forget_member(name: str) -> None:
        """Forget a node and its SSH host key, after someone reinstalled it without provd."""
        await parts.proxmox.connection.known.forget(name)

    def candidates(db: Db) -> list[HostView]:
        """Return the hosts that the form for a new cluster offers."""
        return [record.view(parts) for record in record_page(db, MOST_HOSTS)]

    @routes.get("/cluster")
    async def show_page() -> Response:
        page = pages.open("cluster/cluster.html")
        return page.draw(
            cluster=cluster_view(parts),
            configured=parts.proxmox.access.exists,
            planned=planned_view(parts),
            created=cluster_label(created.name)
            if (created := parts.proxmox.access.created) and created.exists
            else "",
            rollout=rollout_view(parts),
            steps=parts.store.read_cached(current_steps),
            renewable=rebuildable_node_views(parts),
            **infrastructure_guests_context(parts),
            **connection_context(parts),
            hosts=[] if parts.proxmox.access.exists else parts.store.read(candidates),
        )

    return routes


def cluster_view(parts: Parts) -> ClusterView:
    """Return the last check of the cluster, with the holder of the membership lock.

    A node also counts as in maintenance if provd has closed it to guests.
    """
    monitor = parts.monitoring.cluster_monitor
    view = cluster_report_view(monitor.last, parts.proxmox.connection.remembered())
    closed = parts.store.read(maintenance.closed_to_guests)  # HA does not know them while it has no services.
    for node in view["members"]:
        node["maintenance"] = node["name"].lower() in closed or node["maintenance"]
    return {
        **view,
        "lock": lock_view(parts.cluster.membership_lock.holder()),
        "busy": monitor.busy,
    }


def planned_view(parts: Parts) -> PlannedView | None:
    """Return the cluster that provd is to create, or None if none is planned or it exists already."""
    planned = parts.proxmox.access.created
    if planned is None or planned.exists or not planned.name:
        return None
    first = parts.app_state.host(planned.first_host) if planned.first_host is not None else None
    return {
        "name": planned.name,
        "first_host": planned.first_host,
        "hostname": first.hostname if first is not None else "",
    }


def rebuildable_node_views(parts: Parts) -> list[RebuildableView]:
    """Return the registered hosts that are nodes of the cluster, which a rollout can rebuild."""
    last = parts.monitoring.cluster_monitor.last
    cluster = last.survey.cluster if last is not None and last.survey is not None else None
    if cluster is None:
        return []
    known = [host for host in parts.store.read(hosts.everyone) if cluster.node(host.hostname) is not None]
    return [
        {"id": host.id, "hostname": host.hostname, "protected": parts.baremetal.protection.permanent(host)}
        for host in known
    ]


def lock_view(lock_holder: LockHolder | None) -> LockView | None:
    """Return the view of the operation that holds the cluster's membership lock, or None if it is free."""
    if lock_holder is None:
        return None
    return {
        "operation_id": lock_holder.operation_id,
        "hostname": lock_holder.hostname,
        "since": rfc3339(lock_holder.since),
    }
