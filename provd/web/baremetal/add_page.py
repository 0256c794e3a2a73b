"""The page Add a machine: what is not prepared yet, the discovered machines, and why one may be missing."""

from quart import Blueprint, Response, request

from provd.domain.checks import Result
from provd.domain.provisioning.products import Product
from provd.domain.text.wording import counted
from provd.store import hosts
from provd.web.admin.first_steps import FirstStep, guide_context, guided_checks, postponed_checks
from provd.web.admin.readiness import readiness_view
from provd.web.baremetal.undiscovered import causes
from provd.web.daemon_parts import Parts
from provd.web.json_views import server_type_view, sighting_view
from provd.web.rendering import Pages

PREPARATION = (FirstStep.NETWORK, FirstStep.CLUSTER, FirstStep.ROOT_PASSWORD, FirstStep.IMAGE)


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    routes = Blueprint("add_page", __name__)

    @routes.get("/add")
    async def add_page() -> Response:
        page = pages.open("add/add.html")
        guide = guide_context(parts, creates=request.args.get("cluster") == "new")
        # A row stays in its place when its machine boots again.
        seen = sorted(parts.store.read_cached(hosts.sightings), key=lambda one: (one.first_seen, one.mac))
        heard = [sighting_view(one) for one in seen if not one.ignored]
        postponed, guided = postponed_checks(parts), guided_checks(parts)
        checks = [one for one in readiness_view(parts)["checks"] if one["name"] not in postponed]
        faults = [one for one in checks if one["result"] != Result.OK and one["name"] not in guided]
        blockers = [one for one in faults if one["result"] == Result.BLOCKED]
        found, prepares = causes(parts), guide["next"] in PREPARATION
        deaf = next((one.title for one in found if one.is_certain), "")
        if heard:
            lead = f"provd has discovered {counted(len(heard), 'machine')}"
        elif prepares or blockers or guide["is_postponed"]:
            lead = "provd is not ready to install a machine yet"
        else:
            lead = deaf or "Boot the new machine from the network, and it appears here"
        return page.draw(
            lead=lead,
            guide=guide,
            preparation=PREPARATION,
            prepares=prepares,
            waits=not (heard or prepares or deaf),
            heard=heard,
            ignored=[sighting_view(one) for one in seen if one.ignored],
            checks=checks,
            faults=faults,
            blockers=blockers,
            causes=found,
            deaf=deaf,
            doctor=parts.admin.doctor,
            subnet=parts.config.pxe.subnet,
            types=[server_type_view(one) for one in parts.server_types.current.values()],
            products=tuple(Product),
        )

    return routes
