"""The API for moving a running node to a new disk or machine."""

from collections.abc import Sequence
from typing import TypedDict

from quart import Blueprint, Response, g

from provd.domain.checks import most_urgent_first
from provd.domain.errors import Conflict
from provd.domain.hosts import Host, HostId
from provd.domain.recovery.move import cancel_move_advice, next_steps, prepare_again
from provd.parts import Parts
from provd.provisioning.preflight.choices import (
    choices_of,
    guest_consents,
)
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.plan import (
    OperationPlanView,
    check_views,
    interruptions,
    pinned_losses,
    plan_view,
    restore_details,
    restore_losses,
)
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.view import ForecastView, forecast_view, with_discarded
from provd.recovery.move.start import MoveRequest
from provd.store.cluster import maintenance
from provd.store.recovery import move as moves
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, show_plan, started


class MoveCheckView(OperationPlanView):
    host_id: HostId
    hostname: str
    forecast: ForecastView | None
    """What it lists as lost stays on the old disk."""
    way_back: str
    """For people: until when, and how, you can go back to the old disk."""


class MoveView(TypedDict):
    off_at: Time | None
    """When provd switched the node off. null: no move is prepared."""
    can_go_back: bool
    """No replacement has begun."""
    has_run_again: bool
    """Its guests may have newer data than their backups."""
    next_steps: Sequence[str]
    """For people."""


def move_view(parts: Parts, host: Host) -> MoveView:
    """Return whether a node is prepared for its move to a new disk or machine, and the next steps."""
    move = parts.store.read(lambda db: moves.of(db, host.id))
    name = host.hostname
    if move is None:
        return {"off_at": None, "can_go_back": False, "has_run_again": False, "next_steps": []}
    waits = parts.store.read(lambda db: maintenance.waits_for_hardware(db, host.id))
    steps = [f"{name} has run again.", prepare_again(name)] if move.has_run_again else next_steps(name)
    go_on = f"The replacement of {name} has begun. If it has stopped, run `provd host replace {name}` again."
    return {
        "off_at": rfc3339(move.off_at),
        "can_go_back": waits,
        "has_run_again": move.has_run_again,
        "next_steps": steps if waits else [go_on],
    }


def _plan(report: PreflightReport, facts: RebuildFacts, request: MoveRequest) -> MoveCheckView:
    """Return the plan of a move: what happens, what stays on the old disk, and the way back."""
    name = report.hostname
    checks = check_views(most_urgent_first(report.checks))
    forecast = with_discarded(facts.restoration.forecast, report)
    way_back = cancel_move_advice(name)
    plan = plan_view(
        checks,
        report.message,
        choices=[
            *(
                consent | {"default": consent["default"] or facts.is_only_node}  # It has no other way.
                for consent in guest_consents(checks, request, "restart_guests", "back_up_guests")
            ),
            *choices_of(request, *["backup_storage"] * request.back_up_guests, "leave_behind"),
        ],
        changes={
            "Move": [f"{name} is saved and switched off. Then you change the hardware, and replace it."],
            "Way back": [way_back],
        },
        losses={
            **interruptions(report),
            **restore_losses(forecast, lost="Only on the old disk"),
            "Erased": ["Nothing."],
        },
        details=restore_details(forecast),
        effect=f"This switches {name} off.",
        as_shown=pinned_losses(report),
    )
    return {
        **plan,
        "host_id": report.host_id,
        "hostname": name,
        "forecast": forecast_view(forecast),
        "way_back": way_back,
    }


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that show, prepare and cancel the move of a node to new hardware."""
    api = Blueprint("move", __name__, url_prefix="/api")

    @api.get("/hosts/<id:host_id>/move")
    @endpoint
    async def show_move(host_id: HostId) -> MoveView:
        """Show whether a node waits for its new disk or machine, and what to do next."""
        return move_view(parts, parts.app_state.host(host_id))

    @api.post("/hosts/<id:host_id>/move")
    @endpoint
    async def prepare_move(
        host_id: HostId, body: MoveRequest, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | MoveCheckView | Response:
        """Migrate or back up the guests of a node, save it and switch it off. Erases nothing.

        Then change the hardware, and replace the host. A move that is blocked gets status 409 with the
        blocking `checks`.
        """
        if not dry_run:
            operation = await parts.recovery.move_starter.start(host_id, body, g.actor)
            return started(parts, operation)
        plan = _plan(*await parts.recovery.move_starter.check(host_id, body), body)
        title = f"Move {plan['hostname']} to a new disk or machine?"
        return await show_plan(
            plan, title, "Prepare and switch off", manual="rebuild#on-a-new-disk-or-machine"
        )

    @api.delete("/hosts/<id:host_id>/move")
    @endpoint
    async def go_back_to_old_disk(host_id: HostId) -> Accepted[OperationView]:
        """End a prepared move, and bring the guests back. Start the node from its old disk first."""
        host = parts.app_state.host(host_id)
        if not (view := move_view(parts, host))["can_go_back"]:
            raise Conflict(" ".join(view["next_steps"]) or f"no move of {host.hostname} is prepared")
        operation = await parts.updates.update_starter.end_maintenance(host_id, g.actor)
        return started(parts, operation)

    return api
