"""Proxmox VE on a lab machine: pve-cluster and its tools, with a cluster's directory on this computer.

Imported late, because it is slow, and network and sshd must not wait for it.
"""

import os
import subprocess
from contextlib import suppress
from functools import partial
from pathlib import Path

import trio

from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.node.authorized_keys import first_boot_updatecerts
from deploy.lab.cluster.node.machine import Machine, install_pve_tools
from deploy.lab.cluster.program_dispatcher import fork_program_server
from deploy.lab.machine.programs import install_programs
from deploy.lab.vm_guest.paths import BUSYBOX, FRESH, WHOLE

_PROGRAMS = "provd-lab-programs"
"""The address of the program server. The installed programs have it, so each start needs the same one."""
_SHOWN = ("etc", "root", "run", "usr", "var")


def start(system: Path, cluster_dir: Path, *, hostname: str, ip: str) -> None:
    """Start pve-cluster and run `pvecm updatecerts`, like pveproxy's first start. `system` is `/`."""
    fork_program_server(_PROGRAMS)
    root = shared_root(system, cluster_dir)
    fresh = system / FRESH
    if fresh.exists():
        install_programs(system)
        install_pve_tools(
            root,
            cluster_dir=cluster_dir,
            hostname=hostname,
            ip=ip,
            programs=_PROGRAMS,
        )
        os.sync()
        fresh.unlink()
    else:
        tell_cluster(system, cluster_dir, online=True)
    first_boot_updatecerts(root)


def serve(system: Path, cluster_dir: Path, hostname: str) -> None:
    """Serve the API like pveproxy, until the machine stops."""
    cluster = Cluster.open(cluster_dir)
    root = shared_root(system, cluster_dir)
    # Reading the cluster's directory, which is on the other computer, needs much CPU time.
    trio.run(partial(serve_api, cluster, hostname, root=root, poll_seconds=2))


def shared_root(system: Path, cluster_dir: Path) -> Path:
    """A path for this machine's `/` that other nodes can use.

    Simulated nodes change each other's files. On this computer, where the cluster's API runs, the path is a
    directory with the machine's state and dangling links. In the machine, the links lead to the rest of `/`.
    """
    identity = (system / "sys/class/dmi/id/product_uuid").read_text().strip().lower()
    root = cluster_dir / "machines" / identity
    root.mkdir(parents=True, exist_ok=True)
    if not WHOLE.exists():
        WHOLE.mkdir()
        subprocess.run([BUSYBOX, "mount", "-o", "rbind", system, WHOLE], check=True)
    for name in _SHOWN:
        if not (root / name).is_symlink():
            (root / name).symlink_to(WHOLE / name)
    return root


def tell_cluster(system: Path, cluster_dir: Path, *, online: bool) -> None:
    """Start or stop corosync with the machine, if it is a node."""
    root = shared_root(system, cluster_dir)
    with suppress(FileNotFoundError):
        if not Machine(root).read().joined:
            return
        with Cluster.open(cluster_dir).edit() as state:
            for node in state.nodes.values():
                if node.root == str(root):
                    node.online = online
