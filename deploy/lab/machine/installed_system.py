"""A running installed system: sshd, the first steps of Proxmox VE, and the first-boot script.

The order is that of the real units: sshd starts first, then pveproxy's `pvecm updatecerts` turns root's
authorized_keys into a link, then a `fully-up` script runs.
"""

import os
import re
import shutil
import subprocess
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path

import trio
from attrs import frozen

from deploy.lab.cluster import services
from deploy.lab.cluster.node import network
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.node.machine import environment_of, stop_daemons
from deploy.lab.machine import kernels
from deploy.lab.machine.guest_start import GuestStart
from deploy.lab.machine.packages import boot_kernel, running_kernel
from deploy.lab.machine.processes import kill_process_tree
from deploy.lab.machine.programs import POWER
from deploy.lab.machine.root_directory import FIRST_BOOT, FLAG
from deploy.lab.machine.ssh import paramiko_server, sshd
from deploy.lab.runtime import SIMULATOR, SshServer, caused_by

TRIAL_UNIT = "etc/systemd/system/sysinit.target.wants/provd-boot-trial.service"
TRIAL_SECONDS = 1


@frozen(kw_only=True)
class InstalledSystem:
    """`root` replaces `/`. `say` prints to the console."""

    root: Path
    ip: str
    ssh_port: int
    say: Callable[[str], None]

    @property
    def environment(self) -> dict[str, str]:
        """The environment of all processes on this machine."""
        return environment_of(self.root)

    async def run_until_stopped(
        self,
        start_up: Callable[[trio.Nursery], Awaitable[None]],
        *,
        ssh_answers: Callable[[SshServer | None], None],
    ) -> str:
        """Run the system until a program on it requests `reboot` or `poweroff`, and return that word.

        A cancellation is a power failure. `ssh_answers` gets the SSH server when it listens. Then `start_up`
        runs in a nursery.
        """
        machine = PveRoot(self.root)
        if not kernels.has_kernel(self.root):
            kernels.use_grub(self.root)
        boot_kernel(self.root)
        defect = kernels.defect_of(self.root, running_kernel(self.root))
        if defect is kernels.Defect.HANGS:
            self.say(f"hangs in kernel {running_kernel(self.root)}")
            await trio.sleep_forever()
        kernels.clean_up_pin(self.root)
        if defect is kernels.Defect.NO_NETWORK:
            return await self._run_without_network()
        network.create_interfaces(machine)
        services.boot(machine)

        async def start_services(nursery: trio.Nursery) -> None:
            await self._run_trial()
            await start_up(nursery)

        word = ""
        try:
            async with self.open_power() as power, trio.open_nursery() as nursery:
                ssh_answers(await nursery.start(self.serve_ssh))
                nursery.start_soon(start_services, nursery)
                word = await self._wait_for(power)
                nursery.cancel_scope.cancel(reason=word)
        finally:
            stop_daemons(self.root)
            with caused_by(word):
                services.halt(machine)
        return word

    async def _run_without_network(self) -> str:
        self.say(f"has no network in kernel {running_kernel(self.root)}")
        (self.root / kernels.NO_NETWORK).touch()
        for carrier in self.root.glob("sys/class/net/*/carrier"):
            shutil.rmtree(carrier.parent)
        async with self.open_power() as power, trio.open_nursery() as nursery:
            nursery.start_soon(self._run_trial)
            word = await self._wait_for(power)
            nursery.cancel_scope.cancel(reason=word)
        return word

    async def _wait_for(self, power: trio.lowlevel.FdStream) -> str:
        word = (await power.receive_some(64)).decode().split()[0]
        self.say(f"was told to {word}")
        return word

    async def _run_trial(self) -> None:
        """Run provd's unit for the trial of a kernel, if it is enabled."""
        try:
            unit = (self.root / TRIAL_UNIT).read_text()
        except FileNotFoundError:
            return
        [(shell, script, word)] = re.findall(r"(?m)^ExecStart=(\S+) (\S+) (\S+)$", unit)
        await self.run(["env", f"PROVD_TRIAL_SECONDS={TRIAL_SECONDS}", shell, f"{self.root}{script}", word])

    async def serve_ssh(
        self, *, task_status: trio.TaskStatus[SshServer | None] = trio.TASK_STATUS_IGNORED
    ) -> None:
        """Run an SSH server until cancelled, and report it."""
        serve: Callable[..., Awaitable[None]] = sshd.serve
        if simulator := SIMULATOR.get():
            serve = simulator.serve_ssh
        elif sshd.find_sshd() is None:
            self.say(sshd.HOW_TO_GET_IT)
            serve = paramiko_server.serve
        await serve(
            self.root, ip=self.ip, port=self.ssh_port, environment=self.environment, task_status=task_status
        )

    async def start_up(
        self,
        nursery: trio.Nursery,
        *,
        before_pveproxy: Callable[[], Awaitable[None]],
        start_pveproxy: Callable[[], Awaitable[None]],
        run_twice: bool,
    ) -> bool:
        """The automatic steps after the kernel. Returns False if the first-boot script still has to run."""
        script = partial(self._first_boot, run_twice=run_twice)
        ordering_file = self.root / FIRST_BOOT / "ordering"
        early = ordering_file.exists() and ordering_file.read_text() != "multi-user"
        done = await script() if early else True
        await before_pveproxy()
        await self.run(["pvecm", "updatecerts", "--silent"])
        await start_pveproxy()
        await self.start_guests(nursery)
        return done if early else await script()

    async def start_guests(self, nursery: trio.Nursery) -> None:
        await GuestStart(PveRoot(self.root), self.run).begin(nursery)

    def open_power(self) -> trio.lowlevel.FdStream:
        """The FIFO for `reboot` and `poweroff`. Open it before any login."""
        fifo = self.root / POWER
        fifo.unlink(missing_ok=True)
        os.mkfifo(fifo)
        # Also open for writing, so that it has no end and writers never wait for a reader.
        return trio.lowlevel.FdStream(os.open(fifo, os.O_RDWR | os.O_NONBLOCK))

    async def run(self, command: list[str]) -> int:
        """Run a program of the machine. Its output goes to ROOT/var/log/console.log."""
        return await self._run(command, self.root / "var/log/console.log")

    async def _first_boot(self, *, run_twice: bool) -> bool:
        """Run the script if its flag file exists. It is removed only after exit status 0, as in systemd."""
        flag = self.root / FLAG
        if not flag.exists():
            return True
        argument = (self.root / FIRST_BOOT / "ordering").read_text()
        script = [str(self.root / FIRST_BOOT / "proxmox-first-boot"), argument]
        log = self.root / "var/log/proxmox-first-boot.log"
        for _ in range(2 if run_twice else 1):
            self.say(f"runs the first-boot script ({argument})")
            status = await self._run(script, log)
            if status != 0:
                self.say(
                    f"the first-boot script ended with {status}, it runs again at the next boot; see {log}"
                )
                return False
        flag.unlink(missing_ok=True)
        self.say("the first-boot script is done")
        return True

    async def _run(self, command: list[str], log: Path) -> int:
        """Killed with all its children when cancelled. Exit status 203 means that it is not executable."""
        environment: Mapping[str, str] = {"LANG": "C.UTF-8"} | self.environment
        with log.open("ab") as output, suppress(OSError):
            completed = await trio.run_process(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                check=False,
                cwd="/",
                env=environment,
                deliver_cancel=kill_process_tree,
            )
            return completed.returncode
        return 203
