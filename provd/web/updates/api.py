"""The API of updates, reboots and maintenance, and what the pages of hosts and cluster show about them."""

from collections.abc import Sequence
from typing import TypedDict

from quart import Blueprint, Response, g

from provd.domain.checks import Result, most_urgent_first
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind, kind_words
from provd.domain.text.wording import capitalized, listed
from provd.domain.updates.kernels import Pin
from provd.domain.updates.packages import UpdatePreview, Updates
from provd.monitoring.health import nodes
from provd.parts import Parts
from provd.provisioning.preflight.choices import choice, choices_of, guest_consents
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    PlanChoiceView,
    PreflightCheckView,
    check_views,
    interruptions,
    merged_plan,
    pinned_losses,
    plan_view,
)
from provd.provisioning.preflight.run import PreflightReport
from provd.store.cluster import maintenance
from provd.store.updates.pending import failed_kernels
from provd.updates.kernel_alerts import pin_alert
from provd.updates.rollout import Request
from provd.updates.start import (
    ClusterRestartRequest,
    ClusterUpdateRequest,
    MaintenanceRequest,
    RestartRequest,
    UpdateRequest,
)
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, show_plan, started
from provd.web.updates.rollout import RenewalStatus, rollout_view

_UNPINS = (
    "This boots its newest kernel. If the node has a network with it, the pin ends. Otherwise it returns to "
    "the kernel that runs now."
)


class PackageView(TypedDict):
    name: str
    old: str | None
    """null: it is new."""
    new: str | None
    """null: it is removed."""


class PinView(TypedDict):
    kernel: str
    holds_back: str
    """The newest kernel that is installed or pending."""
    can_try: bool
    """A reboot with `unpin_kernel` tries that kernel."""
    message: str
    advice: str
    command: str


class PendingView(TypedDict):
    host_id: HostId
    hostname: str
    checked_at: Time | None
    summary: str
    """For people, like `12 updates`."""
    packages: Sequence[PackageView] | None
    """null: unknown."""
    problem: str | None
    """Why the packages are unknown, or may be out of date."""
    kernel: str | None
    pin: PinView | None
    """null: provd knows of none that holds a kernel back."""
    old_kernels: Sequence[str]
    """The next update or reboot removes them."""
    restart_due: bool | None
    restart_reason: str | None
    restart_expected: bool
    """Now, or after these updates."""
    maintenance: bool
    """An operator has put it into maintenance with provd."""


class PendingList(TypedDict):
    hosts: Sequence[PendingView]


class OutlookView(TypedDict):
    summary: str
    """For people: what is installed, whether it reboots, and which guests are interrupted."""
    restarts: bool
    moved_with_restart: Sequence[int]
    """These guests restart on their way to another node, and again on their way back."""
    shut_down: Sequence[int]
    """These guests are off while the node reboots."""


class MemberCheckView(OperationPlanView):
    host_id: HostId
    hostname: str
    pending: PendingView
    outlook: OutlookView | None
    """null: it is blocked, or the check is for a maintenance."""


