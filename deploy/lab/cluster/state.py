"""The state of a simulated cluster: nodes, votes, secrets and faults. Names follow Proxmox VE 9."""

import json
import re
from typing import Any

from attrs import Factory, asdict, define

from deploy.lab.cluster.releases import DEFAULT_PROFILE, PROFILES, Profile
from deploy.lab.cluster.versions import IMAGE, installed
from deploy.lab.runtime import true_time


@define(kw_only=True)
class Faults:
    """Faults that tests can enable at any time. By default there are none."""

    udp_blocked: bool = False  # the corosync of a new node cannot reach the others
    corosync_fails: bool = False  # the corosync of a new node does not start
    peer_down: list[str] = Factory(list)  # nodes whose API refuses connections
    cut_off: list[str] = Factory(list)  # nodes that run without a network: see `machine.outage`
    broken_paths: list[str] = Factory(list)  # the API answers them with an error
    peer_other_cert: list[str] = Factory(list)  # nodes with another certificate (pveproxy-ssl.pem, ACME)
    clock_ahead: float = 0.0  # seconds by which the nodes' clocks differ from this machine's
    lock_busy: bool = False  # the cluster-wide lock on corosync.conf is never free
    peer_no_quorum: bool = False
    frozen_lists: dict[str, list[str]] = Factory(dict)  # by node: see `ClusterState.stop_corosync`
    firewall_on_after_join: bool = False  # a new node drops connections from unlisted addresses
    config_bump_between: bool = False  # once: config_version changes between addnode and corosync's start
    inactive_storages: list[str] = Factory(list)  # pvestatd has not mounted them; any use would
    # By "node/storage": the Unix time until which the node cannot use it, as without an NFS export.
    failing_storages: dict[str, float] = Factory(dict)
    only_nfs4: list[str] = Factory(list)  # servers that do not answer `showmount`
    qm_warns: bool = False  # before each reply, as with a role that has a privilege of release 8
    volumes_busy: bool = False  # `qm destroy` cannot remove the disks, and only warns
    addnode_errors: dict[str, str] = Factory(dict)  # "invalid corosync.conf", with these details


@define(kw_only=True)
class Timings:
    """Seconds, shorter than in reality. The comments have the real values."""

    auth_delay: float = 0.05  # 3
    lock_wait: float = 0.3  # 10
    quorum_wait: float = 0.3  # 80, of `pvecm updatecerts`
    old_certificate: float = 0.2  # 4 to 8, until pveproxy has reloaded after a join
    mixed_certificates: float = 0.2  # 5, old and new workers of pveproxy answer in turn
    ring_stall: float = 0.2  # 6.6, after a corosync ended without a leave message
    lock_expiry: float = 120.0  # 120, of a cluster lock whose holder could not release it
    quorum_seen: float = 0.1  # 1, until /etc/pve shows that quorum is back
    pmxcfs_connects: float = 0.5  # 5, until /etc/pve is writable after `pvecm create`
    status_lag: float = 110.0  # nearly 120, until /cluster/status shows it
    ha_move: float = 0.2  # 22 to 32, until HA services have left a node in maintenance
    cert_cache: float = 60.0  # 60, other nodes refuse to proxy to a changed certificate
    ticket_lifetime: float = 7200.0  # 7200


@define(kw_only=True)
class ClusterNode:
    """One entry of corosync.conf, and the state of that machine as seen by the others."""

    nodeid: int
    links: dict[str, str]  # addresses by link number, which is a string in JSON
    votes: int = 1
    extra_votes: int = 0  # from `corosync-quorumtool -v`
    online: bool = False
    powered: bool = False  # it has been online since its last boot, and still runs
    seen: bool = False  # pmxcfs knows its address
    root: str | None = None  # the machine's directory, after it has joined
    root_password: str = ""
    cert_changed_at: float = 0.0  # Unix time
    joined_at: float = 0.0  # Unix time; 0 for a node that was always there
    firewalled: bool = False
    qdevice: bool = True  # its corosync-qdevice runs, if the cluster has a QDevice
    profile: str | None = None  # another release than the cluster's
    machine: str | None = "x86_64"  # `uname -m`; None: a release that does not report it

    @property
    def ring0_addr(self) -> str:
        return self.links["0"]


@define(kw_only=True)
class Token:
    """`privs` maps ACL paths to privileges, which also apply below the path."""

    secret: str
    privs: dict[str, list[str]] = Factory(dict)
    expire: float = 0.0  # Unix time; 0 is never


