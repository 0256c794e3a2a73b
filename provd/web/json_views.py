"""JSON views for the API, the event stream and the pages.

Each lists its fields explicitly, so that none contains a secret by mistake. Their types are also the schemas
in the API's documentation.
"""

import json
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime
from typing import Annotated, TypedDict

import attrs
import trio

from provd.baremetal.progress.timeline import MILESTONES
from provd.baremetal.pxe.mac_vendors import vendor_of
from provd.config.server_types import ServerType
from provd.domain.activity import Activity, Level
from provd.domain.health import Contact, Status
from provd.domain.hosts import Host, HostId, HostOptions, OperationId, Sighting
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation, Outcome
from provd.domain.provisioning.hidden_secrets import hidden
from provd.domain.provisioning.products import Product
from provd.domain.updates.packages import Obstacle
from provd.monitoring.health.nodes import NodeReport
from provd.parts import Parts
from provd.provisioning.progress.usual_times import Usual
from provd.status.hosts import Attention
from provd.status.waits import Wait, WaitReason, wait_of
from provd.store.host_options import options_to_json

View = Mapping[str, object]

Time = Annotated[str, datetime]
"""A time as RFC 3339 text. The API's documentation shows it as a `date-time`."""


class BuildView(TypedDict):
    id: OperationId
    kind: Kind
    noun: str
    outcome: Outcome | None
    started_at: Time
    finished_at: Time | None


class NodeHealthView(TypedDict):
    node: str
    host_id: HostId | None
    """null: the node is not a host of provd."""
    status: Status
    message: str
    since: Time | None
    """When provd first missed it, or when its operation began."""
    silent_since: Time | None
    """When it stopped answering. null: it answers, if only from outside the cluster."""
    needs_attention: bool
    online: bool | None
    """null: unknown."""
    contact: Contact
    """Whether the cluster or provd reaches it."""
    degraded: Sequence[str]
    """Its pools and RAIDs that have lost a disk."""
    pools_checked_at: Time | None
    pending_updates: int | None
    """null: unknown."""
    updates_obstacle: Obstacle | None
    """Why it could not get all updates when it was asked last."""
    support_ended: str | None
    """The last day of the support of its release, like `2026-08-31`, once that has passed."""
    needs_restart: bool
    """Now, or after those updates."""
    pinned_kernel: str | None
    """null: provd knows of no pin that holds a newer kernel back."""
    settings_saved_at: Time | None
    """When its newest readable configuration backup was last known to be current."""


class _Edited(TypedDict, total=False):
    notes: Sequence[str]
    """Only in the response to an edit: what follows from its new server type, and what does not."""


class HostView(_Edited):
    id: HostId
    hostname: str
    mac: str
    server_type: str
    options: Annotated[Mapping[str, object], HostOptions]
    state: State
    state_since: Time
    registered_at: Time
    ip: str | None
    """Reported by the installed system."""
    hardware_id: str | None
    """Its id in the inventory."""
    memory_mib: int | None
    inventory_pending: bool
    """It is not in the inventory yet. provd keeps trying."""
    retry_until: Time | None
    """Until when a failed join can be retried without a new installation."""
    protected: str | None
    """Why it must not be rebuilt."""
    armed_until: Time | None
    """Until when the installer is offered to it."""
    operation_id: OperationId | None
    """The running operation."""
    expected: str | None
    """The next step."""
    expected_by: Time | None
    """The operation fails if the host is still in its state then."""
    attention: Attention | None
    """Why it needs attention."""
    usual: Annotated[Mapping[str, object], Usual] | None
    """How long rebuilds usually take."""
    builds: Sequence[BuildView]
    """Its last operations, newest last."""
    health: NodeHealthView | None
    """null: provd has not seen it in the cluster."""


class LeftoverView(TypedDict):
    step: str
    """The name of the step that resolves it."""
    message: str


class WaitRequestView(TypedDict):
    method: str
    path: str
    body: Mapping[str, object] | None
    """Fill in each value that is null."""


class WaitView(TypedDict):
    reason: WaitReason
    """The host's `attention`, or a more exact word. Only `late` and `blocked` can end by themselves."""
    message: str
    request: WaitRequestView | None
    """The request that answers. null: the remedy in `message` is at the machine or in the cluster."""
    command: str | None
    """The command that does the same."""


