"""The API for rollouts, which its routes call renewals. The pages Cluster and Updates use it."""

from collections.abc import Sequence
from datetime import timedelta
from typing import Literal, TypedDict

from quart import Blueprint, Response, g

from provd.domain.cluster.untested import Untested
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Outcome
from provd.domain.provisioning.restore import Restore
from provd.domain.text.wording import counted
from provd.domain.updates.rollout import RolloutNode, Wait, expected_end, next_step
from provd.parts import Parts
from provd.provisioning.preflight.choices import (
    choice,
    choices_of,
    guest_consents,
    untested_consents,
)
from provd.provisioning.rebuild.start import node_request
from provd.store.database import now
from provd.updates.rollout import RenewalRequest
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import Time, rfc3339
from provd.web.plans import DryRun, show_plan
from provd.web.provisioning.rebuild import CheckedHosts, plan_of_hosts, rebuild_plan, whole_cluster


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
    """Nodes start only between these times."""
    timezone: str | None
    """That of `window`. null: that of provd's machine."""
    waits_until: Time | None
    """Set while the next node waits for the window to open."""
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
    """Return the API routes that rebuild nodes one by one, and show, pause, resume and end any rollout."""
    routes = Blueprint("renewal", __name__, url_prefix="/api/cluster/renewal")
    rollout_runner = parts.updates.rollouts

    @routes.get("")
    @endpoint
    async def show_renewal() -> RenewalStatus:
        """Show the current rollout (an update, reboot or rebuild of the cluster), or else the last one."""
        return {"renewal": rollout_view(parts)}

    @routes.post("")
    @endpoint
    async def renew_cluster(
        body: RenewalRequest, *, dry_run: DryRun = False
    ) -> Accepted[RenewalStatus] | CheckedHosts | Response:
        """Rebuild nodes of the cluster, one at a time. Erases their disks."""
        if not dry_run:
            await rollout_runner.start(body, g.actor)
            return Accepted({"renewal": rollout_view(parts)})
        checked = await rollout_runner.check(body)
        cluster = next((facts.cluster.name for _, facts in checked if facts.cluster is not None), None)
        plan = plan_of_hosts(
            [rebuild_plan(parts, node_request(body), each) for each in checked],
            "All nodes can be rebuilt.",
            lambda checks: [
                choice(
                    "keep_root_password",
                    body.keep_root_password is not False,
                    label="Keep the root passwords that provd has not installed",
                    question="Keep the root passwords that provd has not installed?",
                    yes=None,  # With true, a node would also keep one that provd has installed.
                ),
                *guest_consents(checks, body, "restart_guests"),
                *untested_consents(check for report, _ in checked for check in report.checks),
                choice("restore", body.restore or Restore.EVERYTHING),
                *choices_of(body, "window", "timezone"),
            ],
            whole_cluster(checked) if body.hosts else cluster,
        )
        plan |= {
            "changes": {
                **plan["changes"],
                "Rebuild": ["One node at a time leaves the cluster, is installed, and joins it again."],
            },
            "question": "Rebuild them in this order?",
        }
        title = f"Rebuild {counted(checked, 'node')}?"
        typed = plan["whole_cluster"] or "renew"
        return await show_plan(
            plan, title, "Erase and rebuild", typed=typed, keeps=["hosts"], manual="rebuild"
        )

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
    """Return the current or last rollout, with the state of each node, or None if there has been none.

    A running rollout of rebuilds also gets its expected end, if the usual times are known.
    """
    rollout = parts.updates.rollouts.latest
    if rollout is None:
        return None
    end = None
    if rollout.active and not rollout.paused and rollout.kind is Kind.REBUILD:
        usual = [
            parts.provisioning.usual_times.rebuild_seconds(parts.app_state.host(node.host_id))
            for node in rollout.waiting
        ]
        left = remaining_seconds(parts, rollout.current)
        known = [seconds for seconds in usual if seconds is not None]
        if left is not None and len(known) == len(usual):
            end = expected_end(rollout, now(), timedelta(seconds=left), known)
    step = next_step(rollout, now())
    return {
        "kind": rollout.kind,
        "started_by": rollout.started_by,
        "started_at": rfc3339(rollout.started_at),
        "ended_at": rfc3339(rollout.ended_at) if rollout.ended_at is not None else None,
        "expected_end": rfc3339(end) if end is not None else None,
        "window": str(rollout.window) if rollout.window is not None else None,
        "timezone": rollout.timezone,
        "waits_until": rfc3339(step.until) if isinstance(step, Wait) and step.until is not None else None,
        "closes_at": rfc3339(rollout.closes_at) if rollout.closes_at is not None else None,
        "restart_guests": rollout.restart_guests,
        "restart_hosts": rollout.restart_hosts,
        "shut_down_guests": rollout.shut_down_guests,
        "restore": rollout.restore or Restore.EVERYTHING,
        "accept_untested": rollout.accept_untested,
        "paused": rollout.paused or None,
        "waiting": (rollout.active and not rollout.paused and parts.updates.rollouts.wait.reason) or None,
        "hosts": [rollout_node_view(node) for node in rollout.nodes],
    }


def remaining_seconds(parts: Parts, current: RolloutNode | None) -> float | None:
    """Estimate the seconds left in the rollout's current rebuild. 0 if none runs, None if unknown."""
    if current is None or current.operation is None:
        return 0.0
    usual = parts.provisioning.usual_times.rebuild_seconds(parts.app_state.host(current.host_id))
    return max(0.0, usual - (now() - current.operation.started_at).total_seconds()) if usual else None


def rollout_node_view(node: RolloutNode) -> RenewedHostView:
    """Return the API view of one node in a rollout: waiting, running, or the outcome of its operation."""
    operation = node.operation
    return {
        "host_id": node.host_id,
        "hostname": node.hostname,
        "state": "waiting" if operation is None else operation.outcome or "running",
        "operation_id": operation.id if operation is not None else None,
    }