@define(kw_only=True)
class Account:
    """A user with a password, other than root@pam."""

    password: str
    enabled: bool = True
    expire: float = 0.0  # Unix time; 0 is never
    tfa: str | None = None  # like `ClusterState.tfa`


@define(kw_only=True)
class Guest:
    vmid: int
    node: str
    type: str = "qemu"  # or "lxc"
    name: str = ""
    status: str = "running"
    template: bool = False
    mac: str = "BC:24:11:00:00:01"
    config: dict[str, str] = Factory(dict)  # disks and devices: {"scsi0": "local-lvm:vm-100-disk-0,size=8G"}
    pending: dict[str, str] = Factory(dict)  # mount points that a container gets at its next start
    snapshots: list[str] = Factory(list)
    comments: list[str] = Factory(list)  # lines of its file, beside the description
    shuts_down: bool = True  # when it is asked to
    starts_on: list[str] = Factory(list)  # nodes that have its devices; empty: every node
    lost: list[str] = Factory(list)  # volumes in its configuration that do not exist
    replicas: dict[str, dict[str, float]] = Factory(dict)  # by node: Unix times by volume ID
    ip: str = ""  # an address that its configuration need not show; see `servers`

    @property
    def address(self) -> str:
        static = re.search(r"\bip=([\d.]+)", self.config.get("net0", ""))
        return self.ip or (static[1] if static else "")


@define(kw_only=True)
class Volume:
    volid: str
    node: str  # empty: it is on a shared storage
    data: str
    size: int  # bytes
    logical_bytes: int = 0  # its files without compression; 0: half of its size
    has_foreign_files: bool = False  # its unprivileged container can list them, but not read them
    restored_bytes: int = 0  # what a restore has taken of its storage
    snapshots: dict[str, float] = Factory(dict)  # Unix times by replication job
    foreign_snapshots: list[str] = Factory(list)  # the names of those that another tool has made
    snapshot_data: str = ""  # of the newest one; empty: the data with which it was declared
    is_declared: bool = True  # no program has made it, so it has the snapshots of its guest's replicas


@define(kw_only=True)
class HaResource:
    sid: str  # "vm:100"
    node: str
    state: str = "started"
    maintenance_node: str | None = None  # where it returns after that node's maintenance
    failback: bool = True  # since PVE 9; see `ha_rounds`
    comment: str = ""

    @property
    def vmid(self) -> int:
        return int(self.sid.partition(":")[2])

    @property
    def requested_state(self) -> str:
        """The state in HA's configuration."""
        is_transient = self.state in ("migrate", "relocate", "freeze", "fence", "recovery")
        return "started" if is_transient else self.state


@define(kw_only=True)
class HaRule:
    """A rule of PVE 9; releases before it show those of type node-affinity as groups."""

    rule: str
    nodes: list[str] = Factory(list)  # "pve1", or "pve1:2" with a priority
    resources: list[str] = Factory(list)
    type: str = "node-affinity"  # or "resource-affinity", which names no nodes
    strict: bool = False
    affinity: str = "positive"  # "negative": its resources avoid its nodes, or each other
    nofailback: bool = False  # only of a group

    def allows(self, node: str) -> bool:
        return (node in {node.partition(":")[0] for node in self.nodes}) == (self.affinity == "positive")

    def priority(self, node: str) -> int:
        """Return how much its resources prefer this node. One that it does not allow comes last."""
        priorities = dict(entry.partition(":")[::2] for entry in self.nodes)
        return int(priorities.get(node) or 0) if self.allows(node) else -1


@define(kw_only=True)
class Task:
    node: str
    type: str = "vzdump"
    id: str = ""
    ended: bool = False


