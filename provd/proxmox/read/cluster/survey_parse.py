"""Parses the API responses for a survey. Raises `ClusterFailed` for invalid ones.

Fields are those of pve-manager and pve-ha-manager 8.1 to 9.2. `asked` is the node and the path of the
request, for messages.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from ipaddress import ip_address
from typing import Annotated, Any

from attrs import frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.cluster import (
    SHARED_TYPES,
    Cluster,
    Guest,
    HaRule,
    HaService,
    Node,
    ReplicationJob,
    Storage,
    Task,
)
from provd.domain.errors import ClusterFailed
from provd.domain.hosts import IPAddress
from provd.proxmox.api.client import ClusterStatus, ConfigNode
from provd.proxmox.api.responses import parse, parse_line, parse_rows, rows, unexpected

CONSOLES = frozenset({"vncproxy", "vncshell", "spiceproxy", "spiceshell", "termproxy"})
"""Tasks that last as long as somebody keeps a window open."""

TOP_LEVEL = frozenset({"/access", "/nodes", "/storage"})
"""Paths that Proxmox VE always lists for users with any privilege there."""

OWN_CERTIFICATE = "pveproxy-ssl.pem"
CLUSTER_CERTIFICATE = "pve-ssl.pem"


@frozen(kw_only=True)
class NodeResource:
    """A row of `/cluster/resources?type=node`."""

    node: str
    status: str = "unknown"
    maxmem: int = 0
    """In bytes, like `mem`."""
    mem: int = 0
    uptime: int = 0
    """In seconds."""


@frozen(kw_only=True)
class DiskRow:
    """A row of `/nodes/N/disks/list`. A value that udev does not know is `unknown`."""

    devpath: str
    model: str = ""
    serial: str = ""
    wwn: str = ""


@frozen(kw_only=True)
class GuestRow:
    vmid: int
    type: str
    node: str
    name: str = ""
    status: str = "unknown"
    template: bool = False


@frozen(kw_only=True)
class ServiceRow:
    sid: str
    node: str = ""
    """Empty while it has no node."""
    state: str = ""
    request_state: str = ""


@frozen(kw_only=True)
class RuleRow:
    rule: str
    type: str = ""
    nodes: str = ""
    """Only for node affinity rules. Others bind guests to each other."""
    resources: str = ""
    affinity: str = ""
    strict: bool = False
    disable: bool = False


@frozen(kw_only=True)
class GroupRow:
    group: str
    nodes: str = ""


@frozen(kw_only=True)
class JobRow:
    """A row of `/cluster/replication`."""

    id: str
    guest: int
    source: str = ""
    target: str
    disable: bool = False
    remove_job: str = ""

    def job(self, home: str) -> ReplicationJob:
        """Return the job as it runs from `home`, the node of its guest.

        If HA has recovered the guest on the target, the job runs in the opposite direction.
        """
        return ReplicationJob(
            id=self.id,
            guest=self.guest,
            source=home,
            target=self.source if home == self.target and self.source else self.target,
            disabled=self.disable,
            removing=bool(self.remove_job),
        )


@frozen(kw_only=True)
class JobStatusRow:
    id: str
    last_sync: int = 0
    pid: int = 0


def _content_dirs(value: object) -> str:
    """Return a storage's `content-dirs` as text like `backup=own,iso=cds`.

    Most releases send an object here, although their schema says text.
    """
    if isinstance(value, dict):
        value = ",".join(f"{content}={directory}" for content, directory in value.items())
    return parse_line(value, str)


ContentDirs = Annotated[str, _content_dirs]


@frozen(kw_only=True)
class StorageSettings:
    """The keys of a row of `/storage` that provd reads both through the API and over SSH."""

    storage: str
    type: str = ""
    nodes: str = ""
    shared: int = 0
    disable: int = 0
    content: str = ""
    server: str = ""
    server2: str = ""
    """The server that takes over when `server` fails."""
    portal: str = ""
    portals: str = ""
    export: str = ""
    share: str = ""
    datastore: str = ""
    base: str = ""
    pool: str = ""
    vgname: str = ""
    thinpool: str = ""
    path: str = ""
    content_dirs: ContentDirs = ""
    options: str = ""
    sparse: int = 0
    is_mountpoint: str = ""
    """A path, or a boolean that stands for `path`."""

    def parsed(self) -> Storage:
        """Convert the row to a `Storage`. It is shared if it has the flag or a type in `SHARED_TYPES`.

        A storage with a second server gets no `server`, because it does not depend on one alone.
        """
        portal = re.sub(r"^(\[.*\]|[^:]*):\d+$", r"\1", self.portal or "".join(_listed(self.portals)[:1]))
        share = self.share and f"smb:{self.share}"
        datastore = self.datastore and f"pbs:{self.datastore}"
        return Storage(
            id=self.storage,
            kind=self.type,
            nodes=_listed(self.nodes),
            shared=bool(self.shared) or self.type in SHARED_TYPES,
            disabled=bool(self.disable),
            content=_listed(self.content),
            server="" if self.server2 else (self.server or portal).strip("[]"),
            export=self.export or share or datastore,
            base=self.base.partition(":")[0],
            pool=self.vgname or self.pool,
            thinpool=self.thinpool,
            path=self.path.rstrip("/"),
            directories=dict(re.findall(r"(\w+)=/?([^,]+)", self.content_dirs)),
            options=self.options if self.type == "nfs" else "",
            sparse=bool(self.sparse),
            has_mount_point=self.is_mountpoint.lower() not in ("", "0", "no", "off", "false"),
        )


@frozen(kw_only=True)
class StorageRow(StorageSettings):
    """A row of `/storage` in a survey. It must have a type, and its flags must be 0 or 1."""

    type: str
    shared: bool = False
    disable: bool = False


@frozen(kw_only=True)
class TaskRow:
    node: str
    type: str
    id: str = ""
    endtime: int = 0


@frozen(kw_only=True)
class CertificateRow:
    filename: str
    fingerprint: str = ""
    notafter: int | None = None
    """Unix time."""


@frozen(kw_only=True)
class VersionRow:
    version: str


@frozen(kw_only=True)
class KernelRow:
    machine: str


def parse_cluster(
    status: ClusterStatus, configured: Sequence[ConfigNode], qdevice: tuple[int, bool]
) -> Cluster | None:
    """Combine the online status with the configured votes and links. Returns None without a cluster."""
    if not status.is_of_cluster:
        return None
    if not configured and not status.is_standalone:
        raise ClusterFailed(f"the cluster {status.name} did not report the votes of its nodes")
    by_name = {node.name: node for node in configured}
    nodes = []
    for seen in status.nodes:
        config = by_name.pop(seen.name, ConfigNode(name=seen.name, nodeid=seen.nodeid))
        nodes.append(_node(config, seen.online, seen.ip))
    # A node that is being added is only in the configuration.
    nodes += [_node(config, False, None) for config in by_name.values()]
    votes, online = qdevice
    return Cluster(
        name=status.name or "",
        version=status.version,
        quorate=status.quorate,
        nodes=tuple(sorted(nodes, key=lambda node: node.nodeid)),
        qdevice_votes=votes,
        qdevice_online=online,
    )


def _node(config: ConfigNode, online: bool, ip: IPAddress | None) -> Node:
    """Build a `Node` from its entry in corosync.conf.

    Without `ip`, it gets the IP address of link 0, if any.
    """
    return Node(
        name=config.name,
        nodeid=config.nodeid,
        votes=config.quorum_votes,
        online=online,
        address=ip or _as_ip_address(config.ring0_addr or ""),
        links=dict(config.links),
    )


def _as_ip_address(address: str) -> IPAddress | None:
    try:
        return ip_address(address)
    except ValueError:
        return None


def parse_qdevice(data: object, nodes: int, asked: str) -> tuple[int, bool]:
    """Return the votes of the QDevice, and whether it is connected. Without a QDevice, that is 0 and True.

    The API does not report the votes: `pvecm qdevice setup` assigns one for an even number of nodes
    (ffsplit), and the number of nodes minus one for an odd number (lms).
    """
    device = _mapping(data, asked)
    if not device:
        return 0, True
    algorithm = device.get("Algorithm")
    state = device.get("State")
    if not algorithm or not isinstance(algorithm, str) or not isinstance(state, str):
        raise unexpected(asked, "a QDevice without algorithm or state")
    last_man = "last man" in algorithm.lower() or "lms" in algorithm.lower()
    return (max(nodes - 1, 1) if last_man else 1), state.strip().lower() == "connected"


def is_complete_list(data: object, privilege: str, path: str, asked: str) -> bool:
    """Whether the user has `privilege` on `path` and all below it, according to `/access/permissions`."""
    granted = _mapping(data, asked)
    if path in granted:
        nearest = path
    elif granted.keys() & TOP_LEVEL:
        return False  # otherwise `path` would be listed
    else:
        nearest = "/"
    privileges = granted.get(nearest, {})
    return isinstance(privileges, dict) and privileges.get(privilege) in (1, "1")  # 0: without propagation


def parse_guests(data: object, asked: str) -> tuple[Guest, ...]:
    """Parse `/cluster/resources?type=vm`."""
    found = parse_rows(GuestRow, data, asked)
    return tuple(
        Guest(
            vmid=row.vmid,
            kind=row.type,
            node=row.node,
            name=row.name,
            status=row.status,
            template=row.template,
        )
        for row in sorted(found, key=lambda row: row.vmid)
    )


def parse_online_nodes(data: object, asked: str) -> tuple[NodeResource, ...]:
    """Parse `/cluster/resources?type=node`."""
    return tuple(row for row in parse_rows(NodeResource, data, asked) if row.status == "online")


def parse_machine(data: object, asked: str) -> str:
    """Return a node's architecture, as `uname -m` prints it, from `/nodes/{node}/status`."""
    return parse(KernelRow, data.get("current-kernel") if isinstance(data, dict) else None, asked).machine