class MemberCheckList(OperationPlanView):
    hosts: Sequence[MemberCheckView]


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that check for updates, update and reboot nodes, and manage maintenance."""
    api = Blueprint("updates", __name__, url_prefix="/api")
    starter = parts.updates.update_starter
    pending = parts.updates.pending

    async def checked(report: PreflightReport, kind: Kind, body: object) -> MemberCheckView | Response:
        """Return the response to a dry run for one node."""
        plan = check_view(parts, report, kind, body)
        if kind is Kind.MAINTENANCE:
            title = f"Put {report.hostname} into maintenance?"
            return await show_plan(plan, title, "Start maintenance", manual="updates#maintenance")
        verb = kind_words(kind).capitalize()
        return await show_plan(plan, plan["question"], verb, manual="updates", keeps=["unpin_kernel"])

    async def check_each(body: Request, kind: Kind) -> MemberCheckList | Response:
        """Return the response to a dry run for a rollout."""
        found = await parts.updates.rollouts.check(body, kind)
        hosts = [check_view(parts, report, kind, body) for report, _ in found]
        nodes = pending.nodes()
        is_alone = len(parts.proxmox.connection.remembered()) == 1
        title = f"{kind_words(kind).capitalize()} {hosts[0]['hostname'] if is_alone else 'the cluster'}"
        return await show_plan(_rollout_plan(hosts, nodes, kind, body), f"{title}?", title, manual="updates")

    @api.get("/hosts/<id:host_id>/updates")
    @endpoint
    async def show_host_updates(host_id: HostId) -> PendingView:
        """Show the pending updates of a node as of the last check, and whether a reboot is due."""
        return pending_view(parts, parts.app_state.host(host_id))

    @api.get("/cluster/updates")
    @endpoint
    async def list_updates() -> PendingList:
        """List the pending updates of all registered nodes as of the last check."""
        return {"hosts": pending_views(parts)}

    @api.post("/cluster/updates")
    @endpoint
    async def check_updates() -> PendingList:
        """Let all registered nodes download their package lists now. Installs nothing."""
        await parts.proxmox.connection.api_client()  # This finds the nodes.
        await pending.ask_all(pending.nodes())
        return {"hosts": pending_views(parts)}

    @api.post("/hosts/<id:host_id>/update")
    @endpoint
    async def update_host(
        host_id: HostId, body: UpdateRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | MemberCheckView | Response:
        """Install the updates of a node. If they need a reboot, its guests migrate away and back.

        An update that is blocked gets status 409 with the blocking `checks`.
        """
        if not dry_run:
            return started(parts, await starter.start_node(host_id, g.actor, body))
        return await checked((await starter.check(host_id, body)).report, Kind.UPDATE, body)

    @api.post("/cluster/update")
    @endpoint
    async def update_cluster(
        body: ClusterUpdateRequest, *, dry_run: DryRun = False
    ) -> Accepted[RenewalStatus] | MemberCheckList | Response:
        """Update nodes one at a time. `/api/cluster/renewal` shows, pauses, resumes and ends it."""
        if dry_run:
            return await check_each(body, Kind.UPDATE)
        await parts.updates.rollouts.start(body, g.actor, Kind.UPDATE)
        return Accepted({"renewal": rollout_view(parts)})

    @api.post("/hosts/<id:host_id>/restart")
    @endpoint
    async def restart_host(
        host_id: HostId, body: RestartRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | MemberCheckView | Response:
        """Reboot a node as an update would: its guests migrate away and back.

        A reboot that is blocked gets status 409 with the blocking `checks`.
        """
        if not dry_run:
            return started(parts, await parts.updates.restart_starter.start_node(host_id, g.actor, body))
        report, _ = await parts.updates.restart_starter.check_node(host_id, body)
        return await checked(report, Kind.REBOOT, body)

    @api.post("/cluster/restart")
    @endpoint
    async def restart_cluster(
        body: ClusterRestartRequest, *, dry_run: DryRun = False
    ) -> Accepted[RenewalStatus] | MemberCheckList | Response:
        """Reboot nodes one at a time. `/api/cluster/renewal` shows, pauses, resumes and ends it."""
        if dry_run:
            return await check_each(body, Kind.REBOOT)
        await parts.updates.rollouts.start(body, g.actor, Kind.REBOOT)
        return Accepted({"renewal": rollout_view(parts)})

    @api.post("/hosts/<id:host_id>/maintenance")
    @endpoint
    async def start_maintenance(
        host_id: HostId, body: MaintenanceRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | MemberCheckView | Response:
        """Migrate the guests of a node away, so that you can switch it off."""
        if not dry_run:
            return started(parts, await starter.start_maintenance(host_id, g.actor, body))
        report = (await starter.checks.start_maintenance(host_id, restart_guests=body.restart_guests)).report
        return await checked(report, Kind.MAINTENANCE, body)

    @api.delete("/hosts/<id:host_id>/maintenance")
    @endpoint
    async def end_maintenance(
        host_id: HostId, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | OperationPlanView:
        """Verify a node that is in maintenance, and bring its guests back."""
        if not dry_run:
            return started(parts, await starter.end_maintenance(host_id, g.actor))
        report = (await starter.checks.end_maintenance(host_id)).report
        effect = f"This verifies {report.hostname}, and brings its guests back."
        return plan_view(check_views(report.checks), report.message, effect=effect, question="")

    return api


def check_view(parts: Parts, report: PreflightReport, kind: Kind, request: object) -> MemberCheckView:
    """Return a node's preflight checks for an update, reboot or maintenance, with its updates and effects."""
    pending = pending_view(parts, parts.app_state.host(report.host_id))
    installs = pending["summary"] if kind is Kind.UPDATE else ""
    has_preview = kind is not Kind.MAINTENANCE and not report.blockers
    outlook = _preview_view(report.update_preview, installs, pending["old_kernels"]) if has_preview else None
    name = report.hostname
    checks = check_views(most_urgent_first(report.checks))
    if kind is Kind.MAINTENANCE:
        costs_a_vote = any(
            check.name == "quorum" and check.result is not Result.OK for check in report.checks
        )
        plan = plan_view(
            checks,
            report.message,
            choices=guest_consents(checks, request, "restart_guests"),
            losses=interruptions(report),
            effect=f"This migrates the guests of {name} to other nodes.",
            question=f"Put {name} into maintenance anyway?" if costs_a_vote else "",
            as_shown=pinned_losses(report),
        )
    else:
        verb = kind_words(kind).capitalize()
        plan = plan_view(
            checks,
            report.message,
            choices=_reboot_choices(checks, kind, request),
            changes={verb: [f"{name}: {(outlook or pending)['summary']}"]},
            losses={"Erased": ["Nothing."]},
            effect=_UNPINS if isinstance(request, RestartRequest) and request.unpin_kernel else "",
            question=f"{verb} {name}?",
            as_shown=pinned_losses(report),
        )
    return {**plan, "host_id": report.host_id, "hostname": name, "pending": pending, "outlook": outlook}


