"""Inspects a new machine and installs it: the API, and the page *Add to cluster*."""

from collections.abc import Iterator, Sequence
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.domain.baremetal.inspection import Inspection
from provd.domain.checks import Result
from provd.domain.disks.description import describe_contents, describe_disk
from provd.domain.errors import NotFound
from provd.domain.hosts import Host, HostId, Mac, OperationId, StaticAddress
from provd.domain.operations import Operation, Outcome
from provd.domain.provisioning.install_plan import RAIDS, InstallPlan
from provd.domain.provisioning.plan_rows import PlanRowView, plan_rows
from provd.domain.provisioning.root_system import MIRROR, SINGLE, RootSystem, choices
from provd.parts import Parts
from provd.provisioning.add.network_proposal import NetworkProposal
from provd.provisioning.add.start import InstallCheck, InstallRequest
from provd.provisioning.hosts.host_check import host_version
from provd.provisioning.preflight.choices import (
    SUBSCRIPTION_QUESTION,
    choice,
)
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    PlanChoiceView,
    plan_view,
)
from provd.provisioning.preflight.view import PreflightView
from provd.store import activity
from provd.store.baremetal import inspections
from provd.web.hosts.hardware import GpuView, gpu_views
from provd.web.http.endpoints import Accepted, IfMatch, endpoint
from provd.web.json_views import OperationView
from provd.web.plans import DryRun, show_plan, started
from provd.web.provisioning.rebuild import rebuild_plan
from provd.web.provisioning.system_disks import InspectedDiskView, inspected_disk_view
from provd.web.rendering import Pages

_RESERVE = "The node keeps its address. If that is from DHCP, reserve it in your router."
_RAID_WORDS = {SINGLE: ": one disk, or a stripe that is lost with any of its disks", MIRROR: ": a mirror"}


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


class InstallCheckView(PreflightView):
    """`checks` has only those that are not OK. `subnet` is about an address in another network."""

    system: RootSystemView | None
    """None: a check says what is wrong with the request."""
    pool_disks: Sequence[str]
    """The blank disks of new data pools that the profile does not name. To confirm them, send them back."""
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

    @routes.post("/api/sightings/<mac>/inspect")
    @endpoint
    async def inspect_discovered_machine(mac: Mac, body: DiscoveredRequest) -> Accepted[OperationView]:
        """Register a discovered machine under a free name, and inspect it."""
        return started(
            parts, await parts.provisioning.machine_adder.inspect_discovered(mac, body.server_type, g.actor)
        )

    @routes.post("/api/hosts/<id:host_id>/inspect")
    @endpoint
    async def inspect_host(
        host_id: HostId, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | OperationPlanView:
        """Let the machine boot the live system, which reports its hardware and disks. Nothing is erased."""
        if not dry_run:
            return started(parts, await parts.provisioning.machine_adder.inspect(host_id, g.actor))
        host = parts.app_state.host(host_id)
        await parts.provisioning.machine_adder.require_unused(host)
        return plan_view(
            [], "", effect=f"This reads the disks of {host.hostname} at its next PXE boot.", question=""
        )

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
        dry_run: DryRun = False,
        if_match: IfMatch = None,
    ) -> Accepted[OperationView] | InstallCheckView | Response:
        """Confirm the inspected machine, erase the selected disks, and install it."""
        adder = parts.provisioning.machine_adder
        if not dry_run:
            return started(parts, await adder.install(host_id, body, g.actor, if_match))
        checked = await adder.check(host_id, body)
        seen = checked.inspection
        has_data = any(seen.key(disk) in body.disks and disk.contents != () for disk in seen.disks)
        return await show_plan(
            _plan(parts, body, checked),
            "",
            "Install",
            "install",
            typed=body.hostname if has_data else "",
            keeps=["inspection"],
        )

    @routes.get("/hosts/<id:host_id>/add")
    async def show_page(host_id: HostId) -> Response:
        page = pages.open("hosts/add.html")
        try:
            host = parts.app_state.host(host_id)
        except NotFound as exc:
            return await pages.missing(exc)
        current = parts.store.read(lambda db: inspections.current(db, host_id))
        choices = _proposed_choices(parts, host, *current) if current else []
        return page.draw(
            host=host,
            choices=choices,
            sent={one["field"].partition(".")[0]: None for one in choices}
            | {"inspection": current and current[0].id},
            version=parts.store.read(lambda db: host_version(db, host)),
            operation=current[0] if current else None,
            inspection=inspection_view(parts, host, *current) if current else None,
            troubles=parts.store.read(lambda db: activity.warnings_and_errors(db, current[0].id, 3))
            if current
            else (),
            has_booted=bool(current and _has_booted(parts, host, current[0])),
            has_power=bool(parts.baremetal.power.drivers(host)),
            joins=parts.proxmox.access.joins(host),
        )

    return routes


