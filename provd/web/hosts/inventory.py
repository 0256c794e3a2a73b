"""The API that sends a host to the inventory service."""

from collections.abc import Mapping
from typing import Annotated, TypedDict

from quart import Blueprint, g

from provd.domain.hosts import HostId
from provd.parts import Parts
from provd.provisioning.hosts.inventory_outbox import InventoryChoice
from provd.web.http.endpoints import endpoint


class InventoryRequestsView(TypedDict):
    requests: Mapping[str, str]
    """Method, URL and body of `find`, `create`, `update` and `remove`, as far as they are set."""
    registered: bool
    """False after a dry run, and if provd has only saved the ID of a host that it cannot send yet."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API route that registers a host in the inventory."""
    routes = Blueprint("inventory", __name__)

    @routes.post("/api/hosts/<id:host_id>/inventory")
    @endpoint
    async def send_to_inventory(
        host_id: HostId,
        body: InventoryChoice,
        *,
        dry_run: Annotated[bool, "Only show the requests."] = False,
    ) -> InventoryRequestsView:
        """Create or update the entry of a host in the inventory service now.

        That includes existing nodes, whose hardware ID provd reads over SSH. If the service does not
        accept it, the status is 502, and provd keeps trying.
        """
        outbox = parts.provisioning.inventory
        if dry_run:
            return {"requests": await outbox.preview(host_id, body), "registered": False}
        registered = await outbox.send_now(host_id, body, g.actor)
        return {"requests": outbox.requests(host_id, InventoryChoice()), "registered": registered}

    return routes
