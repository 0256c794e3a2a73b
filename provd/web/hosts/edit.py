"""The API that edits a host."""

from quart import Blueprint, g

from provd.domain.hosts import Host, HostId
from provd.parts import Parts
from provd.provisioning.hosts.edit import HostEdit, HostEditor
from provd.provisioning.hosts.host_check import host_version
from provd.provisioning.hosts.server_type import type_notes
from provd.web.hosts.host_views import single_host_view
from provd.web.http.endpoints import IfMatch, endpoint, send_etag
from provd.web.json_views import HostView


def blueprint(parts: Parts) -> Blueprint:
    """Return the API route that changes the name, MAC address, type, address or disks of a host."""
    routes = Blueprint("edit_host", __name__)

    @routes.post("/api/hosts/<id:host_id>/edit")
    @endpoint
    async def edit_host(host_id: HostId, body: HostEdit, *, if_match: IfMatch = None) -> HostView:
        """Change the name, MAC address, type, address, disks or boot mode of an idle host.

        Nothing changes on the machine before its next rebuild. A cluster node cannot be renamed.
        """
        editor = HostEditor(
            config=parts.config,
            server_types=parts.server_types,
            access=parts.proxmox.access,
            app_state=parts.app_state,
            stuck_live_systems=parts.baremetal.installer_access.stuck_live_systems,
        )
        if body.hostname is not None or body.mac is not None:
            await parts.proxmox.node_machines.refresh()
        old = parts.app_state.host(host_id)
        host = await editor.edit(host_id, body, g.actor, if_match)
        return {**tagged_host_view(parts, host), "notes": [*type_notes(parts.server_types, old, host)]}

    return routes


def tagged_host_view(parts: Parts, host: Host) -> HostView:
    """Return the API view of a host, and send its version as the response's `ETag`."""
    send_etag(parts.store.read(lambda db: host_version(db, host)))
    return single_host_view(parts, host)
