"""Shows how running nodes differ from their profiles, and applies a profile."""

from collections.abc import Iterator, Sequence
from typing import Annotated, TypedDict

import trio
from attrs import frozen
from quart import Blueprint, Response, g

from provd.domain.checks import Result
from provd.domain.errors import Conflict, Invalid
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.operations import Kind
from provd.domain.text.wording import counted, listed
from provd.host_os.profile.host_setup import Comparison
from provd.parts import Parts
from provd.provisioning.preflight.plan import OperationPlanView, plan_view
from provd.provisioning.preflight.view import uses_for_pools
from provd.recovery.repair.operation import why_no_profile
from provd.recovery.repair.options import ProfileOptions
from provd.store import hosts, operations
from provd.store.database import now
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView
from provd.web.plans import DryRun, show_plan, started
from provd.web.rendering import fragment, wants_fragment

AT_ONCE = 8
"""How many nodes are read at the same time."""


class DifferenceView(TypedDict):
    setting: str
    old: str
    """What the node has. Empty: nothing."""
    new: str
    """What the profile asks for. Empty: provd removes what it has added for an earlier profile."""
    obstacle: str
    """Why provd does not make this change, and what you can do."""


class DriftView(OperationPlanView):
    host_id: HostId
    hostname: str
    differences: Sequence[DifferenceView]
    unread: Sequence[str]
    """What provd could not compare, and why. There may be more differences then."""
    script: str
    """The profile's script, if it has run on the node in this version. Otherwise that is a difference."""
    pool_disks: Sequence[str]
    """The blank disks of new pools that the profile does not name. To confirm them, send them back."""
    reboot_for: Sequence[str]
    """The changes that provd has made, and that only apply after a reboot of the node."""


class DriftList(TypedDict):
    hosts: Sequence[DriftView]
    skipped: Sequence[str]
    """Why each other host is left out."""


class ScriptOutputView(TypedDict):
    output: str
    """Empty unless the script has failed."""


@frozen(kw_only=True)
class ProfileRequest:
    pool_disks: tuple[str, ...] = ()
    """Your consent to new pools on these blank disks, from the host's differences."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes for profiles."""
    routes = Blueprint("profile", __name__, url_prefix="/api")

    async def drift_of(host_id: HostId) -> DriftView:
        host = parts.app_state.host(host_id)
        if reason := why_no_profile(parts.proxmox.access, host):
            raise Conflict(reason)
        return await _drift_view(parts, host)

    @routes.get("/drift")
    @endpoint
    async def list_drift() -> DriftList:
        """Read all running nodes, and list how each differs from its profile."""
        everyone = parts.store.read(hosts.everyone)
        reasons = {host.id: why_no_profile(parts.proxmox.access, host) for host in everyone}
        nodes = [host for host in everyone if not reasons[host.id]]
        views: dict[HostId, DriftView] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def read(host: Host) -> None:
            async with limit:
                views[host.id] = await _drift_view(parts, host)

        async with trio.open_nursery() as nursery:
            for host in nodes:
                nursery.start_soon(read, host)
        return {"hosts": [views[host.id] for host in nodes], "skipped": [*filter(None, reasons.values())]}

    @routes.get("/hosts/<id:host_id>/drift")
    @endpoint
    async def show_drift(host_id: HostId) -> DriftView | Response:
        """Read a running node, and show how it differs from its profile. Nothing changes."""
        view = await drift_of(host_id)
        return fragment("hosts/drift.html", drift=view, checked_at=now()) if wants_fragment() else view

    @routes.post("/hosts/<id:host_id>/apply-profile")
    @endpoint
    async def apply_profile(
        host_id: HostId,
        body: ProfileRequest,
        *,
        only_repository: Annotated[bool, "Apply only `repositories: no-subscription`."] = False,
        dry_run: DryRun = False,
    ) -> Accepted[OperationView] | DriftView | Response:
        """Apply the profile of a running cluster node again. Changes only what differs."""
        if not only_repository and (why := parts.server_types.why_undescribed(parts.app_state.host(host_id))):
            raise Conflict(why)
        if dry_run and only_repository:
            raise Invalid("has no dry run: it changes only the repository", "only_repository")
        if dry_run:
            plan = await drift_of(host_id)
            return await show_plan(plan, plan["question"], "Apply profile", manual="profile")
        options = ProfileOptions(only_repository=only_repository, pool_disks=body.pool_disks)
        operation = await parts.operations.start(host_id, Kind.PROFILE, g.actor, options)
        return started(parts, operation)

    @routes.get("/operations/<id:operation_id>/script-output")
    @endpoint
    async def show_script_output(operation_id: OperationId) -> ScriptOutputView:
        """Show the last lines of the profile's script, if it has failed in this operation."""
        operation = parts.store.read(lambda db: operations.get(db, operation_id))
        return {"output": parts.host_os.setup.script_output(operation.id)}

    return routes


def _lines(found: Comparison) -> Iterator[str]:
    """Yield each difference with its old and new value, and what provd could not compare."""
    for drift in found.differences:
        yield f"{drift.setting}: {drift.old or 'none'} → {drift.new or 'none'}"
        if drift.obstacle:
            yield f"  Not possible: {drift.obstacle}"
    if found.reboot_for:
        yield f"It needs a reboot, for {listed(found.reboot_for, 6)}."
    if found.script:
        yield f"The script {found.script} has run in this version."
    yield from (f"Not compared: {reason}" for reason in found.unread)


async def _drift_view(parts: Parts, host: Host) -> DriftView:
    """Compare a node with its profile. One on which an operation runs is not read."""
    why = parts.store.read(lambda db: operations.busy(db, host)) or parts.server_types.why_undescribed(host)
    found = Comparison(unread=[why]) if why else await parts.host_os.setup.compare(host)
    name = host.hostname
    summary = (
        f"{name} was not compared completely." if found.unread else f"{name} is as its profile describes."
    )
    if found.differences:
        summary = f"{name} has {counted(found.differences, 'difference')} from its profile."
    plan = plan_view(
        [],
        summary,
        changes={name: list(_lines(found))},
        effect="This changes what differs, and runs the profile's script if it has one. It does not reboot "
        f"{name}.{uses_for_pools(found.pool_disks)}",
        question=f"Apply the profile to {name}?",
        as_shown={"pool_disks": found.pool_disks},
    )
    return {
        **plan,
        "verdict": Result.WARNING if found.unread or found.differences else Result.OK,
        "host_id": host.id,
        "hostname": host.hostname,
        "differences": [
            {"setting": drift.setting, "old": drift.old, "new": drift.new, "obstacle": drift.obstacle}
            for drift in found.differences
        ],
        "unread": found.unread,
        "script": found.script,
        "pool_disks": found.pool_disks,
        "reboot_for": found.reboot_for,
    }
