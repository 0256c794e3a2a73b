"""The API and the page for a manual installation: the installer sheet, the fingerprint, and the join."""

from collections.abc import Sequence
from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.cluster.connect.address import read_fingerprint, resolve
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.untested import Untested
from provd.domain.hosts import HostId
from provd.parts import Parts
from provd.provisioning.manual_install.sheet import collect
from provd.provisioning.manual_install.sheet.sheet import READ_FINGERPRINT, InstallerSheet, installer_sheet
from provd.provisioning.manual_install.start import AddRequest
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    check_views,
    plan_view,
    untested_consents,
    untested_parts,
)
from provd.provisioning.preflight.run import PreflightReport
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, operation_view
from provd.web.rendering import Pages, fragment, wants_fragment


@frozen(kw_only=True)
class SystemAddressRequest:
    address: str
    """The IP address that the installed system has now."""


class SystemFingerprintView(TypedDict):
    address: str
    fingerprint: str
    """SHA-256 of the certificate. Nothing has verified it yet."""
    advice: str
    """How to compare it."""


class JoinView(OperationPlanView):
    hostname: str
    plan: str
    untested: Sequence[Untested]


def join_view(request: AddRequest, report: PreflightReport, facts: RebuildFacts) -> JoinView:
    """Return the plan and the preflight checks for joining a manually installed system to the cluster."""
    address = facts.host.options.address
    node = facts.name + (f", with the address {address.cidr}" if address is not None else "")
    effect = f"The system at {request.manual_install.address} joins the cluster as {node}. No disk is erased."
    plan = plan_view(
        check_views(report.checks),
        report.message,
        choices=untested_consents(report.checks),
        override={"force": [check.name for check in report.blockers]},
        effect=effect,
    )
    return {**plan, "hostname": facts.name, "plan": effect, "untested": untested_parts(report.checks)}


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the routes for manual installations: the installer sheet, the fingerprint, and the join."""
    routes = Blueprint("onto", __name__)

    def survey() -> Survey | None:
        """Return the result of the last check of the cluster, or None."""
        last = parts.monitoring.cluster_monitor.last
        return last.survey if last is not None else None

    async def new_sheet() -> InstallerSheet:
        return installer_sheet(await collect.for_new_node(parts.host_os.system_reader, survey()))

    @routes.get("/api/hosts/<id:host_id>/installer-sheet")
    @endpoint
    async def show_installer_sheet(
        host_id: HostId,
        *,
        snapshot: Annotated[int | None, "The ID of the configuration backup. Default: the newest."] = None,
    ) -> InstallerSheet | Response:
        """Show what to enter in the installer for this node, and which disks to leave alone."""
        host = parts.app_state.host(host_id)
        sheet = installer_sheet(await collect.for_host(parts.host_os.system_reader, survey(), host, snapshot))
        return fragment("hosts/manual-install/sheet.html", sheet=sheet) if wants_fragment() else sheet

    @routes.get("/api/fresh-system/installer-sheet")
    @endpoint
    async def show_new_installer_sheet() -> InstallerSheet:
        """Show what to enter in the installer for a new node."""
        return await new_sheet()

    @routes.post("/api/fresh-system/fingerprint")
    @endpoint
    async def read_system_fingerprint(body: SystemAddressRequest) -> SystemFingerprintView:
        """Read the fingerprint of a system that you have installed. Compare it before you send `onto`."""
        port = parts.config.proxmox.api_port
        address = await resolve(body.address, port)
        fingerprint = await read_fingerprint(address, port)
        return {"address": str(address), "fingerprint": fingerprint, "advice": READ_FINGERPRINT}

    @routes.post("/api/fresh-system/join")
    @endpoint
    async def join_system(
        body: AddRequest, *, dry_run: Annotated[bool, "Only check. Nothing is changed or registered."] = False
    ) -> Accepted[OperationView] | JoinView | Response:
        """Register a system that you have installed as a host, and add it to the cluster.

        A request that is blocked gets status 409 with the blocking `checks`.
        """
        if not dry_run:
            operation = await parts.provisioning.system_adder.start(body, g.actor)
            return Accepted(operation_view(parts, operation), f"/api/operations/{operation.id}")
        view = join_view(body, *await parts.provisioning.system_adder.check(body))
        if not wants_fragment():
            return view
        types = list(parts.server_types.current)
        return fragment(
            "hosts/manual-install/join-form.html", it=view, accepted=body.accept_untested, server_types=types
        )

    @routes.get("/hosts/join")
    async def show_page() -> Response:
        page = pages.open("hosts/manual-install/join.html")
        return page.draw(sheet=await new_sheet(), server_types=list(parts.server_types.current))

    return routes
