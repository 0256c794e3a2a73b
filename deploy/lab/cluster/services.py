"""Starts and stops the services of Proxmox VE on a machine, and updates its cluster.

The machine's file has its running services, the cluster's file its online nodes. Both are changed here.
"""

import hashlib
import json
import math
import os
import re
import secrets
import shutil
import subprocess
from base64 import b32encode
from pathlib import Path

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.corosync.membership import Refused, config_version_of, delete_node
from deploy.lab.cluster.guests.guest_files import path_of
from deploy.lab.cluster.locked_file import exclusive, replace_file
from deploy.lab.cluster.node.machine import CLUSTER_ID, Machine
from deploy.lab.cluster.node.network import reaches_nodes, resolve
from deploy.lab.cluster.state import ClusterNode, ClusterState
from deploy.lab.runtime import true_time

UNITS = ("corosync", "pve-cluster", "pve-ha-crm", "pve-ha-lrm", "pvedaemon", "pveproxy")
LOADED_KEY = "/run/key-of-corosync"
"""It has a digest of the key that corosync keeps in memory, and so still has without its file."""
NEVER_MET_COROSYNC = "/run/pmxcfs-without-corosync"
"""It exists after a boot without corosync's key. Such a node reports itself as standalone."""
LOCAL_PID = "/run/pve-cluster.pid"
"""Only `pmxcfs -l` writes it here."""


def cluster_of(machine: Machine) -> Cluster:
    return Cluster(Path(machine.read().cluster_dir))


def entry_of(machine: Machine, state: ClusterState) -> ClusterNode | None:
    """The machine's entry in its cluster. None if it never joined, or was removed.

    A reinstalled machine uses the same directory, so the path alone is not sufficient.
    """
    own = machine.read()
    node = state.nodes.get(own.hostname)
    return node if node is not None and own.joined and node.root == str(machine.root) else None


# --- the whole machine ----------------------------------------------------------------------------------


def boot(machine: Machine) -> None:
    """Start all enabled services, like systemd at boot."""
    with machine.edit() as own:
        own.failed_units.clear()
        own.stopped_units = [unit for unit in own.disabled_units if unit not in ("corosync", "pve-cluster")]
        own.corosync = False
        disabled = set(own.disabled_units)
    stop_pve_cluster(machine)
    if (
        machine.path("/etc/corosync/corosync.conf").exists()
        and not machine.path("/etc/corosync/authkey").exists()
    ):
        machine.path(NEVER_MET_COROSYNC).touch()
    for unit in ("pve-cluster", "corosync"):
        if unit not in disabled:
            start(machine, unit)


def halt(machine: Machine) -> None:
    """The machine is off, and so are its guests. The other nodes notice it, and its own state stays."""
    stop_corosync(machine)
    if (own := machine.read()).joined:
        with cluster_of(machine).edit() as state:
            if state.name is None:
                go_offline(machine, state)
            state.faults.cut_off = [name for name in state.faults.cut_off if name != own.hostname]
            if node := entry_of(machine, state):
                node.powered = False
            if node or own.hostname not in state.nodes:  # Otherwise another machine has taken its name.
                state.halt_guests(own.hostname)


# --- unit by unit ---------------------------------------------------------------------------------------


def start(machine: Machine, unit: str) -> bool:
    """Returns False if it fails. No-op for a running unit."""
    if unit == "corosync":
        return start_corosync(machine)
    if unit == "pve-cluster":
        start_pve_cluster(machine)
        start_corosync(machine)  # pve-cluster.service starts it, even if it is disabled
    else:
        with machine.edit() as own:
            own.stopped_units = [other for other in own.stopped_units if other != unit]
    return True


def stop(machine: Machine, unit: str) -> None:
    if unit == "corosync":
        stop_corosync(machine)
    elif unit == "pve-cluster":
        stop_pve_cluster(machine)
    else:
        with machine.edit() as own:
            own.stopped_units = [*(other for other in own.stopped_units if other != unit), unit]


