"""Inspects a new machine and installs it: the API, and the page *Add to cluster*."""

from collections.abc import Sequence
from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.domain.baremetal.inspection import Inspection
from provd.domain.cluster.untested import Untested
from provd.domain.errors import NotFound
from provd.domain.hosts import Host, HostId, Mac, OperationId, StaticAddress
from provd.domain.operations import Operation, Outcome
from provd.domain.provisioning.plan_rows import PlanRowView, plan_lines, plan_rows
from provd.domain.provisioning.root_system import RootSystem, choices
from provd.parts import Parts
from provd.provisioning.add.start import InstallCheck, InstallRequest
from provd.provisioning.hosts.host_check import host_version
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    check_views,
    plan_view,
    untested_consents,
    untested_parts,
)
from provd.store import activity
from provd.store.baremetal import inspections
from provd.web.hosts.hardware import GpuView, gpu_views
from provd.web.http.endpoints import Accepted, IfMatch, endpoint
from provd.web.json_views import OperationView, operation_view
from provd.web.provisioning.system_disks import InspectedDiskView, inspected_disk_view
from provd.web.rendering import Pages


@frozen(kw_only=True)
class DiscoveredRequest:
    server_type: str | None = None
    """Default: `default`, or the only one."""


class AddressView(TypedDict):
    cidr: str
    gateway: str
    dns: str


class RootSystemView(TypedDict):
    filesystem: str
    raid: str | None
    count: int
    """How many disks it needs."""
    label: str


class SystemProposalView(TypedDict):
    system: RootSystemView
    disks: Sequence[str]
    """The keys of blank disks. Empty: you have to choose."""
    reason: str
    """What the other nodes use. Empty: the proposal is the configured file system."""
    note: str
    """Why the disks of the host or its server type are not proposed."""
    plan: Sequence[PlanRowView]


class NetworkProposalView(TypedDict):
    like: str
    """The value for `network_like`."""
    message: str


class InstallCheckView(OperationPlanView):
    """`checks` has only those that are not OK. `subnet` is about an address in another network."""

    system: RootSystemView | None
    """None: a check says what is wrong with the request."""
    plan: Sequence[PlanRowView]
    """The values of the installation, each with its source."""
    pool_disks: Sequence[str]
    """The blank disks of new data pools that the profile does not name. To confirm them, send them back."""
    untested: Sequence[Untested]
    """The parts that need your consent, in `accept_untested` of the request."""
    network: NetworkProposalView | None
    """A network with which the host has an address for each corosync link."""


