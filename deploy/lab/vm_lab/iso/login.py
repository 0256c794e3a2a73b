"""Logs in to the nodes as their owner would: with ssh and root's password, and without provd's keys."""

import os
import shlex
from pathlib import Path
from subprocess import CompletedProcess

import trio
from attrs import frozen

from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.lan import Lan

COMMAND_SECONDS = 300.0
"""Under emulation, one of Proxmox's commands can take a minute."""
RETRY_SECONDS = 15.0
SSH_FAILED = 255


@frozen
class Login:
    lan: Lan
    passwords: dict[str, str]
    """Root's present password at each address."""

    async def run(self, address: str, command: str) -> CompletedProcess[str]:
        """Run a shell command as root. The exit status is 255 if the node does not answer."""
        with trio.move_on_after(COMMAND_SECONDS):
            return await self._ssh(address, command)
        return CompletedProcess(command, SSH_FAILED, "", f"no reply within {COMMAND_SECONDS:.0f} s")

    async def change_password(self, address: str, password: str) -> None:
        """Give root another password, and use it from now on. Raises `Failed`."""
        done = await self.run(address, f"echo {shlex.quote(f'root:{password}')} | chpasswd")
        if done.returncode != 0:
            raise Failed(f"Cannot change root's password at {address}: {done.stderr.strip()}")
        self.passwords[address] = password

    async def stay_logged_in(self, address: str) -> None:
        """Keep an idle session on the node whenever it is up, until cancelled.

        Without one, each login starts systemd for root. Under emulation that takes ten seconds, which is all
        that provd allows for a login.
        """
        while True:
            await self._ssh(address, "sleep infinity")
            await trio.sleep(RETRY_SECONDS)

    async def _ssh(self, address: str, command: str) -> CompletedProcess[str]:
        ssh = [
            *("ssh", "-F", os.devnull, "-oLogLevel=ERROR", "-oConnectTimeout=60", "-oServerAliveInterval=30"),
            *("-oPubkeyAuthentication=no", "-oNumberOfPasswordPrompts=1"),
            # The LAN is closed, and each installation has new host keys.
            *("-oStrictHostKeyChecking=no", f"-oUserKnownHostsFile={os.devnull}"),
            f"-oGlobalKnownHostsFile={os.devnull}",
            *(f"root@{address}", command),
        ]
        environ = {
            "SSH_ASKPASS": str(Path(__file__).with_name("askpass")),
            "SSH_ASKPASS_REQUIRE": "force",
            "PROVD_TRIAL_PASSWORD": self.passwords[address],
        }
        return await processes.run(self.lan.inside(self.lan.lan, ssh), environ=environ)
