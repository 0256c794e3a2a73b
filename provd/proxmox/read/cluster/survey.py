"""Reads everything about a cluster that provd's decisions need, through one node.

Nodes, votes and the release are required. Other data can be inaccessible because of missing privileges, an
older release, or an offline node. It is then None, and `unseen` has the reason.
"""

from collections.abc import Awaitable, Callable, Collection, Mapping
from contextlib import suppress
from functools import partial
from typing import Any
from urllib.parse import quote

import trio
from attrs import Factory, define

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.processors import BY_UNAME, Processor
from provd.domain.cluster.cluster import (
    Certificate,
    Cluster,
    Guest,
    HaRule,
    HaService,
    ReplicationJob,
    Storage,
    Survey,
    Task,
)
from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import HA_STATUS, ApiClient, ClusterStatus
from provd.proxmox.api.responses import NodeRefused, parse
from provd.proxmox.read.cache import SharedAnswers
from provd.proxmox.read.cluster import survey_parse
from provd.proxmox.read.cluster.ceph_nodes import CephNodes, find_ceph_nodes
from provd.system import clock

AT_ONCE = 3
"""Parallel requests to one node. Its API has three workers, which also serve others."""


async def survey(
    api: ApiClient,
    status: ClusterStatus | None = None,
    fingerprints: Mapping[str, str] | None = None,
    earlier: Survey | None = None,
    *,
    node_details: bool = True,
) -> Survey:
    """Read the cluster's nodes, guests, HA, replication, storages and tasks through one node. Safe to cancel.

    `status` and `fingerprints` are what that node has just reported. If nothing suggests a change since
    `earlier`, the single nodes are not asked again. Without `node_details`, it omits each node's release,
    processor and certificate.

    Raises `ClusterFailed` if the nodes, their votes or the release are inaccessible.
    """
    status = status or await api.status()
    permissions = SharedAnswers()
    configured = await api.config_nodes()
    release = parse(survey_parse.VersionRow, await api.get("/version"), f"{api.name}/version").version
    read = SurveyReader(api)
    qdevice = await read.field("qdevice_votes", partial(read_qdevice, api, len(status.nodes)))
    guests = await read.field("guests", partial(read_guests, api, permissions))
    cluster = survey_parse.parse_cluster(status, configured, qdevice or (0, True))
    found: dict[str, Any] = {}

    async def note(field: str, work: Callable[[], Awaitable[object]]) -> None:
        """Read one field of the survey and keep its value, which is None if that fails."""
        found[field] = await read.field(field, work)

    certificates: dict[str, Certificate] = {}
    releases = {api.node_name: release} if api.node_name else {}
    processors: dict[str, Processor] = {}
    if node_details and not fingerprints:
        fingerprints = await read.field("certificates", api.fingerprints)
    fingerprints = fingerprints or {}
    kept = earlier if earlier is not None and _can_reuse(earlier, cluster, release, fingerprints) else None
    async with trio.open_nursery() as nursery:
        works: dict[str, Callable[[], Awaitable[object]]] = {
            "ha_services": partial(read_ha_services, api, status.ha_reply),
            "ha_maintenance": partial(read_ha_maintenance, api),
            "ha_rules": partial(read_ha_rules, api),
            "replication": partial(read_replication, api, guests or (), permissions),
            "storages": partial(read_storages, api, permissions),
            "tasks": partial(read_tasks, api, [node.name for node in status.nodes if node.online]),
        }
        if kept is None:
            works["ceph_nodes"] = partial(find_ceph_nodes, api, status)
        for field, work in works.items():
            nursery.start_soon(note, field, work)
        for node in status.nodes:
            listed = fingerprints.get(node.name, "")
            if listed:
                certificates[node.name] = Certificate(node=node.name, fingerprint=listed)
            if node_details and node.online and kept is None:
                nursery.start_soon(read_certificate, read, node.name, listed, certificates)
                nursery.start_soon(read_processor, read, node.name, processors)
                if node.name not in releases:
                    nursery.start_soon(read_release, read, node.name, releases)
    if found["ha_maintenance"] is not None:  # HA also keeps the requests of removed nodes
        found["ha_maintenance"] &= {node.name for node in status.nodes}
    ceph = found.pop("ceph_nodes", None)
    if kept is not None:
        certificates = {cert.node: cert for cert in kept.certificates}
        releases = dict(kept.releases)
        processors = dict(kept.processors)
        ceph = CephNodes(kept.ceph_nodes) if kept.ceph_nodes is not None else None
    return Survey(
        at=clock.now(),
        asked=f"{api.node_name} ({api.name.rpartition(':')[0]})",
        release=release,
        cluster=cluster,
        guests=guests,
        ceph_nodes=ceph.names if ceph is not None else None,
        ceph_unread=ceph.unread if ceph is not None else {},
        certificates=tuple(certificates[name] for name in sorted(certificates)),
        releases=releases,
        processors=processors,
        unseen={field: str(failure) for field, failure in read.failures.items()},
        denied=frozenset(field for field, failure in read.failures.items() if is_denied(failure)),
        **found,
    )