def _plan(parts: Parts, request: InstallRequest, checked: InstallCheck) -> InstallCheckView:
    """Return the plan of a rebuild, with the inspected machine and the choices that only it has."""
    facts, network = checked.facts, checked.network
    plan = rebuild_plan(parts, request.as_rebuild, (checked.report, facts))
    machine = checked.inspection.machine
    assert machine is not None
    confirms = {"Machine": [f"{machine.described}. This confirms it as yours."]}
    confirms |= {"Network": [network.message]} if network and request.network_like else {}
    pinned = {field: plan["as_shown"].get(field, []) for field in ("pool_disks", "shown_losses")}
    return {
        **plan,
        "effect": plan["effect"] if request.disks else "",
        "changes": {**plan["changes"], **confirms} if request.disks else {},
        "checks": [check for check in plan["checks"] if check["result"] is not Result.OK],
        "choices": [
            *_choices(parts, facts.host, checked.inspection, request, checked.system),
            *([_network_choice(network, request)] if network else ()),
            *(consent for consent in plan["choices"] if consent["field"] == "accept_untested"),
        ],
        "still_blocked": [name for name in plan["still_blocked"] if name != "links" or not network],
        "overridable": plan["overridable"] and not request.new_cluster,
        "override": {
            field: value
            for field, value in plan["override"].items()
            if field != "give_up" and not request.new_cluster
        },
        "as_shown": pinned,
        "system": _system_view(RootSystem.of(facts.plan)) if isinstance(facts.plan, InstallPlan) else None,
        "pool_disks": pinned["pool_disks"],
        "network": {"like": network.node, "message": network.message} if network else None,
    }


def _proposed_choices(
    parts: Parts, host: Host, operation: Operation, seen: Inspection
) -> list[PlanChoiceView]:
    """Return the choices with which the page begins. They have the answers that provd proposes."""
    plan = parts.provisioning.machine_adder.draft(host, seen, follows_nodes=True).plan
    request = InstallRequest(
        inspection=operation.id,
        hostname=host.hostname,
        disks=plan.disks,
        address=plan.address,
        dhcp=plan.address is None,
        new_cluster="homelab" if _can_create_cluster(parts, host) else None,
    )
    return list(_choices(parts, host, seen, request, RootSystem.of(plan)))


def _choices(
    parts: Parts, host: Host, seen: Inspection, request: InstallRequest, system: RootSystem
) -> Iterator[PlanChoiceView]:
    """Yield the choices about an inspected machine: its name, address, cluster, file system and disks."""
    yield choice("hostname", request.hostname)
    yield choice("dhcp", request.dhcp, label="Keep the address that DHCP gives it", hint=_RESERVE)
    if not request.dhcp:
        yield from address_choices(request.address or host.options.address, within="dhcp")
    if request.new_cluster or _can_create_cluster(parts, host):
        yield choice(
            "new_cluster",
            request.new_cluster,
            label="Name of the new cluster",
            hint="This machine creates it, and later ones join. Leave it empty for a single node.",
        )
    if request.new_cluster:
        yield choice(
            "subscription", request.subscription, question=SUBSCRIPTION_QUESTION, within="new_cluster"
        )
    yield choice("filesystem", system.filesystem, label="File system", options={name: name for name in RAIDS})
    if levels := RAIDS[system.filesystem]:
        options = {level: f"{level}{_RAID_WORDS.get(level, '')}" for level in levels}
        yield choice(
            "raid", system.raid, label="RAID level", options=options, default="", within="filesystem"
        )
    for disk in seen.disks:
        view = inspected_disk_view(disk, seen.key(disk), selected=seen.key(disk) in request.disks)
        label = f"{describe_disk(view)}: {describe_contents(view)}"
        yield choice(
            "disks", view["selected"], label=label, item=view["key"], group="Disks to erase and install on"
        )


def _network_choice(network: NetworkProposal, request: InstallRequest) -> PlanChoiceView:
    return choice(
        "network_like",
        bool(request.network_like),
        label=f"Use this network. {network.message}",
        question=f"{network.message} Use this network?",
        yes=network.node,
        default=True,
        check="links",
    )


def address_choices(address: StaticAddress | None, **details: object) -> Iterator[PlanChoiceView]:
    """Yield the choices for the three parts of an address. `details` are as for `choice`."""
    for part, label in (("cidr", "Address"), ("gateway", "Gateway"), ("dns", "DNS server")):
        value = str(getattr(address, part)) if address is not None else None
        yield choice(f"address.{part}", value, label=label, group="Static address", **details)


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
