"""The API that connects and disconnects an existing cluster, and imports its nodes."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, g

from provd.cluster.connect.connect import ConnectRequest
from provd.cluster.connect.forget import not_undone
from provd.domain.cluster import unattended
from provd.domain.cluster.cluster import parse_cluster_name
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import HostId
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.provisioning.hosts.server_type import default_server_type
from provd.store import hosts
from provd.store.cluster import node_machines
from provd.web.http.endpoints import Created, endpoint


@frozen(kw_only=True)
class AddressRequest:
    address: str = ""
    """The IP address or name of any node. Default: `proxmox.existing_node`."""


@frozen(kw_only=True)
class MembersRequest:
    server_type: str | None = None
    """For the new hosts. Default: `default`, the only one, or else `imported`, which provd adds."""


@frozen(kw_only=True)
class ConvertRequest:
    name: Annotated[str, parse_cluster_name]
    """Of the new cluster."""


class _Known(TypedDict, total=False):
    known: bool
    """Present only if the certificate belongs to the cluster that the configuration names."""


class FingerprintView(_Known):
    address: str
    """Its IP address."""
    fingerprint: str
    """SHA-256 of the certificate. Nothing has verified it yet, unless it is `known`."""


class ImportedView(TypedDict):
    name: str
    host_id: HostId | None
    """None: it was not imported."""
    problem: str
    """Why not."""


class ImportView(TypedDict):
    cluster: str
    """Empty for a standalone node."""
    members: Sequence[ImportedView]
    problem: str
    """Why provd could not list the nodes. It tries again by itself."""
    other_copies: Sequence[str]
    """The nodes with backups of a former provd. `POST /api/recovery/restore` recovers it."""
    other_access: Sequence[str]
    """The users, tokens and SSH keys of another provd."""


class UnfinishedChangesView(TypedDict):
    changes: Sequence[str]
    """Each one says how to undo it by hand."""


class DisconnectedView(TypedDict):
    left: Sequence[str]
    """What may remain in the cluster, and how to remove it. Empty: nothing of provd is left."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that connect and disconnect an existing cluster, and import its nodes."""
    routes = Blueprint("cluster_connection", __name__, url_prefix="/api/cluster")

    @routes.post("/connection/fingerprint")
    @endpoint
    async def read_node_fingerprint(body: AddressRequest) -> FingerprintView:
        """Read the fingerprint of a node's certificate, so that you can compare it before you connect."""
        address, fingerprint = await parts.cluster.connector.find(body.address)
        view: FingerprintView = {"address": str(address), "fingerprint": fingerprint}
        return {**view, "known": True} if parts.proxmox.access.is_configured(fingerprint) else view

    @routes.post("/connection")
    @endpoint
    async def connect_cluster(body: ConnectRequest) -> Created[ImportView]:
        """Give provd its own API token and SSH key in an existing cluster, and import the nodes."""
        search = parts.admin.self_backup.search
        async with parts.cluster.connector.log_in(body) as login:
            await search.offer_without_quorum(login)
            await parts.cluster.connector.connect(login, g.actor)
        skipped: Mapping[str, str] = {}
        problem = ""
        try:
            skipped = await parts.provisioning.node_importer.run(None, g.actor)
        except (ClusterFailed, Conflict) as exc:
            problem = str(exc)
        await parts.monitoring.node_watch.check_everything()
        with suppress(ClusterFailed):  # The page Cluster shows that no node responds.
            await search.observe()
        return Created(import_view(parts, skipped, problem))

    @routes.post("/connection/convert")
    @endpoint
    async def convert_standalone_node(body: ConvertRequest) -> ImportView:
        """Make the standalone node a cluster of one, so that others can join it. This cannot be undone."""
        await parts.cluster.connector.create_cluster(body.name, g.actor)
        await parts.monitoring.node_watch.check_everything()
        return import_view(parts, {})

    @routes.get("/connection/unfinished")
    @endpoint
    async def list_changes_to_undo() -> UnfinishedChangesView:
        """List the temporary changes of guests that provd could no longer undo after a disconnect."""
        return {"changes": parts.store.read(not_undone)}

    @routes.delete("/connection")
    @endpoint
    async def disconnect_cluster(
        *, force: Annotated[bool, "Also if provd cannot remove its token and key."] = False
    ) -> DisconnectedView:
        """Remove provd's API token and SSH key from the cluster, and forget it. Its nodes keep running."""
        copies = parts.admin.self_backup.copies.remains()
        left = await parts.cluster.connector.disconnect(g.actor, force=force)
        parts.monitoring.cluster_monitor.last = None
        return {"left": [*left, *copies]}

    @routes.post("/import")
    @endpoint
    async def import_members(body: MembersRequest) -> ImportView:
        """Make the nodes of the cluster ready hosts. Nothing is changed on them."""
        return import_view(parts, await parts.provisioning.node_importer.run(body.server_type, g.actor))

    return routes


def import_view(parts: Parts, skipped: Mapping[str, str], problem: str = "") -> ImportView:
    """Return the nodes of the cluster, each with the host as which it was imported, if any.

    `skipped` has the reason for each node that was not imported. `problem` is why the nodes could not be
    listed.
    """
    known = {
        host.hostname: host.id
        for host in parts.store.read(hosts.everyone)
        if host.state is not State.REGISTERED
    }
    nodes = sorted(parts.store.read(node_machines.current), key=lambda node: node.name)
    return {
        "cluster": parts.proxmox.access.cluster_name,
        "members": [
            {
                "name": node.name,
                "host_id": known.get(node.name.lower()),
                "problem": skipped.get(node.name, ""),
            }
            for node in nodes
        ],
        "problem": problem,
        "other_copies": parts.admin.self_backup.copies.state.other_copies,
        "other_access": parts.admin.self_backup.copies.state.other_access,
    }


def connection_context(parts: Parts) -> Mapping[str, object]:
    """Return the variables for the templates `cluster/connect.html`, `import.html` and `disconnect.html`."""
    nodes = (
        import_view(parts, parts.provisioning.node_importer.skipped)["members"]
        if parts.proxmox.access.exists
        else ()
    )
    return {
        "missing_members": [node for node in nodes if node["host_id"] is None],
        "server_types": list(parts.server_types.current.values()),
        "default_server_type": default_server_type(parts.server_types),
        "lacks_access": not parts.proxmox.access.credentials.has_own_access,
        "unattended": unattended,
        "file_node": parts.config.proxmox.existing_node,
        "not_undone": parts.store.read(not_undone),
        "config_file": parts.config.source,
    }
