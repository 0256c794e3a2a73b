"""The API that continues what has stopped on a host: its unfinished steps, or its failed join."""

from attrs import frozen
from quart import Blueprint, Response, g

from provd.domain.errors import Conflict
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.provisioning.preflight.choices import password_choice
from provd.provisioning.preflight.plan import OperationPlanView, plan_view
from provd.provisioning.preflight.view import uses_for_pools
from provd.provisioning.rebuild.rejoin import connects_single_node
from provd.provisioning.rebuild.steps import set_up
from provd.recovery.repair.label import repair_label
from provd.recovery.repair.options import RepairOptions
from provd.status.waits import needs_password
from provd.web.hosts.host_views import check_password
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView
from provd.web.operations.unfinished_steps import LeftoverList, unfinished_steps_view
from provd.web.plans import DryRun, show_plan, started


@frozen(kw_only=True)
class RepairRequest:
    cluster_password: Secret | None = None
    """For a failed join, if provd has no login of its own."""
    pool_disks: tuple[str, ...] = ()
    """Your consent to new pools on these blank disks, from `as_shown` of a dry run."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that repair a host."""
    api = Blueprint("repair", __name__, url_prefix="/api")

    async def go_on(
        host_id: HostId, body: RepairRequest, dry_run: bool
    ) -> Accepted[OperationView] | OperationPlanView | Response:
        await check_password(parts, host_id, body.cluster_password)
        host = parts.app_state.host(host_id)
        stopped = unfinished_steps_view(parts, host)
        if stopped["cannot_repair"]:
            raise Conflict(stopped["cannot_repair"])
        joins = stopped["has_failed_join"]
        if dry_run:
            label = repair_label((step["step"] for step in stopped["leftovers"]), joins=joins)
            return await show_plan(await _plan(parts, host, stopped), f"Repair {host.hostname}?", label)
        if joins:
            operation = await parts.operations.start(host_id, Kind.REJOIN, g.actor)
        else:
            options = RepairOptions(pool_disks=body.pool_disks)
            operation = await parts.operations.start(host_id, Kind.REPAIR, g.actor, options)
        if body.cluster_password is not None:
            parts.proxmox.passwords.give(operation.id, body.cluster_password)
        return started(parts, operation)

    @api.post("/hosts/<id:host_id>/repair")
    @endpoint
    async def repair_host(
        host_id: HostId, body: RepairRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | OperationPlanView | Response:
        """Continue what has stopped: a failed join, or the unfinished steps of a node. Erases nothing."""
        return await go_on(host_id, body, dry_run)

    @api.post("/hosts/<id:host_id>/rejoin")
    @endpoint
    async def rejoin_host(
        host_id: HostId, body: RepairRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | OperationPlanView | Response:
        """Retry a failed join without a new installation. It is another name for a repair."""
        return await go_on(host_id, body, dry_run)

    return api


async def _plan(parts: Parts, host: Host, stopped: LeftoverList) -> OperationPlanView:
    """Return the plan of a repair: what it resolves, and the blank disks that it needs for pools."""
    name = host.hostname
    joins = stopped["has_failed_join"]
    resolves = [step["message"] for step in stopped["leftovers"]]
    disks: list[str] = []
    if joins:
        if parts.store.read(lambda db: connects_single_node(db, parts.proxmox.access, host)):
            resolves.insert(0, f"This connects provd to {name}, and finishes its setup.")
        elif parts.proxmox.access.joins(host) and parts.proxmox.access.single_node is None:
            resolves.insert(0, f"This joins {name} to the cluster, and finishes its setup.")
        else:
            resolves.insert(0, f"This finishes the setup of {name}.")
    elif host.state is State.FAILED:
        resolves.append("Its rebuild has failed. provd verifies its old system, and marks it as ready.")
    elif any(
        step["step"] in (set_up.PROFILE.name, set_up.FINISH_PROFILE.name) for step in stopped["leftovers"]
    ):
        disks = (await parts.host_os.setup.compare(host)).pool_disks
    return plan_view(
        [],
        f"{name} can be repaired.",
        choices=password_choice(joins and needs_password(parts, host)),
        changes={"This resolves": resolves},
        effect=f"This erases nothing.{uses_for_pools(disks)}",
        as_shown={"pool_disks": disks},
    )
