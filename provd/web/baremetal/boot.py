"""Endpoints for iPXE, GRUB, the installer and the first-boot script.

`BootScripts` and `InstallerRequests` decide everything. Rejected requests raise `MachineRefused`, which
always becomes the same 404.
"""

from ipaddress import ip_address

from quart import Blueprint, Response, request

from provd.domain.baremetal.identity import LONGEST_SERIAL, best_label
from provd.domain.hosts import HostId
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line
from provd.provisioning.callbacks.boot_scripts import BootScripts
from provd.provisioning.callbacks.installer_requests import InstallerRequests
from provd.provisioning.callbacks.live_reports import LiveReports
from provd.web.baremetal.boot_files import reported_model
from provd.web.http.request_bodies import request_body


def blueprint(
    boot_scripts: BootScripts, installer_requests: InstallerRequests, live_reports: LiveReports
) -> Blueprint:
    """Return the routes from which machines get their scripts and answer file, and to which they report."""
    machines = Blueprint("machines", __name__)

    @machines.get("/ipxe/<mac>")
    async def script(mac: str) -> Response:
        agent = request.headers.get("User-Agent")
        script = await boot_scripts.script(
            mac.removesuffix(".ipxe"), _address(), agent, _label(), reported_model()
        )
        return _text(script, "text/plain")

    @machines.get("/grub/<mac>")
    async def grub_script(mac: str) -> Response:
        return _text(await boot_scripts.grub_script(mac, _address()), "text/plain")

    @machines.post("/api/boot/answer")
    async def answer() -> Response:
        answer = await installer_requests.answer(
            await request_body(), _address(), request.headers.get("Authorization")
        )
        return Response(answer, content_type="application/toml")

    @machines.get("/api/hosts/<id:host_id>/first-boot-script")
    async def first_boot_script(host_id: int) -> Response:
        return _text(
            installer_requests.first_boot_script(HostId(host_id), _token(), _address()), "text/x-shellscript"
        )

    @machines.post("/api/hosts/<id:host_id>/live-system/<kind>")
    async def live_system(host_id: int, kind: str) -> Response:
        answer = await live_reports.report(HostId(host_id), _token(), kind, await request_body(), _address())
        return _text(answer, "text/plain")

    @machines.post("/api/hosts/<id:host_id>/installed")
    async def installed(host_id: int) -> Response:
        await installer_requests.reports.installed(HostId(host_id), _token(), await request_body())
        # Installers since PVE 9.2 accept only 200 and 201 as success.
        return _text("noted\n", "text/plain")

    @machines.post("/api/hosts/<id:host_id>/phone-home")
    async def phone_home(host_id: int) -> Response:
        await installer_requests.reports.phoned_home(HostId(host_id), _token(), await request_body())
        return _text("welcome\n", "text/plain")

    return machines


def _label() -> str:
    """Return the machine's serial number, or else its UUID, as iPXE added it to the URL. Empty if none."""
    return best_label(*(one_line(request.args.get(name, ""), LONGEST_SERIAL) for name in ("serial", "uuid")))


def _token() -> Secret:
    """Return the machine's token: from the Bearer header of provd's own script, else from the query.

    The URLs in the answer file have it in the query.
    """
    scheme, _, token = request.headers.get("Authorization", "").partition(" ")
    return Secret(token.strip() if scheme.lower() == "bearer" else request.args.get("token", ""))


def _address() -> str:
    """Return the client's IP address, or "an unknown address"."""
    try:
        return str(ip_address(request.remote_addr or ""))
    except ValueError:
        return "an unknown address"


def _text(body: str | bytes, content_type: str) -> Response:
    return Response(body, content_type=f"{content_type}; charset=utf-8")
