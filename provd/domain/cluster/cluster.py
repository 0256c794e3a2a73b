"""A Proxmox VE cluster and its votes.

A cluster needs a majority of all votes, including those of offline nodes. Without this quorum, /etc/pve is
read-only: no guest starts, no node joins or leaves, and nodes with HA services reboot after a minute
(pvecm(1), votequorum(5)). `quorum.py` says what happens to it while a node leaves or joins.
"""

import re
from collections.abc import Collection, Mapping
from datetime import datetime

from attrs import evolve, field, frozen

from provd.domain.baremetal.processors import Processor
from provd.domain.errors import Invalid
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import IPAddress
from provd.domain.text.wording import guest_label

NOT_IN_CLUSTER = (
    "If its corosync does not run, run `systemctl restart corosync pve-cluster` there. If it has left the "
    "cluster, start another node. If it is standalone for good, run `provd cluster forget NAME` for each "
    "other node."
)
"""The advice for a node that reports no cluster, and is not standalone."""
CREATE_CLUSTER_FIRST = (
    "Run `provd cluster create NAME` to make the standalone node a cluster of one. Its guests keep running."
)
"""The advice for a second node beside a standalone one."""


@frozen(kw_only=True)
class Node:
    """A node of the cluster, online or not."""

    name: str
    nodeid: int
    votes: int = 1
    online: bool
    address: IPAddress | None = None
    """The address of its API. None if the cluster only knows a name that no node has resolved."""
    links: Mapping[int, str] = frozendict()
    """Corosync links: number to address, or to a name that all nodes can resolve."""

    @property
    def addresses(self) -> frozenset[str]:
        """The address of its API and those of its corosync links, as text."""
        return frozenset(str(address) for address in (self.address, *self.links.values()) if address)


@frozen(kw_only=True)
class Cluster:
    """The nodes that share /etc/pve. A standalone node is the simplest cluster: it has no name."""

    name: str
    version: int
    """The config_version in corosync.conf, which grows with every change of nodes."""
    quorate: bool
    """Whether the node that answered has quorum."""
    nodes: tuple[Node, ...]
    qdevice_votes: int = 0
    qdevice_online: bool = True
    """Whether its votes are present. They are always expected."""

    @property
    def is_standalone(self) -> bool:
        """Whether its only node runs without corosync. That node always has quorum, and none can join it."""
        return not self.name

    def node(self, name: str) -> Node | None:
        """Return the node with this name, ignoring case, or None."""
        return next((node for node in self.nodes if node.name.lower() == name.lower()), None)

    @property
    def offline(self) -> tuple[str, ...]:
        return tuple(node.name for node in self.nodes if not node.online)

    @property
    def is_frozen(self) -> bool:
        """Whether the node list is stale: enough nodes seem online for a majority, but there is no quorum.

        When corosync stops, pmxcfs keeps its last list. A QDevice does not count: it can be online, and give
        its vote to the other side.
        """
        return not self.quorate and sum(node.votes for node in self.nodes if node.online) >= self.quorum

    @property
    def has_lowered_votes(self) -> bool:
        """Whether the cluster has quorum without a majority, as after `pvecm expected`."""
        return self.quorate and bool(self.offline) and self.spare_votes() < 0

    @property
    def expected_votes(self) -> int:
        return sum(node.votes for node in self.nodes) + self.qdevice_votes

    @property
    def quorum(self) -> int:
        """The number of votes for a majority."""
        return self.expected_votes // 2 + 1

    def votes_without(self, away: Collection[str] = ()) -> int:
        """Return the votes of the online nodes and QDevice, without the nodes in `away`."""
        gone = {name.lower() for name in away}
        there = (node.votes for node in self.nodes if node.online and node.name.lower() not in gone)
        return sum(there) + (self.qdevice_votes if self.qdevice_online else 0)

    def spare_votes(self, away: Collection[str] = ()) -> int:
        """Return how many more votes can be lost while the nodes in `away` are gone.

        Negative: no majority.
        """
        return self.votes_without(away) - self.quorum

    def without_node(self, name: str) -> Cluster:
        """Return the cluster as it would be after the removal of this node."""
        return evolve(self, nodes=tuple(node for node in self.nodes if node.name.lower() != name.lower()))

    def with_back(self, names: Collection[str]) -> Cluster:
        """Return the cluster as it would be with the nodes in `names` online again."""
        if not names:
            return self
        back = {name.lower() for name in names}
        nodes = tuple(evolve(node, online=node.online or node.name.lower() in back) for node in self.nodes)
        there = evolve(self, nodes=nodes)
        return evolve(there, quorate=there.spare_votes() >= 0)

    def with_off(self, names: Collection[str]) -> Cluster:
        """Return the cluster as it would be after the nodes in `names` were switched off."""
        gone = {name.lower() for name in names}
        nodes = tuple(
            evolve(node, online=node.online and node.name.lower() not in gone) for node in self.nodes
        )
        return evolve(self, nodes=nodes, quorate=self.quorate and self.spare_votes(names) >= 0)

    def keeps_quorum_during_join(self, votes: int = 1, away: Collection[str] = ()) -> bool:
        """Whether the other nodes keep their quorum while a new node is expected but not online yet.

        Always false for a cluster of one, whose only node waits for the new one.
        """
        return self.votes_without(away) >= (self.expected_votes + votes) // 2 + 1