def _reboot_choices(
    checks: Sequence[PreflightCheckView], kind: Kind, request: object
) -> list[PlanChoiceView]:
    reboots = choices_of(request, "restart_hosts") if kind is Kind.UPDATE else []
    return [*reboots, *guest_consents(checks, request, "restart_guests", "shut_down_guests")]


def _rollout_plan(
    hosts: Sequence[MemberCheckView], nodes: Sequence[Host], kind: Kind, request: Request
) -> MemberCheckList:
    """Return the plan of an update or reboot of these of the `nodes`."""
    verb = kind_words(kind).capitalize()
    chosen = {host["host_id"] for host in hosts}
    ticks = [
        choice("hosts", node.id in chosen, label=node.hostname, item=node.id, group="Nodes") for node in nodes
    ]
    plan = merged_plan(
        {host["hostname"]: host for host in hosts},
        "No node is blocked.",
        lambda checks: [
            *ticks,
            *_reboot_choices(checks, kind, request),
            *choices_of(request, "window", "timezone"),
        ],
    )
    return {
        **plan,
        "changes": {verb: [line for host in hosts for line in host["changes"][verb]]},
        "question": f"{verb} {', '.join(host['hostname'] for host in hosts)}, in this order?",
        "hosts": hosts,
    }


def _preview_view(
    update_preview: UpdatePreview, installs: str, old_kernels: Sequence[str] = ()
) -> OutlookView:
    """Summarize what an update or reboot would do: what it installs, if it reboots, and which guests stop."""
    interrupted = [
        f"{what}: {listed([guest.label for guest in guests], 10)}"
        for what, guests in (
            ("Guests that restart", update_preview.moved_with_restart),
            ("Off meanwhile", update_preview.shut_down),
        )
        if guests
    ]
    restart = ["It reboots", *(interrupted or ["No guest is interrupted"])]
    otherwise = "It reboots only if a package requests that" if update_preview.may_restart else "No reboot"
    sentences = [installs, *(restart if update_preview.restarts else [otherwise])]
    if old_kernels:
        sentences.append(f"Old kernels are removed: {listed(old_kernels)}")
    return {
        "summary": " ".join(f"{sentence}." for sentence in sentences if sentence),
        "restarts": update_preview.restarts,
        "moved_with_restart": [guest.vmid for guest in update_preview.moved_with_restart],
        "shut_down": [guest.vmid for guest in update_preview.shut_down],
    }


