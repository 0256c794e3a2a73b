"""The API of the forecast: what would happen if a node died."""

from typing import Annotated

from attrs import frozen
from quart import Blueprint, g

from provd.domain.errors import NotFound
from provd.domain.text.wording import listed
from provd.parts import Parts
from provd.recovery.forecast import expendable
from provd.store import hosts
from provd.web.http.endpoints import endpoint
from provd.web.recovery.forecast_views import RecoveryForecastView, forecast_view

NodeName = Annotated[str | None, "Show only the node with this name."]
VolumeName = Annotated[str | None, "The key or the name of one volume. Default: the whole guest."]


@frozen(kw_only=True)
class ForecastRequest:
    host: NodeName = None


@frozen(kw_only=True)
class ExpendableRequest:
    """It has no fields, so that a volume in the body is refused instead of marking the whole guest."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that show and refresh the recovery forecast, and mark guests as expendable."""
    routes = Blueprint("forecast", __name__, url_prefix="/api/recovery")

    @routes.get("/forecast")
    @endpoint
    async def show_recovery_forecast(*, host: NodeName = None) -> RecoveryForecastView:
        """Show the last forecast of what would happen if a node died."""
        return _view(parts, host)

    @routes.post("/check")
    @endpoint
    async def check_recovery(body: ForecastRequest) -> RecoveryForecastView:
        """Work out now what would happen if a node died.

        It changes nothing in the cluster. A node that cannot be checked keeps its last result, with
        `problem`. The status is 409 while an operation runs.
        """
        names = {host.hostname for host in parts.store.read_cached(hosts.everyone)}
        if body.host and body.host.lower() not in names:
            _view(parts, body.host)  # A typo is refused before it wakes any disk.
        await parts.recovery.forecasts.check()
        return _view(parts, body.host)

    @routes.put("/expendable/<id:vmid>")
    @endpoint
    async def mark_expendable(
        vmid: int, body: ExpendableRequest, *, volume: VolumeName = None
    ) -> RecoveryForecastView:
        """Accept the loss of a guest or a volume in the forecast.

        No check of an operation changes.
        """
        await expendable.mark(parts.app_state, vmid, volume, g.actor)
        return _view(parts)

    @routes.delete("/expendable/<id:vmid>")
    @endpoint
    async def unmark_expendable(vmid: int, *, volume: VolumeName = None) -> RecoveryForecastView:
        """Remove the mark of a volume, or all marks of a guest."""
        await expendable.unmark(parts.app_state, vmid, volume, g.actor)
        return _view(parts)

    return routes


def _view(parts: Parts, host: str | None = None) -> RecoveryForecastView:
    """Return the stored recovery forecast of all nodes, or of `host`.

    Raises `NotFound` for an unknown node.
    """
    everyone = parts.recovery.forecasts.current()
    chosen = [forecast for forecast in everyone if not host or forecast.node.lower() == host.lower()]
    if host and not chosen:
        known = listed([forecast.node for forecast in everyone], 20) or "none"
        raise NotFound(f"{host[:80]!r} is not a node of the cluster. provd knows {known}")
    return forecast_view(chosen, parts.recovery.forecasts.marks())