@frozen(kw_only=True)
class Guest:
    vmid: int
    kind: str
    """`qemu` or `lxc`."""
    node: str
    name: str
    status: str
    """`running`, `stopped` and so on; `unknown` on an offline node."""
    template: bool = False

    @property
    def label(self) -> str:
        """The guest as Proxmox VE names it, like `VM 100 (web)`."""
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def id_and_name(self) -> str:
        """The guest as the lists of the API have it, like `100 web`."""
        return f"{self.vmid} {self.name}".rstrip()

    @property
    def described(self) -> str:
        """The label with the status or `template`, like `VM 100 (web, running)`."""
        state = "template" if self.template else self.status
        return guest_label(self.kind, self.vmid, ", ".join(filter(None, (self.name, state))))


@frozen(kw_only=True)
class Task:
    """A running task of Proxmox VE that is no console."""

    node: str
    kind: str
    """`vzdump`, `qmrestore`, …"""
    subject: str = ""
    """Usually the ID of a guest."""

    def __str__(self) -> str:
        return " ".join(filter(None, [self.kind, self.subject, "on", self.node]))


@frozen(kw_only=True)
class HaService:
    sid: str
    """`vm:100`, `ct:101`."""
    node: str
    state: str

    @property
    def vmid(self) -> int:
        """The ID of the service's guest, or 0 for a service that is no guest."""
        number = self.sid.rpartition(":")[2]
        return int(number) if number.isdecimal() else 0

    @property
    def stays(self) -> bool:
        """Whether HA leaves it on a node in maintenance mode (pve-ha-manager, next_state_started)."""
        return self.state in ("stopped", "disabled", "ignored", "error")

    def __str__(self) -> str:
        return f"{self.sid} ({self.state})"


@frozen(kw_only=True)
class ReplicationJob:
    id: str
    """`100-0`."""
    guest: int
    source: str
    """The node of the guest."""
    target: str
    disabled: bool = False
    removing: bool = False
    """It removes its replica and then itself."""

    @property
    def is_active(self) -> bool:
        return not self.disabled and not self.removing

    def involves(self, node: str) -> bool:
        """Whether the node is the source or the target of the job."""
        return node.lower() in (self.source.lower(), self.target.lower())

    def __str__(self) -> str:
        return f"{self.id} ({self.source} to {self.target})"