class InspectionView(TypedDict):
    """What the machine has reported, and what provd proposes for its installation."""

    operation_id: OperationId
    outcome: Outcome | None
    """None: provd waits for the machine."""
    hostname: str
    machine: str
    """Model, serial number and UUID."""
    memory_mib: int | None
    gpus: Sequence[GpuView] | None
    """None: unknown."""
    address: AddressView | None
    """The host's own, else its DHCP lease."""
    count: int
    """How many disks the configured file system needs."""
    disks: Sequence[InspectedDiskView]
    """`selected` is only a proposal, for the configured file system. Without a choice, it can have data."""
    systems: Sequence[RootSystemView]
    """The usual choices for `filesystem` and `raid`."""
    proposal: SystemProposalView
    """Like the other nodes. It only applies if you send its values."""
    can_create_cluster: bool
    """provd has no cluster yet, so the request can have `new_cluster`."""


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the routes that inspect a new machine and install it, and the page Add to cluster."""
    routes = Blueprint("inspection", __name__)

    def accepted(operation: Operation) -> Accepted[OperationView]:
        return Accepted(operation_view(parts, operation), f"/api/operations/{operation.id}")

    @routes.post("/api/sightings/<mac>/inspect")
    @endpoint
    async def inspect_discovered_machine(mac: Mac, body: DiscoveredRequest) -> Accepted[OperationView]:
        """Register a discovered machine under a free name, and inspect it."""
        return accepted(
            await parts.provisioning.machine_adder.inspect_discovered(mac, body.server_type, g.actor)
        )

    @routes.post("/api/hosts/<id:host_id>/inspect")
    @endpoint
    async def inspect_host(host_id: HostId) -> Accepted[OperationView]:
        """Let the machine boot the live system, which reports its hardware and disks. Nothing is erased."""
        return accepted(await parts.provisioning.machine_adder.inspect(host_id, g.actor))

    @routes.get("/api/hosts/<id:host_id>/inspection")
    @endpoint
    async def show_inspection(host_id: HostId) -> InspectionView:
        """Show what the inspection has found, if it is the last operation of the host."""
        host = parts.app_state.host(host_id)
        if (current := parts.store.read(lambda db: inspections.current(db, host_id))) is None:
            raise NotFound(
                f"{host.hostname} has no current inspection: run `provd host inspect {host.hostname}`"
            )
        return inspection_view(parts, host, *current)

    @routes.post("/api/hosts/<id:host_id>/install")
    @endpoint
    async def install_host(
        host_id: HostId,
        body: InstallRequest,
        *,
        dry_run: Annotated[bool, "Only show the plan and the warnings."] = False,
        if_match: IfMatch = None,
    ) -> Accepted[OperationView] | InstallCheckView:
        """Confirm the inspected machine, erase the selected disks, and install it."""
        if dry_run:
            return _plan(body, await parts.provisioning.machine_adder.check(host_id, body))
        return accepted(await parts.provisioning.machine_adder.install(host_id, body, g.actor, if_match))

    @routes.get("/hosts/<id:host_id>/add")
    async def show_page(host_id: HostId) -> Response:
        page = pages.open("hosts/add.html")
        try:
            host = parts.app_state.host(host_id)
        except NotFound as exc:
            return await pages.missing(exc)
        current = parts.store.read(lambda db: inspections.current(db, host_id))
        return page.draw(
            host=host,
            version=parts.store.read(lambda db: host_version(db, host)),
            operation=current[0] if current else None,
            inspection=inspection_view(parts, host, *current) if current else None,
            troubles=parts.store.read(lambda db: activity.warnings_and_errors(db, current[0].id, 3))
            if current
            else (),
            has_booted=bool(current and _has_booted(parts, host, current[0])),
            has_power=bool(parts.baremetal.power.drivers(host)),
            untested=list(Untested),
            joins=parts.proxmox.access.joins(host),
            can_create=_can_create_cluster(parts, host),
        )

    return routes


def _plan(request: InstallRequest, checked: InstallCheck) -> InstallCheckView:
    """Return the plan of the installation of an inspected machine."""
    rows = [*plan_rows(checked.plan), *checked.profile] if checked.plan is not None else []
    name = request.hostname
    is_blocked = any(check.blocks for check in checked.checks)
    plan = plan_view(
        check_views(checked.checks),
        f"Blocked: {name} cannot be installed like this." if is_blocked else f"{name} can be installed.",
        choices=untested_consents(checked.checks),
        override={"force": name.lower()},
        changes={"Settings": plan_lines(rows)},
        as_shown={"pool_disks": checked.pool_disks},
    )
    network = checked.network
    return {
        **plan,
        "system": _system_view(RootSystem.of(checked.plan)) if checked.plan is not None else None,
        "plan": rows,
        "pool_disks": checked.pool_disks,
        "untested": untested_parts(checked.checks),
        "network": {"like": network.node, "message": network.message} if network else None,
    }


def _can_create_cluster(parts: Parts, host: Host) -> bool:
    access = parts.proxmox.access
    return not access.exists and access.created is None and not parts.server_types.is_standalone(host)


def _has_booted(parts: Parts, host: Host, operation: Operation) -> bool:
    """Whether the machine has made a PXE boot request since the operation started."""
    last = parts.baremetal.boot_tracker.last_of(host.mac)
    return last is not None and last.at > operation.started_at


def inspection_view(parts: Parts, host: Host, operation: Operation, inspection: Inspection) -> InspectionView:
    """Return what the inspection has found on a machine, with the proposed file system and disks."""
    adder = parts.provisioning.machine_adder
    own = adder.draft(host, inspection, follows_nodes=False)
    configured = own.proposal
    draft = adder.draft(host, inspection, follows_nodes=True)
    proposal = draft.proposal
    assert configured is not None
    assert proposal is not None
    proposed = configured.disks or own.candidates
    return {
        "operation_id": operation.id,
        "outcome": operation.outcome,
        "hostname": host.hostname,
        "machine": inspection.machine.described if inspection.machine is not None else "",
        "memory_mib": inspection.memory_mib,
        "gpus": gpu_views(inspection.gpus),
        "address": _address_view(draft.plan.address),
        "count": configured.system.count,
        "disks": [
            inspected_disk_view(disk, inspection.key(disk), selected=disk in proposed)
            for disk in inspection.disks
        ],
        "systems": [_system_view(system) for system in choices(configured.system, inspection)],
        "proposal": {
            "system": _system_view(proposal.system),
            "disks": draft.plan.disks,
            "reason": proposal.reason,
            "note": draft.note,
            "plan": plan_rows(draft.plan),
        },
        "can_create_cluster": _can_create_cluster(parts, host),
    }


def _system_view(system: RootSystem) -> RootSystemView:
    return {
        "filesystem": system.filesystem,
        "raid": system.raid,
        "count": system.count,
        "label": system.label,
    }


def _address_view(address: StaticAddress | None) -> AddressView | None:
    if address is None:
        return None
    return {"cidr": str(address.cidr), "gateway": str(address.gateway), "dns": str(address.dns)}
