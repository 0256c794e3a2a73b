"""A permanent cluster node: its API, its sshd and its power state.

It never boots from the network. For a node that can be rebuilt, use `existing_member`.
"""

from collections.abc import Callable
from functools import partial
from pathlib import Path

import trio
from attrs import define, field

from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.locked_file import exclusive
from deploy.lab.cluster.node.authorized_keys import first_boot_updatecerts
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.machine.installed_system import InstalledSystem
from deploy.lab.machine.programs import install_programs
from deploy.lab.machine.root_directory import write_file
from deploy.lab.machine.ssh import sshd
from deploy.lab.runtime import SshServer


def _say_nothing(line: str) -> None:
    pass


@define(kw_only=True, eq=False)
class ClusterNode:
    """The node `name` of `cluster`, created by `add_cluster_node`. Its SSH server uses `ssh_port`."""

    cluster: Cluster
    name: str
    ssh_port: int
    say: Callable[[str], None] = _say_nothing

    ssh_server: SshServer | None = field(init=False, default=None)
    _power: trio.CancelScope | None = field(init=False, default=None)
    _off: trio.Event = field(init=False, factory=trio.Event)

    @property
    def root(self) -> Path:
        """Its root directory."""
        return self.cluster.directory / "members" / self.name

    @property
    def ip(self) -> str:
        return Machine(self.root).read().ip

    @property
    def is_on(self) -> bool:
        return self._power is not None

    async def run_until_off(self, *, task_status: trio.TaskStatus[None] = trio.TASK_STATUS_IGNORED) -> None:
        """Power it on and run it until it is off. Reports when SSH and API are available. `reboot`
        restarts it."""
        if self._power is not None:
            raise RuntimeError(f"{self.name} is on already")
        root = self.root
        ip = self.ip
        _write_system_files(root, self.name, ip)
        sshd.end_leftover(root)
        self._off = trio.Event()
        system = InstalledSystem(root=root, ip=ip, ssh_port=self.ssh_port, say=self._say)
        if not self.cluster.read().ssh_port:
            with self.cluster.edit() as state:
                state.ssh_port = self.ssh_port
        started = False

        async def start_up(nursery: trio.Nursery) -> None:
            nonlocal started
            with exclusive(self.cluster.document):
                if (root / "etc/pve/local").is_symlink():
                    first_boot_updatecerts(root)
            await nursery.start(partial(serve_api, self.cluster, self.name, root=root))
            await system.start_guests(nursery)
            if not started:
                started = True
                task_status.started()

        def ssh_answers(server: SshServer | None) -> None:
            self.ssh_server = server

        with trio.CancelScope() as self._power:
            try:
                while await system.run_until_stopped(start_up, ssh_answers=ssh_answers) == "reboot":
                    self._say("reboots")
            finally:
                self._power = self.ssh_server = None
                self._off.set()
                self._say("is off")

    async def power_off(self) -> None:
        """Cut the power, and wait for the end of its processes."""
        if self._power is not None:
            self._power.cancel(reason="power off")
            await self._off.wait()

    def _say(self, line: str) -> None:
        self.say(f"{self.name}  {line}")


def _write_system_files(root: Path, name: str, ip: str) -> None:
    """The files and programs of an installed system that the cluster itself does not need."""
    for directory in ("run", "sys/class/net/vmbr0", "tmp", "usr/local/sbin", "var/log"):
        (root / directory).mkdir(parents=True, exist_ok=True)
    write_file(root / "etc/hostname", f"{name}\n")
    if not (root / "etc/hosts").exists():
        write_file(root / "etc/hosts", f"127.0.0.1 localhost\n{ip} {name}.home.arpa {name}\n")
    install_programs(root)
