"""The REST API for hosts and discovered machines."""

import json
from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import Annotated, TypedDict
from urllib.parse import urlencode

from attrs import frozen
from quart import Blueprint, Response, g

from provd.domain.errors import Conflict, Invalid
from provd.domain.hosts import HostId, HostOptions, Mac
from provd.domain.text.printable import AnyText
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.hosts.server_type import is_placeholder
from provd.provisioning.preflight.plan import check_views
from provd.provisioning.preflight.run import BlockedByChecks, OutdatedPlan
from provd.status.waits import delay_of
from provd.store import hosts, operations
from provd.store.baremetal import hardware
from provd.store.host_options import options_to_json
from provd.web.hosts.edit import tagged_host_view
from provd.web.hosts.hardware import HardwareView, hardware_views
from provd.web.hosts.host_views import (
    DelayView,
    HostRecord,
    check_password,
    delay_view,
    for_visitor,
    record_page,
    records_of,
    single_host_view,
)
from provd.web.hosts.machine_questions import MachineView, undecided_machines
from provd.web.http.endpoints import ROWS, Accepted, Created, IfMatch, Limit, endpoint
from provd.web.http.errors import problem, request_channel
from provd.web.http.request_bodies import MachineRequest, OptionsRequest, PasswordRequest, ProtectionRequest
from provd.web.json_views import (
    HostView,
    OperationView,
    ServerTypeView,
    SightingView,
    server_type_view,
    sighting_views,
)
from provd.web.plans import started

HOSTS = 200
"""Default number of hosts in a list."""


class HostList(TypedDict):
    hosts: Sequence[HostView]
    next: str | None
    """The URL of the next page."""


class HardwareList(TypedDict):
    hardware: Sequence[HardwareView]


class PresentView(TypedDict):
    options: Annotated[Mapping[str, object], HostOptions]
    problems: Sequence[str]
    """What a profile cannot have."""


class MachineList(TypedDict):
    machines: Sequence[MachineView]


class SightingList(TypedDict):
    sightings: Sequence[SightingView]


class ServerTypeList(TypedDict):
    server_types: Sequence[ServerTypeView]
    problem: str | None
    """The error in server-types.yaml, while the previous types stay in use."""
    placeholder: str | None
    """The key of the type that provd has added for imported nodes which no other type fits."""


class Removal(StrEnum):
    """What happens to the cluster membership of a removed host."""

    KEEP = "keep"
    REMOVE = "remove"