def parse_disks(data: object, asked: str) -> tuple[Disk, ...]:
    """Parse `/nodes/{node}/disks/list`."""
    found = parse_rows(DiskRow, data, asked)
    return tuple(
        Disk(
            device=row.devpath,
            model=row.model.replace("_", " ").strip(),
            serial=row.serial if row.serial != "unknown" else "",
            wwn=row.wwn if row.wwn != "unknown" else "",
        )
        for row in found
    )


def ha_rows(data: object, asked: str) -> list[dict[str, Any]]:
    """Return the rows of `/cluster/ha/status/current`.

    A row without a type is an error: it could be a service.
    """
    found = rows(data, asked)
    if not all(row.get("type") for row in found):
        raise unexpected(asked, "a row without a type")
    return found


def parse_ha_services(data: object, asked: str) -> tuple[HaService, ...]:
    """Parse `/cluster/ha/status/current`."""
    found = [parse(ServiceRow, row, asked) for row in ha_rows(data, asked) if row["type"] == "service"]
    return tuple(HaService(sid=row.sid, node=row.node, state=_state(row)) for row in found)


def _state(row: ServiceRow) -> str:
    """Return the state of an HA service, or its requested state if that is off and HA is disarmed.

    While HA is disarmed, it shows the same state for all services.
    """
    is_off = row.state in ("freeze", "ignore") and row.request_state in ("stopped", "disabled", "ignored")
    return row.request_state if is_off else row.state


