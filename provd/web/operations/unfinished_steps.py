"""The API for the unfinished steps that operations have left on a host."""

from collections.abc import Sequence
from functools import partial
from typing import TypedDict

from quart import Blueprint, g

from provd.cluster.drain.away import GUESTS_AWAY
from provd.domain.checks import CheckView, check_view
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.operations.unfinished import dismiss
from provd.parts import Parts
from provd.recovery.repair.operation import why_no_repair
from provd.status.maintenance import shutdown_check
from provd.store import operations, unfinished_steps
from provd.store.cluster import maintenance, rejoins
from provd.store.database import now
from provd.web.http.endpoints import endpoint
from provd.web.json_views import LeftoverView, Time, rfc3339

UNSEEN = "provd has not listed the guests lately, so they may have moved since."


class LeftoverList(TypedDict):
    leftovers: Sequence[LeftoverView]
    """Empty while an operation runs on the host."""
    cannot_repair: str | None
    """Why a repair is not possible."""
    has_failed_join: bool
    """A repair then continues the installation from the join."""
    in_maintenance: bool
    """Then its end resolves what it has changed."""
    shutdown: CheckView | None
    """Whether you can shut the node down now. null: it is not in maintenance."""
    guests_checked_at: Time | None
    """When provd last listed the guests of the cluster."""


def unfinished_steps_view(parts: Parts, host: Host) -> LeftoverList:
    """Return a host's unfinished steps, and why they cannot be repaired, if so. A busy host lists none."""
    in_maintenance = parts.store.read(lambda db: maintenance.is_on(db, host.id))
    busy = parts.store.read(lambda db: operations.busy(db, host))
    steps = [] if busy else parts.store.read(lambda db: unfinished_steps.of(db, host.id))
    joins = (
        not busy
        and host.state is State.FAILED
        and parts.store.read(lambda db: rejoins.of(db, host.id, now())) is not None
    )
    obstacle = (
        "" if joins else busy or parts.store.read(lambda db: why_no_repair(db, parts.proxmox.access, host))
    )
    watch = parts.monitoring.node_watch
    listing = watch.guests.latest
    shutdown = shutdown_check(parts, host.hostname, watch.reports()) if in_maintenance else None

    def with_doubt(message: str) -> str:
        return f"{message} {UNSEEN}" if GUESTS_AWAY in message and watch.guests.current is None else message

    return {
        "leftovers": [{"step": step.step, "message": with_doubt(step.message)} for step in steps],
        "cannot_repair": obstacle or None,
        "has_failed_join": joins,
        "in_maintenance": in_maintenance,
        "shutdown": check_view(shutdown) if shutdown else None,
        "guests_checked_at": rfc3339(listing.at) if listing else None,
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
