"""The API that lets a host boot a tool from the library once, at its next PXE boot."""

from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, g

from provd.baremetal.images.files import parse_name
from provd.baremetal.pxe.boot_once import ToolStarter
from provd.domain.baremetal.boot_once import BootOnce, parse_arguments
from provd.domain.errors import NotFound
from provd.domain.hosts import HostId
from provd.web.http.endpoints import endpoint
from provd.web.json_views import Time, rfc3339

Name = Annotated[str, parse_name]


@frozen(kw_only=True)
class BootOnceRequest:
    """PUT /api/hosts/{id}/boot-once"""

    program: Name
    """The name of a tool: a Linux kernel or an EFI program."""
    initrd: Name | None = None
    """The name of a tool."""
    arguments: Annotated[str, parse_arguments] | None = None
    """For the program."""
    minutes: int = 60
    """The host boots its local disk again if it does not start within this time."""
    switch_on: bool = False
    """Switch the machine on now. A running machine is not rebooted."""


class BootOnceView(TypedDict):
    program: str
    initrd: str | None
    arguments: str
    set_by: str
    set_at: Time
    until: Time


class BootOnceResult(BootOnceView):
    power: str | None
    """What happened when provd switched the machine on."""


def blueprint(tool_starter: ToolStarter) -> Blueprint:
    """Return the API routes that show, set and cancel the tool that a host boots at its next PXE boot."""
    routes = Blueprint("boot_once", __name__, url_prefix="/api")

    @routes.get("/hosts/<id:host_id>/boot-once")
    @endpoint
    async def show_boot_once(host_id: HostId) -> BootOnceView:
        """Show which tool a host boots at its next PXE boot."""
        boot = tool_starter.find(host_id)
        if boot is None:
            raise NotFound("no tool is set for the next PXE boot of this host")
        return boot_once_view(boot)

    @routes.put("/hosts/<id:host_id>/boot-once")
    @endpoint
    async def set_boot_once(host_id: HostId, body: BootOnceRequest) -> BootOnceResult:
        """Let a host boot a tool at its next PXE boot, once.

        After that, it boots its local disk again. A rebuild takes precedence.
        """
        boot = await tool_starter.set(
            host_id,
            body.program,
            initrd=body.initrd,
            arguments=body.arguments or "",
            minutes=body.minutes,
            by=g.actor,
        )
        power = await tool_starter.switch_on(host_id, g.actor) if body.switch_on else None
        return {**boot_once_view(boot), "power": power}

    @routes.delete("/hosts/<id:host_id>/boot-once")
    @endpoint
    async def cancel_boot_once(host_id: HostId) -> None:
        """Let a host boot its local disk again."""
        await tool_starter.cancel(host_id, g.actor)

    return routes


def boot_once_view(boot: BootOnce) -> BootOnceView:
    return {
        "program": boot.program,
        "initrd": boot.initrd,
        "arguments": boot.arguments,
        "set_by": boot.set_by,
        "set_at": rfc3339(boot.set_at),
        "until": rfc3339(boot.until),
    }
