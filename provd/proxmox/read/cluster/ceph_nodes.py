"""Finds the nodes that run Ceph.

Only a node with Ceph's packages can list its services. The others answer "not installed", which says nothing
about the rest of the cluster (pve-manager 9.2, check_ceph_inited).
"""

from collections.abc import Iterator, Mapping
from urllib.parse import quote

import trio
from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import ApiClient, ClusterStatus
from provd.proxmox.api.responses import NodeRefused, parse, rows, unexpected
from provd.proxmox.read.cluster.survey_parse import parse_ceph_nodes

NODE_SECONDS = 8.0
"""Time limit for one node. A request to a node that has just failed takes 30 s."""


@frozen
class CephNodes:
    """The nodes that are known to run Ceph services, and those that could not be checked."""

    names: frozenset[str] = frozenset()
    unread: Mapping[str, str] = frozendict()
    """The nodes that may run Ceph too, each with the reason why provd could not ask it."""


async def find_ceph_nodes(api: ApiClient, status: ClusterStatus) -> CephNodes:
    """Find the nodes that run Ceph services. If the connected node has no Ceph, the other online nodes are
    asked.

    Raises `ClusterFailed` if the connected node gives no clear answer.
    """
    path = "/cluster/ceph/metadata"
    try:
        return CephNodes(parse_ceph_nodes(await api.get(path), f"{api.name}{path}"))
    except NodeRefused as exc:
        if _is_error_with(
            exc, "not initialized"
        ):  # Ceph's configuration is in /etc/pve, which all members share.
            return CephNodes()
        if not _is_error_with(exc, "not installed"):
            raise
    unread = {node.name: f"{node.name} is offline" for node in status.nodes if not node.online}
    for name in (node.name for node in status.nodes if node.online and not node.local):
        try:
            with trio.fail_after(NODE_SECONDS):
                return CephNodes(await _listed_by(api, name))
        except trio.TooSlowError:
            unread[name] = f"{name} did not respond within {NODE_SECONDS:.0f} s"
        except ClusterFailed as exc:
            if _is_error_with(exc, "not initialized"):
                return CephNodes()
            if not _is_error_with(exc, "not installed"):
                unread[name] = str(exc)
    return CephNodes(unread=unread)


def _is_error_with(failure: ClusterFailed, words: str) -> bool:
    return isinstance(failure, NodeRefused) and failure.status == 500 and words in str(failure)


async def _listed_by(api: ApiClient, node: str) -> frozenset[str]:
    """Return all nodes with Ceph services, as `node` lists them.

    The connected node forwards the requests to it.
    """
    hosts: set[str] = set()
    for kind in ("mon", "mgr", "mds", "osd"):
        path = f"/nodes/{quote(node, safe='')}/ceph/{kind}"
        data = await api.get(path)
        asked = f"{api.name}{path}"
        if kind == "osd":
            data = [data.get("root") if isinstance(data, dict) else None]
        hosts.update(_hosts(data, asked))
        if not hosts:
            raise unexpected(asked, "no monitor")
    return frozenset(hosts)


def _hosts(data: object, asked: str) -> Iterator[str]:
    """Yield the short host names in a list of Ceph services, or in the tree of OSDs."""
    for row in rows(data, asked):
        if row.get("host"):
            yield parse(str, row["host"], asked).partition(".")[0]
        yield from _hosts(row.get("children", []), asked)