def is_active(machine: Machine, unit: str) -> bool:
    own = machine.read()
    running = {"corosync": own.corosync, "pve-cluster": own.pve_cluster}
    return running.get(unit, unit not in own.stopped_units)


def start_corosync(machine: Machine) -> bool:
    """False if it fails. Without corosync.conf nothing happens, because of a condition in the unit."""
    conf, key = (machine.path(f"/etc/corosync/{name}") for name in ("corosync.conf", "authkey"))
    if machine.read().corosync or not conf.exists():
        return True
    cluster = cluster_of(machine).read()
    is_new = entry_of(machine, cluster) is None or cluster.config_version == len(cluster.nodes) == 1
    if not key.exists() or (cluster.faults.corosync_fails and is_new):
        return _fail_corosync(machine)
    if not all(resolve(machine, name) for name in re.findall(r"ring\d_addr: (\S+)", conf.read_text())):
        return _fail_corosync(machine)
    machine.path(LOADED_KEY).write_text(_digest(key))
    with machine.edit() as own:
        own.corosync = True
        own.failed_units = [unit for unit in own.failed_units if unit != "corosync"]
    machine.path(NEVER_MET_COROSYNC).unlink(missing_ok=True)
    return meet_nodes(machine)


def _digest(key: Path) -> str:
    return hashlib.sha256(key.read_bytes()).hexdigest()


def meet_nodes(machine: Machine) -> bool:
    """Come online if key and configuration match those of the other nodes.

    With another config_version corosync exits (corosync, exec/cmap.c) and this returns False. With another
    key it finds no nodes.
    """
    own = machine.read()
    cluster = cluster_of(machine)
    conf, key = (machine.path(f"/etc/corosync/{name}") for name in ("corosync.conf", "authkey"))
    if not own.corosync:
        return True
    loaded = _digest(key) if key.exists() else machine.path(LOADED_KEY).read_text()
    if loaded != _digest(cluster.directory / "authkey"):
        return True
    with cluster.edit() as state:
        node = state.nodes.get(own.hostname)
        if own.hostname in state.faults.cut_off:
            return True
        is_newcomer = node is not None and node.root is None
        if is_newcomer and (state.faults.udp_blocked or not reaches_nodes(machine, state)):
            return True
        if is_newcomer and state.faults.config_bump_between:  # by another change
            state.faults.config_bump_between = False
            state.config_version += 1
        same_version = config_version_of(conf.read_text()) == state.config_version
        if node is None or not same_version:
            return same_version or _fail_corosync(machine)
        if node.root is None:
            node.root = str(machine.root)
            node.root_password = own.root_password
            node.firewalled = state.faults.firewall_on_after_join
            node.joined_at = math.inf  # until it has its certificate
            with machine.edit() as changed:
                changed.joined = True
        if node.root == str(machine.root):
            node.online = node.seen = node.powered = True
            state.expected_votes = max(state.expected_votes, state.online_votes)
    if entry_of(machine, cluster.read()) is not None and own.pve_cluster and not machine.sees_cluster:
        machine.mount_cluster(cluster.pve)
    return True


def _fail_corosync(machine: Machine) -> bool:
    with machine.edit() as own:
        own.corosync = False
        own.failed_units.append("corosync")
    return False


def stop_corosync(machine: Machine) -> None:
    with machine.edit() as own:
        ran = own.corosync
        own.corosync = False
    if not ran:
        return
    with cluster_of(machine).edit() as state:
        go_offline(machine, state)


def go_offline(machine: Machine, state: ClusterState) -> None:
    """Take the node's votes away. Its `lrm_status` keeps this time, because HA writes it every 5 s."""
    if (node := entry_of(machine, state)) is None:
        return
    status = cluster_of(machine).pve / "nodes" / machine.read().hostname / "lrm_status"
    if node.online and state.quorate and status.exists():
        stamped = json.loads(status.read_bytes()) | {"timestamp": int(true_time())}
        replace_file(status, json.dumps(stamped, separators=(",", ":")).encode())
    node.online = False
    node.extra_votes = 0
    if not any(other.online for other in state.nodes.values()):
        state.expected_votes = state.configured_votes  # Lowered votes are only in memory.


