"""A node in a container: Debian 13 with real apt, dpkg and systemd, and stand-ins for Proxmox VE."""

import secrets
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
import trio
from attrs import define, field

from components.nodes import internet
from components.nodes.image import image
from components.service.container import PATH, Container, writable
from components.service.mirrors import run
from provd.domain.errors import SshFailed
from provd.system.ssh.ssh_client import OUTPUT_LIMIT, Completed
from support.namespaces import obstacle
from support.timeouts import TIMEOUT

PROGRAMS = ("systemd-nspawn", "mmdebstrap", "nsenter", "gpg", "gpg-agent", "openssl")
MISSING = [program for program in PROGRAMS if shutil.which(program) is None]
needs_nodes = pytest.mark.skipif(
    bool(obstacle() or MISSING), reason=obstacle() or f"missing: {', '.join(MISSING)}"
)

IDENTITY = """\
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
mkdir -p -m 700 /root/.ssh
echo "$1" >/root/.ssh/id_rsa
usermod --password "$1" root
echo "$1" >/etc/machine-id
"""


@define(eq=False)
class Node:
    machine: Container
    _running: ExitStack = field(factory=ExitStack)

    @property
    def root(self) -> Path:
        """Its system disk, without the file systems that are mounted on it."""
        return self.machine.root

    def start(self) -> None:
        self._running.callback(self.machine.cut_power)
        self.machine.power_on()
        # Without the route, each query to Tailscale's name server would wait for its time limit.
        self.sh(f"ip address add {internet.ROUTER}/32 dev lo; ip route add unreachable 100.64.0.0/10")
        command = ("nsenter", f"--target={self.machine.leader}", "--net", sys.executable, "-I")
        servers = self._running.enter_context(
            subprocess.Popen(
                [*command, internet.__file__, str(image())], stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
        )
        assert servers.stdout.readline() == b"ready\n"

    def stop(self) -> None:
        self._running.close()

    def restart(self) -> None:
        self.stop()
        self.start()

    def sh(self, script: str) -> str:
        """What a script of the test writes. It must succeed."""
        return self.machine.run("env", "HOME=/root", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", script)

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        """Runs a command of provd, as its SSH session would."""
        with trio.fail_after(TIMEOUT):
            done = await trio.run_process(
                self.machine.inside("env", "--chdir=/root", "bash", "-c", command),
                stdin=stdin,
                capture_stdout=True,
                capture_stderr=True,
                check=False,
                env={"PATH": f"{PATH}:/sbin:/bin", "HOME": "/root", "USER": "root"},
            )
        if len(done.stdout) + len(done.stderr) > OUTPUT_LIMIT:
            raise SshFailed(f"{command.split()[0]} printed more than {OUTPUT_LIMIT >> 20} MiB")
        return Completed(
            done.returncode, *(output.decode(errors="replace") for output in (done.stdout, done.stderr))
        )


@contextmanager
def new_node() -> Iterator[Node]:
    """A running node as the installer leaves it, with its own machine ID and keys."""
    with writable(image() / "root") as root:
        identity = ("sh", "-ec", IDENTITY, "sh", secrets.token_hex(16))
        run("chroot", str(root), *identity, PATH=PATH)
        node = Node(Container(root, {}, ("--timezone=off", "--resolv-conf=off")))
        try:
            node.start()
            yield node
        finally:
            node.stop()