@define(kw_only=True)
class Storage:
    storage: str
    type: str = "dir"
    content: str = "images,rootdir"
    nodes: list[str] = Factory(list)  # empty: on every node
    shared: bool = False
    size: int = 1 << 40  # bytes
    free: dict[str, int] = Factory(dict)  # bytes by node, at the time when a test sets them; see `space`
    counted: dict[str, int] = Factory(dict)  # by node: the bytes of ZFS volumes that `free` accounts for
    backups: dict[str, float] = Factory(dict)  # Unix times by volume ID
    # By volume ID: `name`, `config` and `data` of the guest at that time, `size`, the `state` of its
    # verification, whether it is `damaged`, the bytes `used` by key, and the only `node` that has it.
    backup_details: dict[str, dict[str, Any]] = Factory(dict)
    options: dict[str, str] = Factory(dict)  # more keys of storage.cfg: {"server": "192.0.2.50"}
    encoding: str = "utf-8"  # of its options in storage.cfg; `pvesm` and the API write "latin-1"
    kept_in: str = ""  # the volume of its server, like "120 mp0"; see `served_data`
    shown: str = ""  # the data of that volume to which its content belongs
    earlier: dict[str, str] = Factory(dict)  # its content as JSON, by other data of that volume


@define(kw_only=True)
class ReplicationJob:
    id: str  # "100-0"
    guest: int
    source: str
    target: str
    disable: bool = False
    complete: bool = True  # the target has a replica
    error: str = ""  # why each run fails
    has_state: bool = True  # the node of its guest knows of a run
    removal: str = ""  # `full` or `local`: it is deleted with its next run
    options: dict[str, str] = Factory(dict)  # `schedule`, `rate` and `comment`, if they are set


