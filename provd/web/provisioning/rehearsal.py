"""The API for the rehearsal of a rebuild."""

from collections.abc import Sequence
from typing import TypedDict

from quart import Blueprint, Response, g

from provd.domain.checks import most_urgent_first
from provd.domain.hosts import HostId, OperationId
from provd.domain.text.wording import listed
from provd.parts import Parts
from provd.provisioning.preflight.choices import (
    guest_consents,
)
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    check_views,
    pinned_losses,
    plan_view,
)
from provd.provisioning.preflight.run import PreflightReport
from provd.rehearsal.start import RehearsalRequest
from provd.store.baremetal import rehearsals
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, show_plan, started


class RehearsalCheckView(OperationPlanView):
    host_id: HostId
    hostname: str
    summary: str
    """For people: what happens, and which guests are interrupted."""


class RehearsalFinding(TypedDict):
    title: str
    text: str


class RehearsalView(TypedDict):
    reached_installer_at: Time | None
    """When the installer has asked for its answer file."""
    problem: str | None
    """Why a rebuild would fail."""
    findings: Sequence[RehearsalFinding]
    """The loader, network card, image and disks, and what is not proven. Empty until the boot is over."""


def rehearsal_view(parts: Parts, operation_id: OperationId) -> RehearsalView:
    """Return the result of a rehearsal. Raises `NotFound` for any other operation."""
    record = parts.store.read(lambda db: rehearsals.get(db, operation_id))
    findings = record.findings if record.has_result else {}
    return {
        "reached_installer_at": rfc3339(record.asked_at) if record.asked_at else None,
        "problem": record.problem or None,
        "findings": [{"title": title, "text": text} for title, text in findings.items()],
    }


def _check_view(report: PreflightReport, request: RehearsalRequest, *, is_node: bool) -> RehearsalCheckView:
    update_preview = report.update_preview
    sentences = [f"{report.hostname} boots the installer, which gets no answer file. No disk is erased."]
    if update_preview.restarts:
        sentences.append("For the cluster, that is a reboot.")
    for effect, guests in (
        ("restart twice", update_preview.moved_with_restart),
        ("are off meanwhile", update_preview.shut_down),
    ):
        if guests:
            sentences.append(
                f"These guests {effect}: {listed([guest.label for guest in guests], len(guests))}."
            )
    summary = " ".join(sentences)
    checks = check_views(most_urgent_first(report.checks))
    plan = plan_view(
        checks,
        report.message,
        choices=guest_consents(checks, request, "restart_guests", "shut_down_guests") if is_node else (),
        changes={"Rehearsal": [summary]},
        question=f"Rehearse the rebuild of {report.hostname}?",
        as_shown=pinned_losses(report),
    )
    return {**plan, "host_id": report.host_id, "hostname": report.hostname, "summary": summary}


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that start a rehearsal and show its result."""
    api = Blueprint("rehearsals", __name__, url_prefix="/api")

    @api.post("/hosts/<id:host_id>/rehearse")
    @endpoint
    async def rehearse_rebuild(
        host_id: HostId, body: RehearsalRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | RehearsalCheckView | Response:
        """Boot the installer on a host, give it no answer file, and bring the host back. Erases nothing."""
        if not dry_run:
            operation = await parts.rehearsal_starter.start(host_id, body, g.actor)
            return started(parts, operation)
        report, options = await parts.rehearsal_starter.check(host_id, body)
        plan = _check_view(report, body, is_node=options.cluster_node is not None)
        return await show_plan(plan, plan["question"], "Rehearse", manual="rebuild#rehearse-it")

    @api.get("/operations/<id:operation_id>/rehearsal")
    @endpoint
    async def show_rehearsal(operation_id: OperationId) -> RehearsalView:
        """Show what a rehearsal has found."""
        return rehearsal_view(parts, operation_id)

    return api
