"""A machine with Proxmox VE: its root directory, its services, and its /etc/pve.

ROOT replaces `/`. ROOT/etc/pve replaces the mount: a normal directory on a standalone machine, empty while
pmxcfs is stopped, and links into the cluster's directory on a node. The mode of the link /etc/pve/local has
the write bit, so Proxmox's own test for quorum works (lstat, bit 0200); without quorum the link is missing.
Unlike with pmxcfs, nodes without quorum can write the other files, so callers have to check the quorum.
"""

import os
import secrets
import shutil
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from shlex import join

from attrs import Factory, asdict, define

from deploy.lab.cluster.corosync.membership import config_version_of
from deploy.lab.cluster.locked_file import exclusive, read_document, read_file, replace_file, write_document
from deploy.lab.cluster.program_server import program_server
from deploy.lab.cluster.versions import install_image
from deploy.lab.runtime import SIMULATOR

SHARED = (
    ".members",
    "ceph.conf",
    "corosync.conf",
    "datacenter.cfg",
    "nodes",
    "priv",
    "pve-root-ca.pem",
    "storage.cfg",
)
CLUSTER_ID = "cluster-id"
"""On a new system it is a directory, so that not even root can write it. `pvecm create` makes it a file."""
PROGRAMS = (
    "pvecm",
    "systemctl",
    "corosync-quorumtool",
    "corosync-cfgtool",
    "ceph",
    "ceph-volume",
    "pveceph",
    "free",
    "perl",
    "pmxcfs",
    "vzdump",
    "zfs-snapshots",
    "zstd",
    "getent",
    "ha-manager",
    "ifreload",
    "ip",
    "pct",
    "pvesh",
    "pvesm",
    "pvesr",
    "pveum",
    "qm",
    "qmrestore",
)
SYSTEM_PATH = "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin"
CALL_PROGRAM = Path(__file__).parents[1] / "call_program.pl"


@define(kw_only=True)
class MachineState:
    hostname: str
    ip: str
    cluster_dir: str
    joined: bool = False  # /etc/pve belongs to the cluster
    pve_cluster: bool = True  # pmxcfs runs
    corosync: bool = False
    failed_units: list[str] = Factory(list)  # `systemctl is-active` says "failed"
    stopped_units: list[str] = Factory(list)  # services without a field here
    disabled_units: list[str] = Factory(list)  # services that do not start at boot
    addresses: list[str] = Factory(list)  # in addition to `ip`
    root_password: str = ""  # for the API of a standalone machine
    by_hand: bool = False  # until it joins, it follows a new name and address in its files
    first_ssh_port: int = 0  # stands for 22, if the cluster has another port


class Machine:
    """A handle for a machine's root directory."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.document = root / ".machine.json"

    @property
    def pve(self) -> Path:
        return self.root / "etc" / "pve"

    @property
    def database(self) -> Path:
        """Has /etc/pve while pmxcfs is stopped, and a running node's own copy of corosync.conf."""
        return self.root / "var" / "lib" / "pve-cluster" / "config.db"

    def path(self, absolute: str) -> Path:
        """The path of `/etc/x` on this machine."""
        return self.root / absolute.lstrip("/")

    def read(self) -> MachineState:
        return MachineState(**read_document(self.document))

    @contextmanager
    def edit(self) -> Iterator[MachineState]:
        """Change the machine's state. Locks out other processes, so the block must not await."""
        with exclusive(self.document):
            state = self.read()
            yield state
            write_document(self.document, asdict(state))

    @property
    def sees_cluster(self) -> bool:
        """Whether /etc/pve consists of links into the cluster's directory."""
        return (self.pve / "nodes").is_symlink()

    def unmount(self) -> None:
        """Stop pmxcfs: /etc/pve is empty, and the keys in it no longer work.

        A node keeps a copy of what it saw, so its caller holds the cluster's lock.
        """
        if self.sees_cluster:
            shared = Path(self.read().cluster_dir) / "pve"
            own_copy = self.database / "corosync.conf"
            corosync_conf = own_copy.read_bytes() if own_copy.exists() else None
            shutil.rmtree(self.database, ignore_errors=True)
            shutil.copytree(shared, self.database, symlinks=True, ignore=shutil.ignore_patterns(".*"))
            if corosync_conf is not None:  # this node may have missed a change
                replace_file(own_copy, corosync_conf)
            self._clear()
        else:
            shutil.rmtree(self.database, ignore_errors=True)
            self.database.mkdir(parents=True, mode=0o700)
        with self.edit() as state:
            state.pve_cluster = False
        for item in list(self.pve.iterdir()):
            item.rename(self.database / item.name)

    def mount(self) -> None:
        """Start pmxcfs with its own database. Without corosync.conf the machine is standalone."""
        if self.database.is_dir():
            for item in list(self.database.iterdir()):
                item.rename(self.pve / item.name)
        with self.edit() as state:
            state.pve_cluster = True
            alone = not (self.pve / "corosync.conf").exists()
            state.joined = state.joined and not alone
            local = self.pve / "local"
            local.unlink(missing_ok=True)
            if alone and state.by_hand:
                state.hostname = self.path("/etc/hostname").read_text().strip()
            if alone:
                (self.pve / "nodes" / state.hostname).mkdir(parents=True, exist_ok=True)
                local.symlink_to(Path("nodes") / state.hostname)

    def mount_cluster(self, shared: Path) -> None:
        """Use the /etc/pve of all quorate nodes."""
        with self.edit() as state:
            self._clear()
            for name in SHARED:
                (self.pve / name).symlink_to(shared / name)
            if (shared / CLUSTER_ID).exists():
                (self.pve / CLUSTER_ID).symlink_to(shared / CLUSTER_ID)
            (self.pve / "local").symlink_to(Path("nodes") / state.hostname)
            state.joined = state.pve_cluster = True

    def replicate(self, corosync_conf: bytes) -> None:
        """Copy the cluster's corosync.conf, like pmxcfs on every online node."""
        var = self.path("/var")
        if var.is_symlink() and not var.exists():
            return  # the disk of a virtual machine is only accessible inside of it
        own_copy = self.database / "corosync.conf"
        if not own_copy.exists() or own_copy.read_bytes() != corosync_conf:
            self.database.mkdir(parents=True, mode=0o700, exist_ok=True)
            replace_file(own_copy, corosync_conf)
            self.write_back(corosync_conf)

    def write_back(self, corosync_conf: bytes) -> None:
        """Write corosync.conf to /etc/corosync, unless a newer one is there (pmxcfs, dcdb.c)."""
        installed = self.path("/etc/corosync/corosync.conf")
        there = config_version_of(installed.read_text()) if installed.exists() else 0
        if config_version_of(corosync_conf.decode()) >= there and installed.parent.is_dir():
            replace_file(installed, corosync_conf)

    def _clear(self) -> None:
        for item in list(self.pve.iterdir()):
            if item.is_dir() and not item.is_symlink():
                shutil.rmtree(item)
            else:
                item.unlink()


