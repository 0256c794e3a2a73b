"""Runs the programs of simulated machines in forks of one process that has imported them.

Importing them takes longer than most of them run. A program starts with `call_program.pl`.
This module starts that process, which runs `program_dispatcher.py`.
"""

import atexit
import os
import socket
import subprocess
import sys
import uuid
from functools import cache
from pathlib import Path

from attrs import frozen

from deploy.lab.runtime import SIMULATOR, Programs

PROJECT = Path(__file__).parents[3]

_shared_name: uuid.UUID | None = None


@frozen(eq=False)
class ProgramServer:
    """The connection of this process to its server, which ends with it."""

    address: str
    """Its abstract socket (unix(7))."""
    connection: socket.socket

    def stop_programs(self, root: Path) -> None:
        """Kill the programs of the machine in the directory `root`."""
        self.connection.send(os.fsencode(root))
        self.connection.recv(1)


def program_server() -> Programs:
    """Return the server of the simulator, or that of this process, which the first call starts."""
    simulator = SIMULATOR.get()
    return simulator.programs if simulator else _start()


def share_address(lab_directory: Path) -> None:
    """Give this process's server the address that each other process of this lab gets, one at a time.

    The programs of a machine keep the address of the process that has installed them.
    """
    global _shared_name
    _shared_name = uuid.uuid5(uuid.NAMESPACE_URL, lab_directory.resolve().as_uri())


@cache
def _start() -> ProgramServer:
    address = f"provd-lab-programs-{_shared_name or uuid.uuid4()}"
    connection, lab = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with lab, listen(address) as listener:
        code = (
            f"import socket, sys; sys.path.insert(0, {str(PROJECT)!r});"
            " from deploy.lab.cluster.program_dispatcher import serve;"
            f" serve(socket.socket(fileno=0), socket.socket(fileno={lab.fileno()}))"
        )
        process = subprocess.Popen(
            [sys.executable, "-I", "-c", code],
            stdin=listener.fileno(),
            stdout=subprocess.DEVNULL,
            pass_fds=[lab.fileno()],
            start_new_session=True,
        )
    atexit.register(process.wait)
    atexit.register(connection.close)
    atexit.register(connection.shutdown, socket.SHUT_RDWR)  # also if a child has inherited it
    return ProgramServer(address, connection)


def listen(address: str) -> socket.socket:
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(f"\0{address}")
    listener.listen(1000)
    return listener