def pending_views(parts: Parts) -> list[PendingView]:
    """Return the pending updates of all registered nodes, as of their last check."""
    return [pending_view(parts, host) for host in parts.updates.pending.nodes()]


def node_updates_view(parts: Parts, host: Host) -> PendingView | None:
    """Return the pending updates of a host, or None if it is no cluster node or provd has no SSH key."""
    names = {node.name.lower() for node in parts.proxmox.connection.remembered()}
    can_ask = parts.proxmox.access.credentials.key is not None and host.hostname.lower() in names
    return pending_view(parts, host) if can_ask else None


def pending_view(parts: Parts, host: Host) -> PendingView:
    """Return a node's pending updates, kernels and need for a reboot, as of its last check."""
    last = parts.updates.pending.last(host)
    view: PendingView = {
        "host_id": host.id,
        "hostname": host.hostname,
        "checked_at": rfc3339(last.at) if last is not None else None,
        "summary": "Not checked yet" if last is None else "Unknown",
        "packages": None,
        "problem": None,
        "kernel": None,
        "pin": None,
        "old_kernels": [],
        "restart_due": None,
        "restart_reason": None,
        "restart_expected": False,
        "maintenance": parts.store.read(lambda db: maintenance.is_on(db, host.id)),
    }
    if last is None:
        return view
    if isinstance(updates := last.updates, NoAnswer):
        view["problem"] = f"provd could not ask it: {updates}."
        return view
    if not updates.apt_errors:
        view["packages"] = [
            {"name": package.name, "old": package.old or None, "new": package.new or None}
            for package in updates.packages
        ]
    view["summary"] = _summary(updates)
    view["problem"] = _problem(updates)
    view["kernel"] = updates.kernel
    node = parts.store.read_cached(nodes.reports).get(host.hostname)
    if node is not None and (ended := node.ended_support) is not None:
        view["summary"] = view["summary"] if updates.packages else "Support ended"
        view["problem"] = view["problem"] or f"{ended.message(host.hostname)} {ended.advice}"
    view["restart_due"] = bool(updates.restart_due)
    view["restart_expected"] = bool(updates.restart_expected)
    view["pin"] = _pin_view(parts, host, pin) if (pin := updates.pin) else None
    view["old_kernels"] = [kernel.release for kernel in updates.old_kernels]
    view["restart_reason"] = f"{capitalized(updates.restart_due)}." if updates.restart_due else None
    return view


def _pin_view(parts: Parts, host: Host, pin: Pin) -> PinView:
    """Return the API view of a kernel pin that holds a newer kernel back, with the advice of its alert."""
    alert = pin_alert(host, pin, parts.store.read_cached(failed_kernels))
    return {
        "kernel": pin.kernel,
        "holds_back": pin.newer,
        "can_try": pin.can_unpin and pin.is_installed,
        "message": alert.message,
        "advice": alert.action.advice,
        "command": alert.action.command,
    }


def _summary(updates: Updates) -> str:
    """Return a node's update status in a few words, like `12 updates`, `Kernel held back` or `Up to date`."""
    if count := len(updates.packages):
        return "1 update" if count == 1 else f"{count} updates"
    if updates.count is None:
        return "Unknown"
    if updates.pin is not None:
        return "Kernel held back"
    return f"{updates.held_back} held back" if updates.held_back else "Up to date"


def _problem(updates: Updates) -> str | None:
    """Return why a node's list of updates is unreliable: a repository or apt fails, or is missing.

    Else None.
    """
    if updates.repository_errors:
        return f"A repository fails: {updates.repository_errors[0]}."
    if updates.apt_errors:
        return f"apt fails: {updates.apt_errors[0]}."
    return None if updates.has_pve_repository else "It has no repository of Proxmox VE."
