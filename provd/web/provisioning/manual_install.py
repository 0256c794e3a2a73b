"""The API and the page for a manual installation: the installer sheet, the fingerprint, and the join."""

from collections.abc import Iterable, Sequence
from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.cluster.connect.address import read_fingerprint, resolve
from provd.domain.cluster.untested import Untested
from provd.domain.hosts import Host, HostId, StaticAddress
from provd.parts import Parts
from provd.provisioning.manual_install.sheet import collect
from provd.provisioning.manual_install.sheet.sheet import READ_FINGERPRINT, InstallerSheet, installer_sheet
from provd.provisioning.manual_install.start import AddRequest
from provd.provisioning.preflight.choices import (
    choice,
    untested_consents,
    untested_parts,
)
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    PlanChoiceView,
    check_views,
    plan_view,
)
from provd.provisioning.preflight.run import PreflightReport
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView
from provd.web.plans import DryRun, show_plan, started
from provd.web.provisioning.add import address_choices
from provd.web.rendering import Pages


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


def _choices(
    server_types: Iterable[str], chosen: str, hostname: str = "", address: StaticAddress | None = None
) -> list[PlanChoiceView]:
    return [
        choice("server_type", chosen, options={key: key for key in server_types}),
        choice("hostname", hostname, is_rare=True),
        *address_choices(address, is_rare=True),
    ]


def join_view(
    request: AddRequest, report: PreflightReport, facts: RebuildFacts, server_types: Iterable[str]
) -> JoinView:
    """Return the plan and the preflight checks for joining a manually installed system to the cluster."""
    address = facts.host.options.address
    node = facts.name + (f", with the address {address.cidr}" if address is not None else "")
    effect = f"The system at {request.manual_install.address} joins the cluster as {node}. No disk is erased."
    plan = plan_view(
        check_views(report.checks),
        report.message,
        choices=[
            *_choices(server_types, facts.host.server_type, facts.name, address),
            *untested_consents(report.checks),
        ],
        override={"force": [check.name for check in report.blockers]},
        effect=effect,
    )
    return {**plan, "hostname": facts.name, "plan": effect, "untested": untested_parts(report.checks)}


async def sheet_for(parts: Parts, host: Host | None, snapshot: int | None = None) -> InstallerSheet:
    """Return what to enter in the installer for this host, or without one for a new node."""
    last = parts.monitoring.cluster_monitor.last
    survey = last.survey if last is not None else None
    reader = parts.host_os.system_reader
    if host is None:
        return installer_sheet(await collect.for_new_node(reader, survey))
    return installer_sheet(await collect.for_host(reader, survey, host, snapshot))


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the routes for manual installations: the installer sheet, the fingerprint, and the join."""
    routes = Blueprint("onto", __name__)

    @routes.get("/api/hosts/<id:host_id>/installer-sheet")
    @endpoint
    async def show_installer_sheet(
        host_id: HostId,
        *,
        snapshot: Annotated[int | None, "The ID of the configuration backup. Default: the newest."] = None,
    ) -> InstallerSheet:
        """Show what to enter in the installer for this node, and which disks to leave alone."""
        host = parts.app_state.host(host_id)
        return await sheet_for(parts, host, snapshot)

    @routes.get("/api/fresh-system/installer-sheet")
    @endpoint
    async def show_new_installer_sheet() -> InstallerSheet:
        """Show what to enter in the installer for a new node."""
        return await sheet_for(parts, None)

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
        body: AddRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | JoinView | Response:
        """Register a system that you have installed as a host, and add it to the cluster.

        A request that is blocked gets status 409 with the blocking `checks`.
        """
        if not dry_run:
            operation = await parts.provisioning.system_adder.start(body, g.actor)
            return started(parts, operation)
        plan = join_view(body, *await parts.provisioning.system_adder.check(body), parts.server_types.current)
        return await show_plan(plan, "", "Add to cluster", "join", sheet=None)

    @routes.get("/hosts/join")
    async def show_page() -> Response:
        page = pages.open("hosts/manual-install/join.html")
        types = parts.server_types.current
        choices = _choices(types, "default" if "default" in types else next(iter(types), ""))
        return page.draw(
            sheet=await sheet_for(parts, None), plan=None, choices=choices, sent={"server_type": None}
        )

    return routes