@frozen(kw_only=True)
class HaRule:
    """An HA rule (PVE 9) or group (PVE 8) with its nodes."""

    id: str
    kind: str
    """`rule` or `group`."""
    nodes: tuple[str, ...]
    written: str = field(default="", eq=False)
    """`nodes` with their priorities, like `pve1:2,pve2`."""
    binds: tuple[str, ...] = ()
    """Services that can only run where it `allows`, like `vm:100`. Empty for groups."""
    avoids: bool = False
    """The rule is negative: its services keep away from its nodes."""

    def allows(self, node: str) -> bool:
        """Whether the rule permits this node: one of its nodes or, for a negative rule, any other."""
        return (node in self.nodes) != self.avoids

    def written_without(self, node: str) -> str:
        """Return the rule's node list with priorities, like `pve1:2,pve2`, without this node."""
        entries = (entry.strip() for entry in self.written.split(","))
        return ",".join(
            entry for entry in entries if entry and entry.partition(":")[0].lower() != node.lower()
        )


_LOCAL_TYPES = frozenset({"dir", "btrfs", "lvm", "lvmthin", "zfspool"})
BLOCK_TARGETS = frozenset({"iscsi", "nvmeof"})
"""The storage types whose disks appear on the node, so that a volume group can be on them."""
CANNOT_ALLOCATE = BLOCK_TARGETS | {"iscsidirect", "esxi"}
"""The storage types in which Proxmox VE creates no volume."""
SHARED_TYPES = CANNOT_ALLOCATE | {"nfs", "cifs", "glusterfs", "cephfs", "rbd", "zfs", "pbs"}
"""The storage types that are shared by all nodes, even if not marked as shared."""


@frozen(kw_only=True)
class Storage:
    id: str
    kind: str
    """`dir`, `zfspool`, `lvmthin`, `nfs`, …"""
    nodes: tuple[str, ...] = ()
    """Its nodes; empty: all nodes."""
    shared: bool = False
    """As the operator or the type claims."""
    disabled: bool = False
    content: tuple[str, ...] = ()
    server: str = ""
    """The name or address of its file server, backup server or first portal."""
    export: str = ""
    """What that server offers: a path, `smb:SHARE` or `pbs:DATASTORE`."""
    base: str = ""
    """The storage below a volume group."""
    pool: str = ""
    """Its dataset or volume group."""
    thinpool: str = ""
    """Its thin pool in that volume group."""
    path: str = ""
    directories: Mapping[str, str] = frozendict()
    """The directories below `path` that have other names than usual, by content."""
    options: str = ""
    """The mount options of an NFS export."""
    sparse: bool = False
    has_mount_point: bool = False
    """Whether it is a directory that Proxmox VE only uses while a certain file system is mounted."""

    @property
    def hides_server(self) -> bool:
        """Whether it has a type of which provd cannot tell where the data is, such as that of a plugin."""
        return self.kind not in _LOCAL_TYPES | SHARED_TYPES and not self.server

    @property
    def is_directory(self) -> bool:
        return self.kind in ("dir", "btrfs") and bool(self.path)

    def is_on(self, node: str) -> bool:
        return not self.nodes or node.lower() in map(str.lower, self.nodes)

    def path_of(self, volume: str) -> str:
        """The file or directory of a volume like `local:100/vm-100-disk-0.qcow2`, on a storage with a path.

        The name of a linked clone begins with that of its base. A storage's ID alone gives `path`.
        """
        if ":" not in volume:
            return self.path
        *_, folder, file = ["", *volume.partition(":")[2].split("/")]
        if folder == "backup":
            return f"{self.path}/{self.directories.get('backup', 'dump')}/{file}".removesuffix("/")
        if folder == "iso":
            return f"{self.path}/{self.directories.get('iso', 'template/iso')}/{file}"
        file = file.removesuffix(".raw") if self.kind == "btrfs" else file
        return f"{self.path}/{self.directories.get('images', 'images')}/{folder}/{file}"


@frozen(kw_only=True)
class Certificate:
    """The API certificate of a node."""

    node: str
    fingerprint: str
    not_after: datetime | None = None
    """None if the end date is unknown."""


