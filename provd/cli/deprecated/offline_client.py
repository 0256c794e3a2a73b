"""Answers the requests of the commands that provd 0.1 could run while the daemon was stopped."""

import json
import os
from datetime import timedelta
from typing import Any

import trio

from provd.admin.settings.layers import load_settings
from provd.baremetal.images.library import ImageLibrary
from provd.cli.client import Client, Json
from provd.cli.offline import as_owner, open_state
from provd.daemon import lock_state_dir
from provd.domain.errors import NotFound
from provd.domain.hosts import HostId
from provd.domain.roles import Role
from provd.parts import Parts
from provd.provisioning.preflight.view import report_view
from provd.provisioning.rebuild.start import RebuildRequest
from provd.store import hosts
from provd.store.change_signal import ChangeSignal
from provd.store.host_changes import AppState
from provd.web.admin.access import token_view
from provd.web.baremetal.images import all_tools, image_view
from provd.web.cluster.cluster import cluster_view
from provd.web.deprecated import fields
from provd.web.hosts.host_views import single_host_view
from provd.web.http import auth
from provd.web.http.request_bodies import parse_body
from provd.wiring import open_parts

BY = "the command line"


class OfflineClient(Client):
    """A client that handles requests in this process, without a daemon.

    It opens the state directory for each request, and resumes no operation.
    """

    def request(self, method: str, path: str, body: object = None, /, **query: object) -> Any:
        """Handle an API request in this process instead of sending it. Query parameters are ignored."""
        subject, *rest = path.partition("?")[0].removeprefix("/api/").split("/")
        return trio.run(self._answer, subject, [method, *rest], body)

    async def _answer(self, subject: str, request: list[str], body: Any) -> object:
        """Open the state a request needs, and pass it to the handler for tokens, images, cluster or hosts.

        `request` has the HTTP method, then the parts of the path after `subject`.
        """
        config = load_settings(self.config_file, os.environ)
        if subject in ("tokens", "images"):  # These need neither the sealing key nor credentials.
            with open_state(config) as store:
                app_state = AppState(store, ChangeSignal())
                if subject == "tokens":
                    return await _tokens(app_state, request, body)
                return await _images(ImageLibrary(config, app_state), request)
        with as_owner(config.paths.state_dir), lock_state_dir(config.paths.state_dir):
            async with open_parts(config, os.environ) as parts:
                return await (
                    _cluster(parts, request) if subject == "cluster" else _hosts(parts, request, body)
                )


async def _tokens(app_state: AppState, request: list[str], body: Json) -> object:
    """Handle a request to list, create or revoke API tokens, and return what the API would."""
    known = auth.list_tokens(app_state.store)
    match request:
        case ["GET"]:
            return {"tokens": [token_view(token) for token in known]}
        case ["POST"]:
            lifetime = timedelta(hours=body["hours"]) if body["hours"] else None
            token = await auth.create_token(
                app_state, body["name"], by=BY, role=Role(body["role"]), lifetime=lifetime
            )
            return {"token": token.reveal()}
        case ["DELETE", number]:
            await auth.revoke_token(
                app_state, next(token.name for token in known if token.id == int(number)), BY
            )
            return None
    raise _unknown(request)


async def _images(library: ImageLibrary, request: list[str]) -> object:
    """Handle a request to list images, or to verify, remove or make one the default, as the API would."""
    match request:
        case ["GET"]:
            images = [image_view(library, image) for image in library.everything()]
            return {"images": images, "tools": all_tools(library.tools), "problems": library.problems()}
        case ["POST", name, "default"]:
            return image_view(library, await library.set_default(name, BY))
        case ["POST", name, "verify"]:
            await library.verify(name, BY)
            return {"id": 0}
        case ["GET", "jobs", "0"]:  # The request above returns only after a successful check.
            return {"state": "done"}
        case ["DELETE", name]:
            await library.remove(name, BY)
            return None
    raise _unknown(request)


async def _cluster(parts: Parts, request: list[str]) -> object:
    """Handle a request to check the cluster or to forget a node, and return what the API would."""
    match request:
        case ["POST"]:
            await parts.monitoring.cluster_monitor.observe(check_ssh=True)
            return fields.findings(cluster_view(parts))
        case ["DELETE", "members", name]:
            await parts.proxmox.connection.known.forget(name)
            return None
    raise _unknown(request)


async def _hosts(parts: Parts, request: list[str], body: Json) -> object:
    """Handle a request to list the hosts or to run the checks of a rebuild, and return what the API would."""
    match request:
        case ["GET"]:
            return {
                "hosts": [single_host_view(parts, host) for host in parts.store.read(hosts.everyone)],
                "next": None,
            }
        case ["POST", number, "rebuild"]:  # This is always a dry run.
            wanted = parse_body(RebuildRequest, json.dumps(body).encode())
            return fields.preflight(
                report_view(*await parts.provisioning.rebuild_starter.check(HostId(int(number)), wanted))
            )
    raise _unknown(request)


def _unknown(request: list[str]) -> NotFound:
    """Return the error for a request that is not supported without the daemon."""
    return NotFound(f"{'/'.join(request[1:])} not found")
