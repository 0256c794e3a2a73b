"""Deprecated routes, and the hook that adds deprecated fields to the responses of other routes."""

from collections.abc import Callable, Mapping
from http import HTTPStatus

from quart import Blueprint, Response, g, request

from provd.domain.activity import Event
from provd.domain.baremetal.power import PowerAction, WakeOnLan
from provd.domain.errors import Conflict
from provd.domain.hosts import HostId, OperationId
from provd.parts import Parts
from provd.store import operations
from provd.web.deprecated import fields
from provd.web.deprecated.summaries import NO_LAN, host_standing, operation_standing
from provd.web.http.endpoints import Accepted, endpoint, to_response

REBUILD = "/api/hosts/<id:host_id>/rebuild"


def blueprint(parts: Parts) -> Blueprint:
    """Return the deprecated API routes, with a hook that adds provd 0.1's fields to other responses."""
    api = Blueprint("deprecated", __name__, url_prefix="/api")
    additions: Mapping[str, Callable[[fields.View], fields.View]] = {
        REBUILD: fields.preflight,
        "/api/cluster": fields.findings,
        "/api/doctor": fields.findings,
        "/api/readiness": fields.readiness,
        "/api/hosts/<id:host_id>/lateness": fields.lateness,
        "/api/hosts/<id:host_id>/trail": lambda view: {
            **view,
            "can_wake": parts.baremetal.power.find_lan() is not None,
        },
    }

    @api.after_app_request
    async def add_fields(response: Response) -> Response:
        """Add provd 0.1's fields to a 200 JSON response, or a blocked rebuild, if its route had some."""
        rule = request.url_rule.rule if request.url_rule is not None else ""
        is_blocked = (rule, response.status_code) == (REBUILD, HTTPStatus.CONFLICT)
        if rule in additions and response.is_json and (response.status_code == HTTPStatus.OK or is_blocked):
            view = additions[rule](await response.get_json())
            response.set_data(await to_response(view).get_data(as_text=False))
        return response

    @api.get("/hosts/<id:host_id>/standing")
    @endpoint
    async def show_host_standing(host_id: HostId) -> Mapping[str, object]:
        """Deprecated: show a summary of a host.

        Use `GET /api/hosts/{host_id}`, with its `/lateness` and `/hardware`.
        """
        return host_standing(parts, parts.app_state.host(host_id))

    @api.get("/operations/<id:operation_id>/standing")
    @endpoint
    async def show_operation_standing(operation_id: OperationId) -> Mapping[str, object]:
        """Deprecated: show a summary of an operation.

        Use `GET /api/operations/{operation_id}/progress`.
        """
        return operation_standing(parts, parts.store.read(lambda db: operations.get(db, operation_id)))

    @api.post("/hosts/<id:host_id>/wake")
    @endpoint
    async def wake_host(host_id: HostId) -> Accepted[Mapping[str, str]]:
        """Deprecated: send a Wake-on-LAN packet.

        Use `POST /api/hosts/{host_id}/power`.
        """
        host = parts.app_state.host(host_id)
        if parts.baremetal.power.find_lan() is None:
            raise Conflict(NO_LAN)
        await parts.baremetal.power.perform(host, WakeOnLan(), PowerAction.ON)
        message = "sent a Wake-on-LAN packet"
        await parts.baremetal.power.note(host, f"{g.actor} {message}", event=Event.HOST_WAKE)
        return Accepted({"message": message})

    return api
