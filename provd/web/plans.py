"""Answers a dry run: a program gets the plan as JSON, and a page gets it as the form of the one dialog.

`templates/plans/plan.html` is that form, and `static/common/plan.js` sends it.
"""

from typing import Annotated, Any

from quart import Response, request

from provd.domain.operations import Operation
from provd.parts import Parts
from provd.provisioning.preflight.plan import OperationPlanView
from provd.web.http.endpoints import Accepted
from provd.web.json_views import OperationView, operation_view
from provd.web.rendering import fragment, wants_fragment

DryRun = Annotated[bool, "Only return the plan. Nothing changes."]


async def show_plan[Plan: OperationPlanView](
    plan: Plan, title: str, button: str, template: str = "plan", **more: object
) -> Plan | Response:
    """Return the plan, or its form if a page asks. An empty `button` means that there is nothing to start.

    `plan.html` lists what else it takes in `more`. A `template` extends that one.
    """
    if not wants_fragment():
        return plan
    route = {"check": request.full_path, "start": f"POST {request.path}"}
    return fragment(
        f"plans/{template}.html",
        plan=plan,
        title=title,
        button=button,
        sent=await sent_fields(),
        **route | more,
    )


async def sent_fields() -> dict[str, Any]:
    """Return the fields that the request has. provd proposes the values of the others."""
    return await request.get_json(silent=True) or {}


def started(parts: Parts, operation: Operation) -> Accepted[OperationView]:
    """Return the response to the request that has started an operation."""
    return Accepted(operation_view(parts, operation), f"/api/operations/{operation.id}")