def start_pve_cluster(machine: Machine) -> None:
    """Mount /etc/pve: that of the cluster for a listed node, otherwise the machine's own.

    A corosync.conf in its database is copied to /etc/corosync. A new database gets the one from there.
    """
    if machine.path(LOCAL_PID).exists():
        _end_local_mode(machine)
    if machine.read().pve_cluster:
        return
    cluster = cluster_of(machine)
    conf = machine.database / "corosync.conf"
    installed = machine.path("/etc/corosync/corosync.conf")
    if not machine.database.exists() and installed.exists():
        machine.database.mkdir(mode=0o700)
        replace_file(conf, installed.read_bytes())
    in_cluster = conf.exists()
    if in_cluster:
        machine.write_back(conf.read_bytes())
    if (in_cluster or cluster.read().name is None) and entry_of(machine, cluster.read()) is not None:
        machine.mount_cluster(cluster.pve)
        with cluster.edit() as state:  # It also shows whether the node has quorum.
            if state.name is None and (node := entry_of(machine, state)):
                node.online = node.powered = True
    else:
        machine.mount()


def pmxcfs(machine: Machine, words: list[str]) -> int:
    """Simulate `pmxcfs -l`, only in a cluster of one node. A sleeping process stands in for the daemon."""
    cluster = cluster_of(machine)
    assert (words, len(cluster.read().nodes)) == (["-l"], 1), f"not simulated: {words}"
    if machine.read().pve_cluster:
        return 255
    machine.mount_cluster(cluster.pve)
    daemon = subprocess.check_output(
        ["/bin/sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $!"], start_new_session=True
    )
    machine.path(LOCAL_PID).parent.mkdir(exist_ok=True)
    machine.path(LOCAL_PID).write_bytes(daemon)
    return 0


def _end_local_mode(machine: Machine) -> None:
    machine.path(LOCAL_PID).unlink()
    if (machine.pve / "corosync.conf").exists():
        return
    cluster = cluster_of(machine)
    with cluster.edit() as state:
        state.name = None
        state.read_only_until = 0
        state.nodes[machine.read().hostname].online = True
        for directory in (cluster.pve, machine.database):
            (directory / "corosync.conf").unlink(missing_ok=True)
    machine.mount_cluster(cluster.pve)


def stop_pve_cluster(machine: Machine) -> None:
    if not machine.read().pve_cluster:
        return
    with exclusive(cluster_of(machine).document):
        machine.unmount()


# --- how a machine creates a cluster (`pvecm create`) ----------------------------------------------------


def create_cluster(machine: Machine, name: str, links: dict[str, str], nodeid: int, votes: int) -> None:
    """Its own /etc/pve becomes that of the cluster."""
    cluster = cluster_of(machine)
    own = machine.read()
    if not own.joined or cluster.read().name is not None:  # A standalone node has the lab's files already.
        _take_over_lab(cluster, machine)
    shutil.copyfile(cluster.directory / "authkey", machine.path("/etc/corosync/authkey"))
    if cluster.read().release_of(own.hostname).has_cluster_id:
        replace_file(cluster.pve / CLUSTER_ID, b32encode(secrets.token_bytes(15)).lower()[:20] + b"\n")
        (machine.pve / CLUSTER_ID).unlink(missing_ok=True)
        (machine.pve / CLUSTER_ID).symlink_to(cluster.pve / CLUSTER_ID)
    with machine.edit() as changed:
        changed.corosync = True
    with cluster.edit() as state:
        state.name = name
        state.config_version = 1
        state.nodes[own.hostname] = ClusterNode(
            nodeid=nodeid,
            votes=votes,
            links=links,
            online=True,
            seen=True,
            powered=True,
            root=str(machine.root),
            root_password=own.root_password,
        )
        state.expected_votes = state.configured_votes


