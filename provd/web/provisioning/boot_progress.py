"""The steps of a machine from power-on to its new system, for the host's page and the API.

Also the packet capture of the machine. Nothing here is secret: everyone on the LAN can see
the same packets.
"""

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Annotated, Literal, TypedDict

from attrs import evolve
from quart import Blueprint, Response

from provd.baremetal.images.downloads import DownloadProgress
from provd.baremetal.pxe.boot_progress import (
    ORDER,
    BootStep,
    BootTracker,
    CurrentBoot,
    MissingContact,
)
from provd.baremetal.pxe.capture import PacketRecorder
from provd.domain.baremetal.machine_contacts import Hop, TimedContact
from provd.domain.errors import NotFound
from provd.domain.hosts import Host, HostId, Mac
from provd.domain.lifecycle import BOOTS, SETTLED, Boots, State
from provd.domain.operations import Operation, Outcome
from provd.provisioning.progress.last_attempt import STEP_INDEX, Attempt, Goal, Stop, last_attempt
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.web.http.endpoints import Media, endpoint
from provd.web.json_views import OperationView, Time, rfc3339

CAPTURE = "application/vnd.tcpdump.pcap"
"""The IANA media type of a pcap file."""

TITLES: Mapping[Stop, str] = {
    Hop.DISCOVER: "DHCP",
    Hop.BOOT_SERVER: "port 4011",
    Hop.SHIM: "shim and GRUB",
    Hop.LOADER: "iPXE loaded",
    Hop.IPXE: "iPXE started",
    Hop.SCRIPT: "script",
    Hop.KERNEL: "kernel",
    Hop.LIVE_SYSTEM: "live system",
    Hop.INITRD: "initrd and ISO",
    Hop.ANSWER: "answer",
    Hop.FIRST_BOOT_SCRIPT: "first-boot script",
    Hop.REPORT: "installed",
    Hop.PHONE_HOME: "call home",
    Goal.JOIN: "joining",
    Goal.READY: "ready",
}

AFTER_ANSWER: tuple[Stop, ...] = (Hop.REPORT, Hop.PHONE_HOME, Goal.READY)
"""The steps after the answer file. A host that joins a cluster has one more."""

SAME_STEP = timedelta(seconds=5)
"""The tolerance for matching a logged step with an observed one. It is logged a moment after it was seen."""


Place = Literal["done", "here", "expected", "missing", "ahead"]


class StationView(TypedDict):
    """A step from power-on to the new system."""

    hop: Hop | Goal
    title: str
    place: Place
    """`expected` is the next step, and `missing` the one that did not happen."""
    at: Time | None
    times: int
    message: str
    expected_by: Time | None


class MissingView(TypedDict):
    message: str
    at: Time


class ContactView(TypedDict):
    at: Time
    hop: Hop
    message: str
    address: str | None


class TrailView(TypedDict):
    host_id: HostId
    mac: str
    operation: OperationView | None
    stations: Sequence[StationView]
    missing: MissingView | None
    """The step that did not happen, with the diagnosis."""
    last: ContactView | None
    contacts: Sequence[ContactView]
    packets: int
    """The number of packets in its capture."""


class DownloadView(TypedDict):
    """The progress of a download."""

    host_id: HostId
    name: str
    sent: int
    total: int
    rate: int
    eta: int | None
    """Seconds. null while nothing moves."""


def blueprint(
    app_state: AppState,
    boot_tracker: BootTracker,
    recorder: PacketRecorder,
    view_of: Callable[[Operation], OperationView],
) -> Blueprint:
    """Return the API routes for the steps of a host's PXE boot and for the packet captures."""
    routes = Blueprint("trail", __name__, url_prefix="/api")

    @routes.get("/hosts/<id:host_id>/trail")
    @endpoint
    async def show_trail(host_id: HostId) -> TrailView:
        """Show the steps of a host's last PXE boot."""
        host = app_state.host(host_id)
        attempt = app_state.store.read(lambda db: last_attempt(db, host.id))
        return boot_progress_view(host, boot_tracker, recorder, attempt, view_of)

    @routes.get("/hosts/<id:host_id>/packets.pcap")
    @endpoint
    async def download_host_packets(host_id: HostId) -> Annotated[Response, Media(CAPTURE)]:
        """Download the last packets of a host."""
        host = app_state.host(host_id)
        return _pcap_response(recorder, host.mac, host.hostname)

    @routes.get("/sightings/<mac>/packets.pcap")
    @endpoint
    async def download_sighting_packets(mac: Mac) -> Annotated[Response, Media(CAPTURE)]:
        """Download the last packets of a discovered machine."""
        return _pcap_response(recorder, mac, str(mac).replace(":", "-"))

    return routes


def boot_progress_view(
    host: Host,
    boot_tracker: BootTracker,
    recorder: PacketRecorder,
    attempt: Attempt | None,
    view_of: Callable[[Operation], OperationView],
) -> TrailView:
    """Return the steps of a host from PXE boot to its new system: done, expected and missing.

    `attempt` is its last rebuild, whose log supplies the steps unless the installer is booting now.
    """
    last = boot_tracker.last_of(host.mac)
    boot = boot_tracker.boot_of(host.mac)
    if last is not None and host.state is State.PXE_READY and last.at < host.state_since:
        boot = None  # from before the rebuild
    installs = BOOTS[host.state] is Boots.INSTALLER
    rehearses = not installs and host.armed_until is not None
    missing = boot.missing if boot is not None and (installs or rehearses) else None
    if attempt is None or rehearses or (installs and boot is not None):
        steps = boot_step_views(boot, boot_tracker.expected_hops if installs else ())
        steps += [boot_step_view(stop, "ahead") for stop in AFTER_ANSWER] if installs else []
    else:
        steps = attempt_step_views(attempt, boot, boot_tracker.expected_hops, waits=host.state in SETTLED)
    return {
        "host_id": host.id,
        "mac": str(host.mac),
        "operation": view_of(attempt.operation) if attempt is not None else None,
        "stations": steps,
        "missing": {"message": missing.message, "at": rfc3339(missing.at)} if missing else None,
        "last": contact_view(last) if last is not None else None,
        "contacts": [contact_view(seen) for seen in boot_tracker.contacts_of(host.mac)],
        "packets": recorder.count(host.mac),
    }