@frozen(kw_only=True)
class RemovalRequest(PasswordRequest):
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of its check. With it, a removal that would lose more gets status 409."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes for hosts, discovered machines and server types."""
    api = Blueprint("hosts_api", __name__, url_prefix="/api")
    read = parts.store.read

    @api.get("/hosts")
    @endpoint
    async def list_hosts(
        *,
        id: Annotated[tuple[HostId, ...], "Only these hosts."] = (),
        hostname: Annotated[str, "Only the host with this name."] = "",
        limit: Limit = HOSTS,
        after: Annotated[str, "Only hosts whose names come after this one."] = "",
    ) -> HostList | Response:
        """List hosts by name."""
        if len(id) > ROWS:
            raise Invalid(f"at most {ROWS} ids in one request", "id")
        if id or hostname:
            found = read(lambda db: hosts.some(db, id) if id else hosts.everyone(db))
            named = [host for host in found if hostname.lower() in ("", host.hostname)]
            return _host_list(parts, read(lambda db: records_of(db, named)), None)
        records = parts.store.read_cached(record_page, limit + 1, after)
        more = {"limit": limit, "after": records[limit - 1].host.hostname} if len(records) > limit else None
        return _host_list(parts, records[:limit], f"/api/hosts?{urlencode(more)}" if more else None)

    @api.get("/hosts/<id:host_id>")
    @endpoint
    async def show_host(host_id: HostId) -> HostView:
        """Show a host."""
        return tagged_host_view(parts, parts.app_state.host(host_id))

    @api.get("/hosts/<id:host_id>/hardware")
    @endpoint
    async def list_hardware(host_id: HostId) -> HardwareList:
        """Show the hardware of a host, and what it was before, newest first."""
        host = parts.app_state.host(host_id)
        return {"hardware": hardware_views(read(lambda db: hardware.history(db, host.id)))}

    @api.get("/hosts/<id:host_id>/present-options")
    @endpoint
    async def show_present_options(host_id: HostId) -> PresentView:
        """Read the settings of a running cluster node, as options for the host.

        Nothing is stored. With these options, a rebuild restores the settings.
        """
        present = await parts.host_os.system_reader.present(parts.app_state.host(host_id))
        return {
            "options": for_visitor(json.loads(options_to_json(present.options))),
            "problems": present.problems,
        }

    @api.get("/hosts/<id:host_id>/lateness")
    @endpoint
    async def show_lateness(host_id: HostId) -> DelayView:
        """Explain why a host takes longer than usual."""
        host = parts.app_state.host(host_id)
        operation = read(lambda db: operations.active_on(db, host.id))
        return delay_view(delay_of(parts, host, operation))

    @api.post("/hosts")
    @endpoint
    async def register_host(body: HostDefinition) -> Created[HostView]:
        """Register a host."""
        host = await parts.provisioning.registry.register(body, g.actor)
        return Created(single_host_view(parts, host), f"/api/hosts/{host.id}")

    @api.patch("/hosts/<id:host_id>")
    @endpoint
    async def configure_host(host_id: HostId, body: OptionsRequest, *, if_match: IfMatch = None) -> HostView:
        """Replace the options of a host. It keeps a learned address and disks unless you name others.

        Boot options apply from the next PXE boot, the others from the next rebuild.
        """
        return tagged_host_view(
            parts, await parts.provisioning.registry.configure(host_id, body.options, g.actor, if_match)
        )

    @api.put("/hosts/<id:host_id>/protection")
    @endpoint
    async def protect_host(host_id: HostId, body: ProtectionRequest, *, if_match: IfMatch = None) -> HostView:
        """Protect a host from rebuilds and removal from the cluster."""
        return tagged_host_view(
            parts, await parts.provisioning.registry.protect(host_id, body.reason, g.actor, if_match)
        )

    @api.delete("/hosts/<id:host_id>/protection")
    @endpoint
    async def unprotect_host(host_id: HostId) -> HostView:
        """Allow rebuilds again."""
        return single_host_view(parts, await parts.provisioning.registry.protect(host_id, "", g.actor))

    @api.get("/machines")
    @endpoint
    async def list_machines() -> MachineList:
        """List the machines that wait for a decision."""
        return {"machines": undecided_machines(parts)}

    @api.post("/hosts/<id:host_id>/machine")
    @endpoint
    async def accept_machine(host_id: HostId, body: MachineRequest) -> HostView:
        """Confirm that a machine is this host."""
        host = await parts.provisioning.registry.decide_machine(host_id, body.key, g.actor, accept=True)
        return single_host_view(parts, host)

    @api.delete("/hosts/<id:host_id>/machine")
    @endpoint
    async def dismiss_machine(host_id: HostId, body: MachineRequest) -> HostView:
        """Dismiss a machine that is not this host."""
        host = await parts.provisioning.registry.decide_machine(host_id, body.key, g.actor, accept=False)
        return single_host_view(parts, host)

    @api.delete("/hosts/<id:host_id>")
    @endpoint
    async def remove_host(
        host_id: HostId,
        body: RemovalRequest,
        *,
        cluster: Annotated[
            Removal | None,
            "Required for cluster nodes. `remove`: also from cluster and inventory.",
        ] = None,
        wipe: Annotated[
            str | None, "The name of the host, to also erase all its disks. Needs `cluster=remove`."
        ] = None,
    ) -> Accepted[OperationView] | None:
        """Remove a host.

        With `cluster=remove` this starts an operation, otherwise provd forgets the host at once.
        """
        host = parts.app_state.host(host_id)
        if cluster is Removal.REMOVE:
            if wipe not in (None, host.hostname):
                raise Invalid(f"must be the name of the host, {host.hostname}", "wipe")
            await check_password(parts, host_id, body.cluster_password)
            operation = await parts.provisioning.decommission_starter.start(
                host.id, body.cluster_password, g.actor, wipe=wipe is not None, shown_losses=body.shown_losses
            )
            return started(parts, operation)
        if wipe is not None:
            raise Invalid(
                "needs cluster=remove. To erase the disks of another host, start a disk erasure", "wipe"
            )
        if cluster is None and await parts.provisioning.decommission_starter.is_node(host):
            raise Conflict(
                f"{host.hostname} is in the cluster: set cluster=remove to also remove it from the "
                "cluster and the inventory, or cluster=keep to remove it from provd only"
            )
        await parts.provisioning.registry.remove(host.id, g.actor)
        return None

    @api.post("/hosts/<id:host_id>/ready")
    @endpoint
    async def mark_host_ready(host_id: HostId) -> HostView:
        """Mark a host as ready, for example after you repaired or installed it yourself."""
        return single_host_view(parts, await parts.recovery.ready_marker.mark(host_id, g.actor))

    @api.app_errorhandler(BlockedByChecks)
    async def blocked(error: BlockedByChecks) -> Response:
        """Respond with status 409 and the blocking checks."""
        detail = error.with_advice(request_channel())
        outdated = {"outdated": True} if isinstance(error, OutdatedPlan) else {}
        return problem(409, "Blocked by checks", detail, checks=check_views(error.checks), **outdated)

    @api.get("/sightings")
    @endpoint
    async def list_sightings() -> SightingList:
        """List discovered machines that are not registered."""
        return {"sightings": await sighting_views(read(hosts.sightings))}

    @api.post("/sightings/<mac>/ignore")
    @endpoint
    async def ignore_sighting(mac: Mac) -> None:
        """Hide a discovered machine."""
        await parts.provisioning.registry.ignore(mac, True, g.actor)

    @api.delete("/sightings/<mac>/ignore")
    @endpoint
    async def unignore_sighting(mac: Mac) -> None:
        """Show a hidden machine again."""
        await parts.provisioning.registry.ignore(mac, False, g.actor)

    @api.get("/server-types")
    @endpoint
    async def list_server_types() -> ServerTypeList:
        """List the hardware types from server-types.yaml."""
        known = parts.server_types.current.values()
        return {
            "server_types": [server_type_view(server_type) for server_type in known],
            "problem": parts.server_types.problem,
            "placeholder": next(
                (entry.key for entry in known if is_placeholder(parts.server_types, entry.key)), None
            ),
        }

    return api


def _host_list(parts: Parts, records: Sequence[HostRecord], following: str | None) -> Response:
    """Return a `HostList` response from each host's cached JSON. `following` is the next page's URL."""
    body = b'{"hosts":[%s],"next":%s}\n' % (
        b",".join(record.json(parts) for record in records),
        json.dumps(following).encode(),
    )
    return Response(body, content_type="application/json")