class OperationView(TypedDict):
    id: OperationId
    host_id: HostId | None
    """null: the host was removed."""
    hostname: str
    kind: Kind
    noun: str
    """The kind for people, like `installation` for the first `rebuild` of a host. It can change."""
    started_by: str
    started_at: Time
    active: bool
    paused: str | None
    """Why it is paused."""
    waiting_for: WaitView | None
    """What it needs from a person. null: nothing."""
    outcome: Outcome | None
    """null while it is active."""
    unfinished_steps: Sequence[LeftoverView]
    """What it left unfinished at its end, also if it is `done`. A later repair does not change this list."""
    detail: str
    """How it ended."""
    cause: str
    """Why it failed."""
    evidence: Sequence[str]
    advice: Sequence[str]
    """What to do."""
    finished_at: Time | None


class ActivityView(TypedDict):
    id: int
    at: Time
    event: str
    """A stable name, such as `host.completed`."""
    level: Level
    message: str
    host_id: HostId | None
    hostname: str | None
    operation_id: OperationId | None
    before: State | None
    """The state of the host before, if it changed."""
    after: State | None


class SightingView(TypedDict):
    mac: str
    address: str
    via: str
    """The protocol that it used."""
    first_seen: Time
    last_seen: Time
    times: int
    vendor: str
    """Of the network card."""
    model: str
    """The manufacturer and model that the machine claims. Empty unless it has run iPXE or an installer."""
    firmware: str
    label: str
    """The machine's serial number or UUID."""
    ignored: bool


class ServerTypeView(TypedDict):
    key: str
    display_name: str
    boot_disk: str
    """It is erased by a rebuild."""
    product: Product
    """What rebuilds install, unless the host has its own."""
    management_nic: str | None
    gpu: bool
    hostname_prefix: str


def health_view(report: NodeReport) -> NodeHealthView:
    """Return a node's health as JSON: its status, degraded pools, updates and last configuration backup."""
    health = report.health
    reading = report.reading
    return {
        "node": report.name,
        "host_id": report.host.id if report.host is not None else None,
        "status": health.status,
        "message": health.message,
        "since": rfc3339(health.since) if health.since else None,
        "silent_since": rfc3339(reading.silent_since) if reading.silent_since else None,
        "needs_attention": health.is_trouble,
        "online": None if reading.contact is Contact.UNKNOWN else reading.contact is Contact.ONLINE,
        "contact": reading.contact,
        "degraded": reading.degraded,
        "pools_checked_at": rfc3339(reading.pools_at) if reading.pools_at else None,
        "pending_updates": report.pending_updates,
        "updates_obstacle": report.updates.obstacle if report.updates else None,
        "support_ended": report.ended_support.last_day.isoformat() if report.ended_support else None,
        "needs_restart": report.needs_restart,
        "pinned_kernel": report.pinned_kernel,
        "settings_saved_at": rfc3339(report.saved_at) if report.saved_at else None,
    }


def host_view(
    host: Host,
    operation: Operation | None,
    *,
    due: datetime | None,
    attention: Attention | None,
    usual: Usual | None,
    builds: Sequence[Operation],
    node: NodeReport | None = None,
) -> HostView:
    """Return a host as JSON, with its expected next step, its recent operations and its health.

    `operation` is the active one, and `due` is when the host must have left its state. `builds` has the
    newest operation last.
    """
    paused = operation is not None and bool(operation.paused)
    milestone = None if paused else MILESTONES.get(host.state)
    expected = milestone.expected if milestone else None
    if host.is_test and host.state is State.FIRST_BOOT:
        expected = "provd to check the new system, and to destroy the machine"
    if attention == "machine" and host.state is State.FIRST_BOOT:
        expected = "an operator to confirm the machine"
        due = None
    return {
        "id": host.id,
        "hostname": host.hostname,
        "mac": str(host.mac),
        "server_type": host.server_type,
        "options": hidden(json.loads(options_to_json(host.options))),
        "state": host.state,
        "state_since": rfc3339(host.state_since),
        "registered_at": rfc3339(host.registered_at),
        "ip": str(host.ip) if host.ip else None,
        "hardware_id": host.hardware_id,
        "memory_mib": host.memory_mib,
        "inventory_pending": host.inventory_pending,
        "retry_until": rfc3339(host.retry_until) if host.retry_until else None,
        "protected": host.protected or None,
        "armed_until": rfc3339(host.armed_until) if host.armed_until else None,
        "operation_id": operation.id if operation else None,
        "expected": expected,
        "expected_by": rfc3339(due) if due else None,
        "attention": attention,
        "health": health_view(node) if node is not None else None,
        "usual": attrs.asdict(usual) if usual else None,
        "builds": [build_view(build) for build in builds],
    }