def attempt_step_views(
    attempt: Attempt, boot: CurrentBoot | None, expected: tuple[Hop, ...], *, waits: bool
) -> list[StationView]:
    """Return all steps of a rebuild attempt, from its log. `boot` may know how often a step was repeated.

    `waits`: the operation has not changed its host's state, so no step is expected yet.
    """
    operation = attempt.operation
    seen = boot.stations if boot is not None else {}
    views = []
    for stop in sorted(attempt.passed, key=STEP_INDEX.__getitem__):
        here = operation.active and STEP_INDEX[stop] == attempt.reached
        counted = _with_repetitions(attempt.passed[stop], seen.get(stop) if isinstance(stop, Hop) else None)
        views.append(boot_step_view(stop, "here" if here else "done", counted))
    if operation.outcome is Outcome.DONE:
        return views
    ahead = [stop for stop in (*expected, *AFTER_ANSWER) if STEP_INDEX[stop] > attempt.reached]
    while_active: Place = "ahead" if waits else "expected"
    following: Place = while_active if operation.active else "missing"
    for stop in ahead:
        first = stop is ahead[0]
        # After a failed boot, the detail is about the old system, which can be back by now.
        why = operation.detail if stop in AFTER_ANSWER else operation.reason.cause
        views.append(boot_step_view(stop, following if first else "ahead", message=why if first else ""))
    return views


def _with_repetitions(logged: BootStep, seen: BootStep | None) -> BootStep:
    """Return the logged boot step, with the times and count of the observed one if both are of the same boot.

    The log omits quick repetitions, which the boot progress counts.
    """
    if seen is None or seen.first - logged.last > SAME_STEP or logged.first - seen.last > SAME_STEP:
        return logged
    return evolve(logged, first=seen.first, last=seen.last, times=max(logged.times, seen.times))


def boot_step_views(boot: CurrentBoot | None, expected: tuple[Hop, ...]) -> list[StationView]:
    """Return the steps that the current PXE boot has passed, and those of `expected` that follow."""
    passed = boot.stations if boot is not None else {}
    reached = ORDER[boot.latest] if boot is not None else -1
    ahead = [hop for hop in expected if ORDER[hop] > reached and hop not in passed]
    watch, missing = (boot.watch, boot.missing) if boot is not None else (None, None)
    overdue = missing.next if missing else ()
    awaited = watch.expectation.next if watch else overdue
    following = next((hop for hop in ahead if hop in awaited), None)
    views: list[StationView] = []
    for hop in Hop:
        if hop in passed:
            here = boot is not None and boot.latest is hop
            views.append(boot_step_view(hop, "here" if here else "done", passed[hop]))
        elif hop in ahead:
            if_next: Place = "expected" if watch else "missing"
            place: Place = if_next if hop is following else "ahead"
            due_at = watch.due_at if watch and place == "expected" else None
            views.append(boot_step_view(hop, place, message=_missing_message(place, missing), due_at=due_at))
    return views


def boot_step_view(
    stop: Stop,
    place: Place,
    passed: BootStep | None = None,
    *,
    message: str = "",
    due_at: datetime | None = None,
) -> StationView:
    """Return the view of one boot step.

    `place` is `done`, `here`, `expected` (next, by `due_at` if that is known), `missing` or `ahead`.
    """
    return {
        "hop": stop,
        "title": TITLES[stop],
        "place": place,
        "at": rfc3339(passed.last) if passed else None,
        "times": passed.times if passed else 0,
        "message": passed.message if passed else message,
        "expected_by": rfc3339(due_at) if due_at else None,
    }


def _missing_message(place: Place, missing: MissingContact | None) -> str:
    """Return the explanation for a boot step that is missing. Empty for any other step."""
    return missing.message if missing is not None and place == "missing" else ""


def contact_view(seen: TimedContact) -> ContactView:
    """Return the API view of one request that a booting machine made."""
    return {
        "at": rfc3339(seen.at),
        "hop": seen.contact.hop,
        "message": seen.contact.message,
        "address": seen.contact.address or None,
    }


def progress_view(progress: DownloadProgress) -> DownloadView:
    """Return the API view of a running download: bytes sent, rate and remaining seconds."""
    left = progress.seconds_left
    return {
        "host_id": progress.host_id,
        "name": progress.name,
        "sent": progress.sent,
        "total": progress.total,
        "rate": round(progress.rate),
        "eta": round(left) if left is not None else None,
    }


def _pcap_response(recorder: PacketRecorder, mac: Mac, name: str) -> Response:
    """Return the recorded packets of a MAC address as a pcap download.

    Raises `NotFound` if there are none.
    """
    if not recorder.count(mac):
        raise NotFound(f"no packets of {name} are on record since provd started")
    response = Response(recorder.pcap(mac), content_type=CAPTURE)
    file_name = f"{name}-{now():%Y%m%dT%H%M%SZ}.pcap"
    response.headers["Content-Disposition"] = f'attachment; filename="{file_name}"'
    return response