FIELDS = {
    "guests": "guests",
    "ha_services": "HA services",
    "ha_maintenance": "HA maintenance",
    "ha_rules": "HA rules",
    "replication": "replication jobs",
    "storages": "storage",
    "tasks": "tasks",
    "ceph_nodes": "Ceph nodes",
    "certificates": "certificates",
    "releases": "releases",
    "qdevice_votes": "QDevice",
}
"""What can be missing in a `Survey`, with names for messages."""


@frozen(kw_only=True)
class Survey:
    """All data about a cluster from one moment, read through one node.

    Inaccessible fields are None, and `unseen` has the reason by field name. They are never empty instead:
    without VM.Audit, the API returns an empty list of guests (pve-manager 9).
    """

    at: datetime
    asked: str
    """`name (address)` of the node that answered."""
    release: str
    """The release of the node that answered, like `9.1.4`."""
    cluster: Cluster | None
    """None: the node has left provd's cluster, or its corosync does not run."""
    guests: tuple[Guest, ...] | None
    ha_services: tuple[HaService, ...] | None
    ha_maintenance: frozenset[str] | None
    """Nodes that are in maintenance mode, or about to enter it."""
    ha_rules: tuple[HaRule, ...] | None
    replication: tuple[ReplicationJob, ...] | None
    storages: tuple[Storage, ...] | None
    tasks: tuple[Task, ...] | None = ()
    """The tasks that run on the online nodes."""
    ceph_nodes: frozenset[str] | None
    """Nodes that are known to have a Ceph daemon."""
    ceph_unread: Mapping[str, str] = frozendict()
    """Nodes that may have one too, each with the reason why provd could not ask it."""
    certificates: tuple[Certificate, ...]
    releases: Mapping[str, str] = frozendict()
    """The release of each node that reported it."""
    processors: Mapping[str, Processor] = frozendict()
    """The processor architecture of each node that reported it."""
    unseen: Mapping[str, str] = frozendict()
    denied: frozenset[str] = frozenset()
    """Those of `unseen` for which provd has no permission. Others may be readable in a minute."""
    expected_back: frozenset[str] = frozenset()
    """Nodes that running operations add, remove or keep offline."""
    infrastructure_guests: InfrastructureGuests = field(factory=InfrastructureGuests, eq=False)
    """provd's own record of the infrastructure guests at that moment."""

    @property
    def online(self) -> list[str]:
        """The names of the online nodes."""
        return [node.name for node in self.cluster.nodes if node.online] if self.cluster is not None else []

    def runs_ceph(self, node: Node) -> bool:
        return node.name.lower() in {name.lower() for name in self.ceph_nodes or ()}

    def why_ceph_is_unknown(self, node: Node) -> str:
        """Return why provd cannot tell whether the node has data of Ceph. Empty: it can tell.

        An offline node cannot be asked. It only counts if the cluster may have a storage on Ceph.
        """
        if self.ceph_nodes is None:
            return self.unseen.get("ceph_nodes", "the cluster did not report it")
        in_use = self.storages is None or any(storage.kind in ("rbd", "cephfs") for storage in self.storages)
        return self.ceph_unread.get(node.name, "") if node.online or in_use else ""

    def with_back(self, names: Collection[str]) -> Survey:
        """Return the survey with the nodes in `names` online again, and listed in `expected_back`."""
        if self.cluster is None:
            return self
        return evolve(self, cluster=self.cluster.with_back(names), expected_back=frozenset(names))


def cluster_label(name: str) -> str:
    """Return how a message refers to the cluster with this name, like `the cluster home`."""
    return f"the cluster {name}" if name else "the standalone node"


def parse_cluster_name(text: str) -> str:
    """Return the cluster name, or raise `Invalid` if `pvecm create` would reject it."""
    if re.fullmatch(r"[A-Za-z0-9]([A-Za-z0-9-]{0,13}[A-Za-z0-9])?", text) is None:
        raise Invalid(
            "a cluster's name has up to 15 letters and digits, and hyphens between them",
            "name",
        )
    return text


def program_of(kind: str) -> str:
    """Return the program that manages a guest of this kind: `pct` or `qm`."""
    return "pct" if kind == "lxc" else "qm"