def parse_ha_maintenance(data: object, asked: str) -> frozenset[str]:
    """Return the nodes in maintenance mode, or due to enter it, from `/cluster/ha/status/manager_status`."""
    manager = _mapping(_mapping(data, asked).get("manager_status") or {}, asked)
    states = _mapping(manager.get("node_status") or {}, asked)
    requests = _mapping(manager.get("node_request") or {}, asked)
    return frozenset(
        {name for name, state in states.items() if state == "maintenance"}
        | {name for name, wish in requests.items() if isinstance(wish, dict) and wish.get("maintenance")}
    )


def parse_ha_rules(data: object, asked: str) -> tuple[HaRule, ...]:
    """Return the rules that name nodes, from `/cluster/ha/rules` (PVE 9)."""
    found = parse_rows(RuleRow, data, asked)
    if any(row.type == "node-affinity" and not row.nodes for row in found):
        raise unexpected(asked, "a node affinity rule without nodes")
    return tuple(
        HaRule(
            id=row.rule,
            kind="rule",
            nodes=_without_priorities(row.nodes),
            written=row.nodes,
            binds=tuple(row.resources.split(",")) if row.strict and not row.disable else (),
            avoids=row.affinity == "negative",
        )
        for row in found
        if row.nodes
    )


def parse_ha_groups(data: object, asked: str) -> tuple[HaRule, ...]:
    """Parse `/cluster/ha/groups` (PVE 8)."""
    found = parse_rows(GroupRow, data, asked)
    return tuple(
        HaRule(id=row.group, kind="group", nodes=_without_priorities(row.nodes), written=row.nodes)
        for row in found
    )


