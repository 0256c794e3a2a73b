"""Checks that the demo can work on this computer, for this user. Each check raises `CannotStart`."""

import os
import pwd
import socket
from pathlib import Path
from tempfile import TemporaryDirectory

import trio
from attrs import astuple

from deploy.lab.cluster.node import ssh_keys
from deploy.lab.homelab import CLUSTER_IP, Lab, free_port
from deploy.lab.machine.installed_system import InstalledSystem
from deploy.lab.machine.root_directory import write_file
from deploy.lab.machine.ssh.sshd import SshdFailed
from deploy.lab.progress import CannotStart, stage
from provd.domain.errors import flatten_errors

OTHER_USER = "Run deploy/try as a user who has a login shell and whose account is not locked."


def check_ports(directory: Path, port: int) -> None:
    """Check `port` for a new lab, or the ports that the lab in `directory` has."""
    try:
        ports = astuple(Lab.open(directory).ports)
        advice = f"The lab in {directory} needs it. Stop the program that has it, or unset PROVD_STATE_DIR."
    except FileNotFoundError:
        ports = (port,)
        advice = "Choose another port: put PROVD_PORT=8090 before your command, for example."
    for number in ports:
        try:
            socket.create_server(("127.0.0.1", number)).close()
        except OSError as error:
            cause = os.strerror(error.errno or 0)
            raise CannotStart(f"Cannot listen on port {number}: {cause}.\n{advice}") from error


async def check_ssh(directory: Path) -> None:
    """Log in to a temporary simulated machine in `directory`, and run one of its programs."""
    try:
        user = pwd.getpwuid(os.geteuid())
    except KeyError:
        raise CannotStart(f"The user ID {os.geteuid()} has no account.\n{OTHER_USER}") from None
    if os.statvfs(directory).f_flag & os.ST_NOEXEC:
        raise CannotStart(f"{directory} is mounted with noexec.\nSet PROVD_STATE_DIR to another directory.")
    with TemporaryDirectory(dir=directory) as root:
        try:
            async with stage("trying SSH to a simulated machine"):
                refusal = await _log_in(Path(root))
        except ExceptionGroup as group:
            if group.split((SshdFailed, OSError))[1]:
                raise
            raise CannotStart(
                f"The SSH server of a simulated machine does not start: {flatten_errors(group)[0]}\n"
                "Correct that, or run deploy/try in a container or virtual machine with Debian."
            ) from group
    if refusal:
        raise CannotStart(
            f"{user.pw_name}, with the shell {user.pw_shell}, cannot log in to the simulated machines: "
            f"{refusal}\n{OTHER_USER}"
        )


async def _log_in(root: Path) -> str:
    """Return why the login or its command has failed, or nothing if both work."""
    key = root / "key"
    log = root / "var/log/sshd.log"
    ssh_keys.make_host_keys(root / "etc/ssh", "probe")
    write_file(root / "root/.ssh/authorized_keys", ssh_keys.make_key(key, "probe"))
    write_file(root / "usr/local/bin/probe", "#!/bin/sh\necho works\n", 0o755)
    write_file(log, "")
    system = InstalledSystem(root=root, ip=CLUSTER_IP, ssh_port=free_port(), say=lambda _: None)
    command = [
        "ssh",
        "-F",
        os.devnull,
        "-i",
        str(key),
        "-p",
        str(system.ssh_port),
        "-oBatchMode=yes",
        "-oIdentityAgent=none",
        "-oLogLevel=ERROR",
        "-oStrictHostKeyChecking=no",
        f"-oUserKnownHostsFile={os.devnull}",
        system.ip,
        "probe",
    ]
    async with trio.open_nursery() as nursery:
        await nursery.start(system.serve_ssh)
        done = await trio.run_process(command, capture_stdout=True, capture_stderr=True, check=False)
        nursery.cancel_scope.cancel()
    if done.stdout.endswith(b"works\n"):
        return ""
    # sshd tells only its log why it refuses an account.
    refusals = [line for line in log.read_text().splitlines() if "not allowed" in line]
    output = (done.stdout or done.stderr).decode(errors="replace").strip()
    return " ".join(refusals) or output or f"exit status {done.returncode} without output"