@define(kw_only=True)
class ClusterState:
    """The whole state. `name` is None for a standalone machine."""

    name: str | None = "lab"
    profile: str = DEFAULT_PROFILE
    config_version: int = 1
    ring: int = 4  # corosync's Ring ID, which grows when a node connects or leaves
    expected_votes: int = 1
    api_port: int = 0  # one port for all nodes, where Proxmox has 8006; 0 until the first one listens
    ssh_port: int = 0  # the same for SSH, where Proxmox has 22
    nodes: dict[str, ClusterNode] = Factory(dict)
    lock_held_until: float | None = None  # Unix time
    read_only_until: float = 0.0  # Unix time at which pmxcfs of a new cluster connects to corosync
    quorum_regained_at: float = 0.0  # Unix time of the `pvecm expected` that gave quorum back
    tfa: str | None = None  # of root@pam: "totp", "recovery", "yubico" or "webauthn", separated by spaces
    totp_code: str = "123456"
    accounts: dict[str, Account] = Factory(dict)  # "user@realm"
    realms: dict[str, str] = Factory(dict)  # the types of those beside pam and pve; "ad" ignores case
    tokens: dict[str, Token] = Factory(dict)  # "user@realm!id"
    users: dict[str, dict[str, list[str]]] = Factory(dict)  # "user@realm": privileges by ACL path
    guests: list[Guest] = Factory(list)
    volumes: dict[str, Volume] = Factory(dict)  # see `contents`
    writes: list[tuple[int, str, str]] = Factory(list)  # a guest, its data, and what it wrote over that
    starts: list[int] = Factory(list)  # the guests in the order in which they were started
    halted: list[int] = Factory(list)  # guests that have stopped with their node, and not run since
    left_running: list[int] = Factory(list)  # guests whose file was taken from a node that ran them
    ha_resources: list[HaResource] = Factory(list)
    ha_maintenance: list[str] = Factory(list)
    ha_maintenance_until_boot: list[str] = Factory(list)  # those in it because of the shutdown policy
    ha_disarmed: bool = False
    ha_idle_at: float = 0.0  # Unix time until which the master stays active without services
    ha_moves_at: dict[str, float] = Factory(dict)  # Unix times of pending moves by node
    ha_rules: list[HaRule] = Factory(list)
    storages: list[Storage] = Factory(lambda: [Storage(storage="local", content="iso,vztmpl,backup")])
    tasks: list[Task] = Factory(list)
    mappings: dict[str, list[str]] = Factory(dict)  # resource mappings, and the nodes that have the device
    ceph_nodes: list[str] = Factory(list)  # with a monitor and an OSD each; empty: no Ceph
    ceph_noout: list[str] = Factory(list)  # nodes whose OSDs stay in while they are away
    ceph_objection: str = ""  # why no OSD and no monitor may stop
    ceph_errors: list[str] = Factory(list)  # codes of checks that no recovery ends
    ceph_mutes: list[str] = Factory(list)
    ceph_recovery: int = 0  # how often `ceph status` still reports degraded data
    replication: list[ReplicationJob] = Factory(list)
    qdevice: dict[str, str] = Factory(dict)  # empty: none
    management: list[str] = Factory(list)  # addresses that a new node with a firewall accepts
    faults: Faults = Factory(Faults)
    timings: Timings = Factory(Timings)

    @property
    def release(self) -> Profile:
        return PROFILES[self.profile]

    def release_of(self, name: str) -> Profile:
        """An update to the pve-manager of a known release changes it."""
        if (node := self.nodes.get(name)) is None:
            return self.release
        version = installed(node.root).get("pve-manager")
        updated = (
            profile for profile in PROFILES.values() if profile.version == version != IMAGE["pve-manager"]
        )
        return next(updated, PROFILES[node.profile or self.profile])

    @property
    def configured_votes(self) -> int:
        return sum(node.votes for node in self.nodes.values()) + bool(self.qdevice)

    @property
    def online_votes(self) -> int:
        return sum(node.votes + node.extra_votes for node in self.nodes.values() if node.online) + any(
            self.has_qdevice_vote(node) for node in self.nodes.values() if node.online
        )

    def has_qdevice_vote(self, node: ClusterNode) -> bool:
        is_connected = self.qdevice.get("State", "Connected") == "Connected"
        return node.qdevice and bool(self.qdevice) and is_connected and not self.is_silent(self.qdevice_host)

    @property
    def qdevice_host(self) -> str:
        return self.qdevice.get("QNetd host", "").partition(":")[0]

    def is_silent(self, address: str) -> bool:
        """Whether it belongs to a guest that is off, or whose node is."""
        owners = [guest for guest in self.guests if address and guest.address == address]
        online = {name for name, node in self.nodes.items() if node.online}
        return bool(owners) and not any(
            owner.status == "running" and owner.node in online for owner in owners
        )

    def can_use(self, node: str, storage: Storage) -> bool:
        return true_time() >= self.faults.failing_storages.get(f"{node}/{storage.storage}", 0)

    def serves(self, storage: Storage) -> bool:
        """Whether the storage is available: its server is not a node or guest that is off."""
        server = storage.options.get("server", "")
        is_off = any(not node.online and server in node.links.values() for node in self.nodes.values())
        return not is_off and not self.is_silent(server)

    @property
    def quorum(self) -> int:
        return self.expected_votes // 2 + 1

    @property
    def quorate(self) -> bool:
        if self.name is None:
            return True
        return not self.faults.peer_no_quorum and self.online_votes >= self.quorum

    def is_powered(self, name: str) -> bool:
        """Whether the node can run guests, with or without contact to the others."""
        return name in self.nodes and (self.nodes[name].online or self.nodes[name].powered)

    def halt_guests(self, name: str) -> None:
        """Stop the guests of a node that goes off."""
        for guest in self.guests:
            if guest.node == name and guest.status != "stopped":
                guest.status = "stopped"
                self.halted.append(guest.vmid)

    def stop_corosync(self, name: str) -> None:
        """The node loses its quorum, but its pmxcfs keeps listing the nodes that were online."""
        self.faults.frozen_lists[name] = [name for name, node in self.nodes.items() if node.online]
        self.nodes[name].online = False

    def shows_quorum(self, now: float, lag: float, me: str = "") -> bool:
        """Whether a component that notices a regained quorum after `lag` seconds reports it."""
        return self.quorate and me not in self.faults.frozen_lists and now - self.quorum_regained_at >= lag

    def cfs_lock_busy(self, now: float) -> bool:
        return self.faults.lock_busy or (self.lock_held_until or 0.0) > now

    def dump(self) -> bytes:
        """Encode the state as JSON. A recursive `asdict` would take several times as long."""
        return json.dumps(self, default=lambda value: asdict(value, recurse=False)).encode()

    @classmethod
    def load(cls, document: dict[str, Any]) -> ClusterState:
        kinds: dict[str, Any] = {
            "nodes": ClusterNode,
            "tokens": Token,
            "accounts": Account,
            "guests": Guest,
            "ha_resources": HaResource,
            "ha_rules": HaRule,
            "replication": ReplicationJob,
            "storages": Storage,
            "tasks": Task,
            "volumes": Volume,
        }

        def each(key: str, items: Any) -> Any:
            kind = kinds[key]
            if isinstance(items, dict):
                return {name: kind(**item) for name, item in items.items()}
            return [kind(**item) for item in items]

        values = {key: each(key, value) if key in kinds else value for key, value in document.items()}
        values |= {"faults": Faults(**document["faults"]), "timings": Timings(**document["timings"])}
        return cls(**values)