def revive_standalone_node(machine: Machine) -> None:
    """A new system that has got the saved /etc/pve of the lab's dead standalone node takes its place."""
    cluster = cluster_of(machine)
    own = machine.read()
    state = cluster.read()
    authority = "pve-root-ca.pem"
    if own.joined or state.name is not None or own.hostname not in state.nodes:
        return
    if (machine.pve / authority).read_bytes() == (cluster.pve / authority).read_bytes():
        _become_standalone_node(cluster, machine)


def adopt_standalone_node(machine: Machine) -> None:
    """Make a new system the node of a lab without a cluster or a running node. Only that one has users."""
    cluster = cluster_of(machine)
    state = cluster.read()
    if not machine.read().joined and state.name is None and not any(n.online for n in state.nodes.values()):
        _become_standalone_node(cluster, machine)


def _become_standalone_node(cluster: Cluster, machine: Machine) -> None:
    own = machine.read()
    _take_over_lab(cluster, machine)
    with cluster.edit() as state:
        state.nodes[own.hostname] = ClusterNode(
            nodeid=0,
            links={"0": own.ip},
            online=True,
            seen=True,
            powered=True,
            root=str(machine.root),
            root_password=own.root_password,
        )
        state.expected_votes = state.configured_votes


def _take_over_lab(cluster: Cluster, machine: Machine) -> None:
    """The machine's own /etc/pve becomes that of the lab."""
    if cluster.read().nodes:
        _forget_dead_cluster(cluster, machine)
    if not machine.read().joined:
        shutil.copytree(machine.pve, cluster.pve, symlinks=True, dirs_exist_ok=True)
        if (cluster.pve / CLUSTER_ID).is_dir():
            (cluster.pve / CLUSTER_ID).rmdir()
        (cluster.pve / "local").unlink()
        machine.mount_cluster(cluster.pve)


def _forget_dead_cluster(cluster: Cluster, machine: Machine) -> None:
    """A lab has one cluster. Of the former one, only the guests stay whose files the machine has."""
    with cluster.edit() as state:
        assert not any(node.online for node in state.nodes.values()), "a second cluster beside a living one"
        state.guests = [guest for guest in state.guests if (machine.pve / "nodes" / path_of(guest)).exists()]
        for guest in state.guests:
            guest.status = "stopped"
        state.name = None
        state.nodes = {}
        state.users = {}
        state.tokens = {}
        state.ha_resources = []
        shutil.rmtree(cluster.pve)
        replace_file(cluster.directory / "authkey", secrets.token_bytes(256), 0o600)


# --- how a node removes another one (`pvecm delnode`) --------------------------------------------------


def kill_node(cluster: Cluster, name: str) -> bool:
    """Kill another node's corosync (corosync-cfgtool -k). Returns False if it is offline.

    It sends no leave message, so the caller must wait for `ring_stall`. The node keeps its last /etc/pve,
    without quorum.
    """
    with cluster.edit() as state:
        node = state.nodes[name]
        was_online = node.online
        node.online = False
    if was_online and node.root:
        machine = Machine(Path(node.root))
        with machine.edit() as own:
            own.corosync = False
        if machine.sees_cluster:
            stop_pve_cluster(machine)
            machine.mount()
    return was_online


def remove_node(cluster: Cluster, name: str) -> None:
    """Write corosync.conf without the node. Raises `Refused` if this costs the quorum.

    /etc/pve is read-only then, so the lock on corosync.conf cannot be released and has to expire.
    """
    with cluster.edit() as state:
        if is_writable := state.quorate:
            delete_node(state, name)
        if not state.quorate:  # The new file also ends lowered votes.
            state.lock_held_until = true_time() + state.timings.lock_expiry
    if is_writable:
        return
    raise Refused(f"unable to open file '/etc/pve/corosync.conf.new.tmp.{os.getpid()}' - Permission denied")