def _can_reuse(
    earlier: Survey, cluster: Cluster | None, release: str, fingerprints: Mapping[str, str]
) -> bool:
    """Whether the details of each node in an earlier survey can be used again.

    That survey must be complete, with the same nodes online, the same certificates, and this one release.
    Different releases mean that an update is under way.
    """
    return (
        not (earlier.unseen or earlier.ceph_unread)
        and _online(earlier.cluster) == _online(cluster)
        and set(earlier.releases.values()) == {release}
        and {cert.node: cert.fingerprint for cert in earlier.certificates} == fingerprints
    )


def _online(cluster: Cluster | None) -> Mapping[str, bool]:
    """Return for each node's name whether it is online. Empty without a cluster."""
    return {node.name: node.online for node in cluster.nodes} if cluster is not None else {}


async def read_cluster(api: ApiClient, status: ClusterStatus | None = None) -> Cluster | None:
    """Read only the cluster's nodes and votes. Returns None without a cluster. Raises `ClusterFailed`."""
    status = status or await api.status()
    configured = await api.config_nodes()
    return survey_parse.parse_cluster(status, configured, await read_qdevice(api, len(status.nodes)))


@define(eq=False)
class SurveyReader:
    """Records inaccessible data, and limits the parallel requests."""

    api: ApiClient
    failures: dict[str, ClusterFailed] = Factory(dict)
    """The first failure of each field."""
    limit: trio.CapacityLimiter = Factory(lambda: trio.CapacityLimiter(AT_ONCE))

    async def field[T](self, name: str, work: Callable[[], Awaitable[T]]) -> T | None:
        """Return the result of `work`.

        If it raises `ClusterFailed`, record that for the field and return None.
        """
        async with self.limit:
            try:
                return await work()
            except ClusterFailed as exc:
                self.failures.setdefault(name, exc)
                return None


def is_denied(failure: ClusterFailed) -> bool:
    """Whether the API refused the request for lack of permission (status 403)."""
    return isinstance(failure, NodeRefused) and failure.status == 403


def asked(api: ApiClient, path: str) -> str:
    """Return the node's address with the path, to name a request in error messages."""
    return f"{api.name}{path}"


async def read_complete_list(
    api: ApiClient, path: str, privilege: str, root: str, shared: SharedAnswers | None
) -> object:
    """Read a path that silently omits what the user may not see.

    Raises `NodeRefused` unless the user has `privilege` on `root` and below it. With `shared`, the reads of
    one survey ask for the permissions once.
    """
    data = await api.get(path)
    if not api.is_root:
        permissions = "/access/permissions"
        granted = await (shared or SharedAnswers()).get(permissions, partial(api.get, permissions))
        if not survey_parse.is_complete_list(granted, privilege, root, asked(api, permissions)):
            raise NodeRefused(
                f"{api.user} does not have {privilege} on {root} with propagation, so {path} may be "
                "incomplete",
                403,
            )
    return data


async def read_qdevice(api: ApiClient, nodes: int) -> tuple[int, bool]:
    """Return the votes of the QDevice in a cluster of so many nodes, and whether it is connected.

    Without a QDevice, that is 0 and True.
    """
    path = "/cluster/config/qdevice"
    return survey_parse.parse_qdevice(await api.get(path), nodes, asked(api, path))


async def read_guests(api: ApiClient, shared: SharedAnswers | None = None) -> tuple[Guest, ...]:
    """Return all guests of the cluster, sorted by ID. Raises `NodeRefused` if the user may not see all."""
    path = "/cluster/resources?type=vm"
    data = await read_complete_list(api, path, "VM.Audit", "/vms", shared)
    return survey_parse.parse_guests(data, asked(api, path))


async def read_online_nodes(api: ApiClient) -> tuple[survey_parse.NodeResource, ...]:
    path = "/cluster/resources?type=node"
    return survey_parse.parse_online_nodes(await api.get(path), asked(api, path))


async def read_disks(api: ApiClient, node: str) -> tuple[Disk, ...]:
    path = f"/nodes/{quote(node, safe='')}/disks/list?skipsmart=1"
    return survey_parse.parse_disks(await api.get(path), asked(api, path))


