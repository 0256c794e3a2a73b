"""The OpenSSH server of a simulated machine, with its own configuration, keys, address and environment.

Commands run as the user of the simulator, with the machine's programs first in PATH, and PROVD_ROOT set to
its root directory. This is a simulation, not a sandbox.
"""

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path

import psutil
import trio
from attrs import frozen

from deploy.lab.machine.processes import kill_process_tree, kill_tree
from deploy.lab.runtime import Place, SshServer

HOW_TO_GET_IT = (
    "OpenSSH's sshd is not installed, a stand-in written with paramiko takes its place;"
    " for the real one: apt install openssh-server (its service may stay disabled)"
)


class SshdFailed(Exception):
    """sshd did not start, or ended unexpectedly. The text has its output."""


@frozen
class OpenSsh:
    """The `SshServer` of a running sshd."""

    pid: int
    configuration: Path

    def pause(self, is_paused: bool) -> None:
        os.kill(self.pid, signal.SIGSTOP if is_paused else signal.SIGCONT)

    def drop_sessions(self) -> int:
        sessions = psutil.Process(self.pid).children()
        for session in sessions:
            with suppress(psutil.NoSuchProcess):
                session.kill()
        return len(sessions)

    async def listen(self, places: Collection[Place]) -> None:
        while not self._can_reload():  # noqa: ASYNC110 - another process
            await trio.sleep(0.05)
        write_places(self.configuration, places)
        os.kill(self.pid, signal.SIGHUP)

    def _can_reload(self) -> bool:
        """sshd reports that it listens before it handles SIGHUP, which would end it."""
        [caught] = re.findall(r"SigCgt:\s*(\w+)", Path(f"/proc/{self.pid}/status").read_text())
        return bool(int(caught, 16) & 1 << signal.SIGHUP - 1)


def find_sshd() -> str | None:
    """sshd requires an absolute path, and is usually not in a user's PATH."""
    return shutil.which(
        "sshd", path=os.pathsep.join([os.environ.get("PATH", ""), "/usr/sbin", "/usr/local/sbin"])
    )


async def serve(
    root: Path,
    *,
    ip: str,
    port: int,
    environment: Mapping[str, str],
    task_status: trio.TaskStatus[SshServer] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Run sshd until cancelled. Reports it when it listens. Cancelling also kills open sessions.

    Raises `SshdFailed`.
    """
    program = find_sshd()
    if program is None:
        raise SshdFailed(HOW_TO_GET_IT)
    if os.geteuid() == 0:
        os.makedirs("/run/sshd", mode=0o755, exist_ok=True)  # privilege separation requires it
    configuration = write_configuration(root, ip, port, environment)
    said = b""
    async with trio.open_nursery() as nursery:
        process: trio.Process = await nursery.start(
            partial(
                trio.run_process,
                # -r: fork for each connection, without executing sshd again. Newer versions ignore it.
                [program, "-D", "-r", "-e", "-f", str(configuration)],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                check=False,
                deliver_cancel=kill_process_tree,
            )
        )
        assert process.stderr is not None
        listening = False
        with (root / "var/log/sshd.log").open("ab", buffering=0) as log:
            async for chunk in process.stderr:
                log.write(chunk)
                said = (said + chunk)[-4096:]
                if not listening and b"Server listening on " in said:
                    listening = True
                    task_status.started(OpenSsh(process.pid, configuration))
        raise SshdFailed(f"sshd on {ip} port {port} ended: {said.decode(errors='replace').strip()}")


def end_leftover(root: Path) -> None:
    """Kill an old sshd of this root directory, left behind by a killed simulator.

    Checks that the process still runs with this configuration.
    """
    try:
        pid = int((root / ".sshd.pid").read_text())
    except OSError, ValueError:
        return
    shown = subprocess.run(["ps", "-p", str(pid), "-ww", "-o", "args="], capture_output=True, text=True)
    if f" {root / 'etc/ssh/sshd_config'} " in shown.stdout.replace("\n", " "):
        kill_tree(pid)


def write_configuration(root: Path, ip: str, port: int, environment: Mapping[str, str]) -> Path:
    file = root / "etc/ssh/sshd_config"
    file.write_text(_configuration(root, ip, port, environment))
    return file


def write_places(configuration: Path, places: Collection[Place]) -> None:
    rest = re.sub(r"(?m)^ListenAddress .*\n", "", configuration.read_text())
    configuration.write_text("".join(f"ListenAddress {ip}:{port}\n" for ip, port in places) + rest)


def _configuration(root: Path, ip: str, port: int, environment: Mapping[str, str]) -> str:
    """OpenSSH uses only the first SetEnv, so all variables are on one line."""
    keys = [root / f"etc/ssh/ssh_host_{kind}_key" for kind in ("ecdsa", "ed25519", "rsa")]
    variables = " ".join(f'"{name}={value}"' for name, value in environment.items())
    return "\n".join(
        [
            f"ListenAddress {ip}:{port}",
            *(f'HostKey "{key}"' for key in keys),
            f'PidFile "{root}/.sshd.pid"',
            f'AuthorizedKeysFile "{root}/root/.ssh/authorized_keys" "{root}/root/.ssh/authorized_keys2"',
            f"SetEnv {variables}",
            "PermitRootLogin yes",
            "PasswordAuthentication no",
            "KbdInteractiveAuthentication no",
            # The default of `ssh` needs ten times the CPU time.
            "KexAlgorithms ecdh-sha2-nistp256",
            "UsePAM no",
            "StrictModes no",
            "PermitUserRC no",
            "PrintMotd no",
            "LogLevel VERBOSE",
            "",
        ]
    )
