"""The page Add a machine: what is not prepared yet, the discovered machines, and why one may be missing."""

from quart import Blueprint, Response, request

from provd.domain.checks import Result
from provd.domain.provisioning.products import Product
from provd.domain.text.wording import counted
from provd.parts import Parts
from provd.provisioning.hosts.server_type import is_placeholder
from provd.store import hosts
from provd.web.admin.first_steps import FirstStep, guide_context, without_postponed
from provd.web.admin.readiness import readiness_check_view, run_checks
from provd.web.baremetal.undiscovered import causes
from provd.web.json_views import server_type_view, sighting_views
from provd.web.rendering import Pages

PREPARATION = (FirstStep.NETWORK, FirstStep.CLUSTER, FirstStep.ROOT_PASSWORD, FirstStep.IMAGE)
"""The setup steps that come before a machine is booted."""


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the route of the page `/add`, with the setup guide and the discovered machines."""
    routes = Blueprint("add_page", __name__)

    @routes.get("/add")
    async def add_page() -> Response:
        page = pages.open("add/add.html")
        guide = guide_context(parts, creates=request.args.get("cluster") == "new")
        # A row stays in its place when its machine boots again.
        seen = sorted(
            parts.store.read_cached(hosts.sightings), key=lambda sighting: (sighting.first_seen, sighting.mac)
        )
        views = await sighting_views(seen)
        discovered = [view for view in views if not view["ignored"]]
        checks = without_postponed(parts, run_checks(parts))
        faults = [check for check in checks if check.result is not Result.OK and not check.is_setup_step]
        blockers = [readiness_check_view(check) for check in faults if check.result is Result.BLOCKED]
        reasons = causes(parts)
        prepares = guide["next"] in PREPARATION
        certain_cause = next((cause.title for cause in reasons if cause.is_certain), "")
        if discovered:
            lead = f"provd has discovered {counted(len(discovered), 'machine')}"
        elif prepares or blockers or guide["is_postponed"]:
            lead = "provd is not ready to install a machine yet"
        else:
            lead = certain_cause or "Boot the new machine from the network, and it appears here"
        types = [server_type_view(kind) for kind in parts.server_types.current.values()]
        return page.draw(
            lead=lead,
            guide=guide,
            preparation=PREPARATION,
            prepares=prepares,
            waits=not (discovered or prepares or certain_cause),
            discovered=discovered,
            ignored=[view for view in views if view["ignored"]],
            checks=[readiness_check_view(check) for check in checks],
            faults=faults,
            blockers=blockers,
            causes=reasons,
            deaf=certain_cause,
            doctor=parts.admin.doctor,
            subnet=parts.config.pxe.subnet,
            types=types,
            new_types=[kind for kind in types if not is_placeholder(parts.server_types, kind["key"])],
            products=tuple(Product),
        )

    return routes
