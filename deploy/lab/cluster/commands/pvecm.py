"""The subcommands of `pvecm`, without `add`."""

import math
import secrets
import sys
from collections.abc import Callable
from pathlib import Path

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands.options import Call, Usage, parse
from deploy.lab.cluster.corosync.membership import (
    JOIN_API_VERSION,
    LOCK_WAITING,
    NO_CONFIG,
    AddRequest,
    Refused,
    add_node,
    check_ready,
    find_node,
    lock_failure,
    set_votes,
)
from deploy.lab.cluster.corosync.status import Partition, cluster_information, membership, quorum_information
from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.node import authorized_keys
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import (
    cluster_of,
    create_cluster,
    kill_node,
    meet_nodes,
    remove_node,
    revive_standalone_node,
    stop_corosync,
)
from deploy.lab.runtime import sleep, true_time

DIED = 255  # the exit status of Perl's die() without errno
COROSYNC_FAILED = (
    "Job for corosync.service failed because the control process exited with error code.\n"
    'See "systemctl status corosync.service" and "journalctl -xeu corosync.service" for details.\n'
)
PMXCFS_DOWN = (
    "".join(f"ipcc_send_rec[{number}] failed: Connection refused\n" for number in (1, 2, 3))
    + "Unable to load access control list: Connection refused\n"
)


def run(machine: Machine, words: list[str]) -> int:
    """Returns the exit status."""
    if not machine.read().pve_cluster:
        sys.stderr.write(PMXCFS_DOWN)
        return 111  # ECONNREFUSED
    try:
        call = parse(words)
    except Usage as problem:
        sys.stderr.write(str(problem))
        return DIED
    cluster = Cluster(Path(machine.read().cluster_dir))
    return COMMANDS[call.command](machine, cluster, call)


def apiver(machine: Machine, cluster: Cluster, call: Call) -> int:
    print(JOIN_API_VERSION)
    return 0


def show_status(machine: Machine, cluster: Cluster, call: Call) -> int:
    if not (machine.pve / "corosync.conf").exists():
        return _die(NO_CONFIG, 2)  # ENOENT
    meet_nodes(machine)  # a newcomer may have got no connection until now
    state = cluster.read()
    partition = Partition(state, machine.read().hostname)
    sys.stdout.write(cluster_information(state))
    if not machine.read().corosync:
        sys.stdout.flush()
        return _die("Cannot initialize CMAP service", 1)
    sys.stdout.write(quorum_information(partition) + membership(partition, by_address=True))
    return 0 if partition.quorate else 2


def show_nodes(machine: Machine, cluster: Cluster, call: Call) -> int:
    if not (machine.pve / "corosync.conf").exists():
        return _die(NO_CONFIG, 2)
    if not machine.read().corosync:
        return _die("Cannot initialize CMAP service", 1)
    partition = Partition(cluster.read(), machine.read().hostname)
    sys.stdout.write("\n" + membership(partition, by_address=False))
    return 0


def set_expected(machine: Machine, cluster: Cluster, call: Call) -> int:
    """At least the current votes, and not so many that quorum is lost (corosync, votequorum.c)."""
    partition = Partition(cluster.read(), machine.read().hostname)
    wanted = int(call.arguments[0]) if call.arguments[0].isdecimal() else 0
    loses_quorum = partition.quorate and wanted // 2 + 1 > partition.votes
    if wanted < max(partition.votes, 1) or loses_quorum or not machine.read().corosync:
        return _die("Unable to set expected votes: CS_ERR_INVALID_PARAM", 1)
    with cluster.edit() as state:
        # corosync silently adds the vote of a QDevice again, even if that is unreachable.
        least = partition.votes - partition.qdevice_votes + bool(state.qdevice)
        had_quorum = state.quorate
        state.expected_votes = max(wanted, least)
        if state.quorate and not had_quorum:
            state.quorum_regained_at = true_time()
    return 0


def addnode(machine: Machine, cluster: Cluster, call: Call) -> int:
    request = AddRequest(
        name=call.arguments[0],
        apiversion=call.number("apiversion") or 0,
        links=call.links,
        new_node_ip=call.text("new_node_ip"),
        nodeid=call.number("nodeid"),
        votes=call.number("votes"),
        force=call.flag("force"),
    )
    try:
        check_ready(cluster.read(), true_time(), request.apiversion)
        _wait_for_lock(cluster)
        with cluster.edit() as state:
            if add_node(state, request):
                print(f"forcing overwrite of configured node '{request.name}'")
    except Refused as refusal:
        return _die(str(refusal), DIED)
    return 0


def create(machine: Machine, cluster: Cluster, call: Call) -> int:
    if (machine.pve / "corosync.conf").exists():
        return _die("cluster config '/etc/pve/corosync.conf' already exists", DIED)
    print("Corosync Cluster Engine Authentication key generator.")
    print("Gathering 2048 bits for key from /dev/urandom.")
    print("Writing corosync key to /etc/corosync/authkey.")
    print("Writing corosync config to /etc/pve/corosync.conf")
    create_cluster(
        machine,
        call.arguments[0],
        call.links or {"0": machine.read().ip},
        call.number("nodeid") or 1,
        call.number("votes") or 1,
    )
    print("Restart corosync and cluster filesystem", flush=True)
    with cluster.edit() as state:
        state.read_only_until = true_time() + state.timings.pmxcfs_connects
    if state.faults.corosync_fails:
        stop_corosync(machine)
        sys.stderr.write(COROSYNC_FAILED)
        # The status of its task does not become its exit status.
        sys.stderr.write("command 'systemctl restart corosync pve-cluster' failed: exit code 1\n")
    return 0


