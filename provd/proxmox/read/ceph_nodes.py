"""Finds the members that run Ceph.

Only a node with Ceph's packages can list its services. The others answer "not installed", which says nothing
about the rest of the cluster (pve-manager 9.2, check_ceph_inited).
"""

from collections.abc import Iterator, Mapping
from types import MappingProxyType
from urllib.parse import quote

import trio
from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import ApiClient, ClusterStatus
from provd.proxmox.api.responses import NodeRefused, parse, rows, unexpected
from provd.proxmox.read.survey_parse import parse_ceph_nodes

NODE_SECONDS = 8.0
"""Time limit for one node. A request to a node that has just failed takes 30 s."""


@frozen
class CephNodes:
    names: frozenset[str] = frozenset()
    unread: Mapping[str, str] = MappingProxyType({})
    """The nodes that may run Ceph too, each with the reason why provd could not ask it."""


async def find_ceph_nodes(member: ApiClient, status: ClusterStatus) -> CephNodes:
    """Raises `ClusterFailed` if `member` gives no clear answer."""
    path = "/cluster/ceph/metadata"
    try:
        return CephNodes(parse_ceph_nodes(await member.get(path), f"{member.name}{path}"))
    except NodeRefused as exc:
        if _says(exc, "not initialized"):  # Ceph's configuration is in /etc/pve, which all members share.
            return CephNodes()
        if not _says(exc, "not installed"):
            raise
    unread = {node.name: f"{node.name} is offline" for node in status.nodes if not node.online}
    for name in (node.name for node in status.nodes if node.online and not node.local):
        try:
            with trio.fail_after(NODE_SECONDS):
                return CephNodes(await _listed_by(member, name))
        except trio.TooSlowError:
            unread[name] = f"{name} did not respond within {NODE_SECONDS:.0f} s"
        except ClusterFailed as exc:
            if _says(exc, "not initialized"):
                return CephNodes()
            if not _says(exc, "not installed"):
                unread[name] = str(exc)
    return CephNodes(unread=unread)


def _says(failure: ClusterFailed, words: str) -> bool:
    return isinstance(failure, NodeRefused) and failure.status == 500 and words in str(failure)


async def _listed_by(member: ApiClient, node: str) -> frozenset[str]:
    """All nodes with Ceph services. `member` forwards these requests to `node`."""
    found: set[str] = set()
    for kind in ("mon", "mgr", "mds", "osd"):
        path = f"/nodes/{quote(node, safe='')}/ceph/{kind}"
        data, asked = await member.get(path), f"{member.name}{path}"
        if kind == "osd":
            data = [data.get("root") if isinstance(data, dict) else None]
        found.update(_hosts(data, asked))
        if not found:
            raise unexpected(asked, "no monitor")
    return frozenset(found)


def _hosts(data: object, asked: str) -> Iterator[str]:
    """The hosts in a list of services, or in the tree of OSDs."""
    for row in rows(data, asked):
        if row.get("host"):
            yield parse(str, row["host"], asked).partition(".")[0]
        yield from _hosts(row.get("children", []), asked)