def build_view(operation: Operation) -> BuildView:
    """Return an operation as short JSON (id, kind, outcome, times), for a host's list of earlier ones."""
    return {
        "id": operation.id,
        "kind": operation.kind,
        "noun": operation.noun,
        "outcome": operation.outcome,
        "started_at": rfc3339(operation.started_at),
        "finished_at": rfc3339(operation.finished_at) if operation.finished_at else None,
    }


def wait_view(wait: Wait) -> WaitView:
    request = wait.request
    return {
        "reason": wait.reason,
        "message": wait.message,
        "request": {"method": request.method, "path": request.path, "body": request.body}
        if request
        else None,
        "command": wait.command,
    }


def operation_view(parts: Parts, operation: Operation) -> OperationView:
    """Return an operation as JSON, with what it waits for, its outcome and the cause of a failure."""
    wait = None
    if operation.active and operation.host_id is not None:
        wait = wait_of(parts, parts.app_state.host(operation.host_id), operation)
    return {
        "id": operation.id,
        "host_id": operation.host_id,
        "hostname": operation.hostname,
        "kind": operation.kind,
        "noun": operation.noun,
        "started_by": operation.started_by,
        "started_at": rfc3339(operation.started_at),
        "active": operation.active,
        "paused": operation.paused or None,
        "waiting_for": wait_view(wait) if wait is not None else None,
        "outcome": operation.outcome,
        "unfinished_steps": [
            {"step": step.step, "message": step.message} for step in operation.unfinished_steps
        ],
        "detail": operation.detail,
        "cause": operation.reason.cause,
        "evidence": operation.reason.evidence,
        "advice": operation.reason.advice,
        "finished_at": rfc3339(operation.finished_at) if operation.finished_at else None,
    }


def activity_view(activity: Activity) -> ActivityView:
    """Return a row of the activity log as JSON."""
    return {
        "id": activity.id,
        "at": rfc3339(activity.at),
        "event": activity.event,
        "level": activity.level,
        "message": activity.message,
        "host_id": activity.host_id,
        "hostname": activity.hostname,
        "operation_id": activity.operation_id,
        "before": activity.before,
        "after": activity.after,
    }


async def sighting_views(sightings: Iterable[Sighting]) -> list[SightingView]:
    """Return the views of discovered machines. A thread makes them, because it loads the list of vendors."""
    return await trio.to_thread.run_sync(list, map(sighting_view, sightings))


def sighting_view(sighting: Sighting) -> SightingView:
    """Return a discovered, unregistered machine as JSON, with the vendor of its NIC."""
    return {
        "mac": str(sighting.mac),
        "address": sighting.address,
        "via": sighting.via,
        "first_seen": rfc3339(sighting.first_seen),
        "last_seen": rfc3339(sighting.last_seen),
        "times": sighting.times,
        "vendor": vendor_of(sighting.mac),
        "model": sighting.model,
        "firmware": sighting.firmware,
        "label": sighting.label,
        "ignored": sighting.ignored,
    }


def server_type_view(server_type: ServerType) -> ServerTypeView:
    return {
        "key": server_type.key,
        "display_name": server_type.display_name,
        "boot_disk": server_type.boot_disk,
        "product": server_type.product,
        "management_nic": server_type.management_nic,
        "gpu": server_type.gpu,
        "hostname_prefix": server_type.hostname_prefix,
    }


def rfc3339(at: datetime) -> str:
    """Format a time as RFC 3339 in UTC, with milliseconds and a trailing `Z`."""
    return at.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
