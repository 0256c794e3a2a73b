"""A simulated Proxmox VE cluster in a directory, with an HTTPS API, a `pvecm` command and faults for tests.

`https_server.py` is not imported here, so that `pvecm` starts quickly.
"""

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.corosync.history import Moment
from deploy.lab.cluster.node.authorized_keys import first_boot_updatecerts
from deploy.lab.cluster.node.machine import Machine, MachineState, install_pve_tools, stop_daemons
from deploy.lab.cluster.state import (
    ClusterNode,
    ClusterState,
    Faults,
    Guest,
    HaResource,
    HaRule,
    ReplicationJob,
    Storage,
    Timings,
    Token,
)

__all__ = [
    "Cluster",
    "ClusterNode",
    "ClusterState",
    "Faults",
    "Guest",
    "HaResource",
    "HaRule",
    "Machine",
    "MachineState",
    "Moment",
    "ReplicationJob",
    "Storage",
    "Timings",
    "Token",
    "first_boot_updatecerts",
    "install_pve_tools",
    "stop_daemons",
]