def delnode(machine: Machine, cluster: Cluster, call: Call) -> int:
    try:
        check_ready(cluster.read(), true_time())
        _wait_for_lock(cluster)
        state = cluster.read()
        name = find_node(state, machine.read().hostname, call.arguments[0])
        print(f"Killing node {state.nodes[name].nodeid}")
        if kill_node(cluster, name):
            sleep(state.timings.ring_stall)
        else:
            sys.stderr.write("Could not kill node (error = CS_ERR_NOT_EXIST)\n")
        remove_node(cluster, name)
    except Refused as refusal:
        return _die(str(refusal), DIED)
    return 0


def change_votes_script(machine: Machine, words: list[str]) -> int:
    """provd's edit of corosync.conf with `PVE::Corosync`."""
    cluster = cluster_of(machine)
    (name, old, new) = words[-3:]
    try:
        check_ready(cluster.read(), true_time())
        _wait_for_lock(cluster)
    except Refused as refusal:
        return _die(str(refusal), DIED)
    with cluster.edit() as state:
        name = next((node for node in state.nodes if node.lower() == name.lower()), name)
        if name not in state.nodes:
            return _die(f"corosync.conf does not list {name}", DIED)
        if state.nodes[name].votes == int(old):
            set_votes(state, name, int(new))
        print(state.nodes[name].votes)
    return 0


def remove_qdevice(machine: Machine, cluster: Cluster, call: Call) -> int:
    assert call.arguments[0] == "remove", f"not simulated: {call}"
    with cluster.edit() as state:
        for name in sorted(name for name, node in state.nodes.items() if not node.online):
            return _die(f"All nodes must be online! Node {name} is offline, aborting.", DIED)
        if not state.quorate or state.cfs_lock_busy(true_time()):
            return _die(lock_failure(state), DIED)
        if not state.qdevice:
            return _die("No QDevice configured!", DIED)
        state.qdevice = {}
        state.config_version += 1
        state.expected_votes = state.configured_votes
        for node in state.nodes.values():
            node.extra_votes = 0
    print("\nRemoved Qdevice.")
    return 0


def updatecerts(machine: Machine, cluster: Cluster, call: Call) -> int:
    revive_standalone_node(machine)
    me = machine.read()
    state = cluster.read()
    sleep(max(0, state.read_only_until - true_time()))
    deadline = true_time() + state.timings.quorum_wait
    clustered = (machine.pve / "corosync.conf").exists()
    while clustered and not (me.corosync and Partition(state, me.hostname).quorate):
        if true_time() > deadline:
            return _die(
                "got timeout when trying to ensure cluster certificates and base file hierarchy is set up"
                " - no quorum (yet) or hung pmxcfs?",
                DIED,
            )
        print("waiting for pmxcfs mount to appear and get quorate...", flush=True)
        sleep(state.timings.quorum_wait / 16)  # 5 s of 80
        state = cluster.read()
    say = (lambda line: None) if call.flag("silent") else print
    say("(re)generate node files")
    if call.flag("force") or not (machine.pve / "nodes" / me.hostname / "pve-ssl.pem").exists():
        from deploy.lab.cluster.node import certificates

        say("generate new node certificate")
        if not (machine.pve / "pve-root-ca.pem").exists():
            certificates.create_authority(machine.pve)
            replace_file(machine.pve / "priv" / "authkey.key", secrets.token_bytes(32), 0o600)
        certificates.issue_leaf(machine.pve, me.hostname, me.ip)
    say("merge authorized SSH keys")
    authorized_keys.create_root_key(machine)
    with cluster.edit() as state:  # the files may belong to all nodes
        authorized_keys.take_over_keys(machine)
        authorized_keys.merge_keys(machine)
        host_key = machine.path("/etc/ssh/ssh_host_rsa_key.pub")
        if host_key.exists():
            known_hosts_line = f"{me.hostname} {host_key.read_text()}".encode()
            replace_file(machine.pve / "nodes" / me.hostname / "ssh_known_hosts", known_hosts_line)
        if clustered and state.nodes[me.hostname].joined_at == math.inf:
            state.nodes[me.hostname].joined_at = state.nodes[me.hostname].cert_changed_at = true_time()
    if call.flag("unmerge-known-hosts"):
        say("unmerge SSH known hosts")
        (machine.pve / "priv" / "known_hosts").unlink(missing_ok=True)
    return 0


COMMANDS: dict[str, Callable[[Machine, Cluster, Call], int]] = {
    "addnode": addnode,
    "apiver": apiver,
    "create": create,
    "delnode": delnode,
    "expected": set_expected,
    "nodes": show_nodes,
    "qdevice": remove_qdevice,
    "status": show_status,
    "updatecerts": updatecerts,
}


def _wait_for_lock(cluster: Cluster) -> None:
    """Raises `Refused` if the lock on corosync.conf is not free in time."""
    state = cluster.read()
    deadline = true_time() + state.timings.lock_wait
    said = -1.0
    while state.cfs_lock_busy(true_time()):
        if true_time() > deadline:
            raise Refused(lock_failure(state))
        if len(state.nodes) > 1 and true_time() - said > 1:
            said = true_time()
            sys.stderr.write(f"{LOCK_WAITING}\n")
        sleep(0.02)
        state = cluster.read()


def _die(words: str, status: int) -> int:
    sys.stderr.write(f"{words}\n")
    return status
