"""The programs of a simulated machine, started by the wrappers in its /usr/local/bin."""

import sys
from collections.abc import Callable
from pathlib import Path

from deploy.lab.cluster.api import pvesh_api
from deploy.lab.cluster.commands import backup_jobs, backups, ceph, disks, guests, pvecm, volumes
from deploy.lab.cluster.commands.guest_command import Refused
from deploy.lab.cluster.commands.ha_manager import ha_manager
from deploy.lab.cluster.commands.pveum import pveum, ticket_script
from deploy.lab.cluster.commands.replication import pvesr
from deploy.lab.cluster.commands.systemctl import systemctl
from deploy.lab.cluster.commands.zfs import zfs
from deploy.lab.cluster.corosync.status import Partition, links, membership, quorum_information
from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.node.network import getent, ifreload, ip
from deploy.lab.cluster.services import cluster_of, meet_nodes, pmxcfs
from deploy.lab.runtime import caused_by


def main(root: Path, program: str, *words: str) -> int:
    """Returns the exit status of `program` on the machine in the directory `root`."""
    try:
        with caused_by(" ".join([program, *words])):
            return PROGRAMS[program](Machine(root), list(words))
    except Refused as refusal:
        print(refusal, file=sys.stderr)
        return pvecm.DIED


def quorumtool(machine: Machine, words: list[str]) -> int:
    """`-s` prints the status, and `-v` sets votes. All other options print the list of nodes."""
    meet_nodes(machine)  # A newcomer may have got no connection until now.
    if not machine.read().corosync:
        sys.stderr.write("Cannot initialize CMAP service\n")
        return 1
    if words[:1] == ["-v"]:
        with cluster_of(machine).edit() as state:
            node = state.nodes[machine.read().hostname]
            node.extra_votes = int(words[1]) - node.votes
            node.qdevice = False  # corosync-qdevice exits, because ffsplit needs one vote for each node.
            state.expected_votes = max(state.expected_votes, state.online_votes)
        return 0
    partition = Partition(cluster_of(machine).read(), machine.read().hostname)
    if not any(word.startswith("-") and "s" in word for word in words):
        sys.stdout.write("\n" + membership(partition, by_address=False))
        return 0
    sys.stdout.write(quorum_information(partition) + membership(partition, by_address="-i" in words))
    return 0 if partition.quorate else 2


def cfgtool(machine: Machine, words: list[str]) -> int:
    """`-R` reloads the key. All other options print the same as `-s`."""
    if not machine.read().corosync:
        sys.stderr.write("Could not initialize corosync configuration API error 2\n")
        return 1
    if words == ["-R"]:
        _reload_key(machine)
        print("Reloading corosync.conf...\nDone")
        return 0
    sys.stdout.write(links(Partition(cluster_of(machine).read(), machine.read().hostname)))
    return 0


def _reload_key(machine: Machine) -> None:
    """Each online node reads its own file. One with another key than the caller's drops out."""
    cluster = cluster_of(machine)
    key = machine.path("/etc/corosync/authkey").read_bytes()
    with cluster.edit() as state:
        replace_file(cluster.directory / "authkey", key, 0o600)
        state.expected_votes = state.configured_votes  # A reload ends `pvecm expected`.
        for node in state.nodes.values():
            node.extra_votes = 0
            if node.online and node.root is not None:
                node.online = Path(node.root, "etc/corosync/authkey").read_bytes() == key


def perl(machine: Machine, words: list[str]) -> int:
    if "-MPVE::QemuServer" in words:
        return backups.single_disks_script(machine, words)
    if "struct VmaHeader" in "".join(words):
        return backups.times_script(machine, words)
    if "-MPVE::Corosync" in words:
        return pvecm.change_votes_script(machine, words)
    if "-MPVE::Storage" in words:
        return volumes.rename_script(machine, words)
    return (ticket_script if "-MPVE::AccessControl" in words else pvesh_api.get_all)(machine, words)


def pvesh(machine: Machine, words: list[str]) -> int:
    if pvesh_api.is_asked(words):
        return pvesh_api.get(machine, words)
    if disks.is_asked(words):
        return disks.create(machine, words)
    return (backup_jobs.pvesh if words[1].startswith(backup_jobs.PATH) else guests.pvesh)(machine, words)


PROGRAMS: dict[str, Callable[[Machine, list[str]], int]] = {
    "ceph": ceph.ceph,
    "ceph-volume": ceph.ceph_volume,
    "corosync-cfgtool": cfgtool,
    "corosync-quorumtool": quorumtool,
    "free": guests.free,
    "getent": getent,
    "ha-manager": ha_manager,
    "ifreload": ifreload,
    "ip": ip,
    "pct": guests.pct,
    "perl": perl,
    "pmxcfs": pmxcfs,
    "pveceph": ceph.pveceph,
    "pvecm": pvecm.run,
    "pvesh": pvesh,
    "pvesm": volumes.pvesm,
    "pvesr": pvesr,
    "pveum": pveum,
    "qm": guests.qm,
    "qmrestore": backups.qmrestore,
    "systemctl": systemctl,
    "vzdump": backups.vzdump,
    "zfs-snapshots": zfs,
    "zstd": backups.zstd,
}