def _without_priorities(nodes: str) -> tuple[str, ...]:
    """Return the node names in a value like `pve1:2,pve2`."""
    return tuple(name.partition(":")[0] for name in _listed(nodes))


def parse_replication(data: object, guests: Iterable[Guest], asked: str) -> tuple[ReplicationJob, ...]:
    """Parse `/cluster/replication`."""
    homes = {guest.vmid: guest.node for guest in guests}
    return tuple(row.job(homes.get(row.guest, row.source)) for row in parse_rows(JobRow, data, asked))


def parse_jobs_without_run(data: object, asked: str) -> dict[str, bool]:
    """Return the jobs in `/nodes/NODE/replication` that have never synced, each with whether it runs now."""
    return {row.id: bool(row.pid) for row in parse_rows(JobStatusRow, data, asked) if not row.last_sync}


def parse_storages(data: object, asked: str) -> tuple[Storage, ...]:
    """Parse `/storage`."""
    found = ({key.replace("-", "_"): value for key, value in row.items()} for row in rows(data, asked))
    return tuple(parse(StorageRow, row, asked).parsed() for row in found)


def parse_tasks(data: object, online: Collection[str], asked: str) -> tuple[Task, ...]:
    """Return the running tasks of the `online` nodes from `/cluster/tasks`, except consoles.

    The API keeps the last list of a node that has gone offline.
    """
    found = parse_rows(TaskRow, data, asked)
    return tuple(
        Task(node=row.node, kind=row.type, subject=row.id)
        for row in found
        if not row.endtime and row.node in (*online, "") and row.type not in CONSOLES
    )


def parse_ceph_nodes(data: object, asked: str) -> frozenset[str]:
    """Return the nodes with Ceph daemons, from `/cluster/ceph/metadata`."""
    metadata = _mapping(data, asked)
    if not metadata.get("mon"):
        raise unexpected(asked, "no monitor")
    kinds = ("mon", "mgr", "mds", "osd")
    return frozenset(host for kind in kinds for host in _ceph_hosts(metadata.get(kind) or {}, asked))


def _ceph_hosts(data: object, asked: str) -> Iterator[str]:
    """Yield the short host name of each Ceph service in `data`.

    A service that Ceph has not heard from has its host only in its key, `NAME@HOST`.
    """
    services = [("", entry) for entry in data] if isinstance(data, list) else _mapping(data, asked).items()
    for key, service in services:
        if host := _mapping(service, asked).get("hostname") or key.partition("@")[2]:
            yield parse(str, host, asked).partition(".")[0]


def parse_served_certificate(data: object, asked: str) -> tuple[str, datetime | None]:
    """Return the fingerprint and expiry date of the API certificate, from `/nodes/N/certificates/info`."""
    files = {row.filename: row for row in parse_rows(CertificateRow, data, asked)}
    served = files.get(OWN_CERTIFICATE) or files.get(CLUSTER_CERTIFICATE)
    if served is None:
        raise unexpected(asked, "no API certificate")
    return served.fingerprint.upper(), _moment(served.notafter, asked)


def _moment(seconds: int | None, asked: str) -> datetime | None:
    """Convert a Unix time to UTC, and keep None. Raises `ClusterFailed` if it is out of range."""
    try:
        return None if seconds is None else datetime.fromtimestamp(seconds, UTC)
    except (ValueError, OverflowError, OSError) as exc:
        raise unexpected(asked, f"the time {seconds}") from exc


def _listed(text: str) -> tuple[str, ...]:
    """Split a list at white space, commas and semicolons."""
    return tuple(re.findall(r"[^\s,;]+", text))


def _mapping(data: object, asked: str) -> Mapping[str, Any]:
    """Return `data` if it is a JSON object. Raises `ClusterFailed` otherwise."""
    if not isinstance(data, dict):
        raise unexpected(asked, "no object")
    return data
