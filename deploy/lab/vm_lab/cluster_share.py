"""Shares the directory of the simulated cluster with a virtual machine, by virtiofs.

Programs on both sides lock and replace its files. That is not safe with 9p: QEMU grants every lock, and
Linux 6.12 retries a read for ever, even after SIGKILL, if a longer file has replaced the open one.
"""

import socket
from functools import cache
from pathlib import Path

import trio

from deploy.lab.vm_guest.packages import OLDER_DEBIAN, default_cache, release_files
from deploy.lab.vm_lab import processes


@cache
def fetch_virtiofsd() -> Path:
    """Return the virtiofsd of Debian 12, because that of Debian 13 has no flock. Raises `CannotFetch`."""
    return release_files("qemu-system-common", OLDER_DEBIAN, default_cache()) / "usr/lib/qemu/virtiofsd"


async def start_virtiofsd(directory: Path, connection: socket.socket, log: Path) -> trio.Process:
    """Serve `directory`, and connect the Unix socket `connection` for QEMU.

    The server ends when that connection is closed, and then logs "Unexpected poll revents". Its end releases
    the locks of the machine, which a reset in QEMU does not.
    """
    source = str(await trio.Path(directory).resolve()).replace("\\", "\\\\").replace(",", "\\,")
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("")  # Linux chooses an abstract address.
        listener.listen()
        connection.connect(listener.getsockname())
        command = [
            str(fetch_virtiofsd()),
            f"--fd={listener.fileno()}",
            "--rlimit-nofile=0",  # A container may not raise it.
            "-o",
            f"source={source},cache=none,flock,sandbox=chroot,log_level=warn",
        ]
        return await processes.start(command, log, pass_fds=[listener.fileno()])
