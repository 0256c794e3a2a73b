"""The power state of a host, and switching it on and off."""

from collections.abc import Sequence
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, g

from provd.baremetal.power.control import PowerControl
from provd.domain.baremetal.power import PowerAction, PowerFailed, PowerState
from provd.domain.hosts import HostId
from provd.web.http.endpoints import Accepted, endpoint


@frozen(kw_only=True)
class PowerRequest:
    """POST /api/hosts/{id}/power"""

    action: PowerAction


class PowerResultView(TypedDict):
    message: str


class PowerDriverView(TypedDict):
    name: str
    state: PowerState
    problem: str | None
    """Why the driver does not work."""


class PowerView(TypedDict):
    drivers: Sequence[PowerDriverView]
    """In the order in which provd tries them."""


def blueprint(power: PowerControl) -> Blueprint:
    """Return the API routes that read and switch a host's power, and accept its BMC's new certificate."""
    routes = Blueprint("power", __name__, url_prefix="/api")

    @routes.get("/hosts/<id:host_id>/power")
    @endpoint
    async def show_power(host_id: HostId) -> PowerView:
        """Ask the power drivers of a host for its state."""
        host = power.app_state.host(host_id)
        drivers: list[PowerDriverView] = []
        for driver in power.drivers(host):
            state = PowerState.UNKNOWN
            problem = None
            try:
                state = await power.state(host, driver)
            except PowerFailed as exc:
                problem = str(exc)
            drivers.append({"name": driver.name, "state": state, "problem": problem})
        return {"drivers": drivers}

    @routes.post("/hosts/<id:host_id>/power")
    @endpoint
    async def switch_power(host_id: HostId, body: PowerRequest) -> Accepted[PowerResultView]:
        """Switch a machine on or off.

        `off` and `reset` act immediately, without shutting down the operating system.
        """
        return Accepted({"message": await power.act(host_id, body.action, g.actor)})

    @routes.post("/hosts/<id:host_id>/power/trust")
    @endpoint
    async def trust_certificates(host_id: HostId) -> None:
        """Accept the new certificate of a host's BMC.

        provd accepts only the first certificate that it saw, unless a certificate authority signed it.
        """
        await power.trust_certificates(host_id, g.actor)

    return routes
