"""A QDevice with one vote, and corosync-qdevice on the nodes (corosync-qdevice 3.0)."""

import sys
from pathlib import Path

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of

UNIT = "corosync-qdevice"
KEY = "/etc/corosync/qdevice/net/nssdb/key4.db"
PACKAGE = f"/var/lib/dpkg/info/{UNIT}.list"
SECRET = b"\x00the private key of the cluster"


def set_up(cluster: Cluster, host: str = "", port: int = 5403) -> None:
    """Like `pvecm qdevice setup`."""
    with cluster.edit() as state:
        state.qdevice = {"Algorithm": "Fifty-Fifty split", "Model": "Net", "State": "Connected"}
        state.qdevice |= {"QNetd host": f"{host}:{port}"} if host else {}
        state.config_version += 1
        state.expected_votes = state.configured_votes
        for node in state.nodes.values():
            assert node.online, "pvecm needs all nodes online"
            assert node.root is not None
            node.qdevice = True
            for name, content in ((KEY, SECRET), (PACKAGE, b"")):
                file = Machine(Path(node.root)).path(name)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_bytes(content)


def switch(machine: Machine, *, on: bool) -> int:
    """Start or stop the service. Returns the exit status of systemctl."""
    key = machine.path(KEY)
    if on and not (machine.path(PACKAGE).exists() and key.exists() and key.read_bytes() == SECRET):
        sys.stderr.write(
            f"Job for {UNIT}.service failed because the control process exited with error code.\n"
        )
        return 1
    with cluster_of(machine).edit() as state:
        node = state.nodes[machine.read().hostname]
        node.qdevice = on and not node.extra_votes
    return 0
