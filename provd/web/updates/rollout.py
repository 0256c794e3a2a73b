"""The API of the cluster's renewal. The pages Cluster and Updates use it."""

from collections.abc import Sequence
from datetime import timedelta
from typing import Annotated, Literal, TypedDict

from quart import Blueprint, Response, g

from provd.domain.cluster.untested import Untested
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Outcome
from provd.domain.provisioning.restore import Restore
from provd.domain.updates.rollout import RolloutNode, expected_end
from provd.store.database import now
from provd.updates.rollout import RenewalRequest
from provd.web.daemon_parts import Parts
from provd.web.hosts.checked_hosts import CheckedHosts, checked_hosts
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import Time, rfc3339


class RenewedHostView(TypedDict):
    host_id: HostId
    hostname: str
    state: Outcome | Literal["waiting", "running"]
    operation_id: OperationId | None
    """Its last operation in this rollout."""


class RenewalView(TypedDict):
    kind: Kind
    """The operation that each node gets."""
    started_by: str
    started_at: Time
    ended_at: Time | None
    expected_end: Time | None
    """From the usual times of earlier rebuilds."""
    window: str | None
    """Rebuilds start only between these local times of provd."""
    closes_at: Time | None
    """Only in a scheduled update: it starts no node after this time, and a problem ends it."""
    restart_guests: bool
    restart_hosts: bool
    """false: an update only installs."""
    shut_down_guests: bool
    restore: Restore
    accept_untested: Sequence[Untested]
    paused: str | None
    """Why it waits until an operator resumes it."""
    waiting: str | None
    """Why the next node does not start yet. That can end by itself."""
    hosts: Sequence[RenewedHostView]


class RenewalStatus(TypedDict):
    renewal: RenewalView | None
    """null: there has been no rollout."""


def blueprint(parts: Parts) -> Blueprint:
    routes = Blueprint("renewal", __name__, url_prefix="/api/cluster/renewal")
    rollout_runner = parts.updates.rollouts

    @routes.get("")
    @endpoint
    async def show_renewal() -> RenewalStatus:
        """Show the current rollout (an update, restart or rebuild of the cluster), or else the last one."""
        return {"renewal": rollout_view(parts)}

    @routes.post("")
    @endpoint
    async def renew_cluster(
        body: RenewalRequest,
        *,
        dry_run: Annotated[bool, "Only check whether the hosts can be rebuilt."] = False,
    ) -> Accepted[RenewalStatus] | CheckedHosts | Response:
        """Rebuild nodes of the cluster, one at a time. Erases their disks."""
        if dry_run:
            found = await rollout_runner.check(body)
            names = {report.hostname.lower() for report, _ in found}
            cluster = next((facts.cluster for _, facts in found if facts.cluster is not None), None)
            if (
                cluster is not None
                and body.hosts
                and any(one.name.lower() not in names for one in cluster.nodes)
            ):
                cluster = None
            return checked_hosts(found, whole_cluster=cluster.name if cluster else None, verb="renew")
        await rollout_runner.start(body, g.actor)
        return Accepted({"renewal": rollout_view(parts)})

    @routes.post("/pause")
    @endpoint
    async def pause_renewal() -> RenewalStatus:
        """Start no further operation. The current one continues."""
        await rollout_runner.pause(f"{g.actor} paused it", by_operator=True)
        return {"renewal": rollout_view(parts)}

    @routes.post("/resume")
    @endpoint
    async def resume_renewal() -> RenewalStatus:
        """Continue. An operation that has failed starts again."""
        await rollout_runner.resume(g.actor)
        return {"renewal": rollout_view(parts)}

    @routes.delete("/hosts/<id:host_id>")
    @endpoint
    async def leave_host_out(host_id: HostId) -> None:
        """Leave out a host that waits, or whose operation failed."""
        await rollout_runner.leave_out(host_id, g.actor)

    @routes.delete("")
    @endpoint
    async def end_renewal() -> None:
        """End the rollout. The current operation continues."""
        await rollout_runner.end(g.actor)

    return routes


def rollout_view(parts: Parts) -> RenewalView | None:
    renewal = parts.updates.rollouts.latest
    if renewal is None:
        return None
    end = None
    if renewal.active and not renewal.paused and renewal.kind is Kind.REBUILD:
        usual = [
            parts.provisioning.usual_times.rebuild_seconds(parts.fleet.host(one.host_id))
            for one in renewal.waiting
        ]
        left = remaining_seconds(parts, renewal.current)
        known = [seconds for seconds in usual if seconds is not None]
        if left is not None and len(known) == len(usual):
            end = expected_end(renewal, now().astimezone(), timedelta(seconds=left), known)
    return {
        "kind": renewal.kind,
        "started_by": renewal.started_by,
        "started_at": rfc3339(renewal.started_at),
        "ended_at": rfc3339(renewal.ended_at) if renewal.ended_at is not None else None,
        "expected_end": rfc3339(end) if end is not None else None,
        "window": str(renewal.window) if renewal.window is not None else None,
        "closes_at": rfc3339(renewal.closes_at) if renewal.closes_at is not None else None,
        "restart_guests": renewal.restart_guests,
        "restart_hosts": renewal.restart_hosts,
        "shut_down_guests": renewal.shut_down_guests,
        "restore": renewal.restore,
        "accept_untested": renewal.accept_untested,
        "paused": renewal.paused or None,
        "waiting": (renewal.active and not renewal.paused and parts.updates.rollouts.wait.reason) or None,
        "hosts": [rollout_node_view(turn) for turn in renewal.turns],
    }


def remaining_seconds(parts: Parts, current: RolloutNode | None) -> float | None:
    """Of the current rebuild. None: unknown."""
    if current is None or current.operation is None:
        return 0.0
    usual = parts.provisioning.usual_times.rebuild_seconds(parts.fleet.host(current.host_id))
    return max(0.0, usual - (now() - current.operation.started_at).total_seconds()) if usual else None


def rollout_node_view(turn: RolloutNode) -> RenewedHostView:
    operation = turn.operation
    return {
        "host_id": turn.host_id,
        "hostname": turn.hostname,
        "state": "waiting" if operation is None else operation.outcome or "running",
        "operation_id": operation.id if operation is not None else None,
    }