def install_pve_tools(
    root: Path,
    *,
    cluster_dir: Path,
    hostname: str,
    ip: str,
    root_password: str = "",
    joined: bool = False,
    programs: str | None = None,
) -> None:
    """Turn `root` into a machine: state file, /etc/pve, and programs in ROOT/usr/local/bin.

    `joined` is for existing nodes. `programs` is the address of the machine's program server, by default
    that of this process.

    Calling it again is a new installation: /etc/pve, /etc/corosync and the files of Proxmox in /root/.ssh are
    removed, except a regular authorized_keys, which belongs to the installer.
    """
    machine = Machine(root.resolve())
    for directory in ("etc/pve", "etc/corosync"):
        shutil.rmtree(machine.root / directory, ignore_errors=True)
    for directory in (
        "etc/pve",
        "etc/corosync",
        "usr/local/bin",
        "run/lock",
        "var/log/pve/tasks",
    ):
        (machine.root / directory).mkdir(parents=True, exist_ok=True)
    if not (locks := machine.root / "var/lock").exists():
        locks.symlink_to("../run/lock")
    for directory in ("root", "root/.ssh", "var/lib/pve-cluster/backup"):
        (machine.root / directory).mkdir(parents=True, exist_ok=True, mode=0o700)
    ssh = machine.root / "root" / ".ssh"
    for name in ("id_rsa", "id_rsa.pub", "authorized_keys.org"):
        (ssh / name).unlink(missing_ok=True)
    if (ssh / "authorized_keys").is_symlink():
        (ssh / "authorized_keys").unlink()
    state = MachineState(
        hostname=hostname, ip=ip, cluster_dir=str(cluster_dir.resolve()), root_password=root_password
    )
    write_document(machine.document, asdict(state))
    install_image(machine.root, cluster_dir.resolve())
    if joined:
        _install_node(machine, cluster_dir.resolve())
    else:
        _install_stand_alone(machine, hostname, ip)
    for name in PROGRAMS:
        wrapper = _wrapper(machine.root, name, programs or program_server().address)
        replace_file(machine.root / "usr/local/bin" / name, wrapper.encode(), 0o755)


def environment_of(root: Path) -> dict[str, str]:
    """Return the environment of all processes on a machine."""
    simulator = SIMULATOR.get()
    simulated = dict(simulator.environment) if simulator else {}
    path = [f"{root}/usr/local/sbin", f"{root}/usr/local/bin", simulated.get("PATH"), SYSTEM_PATH]
    return simulated | {"PROVD_ROOT": str(root), "HOME": f"{root}/root", "PATH": ":".join(filter(None, path))}


def stop_daemons(root: Path) -> None:
    """Kill all programs and detached jobs of the machine, like a power failure."""
    while pids := list(_processes_of(root)):
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
    program_server().stop_programs(root.resolve())


def _processes_of(root: Path) -> Iterator[int]:
    """Yield the PIDs with the machine's environment. A PID file can be outdated."""
    variable = b"PROVD_ROOT=" + bytes(root)
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError):
            if variable in read_file(f"/proc/{pid}/environ").split(b"\0"):
                yield int(pid)


def _install_stand_alone(machine: Machine, hostname: str, ip: str) -> None:
    from deploy.lab.cluster.node import certificates

    certificates.create_authority(machine.pve)
    certificates.issue_leaf(machine.pve, hostname, ip)
    replace_file(machine.pve / "priv" / "authkey.key", secrets.token_bytes(32), 0o600)
    (machine.pve / "local").symlink_to(Path("nodes") / hostname)


def _install_node(machine: Machine, cluster_dir: Path) -> None:
    shutil.copyfile(cluster_dir / "authkey", machine.path("/etc/corosync/authkey"))
    corosync_conf = cluster_dir / "pve" / "corosync.conf"
    if corosync_conf.exists():
        machine.replicate(corosync_conf.read_bytes())
        machine.write_back(corosync_conf.read_bytes())
    machine.mount_cluster(cluster_dir / "pve")
    with machine.edit() as state:
        state.corosync = corosync_conf.exists()


def _wrapper(root: Path, program: str, server: str) -> str:
    """A program of the machine. The `perl` in its PATH is such a program too."""
    words = ("/usr/bin/perl", str(CALL_PROGRAM), sys.executable, server, str(root), program)
    return f'#!/bin/sh\nLC_ALL=C exec {join(words)} "$@"\n'
