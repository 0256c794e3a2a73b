"""The API of the stored settings."""

from collections.abc import Mapping
from typing import Annotated

from attrs import frozen
from quart import Blueprint, Response, g

from provd.admin.settings import keys
from provd.admin.settings.export import ConfigFile, export
from provd.baremetal.pxe.boot_servers import forget_dhcp_server
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.web.http.endpoints import IfMatch, Media, endpoint, send_etag
from provd.web.settings.views import SettingsView, settings_view


@frozen(kw_only=True)
class SettingsRequest:
    """PATCH /api/settings"""

    settings: Mapping[str, object]
    """By key, such as `install.domain`. Null removes a value; `***` keeps a secret."""


@frozen(kw_only=True)
class NetworkRequest:
    """POST /api/settings/network"""

    interface: str | None = None
    subnet: str | None = None
    public_url: str | None = None


@frozen(kw_only=True)
class RootPasswordRequest:
    """PUT /api/settings/root-password"""

    password: Secret


def blueprint(parts: Parts) -> Blueprint:
    """Return the routes below `/api/settings` that show, change and export the settings.

    They also confirm the network, forget another DHCP server, and set the root password of new hosts.
    """
    api = Blueprint("settings", __name__, url_prefix="/api/settings")

    @api.get("")
    @endpoint
    async def show_settings() -> SettingsView:
        """Show the settings, and where each value comes from."""
        send_etag(parts.admin.settings.version())
        return settings_view(parts)

    @api.patch("")
    @endpoint
    async def change_settings(body: SettingsRequest, *, if_match: IfMatch = None) -> SettingsView:
        """Change settings: all of them or none.

        The values are those of provisioning.yaml and server-types.yaml. A key that a file sets is refused.
        To guard only the keys that you change, sort them, and send their `version`s with dots between them as
        the tag in `If-Match`.
        """
        await parts.admin.settings.change(body.settings, by=g.actor, if_match=if_match)
        send_etag(parts.admin.settings.version())
        return settings_view(parts)

    @api.post("/network")
    @endpoint
    async def confirm_network(body: NetworkRequest) -> SettingsView:
        """Confirm the network, and start to answer PXE boot requests.

        provd's proposal fills in what is not given.
        """
        chosen = {
            "pxe.interface": body.interface,
            "pxe.subnet": body.subnet,
            keys.PUBLIC_URL: body.public_url,
        }
        await parts.admin.settings.confirm_network(chosen, by=g.actor)
        return settings_view(parts)

    @api.delete("/dhcp-server")
    @endpoint
    async def delete_dhcp_server() -> None:
        """Let provd take UDP port 67, because the DHCP server that has used it exclusively is gone.

        Status 409 while a server still uses it exclusively.
        """
        await forget_dhcp_server(parts.baremetal.boot, parts.app_state, by=g.actor)

    @api.put("/root-password")
    @endpoint
    async def set_root_password(body: RootPasswordRequest) -> None:
        """Set the root password of new hosts. provd stores only its hash."""
        await parts.admin.settings.set_root_password(body.password, by=g.actor)

    @api.get("/export")
    @endpoint
    async def export_settings(
        *, file: ConfigFile = ConfigFile.PROVISIONING
    ) -> Annotated[Response, Media("text/plain")]:
        """Download the stored settings as a configuration file, without secrets."""
        response = Response(
            export(parts.admin.settings.stored, file), content_type="text/plain; charset=utf-8"
        )
        response.headers["Content-Disposition"] = f'attachment; filename="{file}"'
        return response

    return api