async def read_replication(
    api: ApiClient, guests: tuple[Guest, ...], shared: SharedAnswers | None = None
) -> tuple[ReplicationJob, ...]:
    """Return all replication jobs. The source of each is the node that `guests` lists for its guest."""
    path = "/cluster/replication"
    data = await read_complete_list(api, path, "VM.Audit", "/vms", shared)
    return survey_parse.parse_replication(data, guests, asked(api, path))


async def read_jobs_without_run(api: ApiClient, node: str) -> dict[str, bool]:
    """Return the replication jobs of which this node knows no successful run, and whether each runs now.

    That includes the jobs of each guest that has arrived without a migration, as in a recovery by HA.
    """
    path = f"/nodes/{quote(node, safe='')}/replication"
    return survey_parse.parse_jobs_without_run(await api.get(path), asked(api, path))


async def read_storages(api: ApiClient, shared: SharedAnswers | None = None) -> tuple[Storage, ...]:
    path = "/storage"
    data = await read_complete_list(api, path, "Datastore.Audit", "/storage", shared)
    return survey_parse.parse_storages(data, asked(api, path))


async def read_tasks(api: ApiClient, online: Collection[str]) -> tuple[Task, ...]:
    """Return the tasks that run on the `online` nodes, except consoles.

    The API omits the tasks of other users without Sys.Audit on /, but the list of nodes needs that too.
    """
    path = "/cluster/tasks"
    return survey_parse.parse_tasks(await api.get(path), online, asked(api, path))


async def read_ha_services(api: ApiClient, ha_reply: object = None) -> tuple[HaService, ...]:
    """Return the HA services. `ha_reply` is an HA status that was just read, and saves the request."""
    return survey_parse.parse_ha_services(ha_reply or await api.get(HA_STATUS), asked(api, HA_STATUS))


async def read_ha_maintenance(api: ApiClient) -> frozenset[str]:
    """Return the nodes that are in HA maintenance mode, or have a request for it."""
    path = "/cluster/ha/status/manager_status"
    return survey_parse.parse_ha_maintenance(await api.get(path), asked(api, path))


async def read_ha_rules(api: ApiClient) -> tuple[HaRule, ...]:
    """Return the HA rules that name nodes, and the HA groups."""
    rules, groups = await read_rule_replies(api)
    found = survey_parse.parse_ha_rules(rules, asked(api, "/cluster/ha/rules"))
    return found + survey_parse.parse_ha_groups(groups, asked(api, "/cluster/ha/groups"))


async def read_rule_replies(api: ApiClient) -> tuple[object, object]:
    """Return the raw API responses for HA rules and HA groups, with an empty list for an unsupported one.

    PVE 9 has rules, and rejects requests for groups after their migration. PVE 8 has only groups.
    """
    try:
        rules = await api.get("/cluster/ha/rules")
    except NodeRefused as exc:
        if exc.status != 501:
            raise
        return [], await api.get("/cluster/ha/groups")
    try:
        return rules, await api.get("/cluster/ha/groups")
    except NodeRefused:
        return rules, []


async def read_certificate(read: SurveyReader, node: str, listed: str, found: dict[str, Certificate]) -> None:
    """Add a node's API certificate with its expiry date to `found`, or record the failure in `read`.

    `listed` is its fingerprint in the list of nodes, or empty.
    """
    path = f"/nodes/{quote(node, safe='')}/certificates/info"

    async def query() -> None:
        data = await read.api.get(path)
        fingerprint, not_after = survey_parse.parse_served_certificate(data, asked(read.api, path))
        if listed or fingerprint:
            found[node] = Certificate(node=node, fingerprint=listed or fingerprint, not_after=not_after)

    await read.field("certificates", query)


async def read_release(read: SurveyReader, node: str, found: dict[str, str]) -> None:
    """Add a node's Proxmox VE version to `found`, or record the failure in `read`."""
    path = f"/nodes/{quote(node, safe='')}/version"

    async def query() -> None:
        data = await read.api.get(path)
        found[node] = parse(survey_parse.VersionRow, data, asked(read.api, path)).version

    await read.field("releases", query)


async def read_processor(read: SurveyReader, node: str, found: dict[str, Processor]) -> None:
    """Add a node's processor architecture to `found`. After a failure it is unknown, but the survey is
    complete.

    `host-arch` in /cluster/resources would need fewer requests, but older releases omit it on ARM too.
    """
    path = f"/nodes/{quote(node, safe='')}/status"
    async with read.limit:
        with suppress(ClusterFailed):
            machine = survey_parse.parse_machine(await read.api.get(path), asked(read.api, path))
            if machine in BY_UNAME:
                found[node] = BY_UNAME[machine]
