"""The API for the unfinished steps that operations have left on a host."""

from collections.abc import Sequence
from functools import partial
from typing import TypedDict

from quart import Blueprint, g

from provd.domain.hosts import Host, HostId
from provd.operations.unfinished import dismiss
from provd.parts import Parts
from provd.recovery.repair.operation import why_no_repair
from provd.store import operations, unfinished_steps
from provd.store.cluster import maintenance
from provd.web.http.endpoints import endpoint
from provd.web.json_views import LeftoverView


class LeftoverList(TypedDict):
    leftovers: Sequence[LeftoverView]
    """Empty while an operation runs on the host."""
    cannot_repair: str | None
    """Why a repair is not possible."""
    in_maintenance: bool
    """Then its end resolves what it has changed."""


def unfinished_steps_view(parts: Parts, host: Host) -> LeftoverList:
    """Return a host's unfinished steps, and why they cannot be repaired, if so. A busy host lists none."""
    in_maintenance = parts.store.read(lambda db: maintenance.is_on(db, host.id))
    if busy := parts.store.read(lambda db: operations.busy(db, host)):
        return {"leftovers": [], "cannot_repair": busy, "in_maintenance": in_maintenance}
    steps = parts.store.read(lambda db: unfinished_steps.of(db, host.id))
    return {
        "leftovers": [{"step": step.step, "message": step.message} for step in steps],
        "cannot_repair": parts.store.read(lambda db: why_no_repair(db, parts.proxmox.access, host)) or None,
        "in_maintenance": in_maintenance,
    }


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that list and dismiss the unfinished steps of a host."""
    api = Blueprint("leftovers", __name__, url_prefix="/api")

    @api.get("/hosts/<id:host_id>/leftovers")
    @endpoint
    async def list_leftovers(host_id: HostId) -> LeftoverList:
        """List what operations have left behind: guests on other nodes, HA maintenance, failed steps."""
        return unfinished_steps_view(parts, parts.app_state.host(host_id))

    @api.delete("/hosts/<id:host_id>/leftovers/<step>")
    @endpoint
    async def dismiss_leftover(host_id: HostId, step: str) -> None:
        """Forget an unfinished step that you have resolved or accept. This changes nothing in the cluster."""
        await parts.app_state.change(
            partial(dismiss, parts.sequencer.registry, host_id=host_id, step=step, by=g.actor)
        )

    return api
